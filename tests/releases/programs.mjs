// Programs for the first release (6da9f85), each with the result that it had there. Each gets the package, and a
// cluster whose topic `orders` has the records a, b and c. They use nothing of Node, because that release ran in pages
// only.

const topic = 'orders'
const text = (bytes) => new TextDecoder().decode(bytes)

/** Opens the cluster of the programs. */
export async function openShop({ createCluster }) {
  const config = { 'leader.imbalance.per.broker.percentage': 20 }
  const cluster = await createCluster({ storage: 'memory', profile: 'lab', config })
  await cluster
    .kafka()
    .producer()
    .send({ topic, messages: [...'abc'].map((value) => ({ value })) })
  return cluster
}

/** Reads `count` records, and returns their values. `each` is called first, with the consumer. */
async function read(kafka, options, { count = 3, from = topic, run = {}, each = (_consumer, _message) => {} } = {}) {
  const consumer = kafka.consumer(options)
  await consumer.subscribe({ topics: [from], fromBeginning: true })
  const messages = []
  await new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || reject(payload.error))
    const eachMessage = async ({ message }) => {
      await each(consumer, message)
      if (messages.push(message) === count) resolve(undefined)
    }
    consumer.run({ ...run, eachMessage }).catch(reject)
  })
  await consumer.disconnect()
  return { consumer, messages, values: messages.map(({ value }) => text(value)).join('') }
}

/** @type {Record<string, [result: unknown, program: (given: { sdk, cluster, kafka }) => Promise<unknown>]>} */
export const PROGRAMS = {
  'names its assigners with AssignerProtocol': [
    ['range', 'roundrobin'],
    async ({ sdk: { AssignerProtocol }, kafka }) => {
      const protocols = []
      for (const assigner of [AssignerProtocol.RANGE, AssignerProtocol.ROUND_ROBIN]) {
        const each = async () => protocols.push((await kafka.admin().describeGroups([assigner])).groups[0].protocol)
        await read(kafka, { groupId: assigner, partitionAssigners: [assigner] }, { each })
      }
      return [...new Set(protocols)]
    },
  ],
  'sets how many leaderships may be elsewhere': [
    '20',
    async ({ kafka }) => {
      const { resources } = await kafka.admin().describeConfigs({ resources: [{ type: 4, name: '1' }] })
      return resources[0].configEntries.find(({ configName }) => configName.endsWith('.broker.percentage')).configValue
    },
  ],
  'stamps records with fractions of a millisecond, and looks them up': [
    { stamps: ['1700000000000', '1700000000001'], offsets: ['1', '2', '0'] },
    async ({ kafka }) => {
      const messages = [1700000000000.75, '1700000000001.25'].map((timestamp) => ({ value: 'x', timestamp }))
      const admin = kafka.admin()
      await admin.createTopics({ topics: [{ topic: 'times', configEntries: [{ name: 'retention.ms', value: '-1' }] }] })
      await kafka.producer().send({ topic: 'times', messages })
      const found = await read(kafka, { groupId: 'times' }, { count: 2, from: 'times' })
      const offsets = []
      for (const time of [1700000000001.5, -1, -2])
        offsets.push((await admin.fetchTopicOffsetsByTimestamp('times', time))[0].offset)
      return { stamps: found.messages.map(({ timestamp }) => timestamp), offsets }
    },
  ],
  'goes on when the network is back, however often fetch has failed': [
    { values: 'abc', heard: 'Failed to fetch' },
    async ({ kafka }) => {
      let failures = 0
      let heard = ''
      const each = (consumer, { value }) => {
        consumer.on(
          consumer.events.CRASH,
          ({ payload }) => (heard ||= payload.error instanceof TypeError && payload.error.message),
        )
        if (text(value) === 'b' && failures++ < 4) throw new TypeError('Failed to fetch')
      }
      const { values } = await read(kafka, { groupId: 'offline', retry: { retries: 1, initialRetryTime: 1 } }, { each })
      return { values, heard }
    },
  ],
  'reads the members of groupState as pairs': [
    ['till', 'till', 2],
    async ({ cluster }) => {
      const heard = new Promise((resolve) => {
        cluster.on('event', ({ type, group, members }) => {
          if (type === 'groupState' && group === 'pairs' && members.length > 0) resolve(members)
        })
      })
      await read(cluster.kafka({ clientId: 'till' }), { groupId: 'pairs' }, { each: () => heard })
      const members = await heard
      const [[id, clientId]] = members
      return [clientId, Object.fromEntries(members)[id], members[0].length]
    },
  ],
  'has options at their bounds, and a session as short as the default heartbeat': [
    'a',
    async ({ cluster }) => {
      const kafka = cluster.kafka({ logLevel: 3, retry: { retries: Infinity } })
      const options = { groupId: 'bounds', sessionTimeout: 1000, minBytes: 0 }
      return (await read(kafka, options, { count: 1, run: { autoCommitThreshold: 0 } })).values[0]
    },
  ],
  'seeks to what the admin has returned, and takes partitions from a form': [
    { values: 'abcabc', partition: 0 },
    async ({ kafka }) => {
      const [found] = await kafka.admin().fetchTopicOffsets(topic)
      let hasSought = false
      const each = (consumer, { offset }) => {
        if (offset !== '2' || hasSought) return
        hasSought = true
        consumer.seek({ ...found, topic, partition: '0', offset: found.low, metadata: '' })
      }
      const { values } = await read(kafka, { groupId: 'seeks' }, { count: 6, each })
      const [{ partition }] = await kafka.producer().send({ topic: 'form', messages: [{ value: 'x', partition: '0' }] })
      return { values, partition }
    },
  ],
  'resumes in a timer that fires after the consumer has stopped': [
    'abc',
    async ({ kafka }) => {
      const { consumer, values } = await read(kafka, { groupId: 'timer' })
      consumer.pause([{ topic }])
      consumer.resume([{ topic }])
      return values
    },
  ],
  'gives alterConfigs a timeout': [
    true,
    async ({ kafka }) => {
      const resources = [{ type: 2, name: topic, configEntries: [{ name: 'retention.ms', value: '-1' }] }]
      return Boolean(await kafka.admin().alterConfigs({ resources, timeout: 5000 }))
    },
  ],
  'passes an error to another worker': [
    [true, 'linger'],
    async ({ sdk: { TabmqOptionError, flattened, restored, typed } }) => {
      const error = restored(structuredClone(flattened(typed(new TabmqOptionError('linger', 'is wrong')))))
      return [error instanceof TabmqOptionError, error.option]
    },
  ],
}
