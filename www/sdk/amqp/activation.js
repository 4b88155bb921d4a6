// Activates a server that has loaded a journal which other processes may use too. The definitions were checked before
// it fenced its predecessor, so they are refused here only if the journal has changed since.
import { TabmqOptionError, TabmqStartError, flattened } from '../base/index.js'
import { importing, reasonOf } from './protocol.js'
import { warnOnce } from './warnings.js'

/**
 * The pauses before further attempts to import the definitions, in ms. They may bind a topic that the new server has
 * not listed yet.
 */
const PAUSES_MS = [200, 800, 2000]

/**
 * Imports the definitions, and lets the host serve clients. The request is on its way when this returns its promise.
 * @param {import('./messages.js').QueuesHandle} queues
 * @param {import('./messages.js').Link} link
 * @param {string | undefined} definitions
 * @param {boolean} isTakeover a standby that has waited must serve even without its definitions, or no server would be
 *   left. The journal still has those with which its predecessor ran.
 */
export async function activate(queues, link, definitions, isTakeover) {
  const host = link.sharing?.host
  const warn = host?.warn ?? ((/** @type {string} */ text) => warnOnce(link, `definitions: ${text}`))
  if (definitions !== undefined) {
    let response = await queues.request(importing(definitions))
    for (const pause of PAUSES_MS) {
      if (response.status !== 400) break
      await new Promise((resolve) => setTimeout(resolve, pause))
      response = await queues.request(importing(definitions))
    }
    if (response.status < 300)
      for (const sentence of JSON.parse(response.body || '{}').ignored ?? []) warn(`ignored ${sentence}`)
    else if (isTakeover) warn(`not imported: ${reasonOf(response)}`)
    else throw link.restored(flattened(importError(response)))
  }
  if (queues.state === 'running' || queues.state === 'blocked') await host?.serve(queues)
}

/**
 * The error for definitions that were not imported.
 * @param {import('./messages.js').ApiResponse} response
 */
export const importError = (response) =>
  response.status === 503
    ? new TabmqStartError(`The definitions were not imported: ${reasonOf(response)}`)
    : new TabmqOptionError('definitions', reasonOf(response))

/**
 * The error for a server that has failed while it started. See `Sharing` in src/queues/server.
 * @param {string} reason
 */
export function startError(reason) {
  const [, option, rest] = /^(definitions|guest): (.*)/s.exec(reason) ?? []
  if (!option) return new TabmqStartError(`The queue server has failed: ${reason}`)
  return new TabmqOptionError(option, option === 'definitions' ? reasonOf({ status: 400, body: rest }) : rest)
}
