// What kafkajs sees of transactions, in Node and in a page. See compare.mjs.
// This client has no KIP-848 groups and no share groups, and sends offsets without a member id.
const topic = 'js-in'
const WAIT_MS = 30_000

/** @param {Promise<unknown>} call */
const outcome = (call) =>
  call.then(
    () => 'ok',
    (error) => `${error.name} ${error.type ?? error.message}`,
  )

/**
 * @param {import('kafkajs').Transaction} transaction
 * @param {string} value
 */
const send = (transaction, value, partition = 0) => transaction.send({ topic, messages: [{ value, partition }] })

/**
 * Resolves with the records up to the one with the value `last`, and disconnects the consumer.
 * @param {import('kafkajs').Consumer} consumer
 * @param {string} last
 */
async function readUntil(consumer, last) {
  const records = []
  await consumer.subscribe({ topic, fromBeginning: true })
  await new Promise((resolve, reject) => {
    AbortSignal.timeout(WAIT_MS).onabort = () => reject(new Error(`no record "${last}" after: ${records}`))
    const eachMessage = async ({ message }) => {
      records.push(`${message.value}@${message.offset}`)
      if (`${message.value}` === last) resolve(null)
    }
    consumer.run({ autoCommit: false, eachMessage }).catch(reject)
  }).finally(() => consumer.disconnect())
  return records.join(', ')
}

/**
 * @param {typeof import('kafkajs')} kafkajs
 * @param {import('kafkajs').KafkaConfig} connection
 */
export async function transactions({ Kafka }, connection) {
  const retry = { initialRetryTime: 50, maxRetryTime: 300, retries: 100 }
  const kafka = new Kafka({ ...connection, logLevel: 0, retry })
  const admin = kafka.admin()
  const lines = []
  const producers = []
  const say = async (what, result) => lines.push(`${what}: ${await result}`)
  const read = (groupId, last, readUncommitted = false) =>
    readUntil(kafka.consumer({ groupId, readUncommitted, maxWaitTimeInMs: 100, retry }), last)
  const committed = async () =>
    (await admin.fetchOffsets({ groupId: 'js-copy', topics: [topic] }))[0].partitions.find(
      ({ partition }) => partition === 0,
    ).offset
  const sendOffset = (transaction, offset) =>
    transaction.sendOffsets({ consumerGroupId: 'js-copy', topics: [{ topic, partitions: [{ partition: 0, offset }] }] })
  async function connected(transactionalId, transactionTimeout = 60_000) {
    const producer = kafka.producer({ transactionalId, transactionTimeout, maxInFlightRequests: 1, retry })
    producers.push(producer)
    await producer.connect()
    return producer
  }
  /** Resolves with an open transaction that has one record. */
  async function begun(producer, value) {
    const transaction = await producer.transaction()
    await say(`sends "${value}"`, (await send(transaction, value))[0].baseOffset)
    return transaction
  }

  try {
    await admin.createTopics({ topics: [{ topic, numPartitions: 2 }], waitForLeaders: false })
    const old = await connected('js')
    for (const end of ['commit', 'abort']) await say(end, outcome((await begun(old, end))[end]()))
    const fenced = await begun(old, 'left open')
    const producer = await connected('js')
    const next = await begun(producer, 'new')
    await say('the old producer sends', outcome(send(fenced, 'fenced')))
    await say('the old producer sends to another partition', outcome(send(fenced, 'fenced', 1)))
    await say('the old producer sends offsets', outcome(sendOffset(fenced, '9')))
    await say('the old producer commits', outcome(fenced.commit()))

    const slow = await begun(await connected('js-slow', 3000), 'slow')
    await send(next, 'behind the slow one')
    await say('the new producer commits', outcome(next.commit()))
    await say('read_uncommitted', read('js-all', 'behind the slow one', true))
    await say('read_committed', read('js-committed', 'behind the slow one'))
    await say('a commit after the timeout', outcome(slow.commit()))
    await say('a timeout over the maximum', outcome(connected('js-long', 900_001).then((one) => one.transaction())))

    let transaction = await begun(producer, 'first copy')
    for (const [offset, end] of [
      ['1', 'commit'],
      ['8', 'abort'],
    ]) {
      await sendOffset(transaction, offset)
      await say(`offset ${offset} is pending, the group has`, committed())
      await transaction[end]()
      // kafkajs cannot ask for stable offsets. The next transaction begins only after the markers are written.
      transaction = await begun(producer, `after the ${end}`)
      await say(`after the ${end}, the group has`, committed())
    }
    await transaction.commit()
    await say('the group reads on', read('js-copy', 'after the abort'))
    return lines.join('\n')
  } finally {
    await Promise.all([admin, ...producers].map((client) => client.disconnect()))
  }
}
