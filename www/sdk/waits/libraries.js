// Client libraries that, by default, commit or acknowledge a message before its handler has finished.
//
// A broker can't tell from their requests whether that default was changed. So such a library is a blind spot,
// unless the test says with `trust` that it has the right setting.

/** @import { Consumer, Reader } from './progress.js' */

/**
 * librdkafka and its bindings, by the name that they send in ApiVersions.
 * @param {{ software: string }} client
 */
export const isLibrdkafka = ({ software }) => /rdkafka|^confluent-kafka/.test(software)

/**
 * If a reader's library commits early, says how, and which setting helps.
 * @param {Reader} reader
 */
export function earlyCommitOf(reader) {
  const habit = 'by default commits in the background, even while a handler runs'
  if (isLibrdkafka(reader)) return `librdkafka ${habit}. Set enable.auto.commit=false, and commit after each handler`

  // These two may name themselves only in their default client id.
  const names = `${reader.software} ${reader.clientId}`
  if (names.includes('aiokafka'))
    return `aiokafka ${habit}. Set enable_auto_commit=False, and commit after each handler`
  if (names.includes('segmentio/kafka-go'))
    return "kafka-go's ReadMessage commits a record before it returns it. Use FetchMessage, and call CommitMessages after each handler"
  return undefined
}

/**
 * The same for a queue's consumer.
 * @param {Consumer} consumer
 */
export function earlyAckOf({ client, hasGotMessages, hasAckedOutsideTransaction }) {
  if (client.product === 'py-amqp' && hasGotMessages)
    return 'Celery, which uses this AMQP library, by default acknowledges a task before it runs it. Set task_acks_late=True'
  if (client.protocol === 'OpenWire' && hasAckedOutsideTransaction)
    return "outside a transaction, JMS's receive() by default acknowledges a message before it returns it. Use a transacted session (sessionTransacted=true in Spring)"
  return undefined
}

/**
 * What to do about the lag of a consumer that is running.
 * @param {Reader} reader
 */
export function lagAdvice({ software }) {
  if (software !== 'tabmq')
    return "If the handlers have finished, shorten the consumer's commit interval (auto.commit.interval.ms, or commit.interval.ms in Kafka Streams)"
  return 'If the handlers have finished, commit their records, or shorten autoCommitInterval'
}

/**
 * Celery's workers talk among themselves through these queues, with automatic acks. That is not the app's work.
 * @param {string} queue
 */
export const isCeleryControlQueue = (queue) => queue.startsWith('celeryev.') || queue.endsWith('.pidbox')

/**
 * Kafka Streams reads its changelogs without a group, before it begins its work.
 * @param {Reader} reader
 */
export const isRestoreConsumer = ({ clientId }) => clientId.endsWith('-restore-consumer')

/**
 * How to turn automatic acks off.
 * @param {string} protocol
 */
export function manualAckAdvice(protocol) {
  if (protocol.startsWith('STOMP')) return "Subscribe with ack: 'client-individual', and acknowledge after the work"
  if (protocol === 'AMQP 1-0') return 'Ask for unsettled deliveries, and accept each after the work'
  return 'Set noAck: false (auto_ack=False in pika), and acknowledge after the work'
}
