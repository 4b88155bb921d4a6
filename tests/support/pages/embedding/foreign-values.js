// Passes values that are not this page's plain ones: those of an iframe, and proxies.
import { createCluster } from '/sdk/index.js'
import { reactive } from './reactive.js'

export async function useForeignValues() {
  const frame = /** @type {Window & typeof globalThis} */ (
    document.body.appendChild(document.createElement('iframe')).contentWindow
  )
  const topic = 'orders'
  const cluster = await createCluster(
    reactive({ profile: 'lab', config: { 'num.partitions': 1 }, topics: [{ topic }] }),
  )
  const kafka = cluster.kafka()
  const timestamp = new frame.Date()
  const headers = new frame.Headers({ trace: '1' })
  // @ts-expect-error: a Date is accepted, although kafkajs's type lacks it.
  await kafka.producer().send({ topic, messages: [{ value: frame.Uint8Array.of(104, 105), timestamp, headers }] })

  const files = Object.entries(await cluster.exportTopic(topic))
  await cluster.importTopic(
    'copy',
    Object.fromEntries(files.map(([path, bytes]) => [path, new frame.Uint8Array(bytes)])),
  )
  const snapshot = new frame.Uint8Array(await cluster.snapshot())
  await cluster.reset()
  await cluster.restore(snapshot)

  const member = kafka.consumer({ groupId: 'billing' })
  await member.subscribe({ topic: new frame.RegExp('^co'), fromBeginning: true })
  const read = []
  for (const consumer of [member, kafka.consumer({ topic, from: timestamp })]) {
    for await (const { topic, message } of consumer) {
      read.push(`${topic} ${message.value} ${message.headers.trace}`)
      break
    }
  }

  // A joined tab posts its arguments to the owner.
  const joined = await createCluster()
  await joined.kill(1, reactive({ silent: true }))
  return { read, role: joined.role, killed: cluster.brokers()[0].coded.code }
}
