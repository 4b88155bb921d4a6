// Kafka's topics and services as a program for kafkajs.
import { REFUSALS } from '../../../services/messages.js'
import { canFail, deadLettersOf, groupOf, isSource, placesOf } from '../../../services/model.js'
import { DELAY_IN_NAME } from './handlers.js'
import { LOG, Services, counter, keyOf, work } from './services.js'
import { block, filledIn, literal, object, objectIfAny, program, wrapped } from './source.js'

/**
 * @typedef {import('../../../setups/scenario.js').Scenario} Scenario
 * @typedef {Scenario['services'][number]} Service
 */

/** A source that sends more records in a second sends them in batches. */
const SINGLE_RATE_MAX = 50
/** Apache Kafka refuses smaller segments. In bytes. */
const SEGMENT_MIN = 1 << 20

const CONNECT = [
  "const brokers = (process.env.KAFKA_BROKERS ?? 'localhost:9092').split(',')",
  '// Each client has an id of its own, by which the brokers and their tools name it.',
  '// The log is off, because kafkajs also logs the errors that it retries. Others are thrown, or crash a consumer.',
  'const kafka = (clientId) => new Kafka({ clientId, brokers, logLevel: logLevel.NOTHING })',
  '// This partitioner puts a key into the same partition as the Java client does.',
  'const createPartitioner = Partitioners.DefaultPartitioner',
]

const WAIT = [
  '// kafkajs sends no heartbeats while a handler runs. Without them, the group would remove a slow consumer.',
  'async function wait(ms, heartbeat) {',
  '  for (const end = Date.now() + ms; Date.now() < end; await heartbeat()) await sleep(Math.min(end - Date.now(), 200))',
  '}',
]

const DELAYED = [
  '// Resolves with the topic to send to. Kafka has no delays, so a delayed record waits in a topic of its own.',
  'const relays = new Map()',
  'async function delayed(output, ms) {',
  '  if (!ms) return output',
  `  const topic = \`delay.${DELAY_IN_NAME}.to.\${output}\``,
  '  if (!relays.has(topic)) relays.set(topic, createDelayTopic(topic).then(() => void relay(topic, output, ms)))',
  '  await relays.get(topic)',
  '  return topic',
  '}',
  '',
  'async function createDelayTopic(topic) {',
  '  const topics = [{ topic, numPartitions: 1, replicationFactor: Math.min(3, brokerCount) }]',
  '  await admin.connect()',
  '  await admin.createTopics({ topics, waitForLeaders: false })',
  '  while (!(await admin.listTopics()).includes(topic)) await sleep(100)',
  '}',
  '',
  '// All records of the topic have one delay, so none is due before the first. The consumer pauses until that one is.',
  'async function relay(topic, output, ms) {',
  '  const producer = kafka(topic).producer({ createPartitioner })',
  '  const consumer = kafka(topic).consumer({ groupId: topic, sessionTimeout: 6000, heartbeatInterval: 1000, maxWaitTimeInMs: 100 })',
  '  consumer.on(consumer.events.CRASH, ({ payload }) => console.error(payload.error))',
  '  await Promise.all([producer.connect(), consumer.connect()])',
  '  await consumer.subscribe({ topics: [topic], fromBeginning: true })',
  '  const eachMessage = async ({ partition, message: { key, value, headers, offset, timestamp }, pause }) => {',
  '    const left = Number(timestamp) + ms - Date.now()',
  '    if (left > 0) {',
  '      setTimeout(pause(), left)',
  '      return consumer.seek({ topic, partition, offset })',
  '    }',
  '    await producer.send({ topic: output, messages: [{ key, value, headers }] }).catch((error) => {',
  '      // A record that the output will never take would hold up all behind it.',
  `      if (!${literal(REFUSALS)}.includes(error.type)) throw error`,
  '      console.error(`Skipped offset ${offset} of ${topic}: ${error.message}`)',
  '    })',
  '    await consumer.commitOffsets([{ topic, partition, offset: String(BigInt(offset) + 1n) }])',
  '  }',
  '  await consumer.run({ autoCommit: false, eachMessage })',
  '}',
  '',
  '// Records may still wait from an earlier run.',
  'async function resumeDelays(outputs) {',
  '  for (const topic of existing) {',
  '    const [, count, unit, output] = /^delay\\.(\\d+)(ms|s)\\.to\\.(.+)/.exec(topic) ?? []',
  "    if (outputs.includes(output)) await delayed(output, count * (unit === 's' ? 1000 : 1))",
  '  }',
  '}',
]

