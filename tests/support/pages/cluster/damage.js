// Fills a cluster, and finds out what is left of it after damage. It runs in Node and in a page.

/** @typedef {typeof import('../../../../dist/sdk/index.js')} Package */
/** @typedef {import('../../../../dist/sdk/index.js').Cluster} Cluster */

/** The number of records of each topic, and their size. Each record is a batch of its own. */
export const TOPICS = { rolled: [12, 3000], large: [3, 130_000], bundled: [16, 40], small: [16, 40], last: [16, 40] }

/**
 * The beginning of a record's value.
 * @param {string} topic
 * @param {number} offset
 */
export const nameOf = (topic, offset) => `<${topic} ${offset}>`

/**
 * @param {string} topic
 * @param {number} offset
 */
export function valueOf(topic, offset) {
  // A large append moves the small ones before it out of the write-ahead log.
  const size = topic === 'bundled' && offset === TOPICS.bundled[0] - 1 ? 10_000 : TOPICS[topic][1]
  return nameOf(topic, offset).padEnd(size, '.')
}

/**
 * Stores the records and a group's offset.
 * @param {Cluster} cluster
 */
export async function fill(cluster) {
  const admin = cluster.kafka().admin()
  const producer = cluster.kafka().producer()
  const topics = Object.keys(TOPICS).map((topic) => ({
    topic,
    numPartitions: 1,
    replicationFactor: cluster.brokers().length,
    configEntries: topic === 'rolled' ? [{ name: 'segment.bytes', value: '14000' }] : [],
  }))
  await admin.createTopics({ topics })
  await admin.setOffsets({ groupId: 'the-readers', topic: 'rolled', partitions: [{ partition: 0, offset: '2' }] })
  for (const [topic, [count]] of Object.entries(TOPICS))
    for (let offset = 0; offset < count; offset++)
      await producer.send({ topic, acks: -1, messages: [{ value: valueOf(topic, offset) }] })
}

/**
 * The names of the readable records, and the end offset of each topic.
 * @param {Cluster} cluster
 */
async function read(cluster) {
  const kafka = cluster.kafka({ logLevel: 0 })
  const names = []
  const ends = {}
  const readTopic = async (topic) => {
    const [{ low, high }] = await kafka.admin().fetchTopicOffsets(topic)
    ends[topic] = Number(high)
    // The last records may be lost, so a new one marks the end.
    await kafka.producer().send({ topic, messages: [{ value: 'end' }] })
    const consumer = kafka.consumer({ topic, from: Number(low) })
    await new Promise((resolve, reject) => {
      const eachMessage = async ({ message }) => {
        const value = new TextDecoder().decode(message.value)
        if (value === 'end') return resolve(undefined)
        const [name, of, offset] = /^<(\w+) (\d+)>/.exec(value)
        names.push(value === valueOf(of, Number(offset)) ? name : `changed: ${name}`)
      }
      consumer.on('consumer.crash', ({ payload }) => reject(payload.error))
      consumer.run({ eachMessage }).catch(reject)
    })
    await consumer.disconnect()
  }
  await Promise.all((await kafka.admin().listTopics()).filter((topic) => !topic.startsWith('__')).map(readTopic))
  return { names, ends }
}

/**
 * Opens a stored cluster and reads it.
 * @param {Package} tabmq
 * @param {object} options
 */
export async function served({ createCluster }, options) {
  const cluster = await createCluster(options).catch(String)
  if (typeof cluster === 'string') return { refusal: cluster }
  try {
    const holes = []
    cluster.on('event', (event) => void (event.type === 'logDamaged' && holes.push(event)))
    const found = await read(cluster)
    const [group] = await cluster
      .kafka()
      .admin()
      .fetchOffsets({ groupId: 'the-readers', topics: ['rolled'] })
    // Events come in their own time.
    const isKnown = (topic, offset) =>
      found.names.includes(nameOf(topic, offset)) ||
      [holes, cluster.losses()].every((list) =>
        list.some((hole) => hole.topic === topic && hole.from <= offset && offset < (hole.to ?? hole.from + 1)),
      )
    const unreported = () => records().filter(([topic, offset]) => !isKnown(topic, offset))
    for (const end = Date.now() + 10_000; unreported().length > 0 && Date.now() < end;)
      await new Promise((resolve) => setTimeout(resolve, 20))
    return { ...found, committed: group.partitions[0].offset, unreported: unreported(), losses: cluster.losses() }
  } finally {
    await cluster.close()
  }
}

/**
 * The names of the records that salvage saves.
 * @param {Package} tabmq
 * @param {object} source
 */
export async function salvaged({ createCluster, salvage }, source) {
  const { file } = await salvage(source)
  const cluster = await createCluster({ name: 'salvaged', storage: 'memory', profile: 'lab' })
  try {
    await cluster.restore(file)
    return (await read(cluster)).names
  } finally {
    await cluster.close()
  }
}

/**
 * The topic and the offset of each record.
 * @returns {[string, number][]}
 */
export const records = () =>
  Object.entries(TOPICS).flatMap(([topic, [count]]) =>
    Array.from({ length: count }, (_, offset) => /** @type {[string, number]} */ ([topic, offset])),
  )
