// An app's cluster with something of every stored format. `fill` runs with every release, `contents` with this build.
import { createCluster } from '/sdk/index.js'
import { untilWith } from '/pages/until.js'

/** The app keeps its records for ever. Some are years old. */
export const OPTIONS = {
  name: 'shop',
  brokers: 3,
  profile: 'lab',
  config: {
    'default.replication.factor': 3,
    'log.retention.ms': -1,
    'log.retention.check.interval.ms': 200,
    'log.cleaner.backoff.ms': 200,
    'metadata.log.max.record.bytes.between.snapshots': 2048,
  },
}
const LONG_AGO = Date.UTC(2020, 0, 1)
const TOPIC = 2
const text = (bytes) => bytes && new TextDecoder().decode(bytes)
const entries = (configs) => Object.entries(configs).map(([name, value]) => ({ name, value }))

export async function open(options = OPTIONS) {
  const cluster = await createCluster(options)
  Object.assign(globalThis, { cluster })
  return cluster
}

export const reach = untilWith({ timeoutMs: 60_000, pauseMs: 20 })

/** Fills a new cluster, and closes it. Returns what it has, in the shape of `contents`, from the brokers' acks. */
export async function fill() {
  const cluster = await open()
  const events = new Set()
  cluster.on('event', ({ type }) => events.add(type))
  const kafka = cluster.kafka()
  const admin = kafka.admin()
  const producer = kafka.producer()
  const expected = { topics: {}, groups: {}, shareGroups: {}, transactions: [] }
  const create = async (topic, configs = {}, numPartitions = 1) => {
    await admin.createTopics({ topics: [{ topic, numPartitions, configEntries: entries(configs) }] })
    expected.topics[topic] = { configs, records: [] }
  }
  const send = async (topic, key, value, { partition = 0, sender = producer, compression = 0, kept = true } = {}) => {
    const messages = [{ partition, key, value, timestamp: String(LONG_AGO), headers: { by: 'ann' } }]
    const [{ baseOffset }] = await sender.send({ topic, compression, messages })
    if (kept) expected.topics[topic].records.push([partition, Number(baseOffset), key, value, LONG_AGO, 'ann'])
  }

  await create('orders', { 'segment.bytes': '2000' }, 2)
  for (let at = 0; at < 40; at++)
    await send('orders', `order-${at}`, `${at} `.repeat(100), { partition: at < 20 ? 0 : 1 })
  await create('formats')
  for (const compression of [0, 1, 2, 3, 4])
    await send('formats', `codec-${compression}`, 'pear '.repeat(50), { compression })
  await send('formats', 'in pieces', 'x'.repeat(70_000))
  await send('formats', null, null)
  await create('trimmed', { 'segment.bytes': '1024' })
  for (let at = 0; at < 10; at++) await send('trimmed', `${at}`, 'y'.repeat(300), { kept: at >= 5 })
  await admin.deleteTopicRecords({ topic: 'trimmed', partitions: [{ partition: 0, offset: '5' }] })
  await create('prices', { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01', 'segment.bytes': '1024' })
  for (let at = 0; at < 3; at++) await send('prices', 'apple', `${at}`, { kept: at === 2 })
  for (const key of ['pear', 'plum']) await send('prices', key, 'z'.repeat(800))
  await reach('prices is compacted', () => events.has('logCompacted'))
  await admin.createTopics({ topics: [{ topic: 'deleted' }] })
  await admin.deleteTopics({ topics: ['deleted'] })

  const commit = async (groupId, options = {}) => {
    const consumer = kafka.consumer({ groupId, ...options })
    let read = 0
    await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
    await consumer.run({ autoCommit: false, eachMessage: async () => void read++ })
    await reach(`${groupId} has read`, () => read === 40)
    await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '7', metadata: 'seven' }])
    await consumer.disconnect()
    expected.groups[groupId] = [['orders', 0, '7', 'seven']]
  }
  await commit('billing')

  // 6da9f85 has none of these.
  if (kafka.shareConsumer) {
    await commit('shipping', { groupProtocol: 'consumer' })
    await create('payments', { 'segment.bytes': '1024' })
    const transactional = kafka.producer({ transactionalId: 'till' })
    for (let at = 0; at < 8; at++) {
      const sender = await transactional.transaction()
      await send('payments', `${at}`, 'p'.repeat(300), { sender, kept: at % 2 === 0 })
      await (at % 2 === 0 ? sender.commit() : sender.abort())
    }
    expected.transactions.push('till')
    const worker = kafka.shareConsumer({ groupId: 'workers' })
    await worker.subscribe({ topic: 'formats', fromBeginning: true })
    await worker.run({ eachMessage: async () => {} })
    expected.shareGroups.workers = [['formats', 0, '7']]
    await reach('the tasks are done', async () => String(await shareOffsets(admin, 'workers')) === 'formats,0,7')
    await worker.disconnect()
  }
  // A clean shutdown is stored, too.
  await cluster.stop(3)
  await cluster.close()
  return expected
}

