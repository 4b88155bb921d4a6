// The options of `migrate`.
import {
  JOURNAL_TOPIC,
  TabmqOptionError,
  abortSignal,
  anything,
  by,
  check,
  flag,
  func,
  listOf,
  text,
  topicOf,
  whole,
} from '../base/index.js'
import { Kafka } from '../kafka/index.js'

/** @type {import('../base/options.js').Rule<string | undefined>} */
const optionalText = { ...text, check: (v) => v === undefined || text.check(v) }
const OPTIONS = {
  from: anything,
  to: anything,
  topics: anything,
  groups: anything,
  queues: /** @type {import('../base/options.js').Rule<boolean | undefined>} */ ({
    ...flag,
    check: (v) => v === undefined || flag.check(v),
  }),
  replicationFactor: whole(1, 32767),
  dryRun: by(flag, false),
  allowLoss: by(flag, false),
  ca: optionalText,
  managementUrl: optionalText,
  sourceManagementUrl: optionalText,
  onPlan: func,
  onProgress: func,
  onWarning: func,
  signal: abortSignal,
}

/** @typedef {ReturnType<typeof optionsOf>} Options */

/** @param {unknown} given */
export function optionsOf(given) {
  const { to, ...options } = check(given ?? {}, OPTIONS)
  const { kafka, kafkaTarget, rabbitmq } = targetsOf(to)
  const topics = namesOf(options.topics, 'topics', topicOf)
  const groups = namesOf(options.groups, 'groups', groupOf)
  if (topics?.includes(JOURNAL_TOPIC))
    throw new TabmqOptionError('topics', `${JOURNAL_TOPIC} is the journal of the queues, and moves with them`)
  const forKafka = { topics: topics?.length, groups: groups?.length, replicationFactor: options.replicationFactor }
  for (const [name, value] of Object.entries(forKafka))
    if (value && !kafka) throw new TabmqOptionError(name, 'needs a Kafka target')
  if (options.managementUrl && !rabbitmq) throw new TabmqOptionError('managementUrl', 'needs a RabbitMQ target')
  if (options.ca && !rabbitmq && !options.sourceManagementUrl)
    throw new TabmqOptionError('ca', 'needs a RabbitMQ target')
  const queues = options.queues ?? (Boolean(rabbitmq) || !topics?.length)
  if (rabbitmq && !queues) throw new TabmqOptionError('queues', 'only queues can move to RabbitMQ')
  if (options.sourceManagementUrl && !queues)
    throw new TabmqOptionError('sourceManagementUrl', 'is only for moving queues')
  return { ...options, kafka, kafkaTarget, rabbitmq, topics, groups, queues }
}

/**
 * @param {unknown} given
 * @param {string} option
 * @param {(name: unknown, option: string) => string} nameOf
 */
const namesOf = (given, option, nameOf) =>
  given === undefined
    ? undefined
    : [...new Set(listOf(/** @type {unknown[]} */ (given), option).map((name) => nameOf(name, option)))]

/**
 * @param {unknown} name
 * @param {string} option
 */
function groupOf(name, option) {
  if (typeof name === 'string' && name) return name
  throw new TabmqOptionError(option, 'must be a list of group ids')
}

/**
 * The errors don't repeat the value, because a URL may have a password.
 * @param {unknown} to
 */
function targetsOf(to) {
  /** @type {{ kafka: Kafka, kafkaTarget: Partial<import('../index.js').Cluster> }[]} */
  const clusters = []
  /** @type {string[]} */
  const urls = []
  for (const target of [to].flat()) {
    const cluster = Object(target)
    const kafka = typeof cluster.kafka === 'function' ? cluster.kafka({ clientId: 'tabmq-migrate' }) : target
    if (kafka instanceof Kafka) clusters.push({ kafka, kafkaTarget: cluster })
    else if (typeof target === 'string' && /^amqps?:\/\//i.test(target)) urls.push(target)
    else throw new TabmqOptionError('to', 'must be a cluster of tabmq, what connectKafka returns, or an amqp:// URL')
  }
  if (clusters.length > 1 || urls.length > 1 || clusters.length + urls.length === 0)
    throw new TabmqOptionError('to', 'must be one Kafka cluster, one RabbitMQ URL, or one of each')
  return { ...clusters.at(0), rabbitmq: urls.at(0) }
}
