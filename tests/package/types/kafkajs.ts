// Code written for kafkajs's types must accept the clients of a cluster.
import { Kafka } from 'kafkajs'
import type { Consumer, Producer, Transaction } from 'kafkajs'
import { createCluster } from 'tabmq'

const cluster = await createCluster()
const kafka = new Kafka({ brokers: cluster.bootstrapServers(), socketFactory: cluster.socketFactory() })
const producers: Producer[] = [kafka.producer(), cluster.kafka().producer()]
const consumers: Consumer[] = [kafka.consumer({ groupId: 'billing' })]
// @ts-expect-error: its values are no Buffers (docs/brokers/kafka.md)
consumers.push(cluster.kafka().consumer({ groupId: 'billing' }))
await Promise.all(producers.map((producer) => producer.disconnect()))

await cluster
  .kafka()
  .consumer({ groupId: 'billing', retry: { retries: 3 } })
  .subscribe({ topics: [/^a/] })

const transaction: Transaction = await cluster.kafka().producer({ transactionalId: 'x' }).transaction()
await transaction.sendOffsets({
  consumerGroupId: 'billing',
  topics: [{ topic: 'a', partitions: [{ partition: 0, offset: '1' }] }],
})