async function shareOffsets(admin, groupId) {
  const topics = await admin.fetchShareOffsets({ groupId })
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map(({ partition, offset }) => [topic, partition, offset]),
  )
}

/** The committed records of a topic. A last record in each partition shows that there are no more. */
async function recordsOf(kafka, topic) {
  const ends = await kafka.admin().fetchTopicOffsets(topic)
  await kafka.producer().send({ topic, messages: ends.map(({ partition }) => ({ partition, key: 'end', value: '' })) })
  const records = []
  let open = ends.length
  for await (const { partition, message } of kafka.consumer({ topic, from: 'earliest' })) {
    const { offset, key, value, timestamp, headers } = message
    if (text(key) !== 'end')
      records.push([partition, Number(offset), text(key), text(value), Number(timestamp), text(headers.by)])
    else if (Number(offset) >= Number(ends[partition].high) && --open === 0) break
  }
  return records.sort((a, b) => a[0] - b[0] || a[1] - b[1])
}

/** What the open cluster has. */
export async function contents() {
  const kafka = globalThis.cluster.kafka()
  const admin = kafka.admin()
  const found = { topics: {}, groups: {}, shareGroups: {}, transactions: [] }
  for (const topic of (await admin.listTopics()).filter((name) => !name.startsWith('__'))) {
    const { resources } = await admin.describeConfigs({ resources: [{ type: TOPIC, name: topic }] })
    const own = resources[0].configEntries.filter(({ configSource }) => configSource === 1)
    const configs = Object.fromEntries(own.map(({ configName, configValue }) => [configName, configValue]))
    found.topics[topic] = { configs, records: await recordsOf(kafka, topic) }
  }
  for (const { groupId, protocolType } of (await admin.listGroups()).groups) {
    if (protocolType === 'share') found.shareGroups[groupId] = await shareOffsets(admin, groupId)
    else
      found.groups[groupId] = (await admin.fetchOffsets({ groupId })).flatMap(({ topic, partitions }) =>
        partitions.filter(({ offset }) => offset !== '-1').map((at) => [topic, at.partition, at.offset, at.metadata]),
      )
  }
  found.transactions = (await admin.listTransactions()).transactions.map(({ transactionalId }) => transactionalId)
  found.transactions.sort()
  return found
}

/** Uses the features that came after the first release. Returns what each kind of consumer got. */
export async function useEveryFeature() {
  const kafka = globalThis.cluster.kafka()
  await kafka.admin().createTopics({ topics: [{ topic: 'news' }] })
  const transaction = await kafka.producer({ transactionalId: 'new-till' }).transaction()
  await transaction.send({ topic: 'news', messages: [{ value: 'committed' }] })
  await transaction.commit()
  const got = []
  for (const consumer of [
    kafka.consumer({ groupId: 'new-protocol', groupProtocol: 'consumer' }),
    kafka.shareConsumer({ groupId: 'new-workers' }),
  ]) {
    await consumer.subscribe({ topic: 'news', fromBeginning: true })
    for await (const { message } of consumer) {
      got.push(text(message.value))
      break
    }
  }
  return got
}
