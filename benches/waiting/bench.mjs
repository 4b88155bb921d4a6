// What clients cost in Node while they wait: the processor time of an idle app, and the requests while a broker is
// down.
//
// The CPU time is that of all threads of this process, so it includes the brokers and the clients. Requests are those
// that the running brokers have answered, also each other's.
import amqp from 'amqplib'
import { Kafka, logLevel } from 'kafkajs'
import { sleep, spread, until } from '../harness/figures.js'
import { jobsPackage, progress, report, rounds, sized } from '../harness/job.mjs'
import { openCluster } from '../harness/node-cluster.mjs'

/** @typedef {import('/sdk/index.js').Cluster} Cluster */
/**
 * @typedef {object} Row
 * @property {string} name
 * @property {import('/sdk/index.js').ClusterOptions} [options]
 * @property {(cluster: Cluster) => Promise<(() => Promise<unknown>) | void>} start returns how to stop a client that
 *   outlives the cluster
 */

const SETTLE_MS = sized(3000, 1)
/** As long as an idle fetch of kafkajs. */
const WATCH_MS = sized(5000, 300)
const TOPIC = 'orders'

/** @type {Row[]} */
const IDLE_ROWS = [
  { name: 'no client', start: async () => {} },
  { name: "tabmq's consumer", start: ownConsumer },
  { name: 'a worker of jobs', start: jobWorker },
  { name: "amqplib's consumer", start: amqpConsumer },
  { name: "kafkajs's consumer", start: kafkajsConsumer },
  { name: 'the same with the profile `test`', options: { profile: 'test' }, start: kafkajsConsumer },
  { name: 'the same with 3 brokers', options: { profile: 'test', brokers: 3 }, start: kafkajsConsumer },
]

/**
 * These begin when the topic's only replica is down.
 * @type {Row[]}
 */
const OUTAGE_ROWS = [
  { name: 'no client', start: async () => {} },
  { name: 'a send', start: async (cluster) => inBackground(sendOne(cluster)) },
  { name: 'a consumer', start: async (cluster) => inBackground(ownConsumer(cluster)) },
  {
    name: '`fetchTopicOffsets`',
    start: async (cluster) => inBackground(cluster.kafka().admin().fetchTopicOffsets(TOPIC)),
  },
]

export async function measure() {
  await reportRows('idle-node', '% of a core', IDLE_ROWS, idleLoad)
  await reportRows('outage', 'requests/s', OUTAGE_ROWS, requestsInOutage)
}

/**
 * @param {string} id
 * @param {string} unit
 * @param {Row[]} rows
 * @param {(row: Row) => Promise<number>} measureRow
 */
async function reportRows(id, unit, rows, measureRow) {
  /** @type {number[][]} */
  const figures = rows.map(() => [])
  for (const round of rounds(3)) {
    progress(`${unit}, round ${round}`)
    for (const [at, row] of rows.entries()) figures[at].push(await measureRow(row))
  }

  const cells = rows.map(({ name }, at) => [name, spread(figures[at], (value) => value.toFixed(1))])
  await report(id, ['', unit], cells)
}

/** @param {Row} row */
async function idleLoad({ options, start }) {
  const cluster = await openCluster({ topics: [`${TOPIC}:3`], ...options })
  const stop = await start(cluster)
  await sleep(SETTLE_MS)

  const before = process.cpuUsage()
  await sleep(WATCH_MS)
  const { user, system } = process.cpuUsage(before)

  if (stop) await stop()
  await cluster.close()
  return (100 * (user + system)) / 1000 / WATCH_MS
}

/** @param {Row} row */
async function requestsInOutage({ start }) {
  const cluster = await openCluster({ brokers: 3, profile: 'lab', topics: [`${TOPIC}:1:1`] })
  const { topics } = await cluster
    .kafka()
    .admin()
    .fetchTopicMetadata({ topics: [TOPIC] })
  const { leader } = topics[0].partitions[0]
  await cluster.stop(leader)
  await start(cluster)

  const running = [1, 2, 3].filter((id) => id !== leader)
  const rates = await Promise.all(running.map((id) => requestRate(cluster, id)))
  await cluster.close()
  return rates[0] + rates[1]
}

/**
 * @param {Cluster} cluster
 * @param {number} broker
 */
async function requestRate(cluster, broker) {
  const first = await nextReport(cluster, broker)
  await sleep(WATCH_MS)
  const last = await nextReport(cluster, broker)
  return (1000 * (last.count - first.count)) / (last.at - first.at)
}

/**
 * A quiet broker reports its metrics only every few seconds, so the rates in `metrics()` may be old.
 * @param {Cluster} cluster
 * @param {number} broker
 */
async function nextReport(cluster, broker) {
  function countRequests() {
    const requests = Object.values(cluster.metrics().brokers[broker]?.requests ?? {})
    return requests.reduce((sum, { count }) => sum + count, 0)
  }

  const before = countRequests()
  await until(() => countRequests() !== before)
  return { count: countRequests(), at: performance.now() }
}

/**
 * The call fails when the cluster closes.
 * @param {Promise<unknown>} call
 */
function inBackground(call) {
  call.catch(() => {})
}

/** @param {Cluster} cluster */
function sendOne(cluster) {
  const producer = cluster.kafka().producer()
  return producer.send({ topic: TOPIC, messages: [{ value: 'two apples' }] })
}

/** @param {Kafka | import('/sdk/index.js').Kafka} kafka */
async function consume(kafka) {
  const consumer = kafka.consumer({ groupId: 'billing' })
  await consumer.subscribe({ topics: [TOPIC] })
  await consumer.run({ eachMessage: async () => {} })
  return () => consumer.disconnect()
}

/** @param {Cluster} cluster */
function ownConsumer(cluster) {
  return consume(cluster.kafka({ logLevel: logLevel.NOTHING }))
}

/** @param {Cluster} cluster */
async function kafkajsConsumer(cluster) {
  return consume(new Kafka({ brokers: await cluster.listen(), logLevel: logLevel.NOTHING }))
}

/** @param {Cluster} cluster */
async function jobWorker(cluster) {
  const { openJobs } = await jobsPackage()
  const jobs = await openJobs(cluster, 'mail')
  jobs.work(() => {})
}

/** @param {Cluster} cluster */
async function amqpConsumer(cluster) {
  const { amqpUrl } = await cluster.listen({ amqpPort: 0 })
  const connection = await amqp.connect(String(amqpUrl))
  const channel = await connection.createChannel()
  await channel.assertQueue('mail')
  await channel.consume('mail', () => {})
  return () => connection.close()
}
