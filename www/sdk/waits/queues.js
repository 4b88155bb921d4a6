// Checks whether the messages of a queue are finished. This covers the queues of RabbitMQ's and ActiveMQ's clients, and
// those of jobs.
import { cure } from './findings.js'
import { earlyAckOf, isCeleryControlQueue, manualAckAdvice } from './libraries.js'
import { hasTarget, isSelected } from './options.js'
import { lagReason, workByPartition } from './partitions.js'

/** @import { Options } from './options.js' */
/** @import { Client, Queue } from './progress.js' */
/** @import { Poll } from './waits.js' */

/** @param {{ name: string, vhost?: string | undefined }} queue */
export const queueName = ({ name, vhost = '/' }) => `queue '${name}'${vhost === '/' ? '' : ` in vhost '${vhost}'`}`

/** @param {Client} client */
function clientName({ id, product, protocol, address }) {
  return id
    ? `client '${id}'`
    : `the ${product.replace(/ client$/i, '') || protocol} client at ${address.split(' -> ')[0]}`
}

/** The names of queues and clients that the server or a library has made up. They differ in the next run. */
const GENERATED = /^(amq\.gen-|stomp-subscription-|subscription:|temp-queue:|ID:)/

/** @param {Client} [client] */
const clientSelector = (client) => (client?.id && !GENERATED.test(client.id) ? { clientId: client.id } : undefined)

/**
 * Each channel has its own queue for direct reply-to. Selectors name them all, as their consumers do.
 * @param {Queue} queue
 */
const selectorName = ({ name, isForReplies }) => (isForReplies ? 'amq.rabbitmq.reply-to' : name)

/**
 * @param {Queue} queue
 * @param {Client} [client]
 */
const selectorOf = (queue, client) =>
  GENERATED.test(queue.name) ? clientSelector(client) : { queue: selectorName(queue) }

/**
 * The queues of `tabmq/jobs`, each of which comes with a queue of failed jobs (src/queues/core/calls/jobs.rs).
 * @param {Queue[]} queues
 */
export function jobQueuesAmong(queues) {
  const names = new Set(queues.map(({ name, vhost }) => `${vhost} ${name}`))
  return new Set(queues.filter(({ name, vhost }) => name.startsWith('jobs.') && names.has(`${vhost} failed-${name}`)))
}

/**
 * The fields by which `except` and `trust` can select a queue's consumer.
 * @param {Queue} queue
 * @param {Client} client
 */
export const subjectOf = (queue, client) => ({ queue: selectorName(queue), vhost: queue.vhost, clientId: client.id })

/**
 * True if the option `except` names a queue, or all its consumers.
 * @param {Options} options
 * @param {Queue} queue
 */
export function isExcepted({ except }, queue) {
  const readers = queue.consumers.length === 0 && queue.lastReader ? [queue.lastReader] : queue.consumers
  if (readers.length === 0) return isSelected(except, { queue: queue.name, vhost: queue.vhost })
  return readers.every(({ client }) => isSelected(except, subjectOf(queue, client)))
}

/**
 * Checks a queue whose messages must all be finished.
 * @param {Poll} poll
 * @param {Queue} queue
 * @param {string} [remark] is appended to each reason
 */
export function checkQueue(poll, queue, remark = '') {
  const { findings } = poll
  findings.counters.push(queue.id, queue.published, queue.delivered)
  checkAcks(poll, queue)

  const { client } = queue.consumers.at(0) ?? queue.lastReader ?? {}
  findings.addWork(messagesLeft(poll, queue), selectorOf(queue, client), remark)
}

/** @param {string} id */
const unfinishedJob = (id) => `the handler of job '${id}' has not finished`

/**
 * Finds this thread's handlers that still run after their job has timed out or was cancelled. No queue shows them.
 * @param {Poll} poll
 */
export function checkAbortedJobs({ thread, findings, options }) {
  for (const [worker, queue] of thread.jobWorkers) {
    if ((hasTarget(options) && options.queue !== queue) || isSelected(options.except, { queue, vhost: '/' })) continue
    const ids = worker.abortedJobs()
    findings.addWork(ids.map(unfinishedJob), { queue })
    findings.hasLocalWork ||= ids.length > 0
  }
}

/**
 * A sentence for the messages in a queue, and one for each partition whose records have yet to enter it.
 * @param {Poll} poll
 * @param {Queue} queue
 */
function messagesLeft(poll, queue) {
  const { server, logs } = poll
  const { ready, unacked, isPaused, runningJobs } = queue
  const name = queueName(queue)
  const reasons = []
  if (ready + unacked > 0)
    reasons.push(
      `${name} ${isPaused ? 'is paused, and ' : ''}has ${ready} ready and ${unacked} unacknowledged messages`,
    )
  reasons.push(...runningJobs.map(unfinishedJob))

  for (const id of queue.topicReaders) {
    const reader = server?.topicReaders.find((reader) => reader.id === id)
    if (!reader || reader.hasRecords || !logs.newest) {
      reasons.push(`${name} is still reading its topic`)
      continue
    }

    const { topic } = reader
    const positions = reader.topicId === logs.idOf(topic) ? reader.positions : []
    const offsets = new Map(positions.map(({ partition, offset }) => [partition, offset]))
    reasons.push(
      ...workByPartition(poll, name, [topic], ({ log, index }) =>
        lagReason(logs.lag(log, offsets.get(index) ?? 0, true)),
      ),
    )
  }
  return reasons
}

/**
 * Adds a blind spot for the consumers whose acks don't show that their work is finished.
 * @param {Poll} poll
 * @param {Queue} queue
 */
function checkAcks({ findings, options }, queue) {
  if (isCeleryControlQueue(queue.name)) return
  const name = queueName(queue)
  const isRelevant = (/** @type {{ client: Client }} */ { client }) =>
    !client.isShovel && !isSelected(options.except, subjectOf(queue, client))

  const readers = queue.lastReader?.isOpen ? [...queue.consumers, queue.lastReader] : queue.consumers
  for (const { client, hasAutoAcked } of readers.filter(isRelevant)) {
    if (!hasAutoAcked) continue
    // A wait can't leave out the queue that it names.
    const selector = options.queue ? clientSelector(client) : selectorOf(queue, client)
    const advice = queue.isForReplies
      ? 'Direct reply-to has no other acks, so use a reply queue'
      : manualAckAdvice(client.protocol)
    const header =
      !selector && client.protocol.startsWith('STOMP') ? " In STOMP, that is CONNECT's header client-id." : ''
    const message =
      `drained can't see when ${clientName(client)} has finished a message of ${name}, because it uses automatic acks. ` +
      `${advice}. If it is the test's own consumer, ${cure('except', selector)}.${header}`
    findings.addBlindSpot({ kind: 'autoAck', message, ...subjectOf(queue, client) })
  }

  for (const consumer of queue.consumers.filter(isRelevant)) {
    const library = earlyAckOf(consumer)
    const subject = subjectOf(queue, consumer.client)
    if (!library || consumer.hasAutoAcked || isSelected(options.trust, subject)) continue
    const message =
      `drained can't see when ${clientName(consumer.client)} has finished a message of ${name}: ${library}. ` +
      `If it acknowledges only after its work, ${cure('trust', selectorOf(queue, consumer.client))}.`
    findings.addBlindSpot({ kind: 'earlyAck', message, ...subject })
  }
}
