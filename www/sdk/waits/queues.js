// Checks whether the messages of a queue are finished. This covers the queues of RabbitMQ's and ActiveMQ's clients, and
// those of jobs.
import { MAY_COME_BACK, selectorText } from './findings.js'
import { earlyAckOf, isCeleryControlQueue, manualAckAdvice } from './libraries.js'
import { partitionName } from './logs.js'
import { isSelected } from './options.js'
import { PATIENCE_MS } from './patience.js'

/** @import { Options } from './options.js' */
/** @import { Client, LastReader, Queue } from './progress.js' */
/** @import { Poll } from './waits.js' */

/** @param {{ name: string, vhost?: string | undefined }} queue */
export const queueName = ({ name, vhost = '/' }) => `queue '${name}'${vhost === '/' ? '' : ` in vhost '${vhost}'`}`

/** @param {Client} client */
function clientName({ id, product, protocol, address }) {
  return id ? `client '${id}'` : `the ${product || protocol} client at ${address.split(' -> ')[0]}`
}

/**
 * The option that leaves out a queue, for a warning. A generated queue name would differ in the next run, so the text
 * then suggests the client id.
 * @param {Queue} queue
 */
function exceptText({ name }) {
  return name.startsWith('amq.gen-')
    ? "its connection's name in except: [{ clientId }]"
    : selectorText('except', 'queue', name)
}

/**
 * The fields by which `except` and `trust` can select a queue's consumer.
 * @param {Queue} queue
 * @param {Client} client
 */
export const subjectOf = ({ name, vhost }, client) => ({ queue: name, vhost, clientId: client.id })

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
  noteCounters(poll, queue)
  checkAcks(poll, queue)

  const reasons = messagesLeft(poll, queue)
  if (queue.isStream && queue.consumers.length === 0) reasons.push(`${queueName(queue)} is a stream without consumers`)
  poll.findings.pending.push(...reasons.map((reason) => reason + remark))
}

/**
 * Checks a queue that has no consumer at present. Its last one may be shutting down or reconnecting, or may subscribe
 * anew for each message. It may also have stopped for good, so the work is doubtful.
 * @param {Poll} poll
 * @param {Queue} queue
 */
export function checkQueueWithoutConsumer(poll, queue) {
  const { server, history, findings } = poll
  const { lastReader } = queue
  if (!lastReader || lastReader.client.isShovel) return
  checkAcks(poll, queue)

  const reasons = messagesLeft(poll, queue)
  if (reasons.length === 0) return noteCounters(poll, queue)

  const { client, at } = lastReader
  const patienceMs = patienceFor(queue, lastReader)
  const message =
    `drained has stopped waiting for ${queueName(queue)}, which has messages left. Its last reader, ${clientName(client)}, ` +
    `has ${queue.unacked > 0 ? 'not acknowledged a message' : 'not come back'}. ` +
    `Pass strict: true to wait for it, or ${exceptText(queue)} to leave the queue out.`
  findings.addDoubt({
    blindSpot: { kind: 'unfinished', message, ...subjectOf(queue, client) },
    reasons: reasons.map((reason) => reason + MAY_COME_BACK),
    progress: `${queue.delivered} ${queue.unacked} ${at}`,
    // The episode ignores progress. Otherwise a test that reads the app's output would lose this time in every wait.
    episode: `${queue.id} ${client.id} ${patienceMs} ${history.lastSeen(queue)}`,
    patienceMs,
    // `advanceTime` moves the server's clock, but gives a handler no time.
    idleMs: queue.unacked > 0 ? 0 : Number(server?.work.date) - at,
  })
}

/**
 * How long to wait for a queue's last reader to come back, in ms.
 * @param {Queue} queue
 * @param {LastReader} lastReader
 */
function patienceFor({ ready, unacked, published }, lastReader) {
  // A reader that polls with `get` is usually the test itself.
  if (lastReader.isPolling) return PATIENCE_MS.short
  if (unacked > 0) return PATIENCE_MS.shutdown

  const hasOlderMessages = ready > published - lastReader.published
  return hasOlderMessages ? PATIENCE_MS.long : PATIENCE_MS.short
}

/**
 * @param {Poll} poll
 * @param {Queue} queue
 */
function noteCounters({ findings }, { id, published, delivered }) {
  findings.counters.push(id, published, delivered)
}

/**
 * A sentence for the messages in a queue, and one for each partition whose records have yet to enter it.
 * @param {Poll} poll
 * @param {Queue} queue
 */
function messagesLeft({ server, logs, findings }, queue) {
  const { ready, unacked, isPaused } = queue
  const name = queueName(queue)
  const reasons = []
  if (ready + unacked > 0)
    reasons.push(
      `${name} ${isPaused ? 'is paused, and ' : ''}has ${ready} ready and ${unacked} unacknowledged messages`,
    )

  for (const id of queue.topicReaders) {
    const reader = server?.topicReaders.find((reader) => reader.id === id)
    if (!reader || reader.hasRecords || !logs.newest) {
      reasons.push(`${name} is still reading its topic`)
      continue
    }

    const { topic } = reader
    const positions = reader.topicId === logs.idOf(topic) ? reader.positions : []
    const offsets = new Map(positions.map(({ partition, offset }) => [partition, offset]))

    for (const index of logs.indexesOf(topic)) {
      const log = logs.partition(topic, index)?.log
      const lag = log && logs.lag(log, offsets.get(index) ?? 0, true)
      if (log && lag === 0) findings.counters.push(log.epoch, log.end)
      else
        reasons.push(
          `${name} ${log ? `has a lag of ${lag} in` : 'waits for a leader of'} ${partitionName({ topic, index })}`,
        )
    }
  }
  return reasons
}

/**
 * Warns of the consumers whose acks don't show that their work is finished.
 * @param {Poll} poll
 * @param {Queue} queue
 */
function checkAcks({ findings, options }, queue) {
  // Direct reply-to has only automatic acks, and the caller waits for its reply anyway.
  if (queue.isForReplies || isCeleryControlQueue(queue.name)) return
  const name = queueName(queue)
  const isRelevant = (/** @type {{ client: Client }} */ { client }) =>
    !client.isShovel && !isSelected(options.except, subjectOf(queue, client))

  const readers = queue.lastReader?.isOpen ? [...queue.consumers, queue.lastReader] : queue.consumers
  for (const { client, hasAutoAcked } of readers.filter(isRelevant)) {
    if (!hasAutoAcked) continue
    const message =
      `drained can't see when ${clientName(client)} has finished a message of ${name}, because it uses automatic acks. ` +
      `${manualAckAdvice(client.protocol)}. If it is the test's own consumer, pass ${exceptText(queue)}.`
    findings.addBlindSpot({ kind: 'autoAck', message, ...subjectOf(queue, client) })
  }

  for (const consumer of queue.consumers.filter(isRelevant)) {
    const library = earlyAckOf(consumer)
    const subject = subjectOf(queue, consumer.client)
    if (!library || consumer.hasAutoAcked || isSelected(options.trust, subject)) continue
    const message =
      `drained may resolve while ${clientName(consumer.client)} is still working on a message of ${name}: ${library.habit}. ` +
      `${library.advice}. If it acknowledges only after its work, pass ${selectorText('trust', 'queue', queue.name)}.`
    findings.addBlindSpot({ kind: 'earlyAck', message, ...subject })
  }
}