/** @param {Scenario} scenario */
export function kafkajsProgram(scenario) {
  const { services, shown, links, down } = scenario
  const all = new Services({ ...scenario, broker: 'kafka' })
  const topics = [...scenario.topics]
  for (const one of services) {
    if (isSource(one)) all.add(one, 'A repeating producer.', [producer(one.options), source(one, all)])
    else all.add(one, ABOUT_COMMITS[one.options.commit], consumer(one, all))
    for (const { name } of placesOf('kafka', one)) {
      const partitions = name === deadLettersOf('kafka', one)?.name ? 1 : one.options.partitions
      if (!topics.some(({ topic }) => topic === name))
        topics.push({ topic: name, partitions, replicas: 3, configs: {} })
    }
  }
  if (topics.length && !services.some(isSource))
    all.add({ name: 'sender' }, 'A producer that sends one message.', [
      producer({}),
      `await producer.send({ topic: ${literal(shown || topics[0].topic)}, messages: [{ value: 'hello' }] })`,
      "log(name, 'sent', 'hello')",
      'await producer.disconnect()',
    ])
  return program(
    [
      '// A Kafka setup from tabmq, for Node.js. It runs until you press Ctrl-C.',
      '//',
      '//   npm install kafkajs',
      '//   KAFKA_BROKERS=localhost:9092 node kafka-setup.mjs',
      links.length + down.length && [
        '//',
        "// A client can't kill brokers or disturb their links, so the setup's faults are left out.",
      ],
      all.imports,
      "import kafkajs from 'kafkajs'",
    ],
    ['const { Kafka, Partitioners, logLevel } = kafkajs', LOG],
    CONNECT,
    creation(topics),
    all.canDelay && DELAYED,
    services.some((one) => one.running && !isSource(one)) && "log('Waiting for the groups to form…')",
    ...all.paragraphs,
  )
}

/** @param {Scenario['topics']} topics */
function creation(topics) {
  if (!topics.length) return []
  const entries = topics.map(({ topic, partitions, replicas, configs }) => {
    const configEntries = Object.entries(configs).map(([name, value]) => ({
      name,
      value: name === 'segment.bytes' ? String(Math.max(Number(value), SEGMENT_MIN)) : value,
    }))
    const fields = object({
      topic: literal(topic),
      numPartitions: String(partitions),
      replicationFactor: `Math.min(${replicas}, brokerCount)`,
      configEntries: configEntries.length && literal(configEntries),
    })
    return `${fields},`
  })
  return [
    '// Create the topics that do not exist yet. A topic has at most one replica on each broker.',
    "const admin = kafka('admin').admin()",
    'await admin.connect()',
    'const brokerCount = (await admin.describeCluster()).brokers.length',
    'const existing = await admin.listTopics()',
    block('const topics = [', entries, '].filter(({ topic }) => !existing.includes(topic))'),
    'if (topics.length > 0) await admin.createTopics({ topics })',
    'await admin.disconnect()',
  ]
}

const ABOUT_COMMITS = {
  auto: 'A consumer that commits its position automatically. The members of its group share the partitions.',
  manual: 'A consumer that commits its position after its work on each message.',
  none: 'A consumer that never commits, so it reads the same messages again at each start.',
}

/**
 * @param {Service} service
 * @param {Services} all
 */
