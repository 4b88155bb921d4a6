import { createCluster } from '/sdk/index.js'

const VALUE = crypto.getRandomValues(new Uint8Array(100))
const GLUE = '/dist-test/bench-rust/workload.js'

/**
 * The ms for writing and for reading.
 * @param {number} batches
 * @param {number} records
 * @returns {Promise<number[]>}
 */
export async function inRust(batches, records) {
  const glue = await import(GLUE)
  await glue.default()
  return [...(await glue.measure(batches, records, VALUE))]
}

/** @type {typeof inRust} */
export async function inJavaScript(batches, records) {
  const cluster = await createCluster({ name: 'js', topics: ['bench:1'] })
  const producer = cluster.kafka().producer()
  const send = () =>
    producer.send({ topic: 'bench', messages: Array.from({ length: records }, () => ({ value: VALUE })) })
  await send()
  let begun = Date.now()
  for (let batch = 0; batch < batches; batch++) await send()
  const writing = Date.now() - begun

  const consumer = cluster.kafka().consumer({ groupId: 'bench' })
  await consumer.subscribe({ topics: ['bench'], fromBeginning: true })
  let count = 0
  /** @type {number} */
  const reading = await new Promise((resolve, reject) => {
    consumer
      .run({
        autoCommit: false,
        async eachMessage({ message }) {
          if (message.value?.length !== VALUE.length) reject(new Error('A record has changed.'))
          if (++count === records) begun = Date.now()
          if (count === (batches + 1) * records) resolve(Date.now() - begun)
        },
      })
      .catch(reject)
  })
  await consumer.disconnect()
  await cluster.destroy()
  return [writing, reading]
}
