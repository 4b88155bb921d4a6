// Finds the definitions that an earlier run has moved, and that the source has deleted since.
import { NOT_FOUND } from '../../../amqp-client/index.js'
import { nameIn } from './definitions.js'
import { EXCHANGE, RECORDS } from './names.js'
import { readSetting, whyNotAllowed } from './settings.js'

const ADVICE = `Delete it on the target too. To keep it, delete only the queue '${RECORDS}' and the exchange '${EXCHANGE}' there, so that the next run copies all its messages anew`

/**
 * What the progress keeps of a definition, to find it again. A setting has a path and a tag, and a queue has its id in
 * the journal. `source` is the last one that has moved it.
 * @typedef {object} MovedDefinition
 * @property {string} kind
 * @property {string} name
 * @property {string} [path]
 * @property {import('./settings.js').Setting['tag']} [tag]
 * @property {import('./definitions.js').Binding} [binding]
 * @property {number} [id]
 * @property {string} [source]
 */

/**
 * Assigns to a source the definitions that it has moved under other ids, such as those of its earlier snapshots. Such
 * an id is recognized by a durable queue that has the same name and the same id in the journal.
 * @param {Map<string, MovedDefinition>} moved
 * @param {string} source
 * @param {import('./definitions.js').Queue[]} queues its own
 */
export function adopt(moved, source, queues) {
  const aliases = new Set()
  for (const { name, id, durable } of queues) {
    const one = moved.get(`queue ${name}`)
    if (durable && one?.id === id) aliases.add(one.source)
  }
  for (const one of moved.values()) if (aliases.has(one.source)) one.source = source
}

/**
 * Checks the moved definitions that the source no longer has: reports those that the target has, and forgets the
 * others.
 * @param {Map<string, MovedDefinition>} moved
 * @param {string} source
 * @param {Pick<import('./queue.js').Context, 'target' | 'topology' | 'vhost'>} context
 */
export async function planLeftovers(moved, source, { target, topology, vhost }) {
  const { conflicts, leftOut, warnings } = target.findings
  const others = []
  for (const [id, one] of moved) {
    const { kind, path, tag = 'administrator' } = one
    if (one.binding || topology.moved.has(id) || target.settings.has(id)) continue
    const name = path ? one.name : nameIn(vhost, one.name)
    const denial = path && whyNotAllowed(target, tag)
    if (!denial && !(await exists(one, { target, topology }))) moved.delete(id)
    else if (one.source !== source) others.push(`${kind} '${name}'`)
    else if (denial) {
      const text = `was deleted on the source, and may remain on the target. Looking for it ${denial}`
      addOnce(leftOut, { kind, name, text, losesMessages: true })
    } else addOnce(conflicts, { kind, name, text: `was migrated earlier, but the source no longer has it. ${ADVICE}` })
  }
  if (others.length > 0)
    warnings.push(
      `The target keeps what was migrated from another source or snapshot: ${others.join(', ')}. Delete there what this source has deleted.`,
    )
}

/**
 * @param {MovedDefinition} one
 * @param {Pick<import('./queue.js').Context, 'target' | 'topology'>} context
 */
async function exists({ kind, name, path }, { target, topology }) {
  if (path) return Boolean(await readSetting(target.api, { kind, path }))
  const check = kind === 'queue' ? 'checkQueue' : 'checkExchange'
  return (await topology.connection?.attempt((channel) => channel[check](name)))?.refusal?.code !== NOT_FOUND
}

/**
 * Adds a finding unless it is listed. The progress of every virtual host has all settings, so each is found repeatedly.
 * @template {{ kind: string, name: string }} T
 * @param {T[]} findings
 * @param {T} one
 */
function addOnce(findings, one) {
  if (!findings.some(({ kind, name }) => kind === one.kind && name === one.name)) findings.push(one)
}
