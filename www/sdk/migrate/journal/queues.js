// Describes the source's queues for the plan, and finds those that take their messages from a topic.
import { JOURNAL_TOPIC } from '../../base/index.js'
import { topicIdOf } from '../../kafka/index.js'
import { mapWithAdmins } from '../admins.js'

/**
 * @typedef {import('./reader.js').JournalReader} JournalReader
 * @typedef {import('./reader.js').Queue} Queue
 * @typedef {import('../step.js').Context<import('../step.js').Kafka>} Context
 * @typedef {import('../step.js').Omission} Omission
 */

/**
 * A stream, or a queue with `x-kafka-topic`, whose topic exists in the source.
 * @typedef {Object} TopicBackedQueue
 * @property {Queue} queue
 * @property {string} topic
 * @property {import('./reader.js').Position[]} positions without those in an earlier topic of this name
 * @property {number} unread at most this many records are not in the journal
 * @property {boolean} startsLate true if the topic's first records are deleted
 */

/** @param {{ vhost: string, name: string }} queue */
export const nameOf = ({ vhost, name }) => (vhost === '/' ? name : `${name} (vhost ${vhost})`)
/**
 * @param {number} count
 * @param {string} noun
 */
export const counted = (count, noun) => `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`
/** @param {Queue[]} queues */
const messagesIn = (queues) => queues.reduce((sum, { messages }) => sum + messages, 0)
/** @param {Error & { type?: string }} error */
const unlessUnknown = (error) => (error.type === 'UNKNOWN_TOPIC_OR_PARTITION' ? undefined : Promise.reject(error))

/**
 * @param {Queue[]} queues
 * @param {import('../step.js').Item['action']} action
 * @returns {import('../step.js').Item[]}
 */
export function itemsOf(queues, action) {
  const declared = queues.filter(({ kind }) => kind !== 'exchange')
  const counts = { queues: declared.length, messages: messagesIn(queues) }
  // A stream's messages are counted as its topic's records.
  const listed = queues.filter(({ kind, messages }) => kind === 'queue' || messages > 0)
  return [
    { kind: 'journal', name: JOURNAL_TOPIC, action, counts },
    ...listed.map((queue) => ({
      kind: queue.kind,
      name: nameOf(queue),
      action: action === 'reuse' ? 'create' : action,
      counts: { messages: queue.messages },
    })),
  ]
}

/**
 * @param {Context} context
 * @param {JournalReader} journal
 * @returns {Promise<TopicBackedQueue[]>}
 */
export async function topicBackedQueuesOf(context, journal) {
  /** @type {Map<number, import('./reader.js').Position[]>} */
  const byQueue = new Map()
  for (const position of journal.positions())
    byQueue.get(position.queue)?.push(position) ?? byQueue.set(position.queue, [position])

  const queues = journal.queues().flatMap((queue) => (queue.topic ? [{ queue, topic: queue.topic }] : []))
  const found = await mapWithAdmins(context, queues, async ({ queue, topic }, { source }) => {
    const id = await topicIdOf(source, topic).catch(unlessUnknown)
    if (!id) return []
    const offsets = await source.fetchTopicOffsets(topic)
    const positions = (byQueue.get(queue.id) ?? []).filter(
      ({ topicId = id, partition }) => topicId === id && partition < offsets.length,
    )

    const next = new Map(positions.map(({ partition, offset }) => [partition, offset]))
    let unread = 0
    for (const { partition, low, high } of offsets)
      unread += Math.max(0, Number(high) - Math.max(Number(low), next.get(partition) ?? 0))
    return [{ queue, topic, positions, unread, startsLate: offsets.some(({ low }) => low !== '0') }]
  })
  return found.flat()
}

/**
 * Returns an omission for each queue whose topic stays behind.
 * @param {Context} context
 * @param {TopicBackedQueue[]} topicBacked
 * @returns {Promise<Omission[]>}
 */
export function withoutTopics(context, topicBacked) {
  const left = topicBacked.filter(({ topic }) => !context.topics.names.has(topic))
  return mapWithAdmins(context, left, async ({ queue, topic, positions, unread }, { target }) => {
    // A topic that the user may not see can exist, too.
    const isHidden = (/** @type {{ type?: string }} */ error) => error.type !== 'UNKNOWN_TOPIC_OR_PARTITION'
    const repeats = positions.length > 0 && (await topicIdOf(target, topic).then(Boolean, isHidden))

    const lost = unread > 0 ? `, so up to ${counted(unread, 'waiting message')} would stay behind` : ''
    const again = repeats
      ? ". The queue would read the target's topic from its start, and may repeat acknowledged work"
      : ''
    const text = `its topic '${topic}' is not selected${lost}${again}`
    return { kind: queue.kind, name: nameOf(queue), text, losesMessages: unread > 0 || repeats }
  })
}

/**
 * Returns an omission if jobs have files. A browser keeps those outside the journal, so they would not move.
 * @param {JournalReader} journal
 * @returns {Omission[]}
 */
export function withoutFiles(journal) {
  const { jobsWithFiles } = journal.status()
  const text = `the files of ${counted(jobsWithFiles, 'job')} are not in it, and would stay behind. Migrate a snapshot, which has them`
  return jobsWithFiles > 0 ? [{ kind: 'journal', name: JOURNAL_TOPIC, text, losesMessages: true }] : []
}

/**
 * Warns of offsets that users have chosen or stored. The move translates only the queues' own positions in topics.
 * @param {JournalReader} journal
 * @param {TopicBackedQueue[]} topicBacked
 */
export function offsetWarnings(journal, topicBacked) {
  const streams = topicBacked.filter(({ queue, startsLate }) => queue.kind === 'stream' && startsLate)
  return [
    ...streams.map(
      ({ queue }) =>
        `The messages of stream '${nameOf(queue)}' get other offsets. Consumers that have stored an x-stream-offset need a new one`,
    ),
    ...journal
      .shovelsWithOffsets()
      .map(
        (shovel) =>
          `Shovel '${nameOf(shovel)}' begins at a numbered x-stream-offset, which may be another message on the target`,
      ),
  ]
}

/**
 * The length of each durable queue, by its name.
 * @param {JournalReader} journal
 */
export const lengthsOf = (journal) =>
  new Map(journal.queues().flatMap((one) => (one.kind === 'queue' ? [[nameOf(one), one.messages]] : [])))

/**
 * Names one difference between two journals that are not equal.
 * @param {JournalReader} from
 * @param {JournalReader} to
 */
export function differenceOf(from, to) {
  const source = lengthsOf(from)
  const target = lengthsOf(to)
  const name = [...source.keys(), ...target.keys()].find((one) => source.get(one) !== target.get(one))
  if (name === undefined) return "their messages or definitions differ from the source's"

  const [here, there] = [source.get(name), target.get(name)].map((length) =>
    length === undefined ? 'is missing' : `has ${counted(length, 'message')}`,
  )
  return `queue '${name}' ${here} in the source, but ${there} on the target`
}
