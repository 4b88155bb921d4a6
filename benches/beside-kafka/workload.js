// What speed.mjs measures, the same in Node and in a page.

const [BATCH_RECORDS, RECORD_BYTES] = [100, 1024]

/**
 * Writes batches to a new topic with one partition, each after the ack of the one before. Then reads them in a group.
 * @param {import('kafkajs').Kafka} kafka @param {typeof Buffer} Bytes kafkajs's Buffer
 * @param {{ topic: string, replicas: number, batches: number }} round
 * @returns {Promise<{ write: number, read: number }>} records per second
 */
export async function writeAndRead(kafka, Bytes, { topic, replicas, batches }) {
  const [admin, producer] = [kafka.admin(), kafka.producer()]
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 50 })
  await Promise.all([admin.connect(), producer.connect(), consumer.connect()])
  await admin.createTopics({
    topics: [{ topic, numPartitions: 1, replicationFactor: replicas }],
    waitForLeaders: false,
  })
  const value = () => Bytes.from(crypto.getRandomValues(new Uint8Array(RECORD_BYTES)))
  const batch = { topic, acks: -1, messages: Array.from({ length: BATCH_RECORDS }, () => ({ value: value() })) }
  // The first send waits for the leader.
  await producer.send(batch)
  let begun = performance.now()
  const rate = (/** @type {number} */ records) => (records * 1000) / (performance.now() - begun)
  for (let sent = 0; sent < batches; sent++) await producer.send(batch)
  const write = rate(batches * BATCH_RECORDS)

  await consumer.subscribe({ topic, fromBeginning: true })
  /** @type {number} */
  const read = await new Promise((resolve, reject) => {
    let count = -1
    const eachBatch = async ({ batch }) => {
      // The time begins after the first fetch, so that joining the group does not count.
      if (count < 0) [count, begun] = [0, performance.now()]
      else count += batch.messages.length
      if (batch.offsetLag() === '0') resolve(rate(count))
    }
    consumer.run({ eachBatch }).catch(reject)
  })
  await Promise.all([admin.disconnect(), producer.disconnect(), consumer.disconnect()])
  return { write, read }
}

/**
 * The median time from a request to the last byte of its response, in ms.
 * @param {{ on: Function, write: Function, destroy: Function }} socket @param {Uint8Array} request
 */
export async function timeOfFetch(socket, request) {
  let [left, answered] = [0, (_size) => {}]
  let size = 0
  socket.on('data', (/** @type {Uint8Array} */ chunk) => {
    left ||= size = 4 + new DataView(chunk.buffer, chunk.byteOffset).getInt32(0)
    if ((left -= chunk.length) === 0) answered(size)
  })
  const times = []
  for (let round = 0; round < 31; round++) {
    const begun = performance.now()
    socket.write(request)
    if ((await new Promise((resolve) => (answered = resolve))) < 1e6) throw new Error('The response lacks records')
    times.push(performance.now() - begun)
  }
  socket.destroy()
  return median(times)
}

/** @param {number[]} numbers */
export const median = (numbers) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1]
