// Sends and reads with unmodified kafkajs and amqplib. apps.mjs takes sample.js from docs/browser/frameworks.md.
import amqplib from 'amqplib'
import { Kafka, logLevel } from 'kafkajs'
import { Buffer, useQueues } from 'tabmq/amqp/shims'
import sendWithKafkajs from './sample.js'

function expect(found, pattern) {
  if (!pattern.test(found)) throw new Error(`${found} does not match ${pattern}`)
}

export async function checkNodeClients(cluster, queues) {
  const kafka = await sendWithKafkajs(cluster)
  const consumer = kafka.consumer({ groupId: crypto.randomUUID(), maxWaitTimeInMs: 100 })
  await consumer.subscribe({ topics: ['images'], fromBeginning: true })
  const { message } = await new Promise((eachMessage, reject) => consumer.run({ eachMessage }).catch(reject))
  await consumer.disconnect()
  expect(message.value.toString('hex'), /^ffd8$/)

  const overTcp = new Kafka({ brokers: cluster.bootstrapServers(), retry: { retries: 0 }, logLevel: logLevel.NOTHING })
  expect(await overTcp.admin().connect().catch(String), /Pass socketFactory/)

  useQueues(queues)
  const channel = await (await amqplib.connect('amqp://localhost')).createConfirmChannel()
  await channel.assertQueue('packing')
  channel.sendToQueue('packing', Buffer.from('a lamp'))
  await channel.waitForConfirms()
  expect((await channel.get('packing', { noAck: true })).content, /^a lamp$/)
  expect(
    ['Buffer', 'global', 'process'].filter((name) => name in globalThis),
    /^$/,
  )
}
