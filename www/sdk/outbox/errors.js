// The errors of an outbox, and how those of its server cross tabs and reloads.
import { KafkaJSNonRetriableError, KafkaJSTimeout, RejectError, coded, isRejection } from '../base/index.js'

/** @import { UpstreamError } from '../index.js' */

/** The longest message that is stored, in characters. */
const MESSAGE_MAX = 10_000

/**
 * An error as JSON.
 * @typedef {{ message: string, isRefusal?: boolean, status?: number, body?: unknown }} PlainError
 */

/**
 * @param {UpstreamError} error
 * @returns {PlainError}
 */
export const plainError = (error) => ({
  message: error.message.slice(0, MESSAGE_MAX),
  isRefusal: isRejection(error) || undefined,
  status: error.status,
  body: error.body,
})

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
