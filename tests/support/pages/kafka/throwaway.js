// Clients that nobody disconnects. Runs in Node and in pages.

/**
 * @template T
 * @param {number} length
 * @param {(n: number) => T} make
 */
export const times = (length, make) => Array.from({ length }, (_, n) => make(n))

/** Counts the connections that a cluster's clients open from now on. */
export function countConnections(cluster) {
  const counts = { made: 0, open: new Set() }
  const connect = cluster.connect.bind(cluster)
  cluster.connect = (...address) => {
    const port = connect(...address)
    const close = port.close.bind(port)
    port.close = () => {
      counts.open.delete(port)
      close()
    }
    counts.made++
    counts.open.add(port)
    return port
  }
  return counts
}

/** Makes `calls` sends and admin calls one after the other, and as many at once, each with a new client. */
export async function throwAway(kafka, topic, calls) {
  const call = async () => {
    await kafka()
      .producer()
      .send({ topic, messages: [{ value: 'x' }] })
    await kafka().admin().listTopics()
  }
  for (let n = 0; n < calls; n++) await call()
  await Promise.all(times(calls, call))
}

/** Uses each kind of client, ends some of them, and closes the cluster. */
export async function useAndClose(cluster) {
  const topic = 'orders'
  const kafka = cluster.kafka({ logLevel: 0 })
  await throwAway(() => kafka, topic, 1)
  await cluster.fetchBatches({ topic, partition: 0, offset: 0 })
  await cluster.exportTopic(topic)
  await kafka.table({ topic }).ready
  for (const ends of [true, false]) {
    const id = crypto.randomUUID()
    const producer = kafka.producer({ transactionalId: id })
    await (await producer.transaction()).abort()
    const consumers = [kafka.consumer({ groupId: id }), kafka.shareConsumer({ groupId: `share-${id}` })]
    for (const consumer of consumers) {
      await consumer.subscribe({ topic })
      await consumer.run({ eachMessage() {} })
    }
    if (ends) await Promise.all([producer, ...consumers].map((client) => client.disconnect()))
  }
  await cluster.close()
  return [new WeakRef(cluster), new WeakRef(cluster.model)]
}
