// Code of an app in strict TypeScript. tests/docs/samples/site.test.mjs runs it, without the lines
// under @ts-expect-error, which the compiler must refuse.
import { CompressionTypes, createCluster, logLevel, Partitioners, RejectError, Value } from 'tabmq'
import type { Cluster, ClusterEvent, EachMessagePayload, KafkaMessage, ShareRecord } from 'tabmq'
import { createCluster as inline } from 'tabmq/inline'
import 'tabmq/worker.js'
import 'tabmq/hub.js'

await using cluster: Cluster = await createCluster({ name: 'shop' })
cluster.on('event', (event: ClusterEvent) => {
  if (event.type === 'ownerChanged') {
    const here: boolean = event.here
    console.log(here)
  }
  if (event.type === 'partitionChanged' && event.elected) console.log(event.topic, event.leader ?? 'none')
  // @ts-expect-error: no event has it
  console.log(event.nonsense)
  // @ts-expect-error: there is no such event
  if (event.type === 'ownerchanged') return
})

const producer = cluster
  .kafka({ logLevel: logLevel.INFO })
  .producer({ createPartitioner: Partitioners.DefaultPartitioner })
await producer.send({
  topic: 'orders',
  compression: CompressionTypes.GZIP,
  messages: [{ value: JSON.stringify({ apples: 2 }), headers: { a: 'b', c: new Uint8Array(1) } }],
})

const consumer = cluster.kafka().consumer({ groupId: 'billing' })
await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
  const partitions: number[] | undefined = payload.memberAssignment['orders']
  console.log(partitions)
  // @ts-expect-error: the payload has no such field
  console.log(payload.whatever)
})
consumer.on('consumer.crash', ({ payload: { error, restart } }) => console.log(error.message, restart))
// @ts-expect-error: a typing error in a name
consumer.on('consumer.crashed', () => {})
const handle = async ({ message }: EachMessagePayload) => {
  const { value }: KafkaMessage = message
  if (value instanceof Value) console.log(value.toString('hex'), value.text(), value.json().apples)
}
await consumer.run({ eachMessage: handle })
for await (const { message } of cluster.kafka().consumer({ topic: 'orders', from: 'beginning' })) {
  const text: string | undefined = message.value?.toString()
  console.log(text)
  break
}
interface Order {
  apples: number
}
const orders = cluster.kafka().consumer<Order>({ topic: 'orders', from: 'earliest', decode: 'json', onFailure: 'skip' })
for await (const { message } of orders) {
  const apples: number | undefined = message.value?.apples
  // @ts-expect-error: an order has none
  console.log(message.value?.pears)
  console.log(apples)
  break
}
const lengths = cluster.kafka().consumer({ groupId: 'lengths', decode: (value) => value.length })
lengths.on(lengths.events.RECORD_FAILED, ({ payload: { offset, error } }) => console.log(offset, error.message))
await lengths.subscribe({ topics: ['orders'] })
await lengths.run({
  eachBatch: async ({ batch }) => {
    const bytes: number = batch.messages.reduce((sum, { value }) => sum + (value ?? 0), 0)
    console.log(bytes)
  },
})
const worker = cluster.kafka().shareConsumer({ groupId: 'resize', maxRecords: 20 })
worker.on(worker.events.NOT_ACKNOWLEDGED, ({ payload }) => console.log(payload.topic, payload.offsets.length))
// @ts-expect-error: a share group has no committed offsets
worker.on('consumer.commit_offsets', () => {})
const accept = ({ message }: ShareRecord) => worker.acknowledge(message, 'accept')
// @ts-expect-error: there is no such type
const forget = ({ message }: ShareRecord) => worker.acknowledge(message, 'forget')
console.log(typeof accept)
await worker.subscribe({ topics: ['orders'] })
await worker.run({
  concurrency: 4,
  eachMessage: async ({ message, deliveryCount, reject }) => {
    if (deliveryCount > 3) return reject()
    if (!message.value) throw new RejectError('it is empty')
    await handle({ topic: '', partition: 0, message, async heartbeat() {}, pause: () => () => {} })
  },
})
cluster.socketFactory()({ host: 'broker-1', port: 9092, ssl: null, onConnect() {} })
await (await inline()).close()
