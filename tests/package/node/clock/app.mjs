// An app that runs while the date moves by the hours in its argument. It throws if anything goes wrong.
import assert from 'node:assert/strict'
import { createCluster } from '../../../../dist/sdk/node.js'
import { openJobs } from '../../../../dist/sdk/jobs.node.js'
import { kafkajs, until } from '../../../support/node.mjs'
import { moveDate } from './wall-clock.cjs'

const MINUTE = 60_000
const HOUR = 3_600_000
const hours = Number(process.argv[2])
const isNow = (date) => Math.abs(Number(date) - Date.now()) < MINUTE

const cluster = await createCluster({
  brokers: 1,
  config: {
    'log.retention.check.interval.ms': 100,
    'group.initial.rebalance.delay.ms': 0,
    'transaction.remove.expired.transaction.cleanup.interval.ms': 100,
  },
})
const kafka = cluster.kafka()
const admin = kafka.admin()
const producer = kafka.producer()
const configEntries = [{ name: 'retention.ms', value: String(HOUR) }]
await admin.createTopics({ topics: ['orders', 'old', 'paid', 'shipped'].map((topic) => ({ topic, configEntries })) })
const record = (topic, value) => ({ topic, messages: [{ value, partition: 0 }] })

const read = new Map()
const ran = []
const events = []
const member = async (topic) => {
  const consumer = kafka.consumer({ groupId: 'billing', groupProtocol: 'consumer' })
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void read.set(String(message.value), message.timestamp) })
}
await member('orders')
await producer.send(record('old', 'old'))
await producer.send(record('orders', 'before'))
await until('the consumer reads', () => read.has('before'))
const jobs = await openJobs(cluster, 'reminders')
jobs.work(({ data }) => void ran.push(data))
await jobs.add('from before', { delay: 30 * MINUTE })
const transaction = await kafka.producer({ transactionalId: 'till', transactionTimeout: 10 * MINUTE }).transaction()
await transaction.send(record('paid', 'paid'))
const idle = kafka.producer({ transactionalId: 'idle' })
await (await idle.transaction()).abort()
cluster.on('event', (event) => events.push(event))
events.length = 0

// Writes are on their way when the date moves.
const busy = await openJobs(cluster, 'busy')
const write = async (number) => {
  await Promise.all([busy.add(number), producer.send(record('paid', 'busy'))])
  if (number < 40) await write(number + 1)
}
const writing = Promise.all([0, 10, 20].map(write))
await until('some are stored', async () => (await busy.counts()).waiting > 0)
moveDate(hours)
await writing

if (hours > 0) await until('the overdue job runs', () => ran.includes('from before'))
await jobs.add('in an hour', { delay: HOUR })
await jobs.add('soon', { delay: 50 })
await until('a short delay ends', () => ran.includes('soon'))
assert.deepEqual(ran, hours > 0 ? ['from before', 'soon'] : ['soon'])

await producer.send(record('orders', 'own'))
const other = kafkajs([...(await cluster.listen())]).producer({ createPartitioner: () => () => 0 })
await other.connect()
await other.send(record('orders', 'kafkajs'))
await other.disconnect()
await until('the consumer goes on', () => read.has('kafkajs'))
assert(isNow(read.get('own')) && isNow(read.get('kafkajs')))
assert(isNow(events.at(-1).at))
assert.deepEqual(
  events.filter(({ type }) => /^(groupState|paused|broker)/i.test(type)),
  [],
)

await transaction.send(record('shipped', 'shipped'))
await transaction.commit()
await member('shipped')
await until('a new member gets its partition, and the transaction is committed', () => read.has('shipped'))

const later = await idle.transaction()
await later.send(record('paid', 'later'))
await later.commit()

const startOf = async (topic) => (await admin.fetchTopicOffsets(topic))[0].low
if (hours > 0) await until('the old record expires', async () => (await startOf('old')) === '1')
else assert.equal(await startOf('old'), '0')
assert.equal(await startOf('shipped'), '0')

await Promise.all([jobs.close(), busy.close()])
await cluster.close()
