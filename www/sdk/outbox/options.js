// Checks the options of `cluster.upstream`.
import { DAY_MS, TabmqOptionError, abortSignal, anything, by, check, flag, func, listOf, whole } from '../base/index.js'
import { appTopicOf, letterTopicOf, ratio } from '../kafka/index.js'

const OPTIONS = {
  topic: anything,
  topics: anything,
  send: func,
  pull: by(func, undefined),
  pullInterval: by(whole(1, DAY_MS), 30000),
  deadLetterTopic: anything,
  retry: { default: {}, check: (/** @type {unknown} */ v) => v !== null && typeof v === 'object', want: 'an object' },
  maxRecords: by(whole(1, 10000), 100),
  mixKeys: by(flag, false),
  concurrency: by(whole(1, 100), 4),
  timeout: by(whole(1, DAY_MS), 30000),
  persist: by(flag, true),
  signal: abortSignal,
  // `cluster.kafka` checks these.
  logLevel: anything,
  logCreator: anything,
}
const TOPICS_MAX = 100
const RETRY = {
  retries: by(whole(0, Number.MAX_SAFE_INTEGER), undefined),
  initialRetryTime: by(whole(0, DAY_MS), 1000),
  maxRetryTime: by(whole(0, DAY_MS), 300000),
  factor: by(ratio, 0.2),
  multiplier: by(ratio, 2),
}

/** @typedef {ReturnType<typeof checkOptions>} Options */

/** @param {unknown} given */
export function checkOptions(given) {
  const options = check(given, OPTIONS)
  const { send } = options
  if (!send) throw new TabmqOptionError('send', 'is required: a function that takes records to the server')
  const topics = topicsOf(options)
  const [topic] = topics
  const isForTables = Boolean(options.topics ?? options.pull)
  const named = options.deadLetterTopic
  if (named !== undefined && topics.length > 1) throw new TabmqOptionError('deadLetterTopic', 'is for one topic')
  // Tables only read it, for the letters of an earlier outbox.
  const deadLetterTopic =
    isForTables && named === undefined
      ? letterTopicOf(topic)
      : appTopicOf(named ?? letterTopicOf(topic), 'deadLetterTopic')
  if (deadLetterTopic === topic) throw new TabmqOptionError('deadLetterTopic', 'must be another topic')
  return { ...options, send, topic, topics, isForTables, deadLetterTopic, retry: check(options.retry, RETRY) }
}

/** @param {{ topic: unknown, topics: unknown }} options */
function topicsOf({ topic, topics: given }) {
  if (given === undefined) return [appTopicOf(topic)]
  const topics = listOf(/** @type {unknown[]} */ (given), 'topics')
  if (topic !== undefined) throw new TabmqOptionError('topics', 'replaces topic, so pass only one of them')
  if (topics.length === 0 || topics.length > TOPICS_MAX)
    throw new TabmqOptionError('topics', `must have 1 to ${TOPICS_MAX} names`)
  return [...new Set(topics.map((name) => appTopicOf(name, 'topics')))]
}
