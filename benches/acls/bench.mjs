// What 1,000 ACLs cost produce and fetch, beside a cluster without an authorizer.
//
// Both clusters have one broker in memory, and the same user logs in at both over TCP. The client repeats one encoded
// request and only counts the responses. It shares the cluster's process and may still limit the rate, so the table
// also has the processor time of all threads per request. That includes the client's, which is the same on both sides.
import assert from 'node:assert/strict'
import { Client } from '../../tests/support/kafka/wire/client.mjs'
import { column, median, ratiosTo, whole } from '../harness/figures.js'
import { nodePackage, report, sized } from '../harness/job.mjs'
import { makeRecords } from '../harness/records.js'
import { inTurns } from '../harness/turns.mjs'
import { repeat } from './repeat.mjs'
import { RULES, USER } from './rules.mjs'

/** Many short rounds, so that both clusters meet the same noise. */
const ROUNDS = 75
const LOGIN = { user: USER, password: 'secret' }
const ROOT = { user: 'root', password: 'root-secret' }
const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': `User:${ROOT.user}`,
}
const TOPIC_AUTHORIZATION_FAILED = 29
const TOPICS = Array.from({ length: 20 }, (_, at) => `shop.orders.${at}`)

/** @typedef {{ topics: number, records: number, bytes: number, requests: number }} Load */
/** @type {Record<string, Load>} */
const LOADS = {
  'one record of 100 B': { topics: 1, records: 1, bytes: 100, requests: 2000 },
  'one record of 100 B in each of 20 topics': { topics: 20, records: 1, bytes: 100, requests: 400 },
  '100 records of 1 KiB': { topics: 1, records: 100, bytes: 1024, requests: 200 },
}

export async function measure() {
  const rows = []
  for (const [name, load] of Object.entries(LOADS)) {
    const sides = [await open(load, false), await open(load, true)]
    // Producing deletes the batch that is fetched.
    for (const api of /** @type {const} */ (['fetch', 'produce'])) {
      const [plain, checked] = await inTurns(`${api} ${name}`, ROUNDS, sides, (side) => side[api]())
      const compared = (/** @type {'perSecond' | 'micros'} */ field) => {
        const without = column(plain, field)
        const withAcls = column(checked, field)
        return [whole(median(without)), whole(median(withAcls)), ratiosTo(withAcls, without)]
      }
      rows.push([`${api} ${name}`, ...compared('perSecond'), ...compared('micros')])
    }
    await Promise.all(sides.map((side) => side.close()))
  }
  const columnsOf = (/** @type {string} */ unit) => [`${unit}, no authorizer`, `${unit}, 1,000 ACLs`, 'ratio']
  await report('acls', ['request', ...columnsOf('requests/s'), ...columnsOf('processor µs')], rows)
}

/** @param {string} address */
async function createAcls(address) {
  const root = new Client(address, ROOT)
  const { results } = await root.ask('CreateAcls 3', { creations: RULES })
  assert.equal(results.filter((/** @type {{ errorCode: number }} */ { errorCode }) => errorCode === 0).length, 1000)
  await root.close()
}

/**
 * Opens a cluster whose topics have one batch each. `fetch` and `produce` resolve with the figures of `repeat`.
 * @param {Load} load
 * @param {boolean} hasAcls
 */
async function open(load, hasAcls) {
  const { createCluster } = await nodePackage()
  const topics = TOPICS.slice(0, load.topics)
  const cluster = await createCluster({ brokers: 1, topics, config: hasAcls ? AUTHORIZER : {} })
  const admin = cluster.kafka().admin()
  // The broker would drop the repeats of an idempotent batch.
  const producer = cluster.kafka().producer({ idempotent: false })
  for (const topic of topics) await producer.send({ topic, messages: makeRecords(load.records, load.bytes) })

  const [address] = await cluster.listen({ users: { [LOGIN.user]: LOGIN.password, [ROOT.user]: ROOT.password } })
  if (hasAcls) await createAcls(address)
  const client = new Client(address, LOGIN)
  const foreign = await client.ask('Metadata 4', { topics: [{ name: 'payroll' }], allowAutoTopicCreation: false })
  assert.equal(foreign.topics[0].errorCode === TOPIC_AUTHORIZATION_FAILED, hasAcls)
  const fetch = { topics: topics.map((topic) => ({ topic, partitions: [{ partitionMaxBytes: 1 << 20 }] })) }
  const { records } = (await client.ask('Fetch 12', fetch)).responses[0].partitions[0]
  const topicData = topics.map((name) => ({ name, partitionData: [{ records }] }))
  await client.close()

  const count = sized(load.requests, 20)
  let end = load.records
  return {
    async fetch() {
      const { bytes, ...figures } = await repeat(address, LOGIN, 'Fetch 12', fetch, count)
      assert.ok(bytes > count * topics.length * load.records * load.bytes, 'Some fetches have brought no records.')
      return figures
    },
    async produce() {
      const { perSecond, micros } = await repeat(
        address,
        LOGIN,
        'Produce 9',
        { acks: -1, timeoutMs: 30_000, topicData },
        count,
      )
      end += count * load.records
      // This frees the memory, and fails unless all records were written.
      for (const topic of topics)
        await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: String(end) }] })
      return { perSecond, micros }
    },
    close: () => cluster.close(),
  }
}
