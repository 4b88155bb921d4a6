// `npx tabmq topics`, modelled on Kafka's TopicCommand.
import { ConfigResourceTypes, ConfigSource, SCHEMAS_TOPIC } from '../base/index.js'
import { throwIfDenied } from './denials.js'
import { escaped } from './output.js'
import { Properties } from './properties.js'
import { actionOf, integerOf, oneOf, overriddenIn, pairOf, patternOf, wrong } from './usage.js'

/**
 * @typedef {import('./usage.js').ValuesOf<typeof import('./flags.js').TOPICS>} Values
 * @typedef {import('../index.js').Admin} Admin
 */

const FILTERS = [
  'under-replicated-partitions',
  'under-min-isr-partitions',
  'at-min-isr-partitions',
  'unavailable-partitions',
  'topics-with-overrides',
]

/**
 * @param {Values} values
 * @param {import('./io.js').Io} io
 */
export async function topics(values, io) {
  const action = actionOf(values, {
    list: ['exclude-internal'],
    create: ['partitions', 'replication-factor', 'replica-assignment', 'config', 'if-not-exists'],
    describe: ['exclude-internal', 'if-exists', ...FILTERS],
    alter: ['partitions', 'if-exists'],
    delete: ['if-exists'],
  })
  const filter = oneOf(values, FILTERS, '')
  const onlyReads = action === 'list' || action === 'describe'
  const topic = values.topic ?? (onlyReads ? '.*' : wrong(`--${action}: needs --topic`))
  const count =
    integerOf('--partitions', values.partitions, 1) ?? (action === 'alter' ? wrong('--alter: needs --partitions') : -1)
  const open = async () => (await io.host.connect(io, values, new Properties(values, io))).admin({ signal: io.signal })
  if (action === 'create') {
    const spec = { topic, numPartitions: count, ...settingsOf(values, io) }
    const isNew = await (await open()).createTopics({ topics: [spec] })
    if (!isNew && !values['if-not-exists']) throw new Error(`Topic '${topic}' already exists.`)
    io.host.usesTopic?.(topic)
    return io.report(values, isNew ? [topic] : [], isNew ? [`Created topic ${escaped(topic)}.`] : [])
  }

  const pattern = patternOf('--topic', topic)
  const admin = await open()
  const matching = (await admin.describeTopics()).topics
    .filter(({ name, internal }) => pattern.test(name) && !(internal && values['exclude-internal']))
    .filter(({ name, internal }) => onlyReads || name === topic || !(internal || name === SCHEMAS_TOPIC))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
  const names = matching.map(({ name }) => name)

  if (action === 'list') return io.report(values, names, names.map(escaped))
  if (names.length === 0) {
    if (/^[\w.-]+$/.test(values.topic ?? '')) await throwIfDenied(admin.describeTopics({ topics: [topic] }))
    if (values.topic && !values['if-exists']) throw new Error(`Topic '${topic}' does not exist.`)
  } else if (action === 'describe') return describe(values, matching, await configsOf(admin, names), filter, io)
  else if (action === 'delete') await admin.deleteTopics({ topics: names })
  else await admin.createPartitions({ topicPartitions: names.map((topic) => ({ topic, count })) })
  return io.report(values, names, [])
}

/**
 * @param {Values} values
 * @param {import('./io.js').Io} io
 */
function settingsOf(values, io) {
  const assignment = values['replica-assignment']?.replaceAll(' ', '')
  if (assignment !== undefined && !/^\d+([:,]\d+)*$/.test(assignment))
    wrong('--replica-assignment: must be a list such as 1:2,2:3')
  for (const other of ['partitions', 'replication-factor']) oneOf(values, ['replica-assignment', other], '')
  const configs = values.config?.map((text) => pairOf('--config', text))
  for (const name of overriddenIn(configs ?? []))
    io.warn(`--config ${name} is given more than once, and only the last value is used`)
  return {
    replicationFactor: integerOf('--replication-factor', values['replication-factor'], 1, 32767),
    replicaAssignment: assignment
      ?.split(',')
      .map((ids, partition) => ({ partition, replicas: ids.split(':').map(Number) })),
    configEntries: configs?.map(([name, value]) => ({ name, value })),
  }
}

/**
 * The configs that are not Kafka's defaults, by topic.
 * @param {Admin} admin
 * @param {string[]} names
 */
export async function configsOf(admin, names) {
  const { resources } = await admin.describeConfigs({
    resources: names.map((name) => ({ type: ConfigResourceTypes.TOPIC, name })),
  })
  return new Map(
    resources.map(({ resourceName, configEntries }) => {
      const changed = configEntries.filter(({ configSource }) => configSource !== ConfigSource.DEFAULT_CONFIG)
      return [resourceName, Object.fromEntries(changed.map((entry) => [entry.configName, entry.configValue]))]
    }),
  )
}

/**
 * @param {Values} values
 * @param {import('../index.js').TopicDescription[]} matching
 * @param {Awaited<ReturnType<typeof configsOf>>} configsByTopic
 * @param {string} filter one of FILTERS, or ''
 * @param {import('./io.js').Io} io
 */
function describe(values, matching, configsByTopic, filter, io) {
  const onlyTopics = filter === 'topics-with-overrides'
  const minIsrOf = (/** @type {string} */ topic) => Number(configsByTopic.get(topic)?.['min.insync.replicas'] ?? 1)
  const described = matching
    .map(({ name, topicId, partitions }) => ({
      topic: name,
      topicId: base64UrlOf(topicId),
      configs: configsByTopic.get(name) ?? {},
      partitions: partitions
        .map(({ partitionId, leader, replicas, isr }) => ({
          partition: partitionId,
          leader: leader < 0 ? null : leader,
          replicas,
          isr,
        }))
        .filter(({ leader }) => filter !== 'unavailable-partitions' || leader === null)
        .filter(({ replicas, isr }) => filter !== 'under-replicated-partitions' || isr.length < replicas.length)
        .filter(
          ({ leader, isr }) => filter !== 'under-min-isr-partitions' || leader === null || isr.length < minIsrOf(name),
        )
        .filter(({ isr }) => filter !== 'at-min-isr-partitions' || isr.length === minIsrOf(name))
        .sort((a, b) => a.partition - b.partition),
    }))
    .filter(({ configs, partitions }) => (onlyTopics ? Object.keys(configs) : partitions).length > 0)

  /** @param {object} fields */
  const lineOf = (fields) =>
    Object.entries(fields)
      .map(([name, value]) => `${name}: ${escaped(value)}`)
      .join('\t')
  const lines = described.flatMap(({ topic, topicId, configs, partitions }) => {
    const heading = lineOf({
      Topic: topic,
      TopicId: topicId,
      PartitionCount: partitions.length,
      ReplicationFactor: partitions[0].replicas.length,
      Configs: Object.entries(configs).map((pair) => pair.join('=')),
    })
    const rows = partitions.map(
      ({ partition, leader, replicas, isr }) =>
        `\t${lineOf({ Topic: topic, Partition: partition, Leader: leader ?? 'none', Replicas: replicas, Isr: isr })}`,
    )
    if (!filter) return [heading, ...rows]
    return onlyTopics ? heading : rows
  })
  return io.report(values, described, lines)
}

/**
 * A UUID as Kafka prints it. The page's `Buffer` lacks the encoding base64url.
 * @param {string} uuid
 */
const base64UrlOf = (uuid) =>
  Buffer.from(uuid.replaceAll('-', ''), 'hex').toString('base64').replaceAll('+', '-').replaceAll('/', '_').slice(0, -2)
