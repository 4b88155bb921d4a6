// The errors of an outbox, and how those of its server cross tabs and reloads.
import { KafkaJSNonRetriableError, KafkaJSTimeout, RejectError, coded, isRejection, messageOf } from '../base/index.js'
import { storableBody } from '../delivery/index.js'

/** @import { UpstreamError } from '../index.js' */

/** The longest message that is stored, in characters. */
const MESSAGE_MAX = 10_000

/**
 * An error as JSON.
 * @typedef {{ message: string, isRefusal?: boolean, status?: number, body?: unknown }} PlainError
 */

/**
 * Never throws, whatever a program has thrown.
 * @param {unknown} error
 * @returns {PlainError}
 */
export function plainError(error) {
  const message = messageOf(error).slice(0, MESSAGE_MAX)
  try {
    const { status, body } = Object(error)
    return {
      message,
      isRefusal: isRejection(error) || undefined,
      status: Number.isSafeInteger(status) ? status : undefined,
      body: storableBody(body),
    }
  } catch {
    return { message }
  }
}

/**
 * @param {PlainError} plain
 * @returns {UpstreamError}
 */
export const errorOf = ({ message, isRefusal, ...answer }) =>
  Object.assign(isRefusal ? new RejectError(message) : new Error(message), JSON.parse(JSON.stringify(answer)))

/** @param {string} id */
export const refused = (id) =>
  new KafkaJSNonRetriableError(
    coded('outboxRefused', 'The server has not accepted record {id}. See failed(), and retry or cancel it', { id }),
  )

/** @param {string} topic */
export const topicDeleted = (topic) =>
  new KafkaJSNonRetriableError(
    coded('outboxTopicDeleted', "Records of topic '{topic}' were deleted, which the server may lack", { topic }),
  )

/**
 * @param {string} topic
 * @param {number | undefined} ms
 */
export const late = (topic, ms) =>
  new KafkaJSTimeout(
    coded('outboxLate', "The server did not have all records of '{topic}' within {ms} ms", { topic, ms }),
  )

/**
 * @param {string} topic
 * @param {unknown} cause
 */
export const stopped = (topic, cause) =>
  new KafkaJSNonRetriableError(coded('outboxStopped', "The outbox of '{topic}' has stopped", { topic }), { cause })