function consumer(service, all) {
  const { inputs, outputs, options } = service
  const { kind, commit, commitInterval, fromBeginning } = options
  const dead = deadLettersOf('kafka', service)
  const waits = service.workMs > 0 || canFail(service)
  if (waits) all.helpers.add(WAIT)
  // kafkajs sends no heartbeat while it waits for records, either.
  const often = String(Math.min(1000, Math.ceil(options.sessionTimeout / 4)))
  const timeouts = kind === 'classic' && {
    sessionTimeout: String(options.sessionTimeout),
    heartbeatInterval: often,
    maxWaitTimeInMs: often,
  }
  const ack = commit === 'manual' && [
    '// A committed offset names the next message to read.',
    'await consumer.commitOffsets([{ topic, partition, offset: String(BigInt(message.offset) + 1n) }])',
  ]
  const sends = outputs.length > 0 || dead !== null
  return [
    sends && producer(options),
    service.handler && outputs.length && `await resumeDelays(${literal(outputs.map(({ name }) => name))})`,
    kind !== 'classic' &&
      `// In the setup, this is a ${kind === 'share' ? 'share group' : 'group with the new consumer protocol'}. kafkajs has only classic groups.`,
    `const consumer = kafka(name).consumer(${object({ groupId: literal(groupOf(service)), ...timeouts })})`,
    'consumer.on(consumer.events.CRASH, ({ payload }) => console.error(payload.error))',
    'await consumer.connect()',
    `await consumer.subscribe({ topics: ${literal(inputs.map(({ name }) => name))}, fromBeginning: ${fromBeginning} })`,
    counter(service),
    block(`const eachMessage = async ({ topic, partition, message${waits ? ', heartbeat' : ''} }) => {`, [
      sends || service.handler ? 'const { key, value, headers } = message' : 'const { value } = message',
      "const body = String(value ?? '')",
      "log(name, 'received', body, 'from', topic, 'partition', partition)",
      all.identify(service, 'topic', 'topic, partition, message.offset, message.timestamp'),
      work(service, [dead && sendTo([dead], options, '[{ key, value, headers }]'), ack], {
        wait: (ms) => `wait(${ms}, heartbeat)`,
        decision: all.decision(service, { key: 'key', timestamp: 'message.timestamp' }),
      }),
      all.results(service, { key: 'key', ...(service.text === '{body}' && { text: 'value' }) }, sender),
      ack,
    ]),
    `await consumer.run({ ${commit === 'auto' ? `autoCommitInterval: ${commitInterval}` : 'autoCommit: false'}, eachMessage })`,
  ]
}

/** @param {Partial<Service['options']>} options */
const producer = ({ idempotent, acks, linger, compression }) => [
  Boolean(linger || compression) && "// The setup's linger and compression are left out.",
  `const producer = kafka(name).producer({ createPartitioner${idempotent && acks === -1 ? ', idempotent: true' : ''} })`,
  'await producer.connect()',
]

/**
 * @param {Service['outputs']} topics
 * @param {Service['options']} options
 * @param {string} messages an expression
 * @param {string} [delay] an expression
 */
const sendTo = (topics, { acks }, messages, delay) =>
  topics.map(({ name }) =>
    wrapped(
      `await producer.send({ topic: ${delay ? `await delayed(${literal(name)}, ${delay})` : literal(name)},${acks === -1 ? '' : ` acks: ${acks},`}`,
      `messages: ${messages} })`,
    ),
  )

/**
 * @param {Service} service
 * @returns {import('./services.js').Send}
 */
const sender =
  ({ outputs, options }) =>
  ({ text, key, headers = {}, delay }) =>
    sendTo(outputs, options, `[${object({ key, value: text, headers: objectIfAny(headers) })}]`, delay)

/**
 * @param {Service} service
 * @param {Services} all
 */
function source(service, all) {
  const { rate, count, text, key, outputs, options } = service
  if (rate <= SINGLE_RATE_MAX && !options.size) return all.produce(service, sender(service))
  // A batch must stay below the broker's limit of 1 MB.
  const bytes = (options.size || 3 * text.length) + 3 * key.length + 100
  const size = Math.max(1, Math.min(Math.ceil(rate / 10), Math.floor(500_000 / bytes)))
  const value = options.size ? `JSON.stringify({ n, at: Date.now() }).padEnd(${options.size})` : filledIn(text)
  const headers = all.isTraced && !options.size && '{ traceparent: trace() }'
  const lines = [
    'const messages = []',
    block(`for (let n = (batch - 1) * ${size} + 1; n <= batch * ${size}${count ? ` && n <= ${count}` : ''}; n++) {`, [
      keyOf(service),
      `messages.push(${object({ key: key && 'key', value, headers })})`,
    ]),
    sendTo(outputs, options, 'messages'),
  ]
  return all.repeat(rate / size, Math.ceil(count / size), lines, 'batch')
}
