// Finds what only the memory of a running queue server has: transient messages and non-durable queues.
import { JOURNAL_TOPIC, TabmqOptionError } from '../../base/index.js'
import { listSourceQueues } from '../../platform/index.js'
import { withAdmin } from '../admins.js'
import { counted, lengthsOf, nameOf } from './queues.js'
import { hasServer } from './topic.js'

export const QUEUES_CHANGED =
  "The source's queues have changed during the migration. Stop their clients and migrate again " +
  'before you start a queue server on the target'
const UNKNOWN =
  "transient messages (amqplib's default) and non-durable queues are only in the memory of the source's queue server, " +
  'and stay behind. Pass --source-management-url to check that there are none, or --no-queues to move the queues later'

/**
 * A queue as the management API lists it.
 * @typedef {object} ListedQueue
 * @property {string} vhost
 * @property {string} name
 * @property {string} type
 * @property {boolean} durable
 * @property {boolean} exclusive
 * @property {number} messages
 */

/**
 * Compares the queue server's lengths with the journal's, and returns an omission for what would stay behind. It also
 * reads the journal's new records.
 * @param {import('./queues.js').Context} context
 * @param {import('./reader.js').JournalReader} journal
 * @returns {Promise<import('../step.js').Omission[]>}
 */
export async function onlyInMemory(context, journal) {
  if (!context.source.isLive) return []
  const { end } = journal
  const stored = lengthsOf(journal)
  const queues = await servedQueues(context)
  if (!queues) return [{ kind: 'journal', name: JOURNAL_TOPIC, text: UNKNOWN, losesMessages: true }]

  await journal.read()
  if (context.options.sourceManagementUrl) {
    const names = new Set(queues.map(nameOf))
    if ([...lengthsOf(journal).keys()].some((name) => stored.has(name) && !names.has(name)))
      throw new TabmqOptionError(
        'sourceManagementUrl',
        'has other queues than the source. Is it that of another server?',
      )
  }

  // Each record that was added meanwhile may be a persistent message that the server has counted, and so is no loss.
  const gained = journal.end - end
  return queues.flatMap((queue) => {
    const name = nameOf(queue)
    const isDurable = stored.has(name) || (queue.durable && !queue.exclusive)
    const lost = queue.messages - (stored.get(name) ?? 0)
    if (queue.type === 'stream' || (isDurable && lost <= 0)) return []
    if (isDurable && lost <= gained) {
      context.needsAnotherRun(QUEUES_CHANGED)
      return []
    }

    const text = isDurable
      ? `${counted(lost, 'transient message')} would stay behind`
      : `is not durable, and stays behind with ${counted(lost, 'message')}`
    return [{ kind: 'queue', name, text, losesMessages: lost > 0 }]
  })
}

/**
 * Lists the queues of the source's queue server. Resolves with undefined if one may be running that can't be asked.
 * @param {import('./queues.js').Context} context
 */
async function servedQueues({ source, options: { sourceManagementUrl: url, ca }, signal }) {
  if (url) return /** @type {ListedQueue[]} */ (await listSourceQueues(url, ca, signal))
  const { queues } = /** @type {import('../source/open.js').OpenSource} */ (source)
  const answer = await queues?.api('GET', '/api/queues').catch(() => undefined)
  if (answer?.status === 200) return /** @type {ListedQueue[]} */ (answer.body)
  return (await mayBeServed({ source, signal })) ? undefined : []
}

/**
 * False if a running source is known to have no queue server.
 * @param {Pick<import('./queues.js').Context, 'source' | 'signal'>} context
 */
export async function mayBeServed({ source, signal }) {
  const { queues, isOnlyHere } = /** @type {import('../source/open.js').OpenSource} */ (source)
  const isOpen = !['killed', 'failed', 'closed'].includes(queues?.state ?? 'closed')
  return (await withAdmin(source.kafka, signal, hasServer)) ?? (!isOnlyHere || isOpen)
}
