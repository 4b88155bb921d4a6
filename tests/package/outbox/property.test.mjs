// The outbox against a server that does everything wrong, in tabs that end at any moment. The seed decides the records,
// the server's answers to each, and the reloads; the timing is the machine's. OUTBOX_SEEDS=100 runs more.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeBatches, joinCluster } from '../../../dist/sdk/node.js'
import { seeded } from '../../support/seeded.mjs'
import { defer, until } from '../../support/node.mjs'
import { PAGE, quietCluster, serve } from '../../support/apps/outbox.mjs'

const ROUNDS = 5
const RECORDS = 12

/**
 * What the server does with a post.
 * @type {Record<string, (response: import('node:http').ServerResponse, store: () => void) => unknown>}
 */
const ANSWERS = {
  accepts: (response, store) => (store(), response.end()),
  redirects: (response) => response.writeHead(302, { location: '/login' }).end(),
  keepsMethod: (response) => response.writeHead(307, { location: '/login' }).end(),
  portal: (response) => response.writeHead(200, { 'content-type': 'text/html' }).end(PAGE),
  notModified: (response) => response.writeHead(304).end(),
  fails: (response) => response.writeHead(500).end(),
  throttles: (response) => response.writeHead(429, { 'retry-after': '0.02' }).end(),
  hangs: () => {},
  breaksOff: (response) => response.destroy(),
  // These get the records again, and so answer twice.
  losesAnswer: (response, store) => (store(), response.destroy()),
  storesAndHangs: (_, store) => store(),
  answersTwice: (response) =>
    response.socket?.end('HTTP/1.1 503 Busy\r\ncontent-length: 0\r\nconnection: close\r\n\r\nHTTP/1.1 200 OK\r\n\r\n'),
}

for (let seed = 1; seed <= Number(process.env.OUTBOX_SEEDS ?? 3); seed++)
  test(`each record reaches the server or the dead letters, or still waits (seed ${seed})`, async (t) => {
    const random = seeded(seed)
    const kinds = Object.keys(ANSWERS)
    const records = Array.from({ length: ROUNDS * RECORDS }, (_, n) => ({
      key: `user ${random(6)}`,
      value: String(n),
      isBad: random(12) === 0,
      answers: Array.from({ length: random(3) }, () => kinds[random(kinds.length)]),
    }))
    /**
     * The id of each value, in the order in which the server has stored them.
     * @type {Map<string, string>}
     */
    const stored = new Map()
    let posts = 0
    const post = await serve(t, (orders, response) => {
      posts++
      const answer = records[Number(orders[0].value)].answers.shift() ?? 'accepts'
      if (answer === 'accepts' && orders.some(({ value }) => records[Number(value)].isBad))
        return response.writeHead(422).end()
      ANSWERS[answer](response, () => {
        for (const { id, value } of orders) {
          assert.equal(stored.get(value) ?? id, id)
          stored.set(value, id)
        }
      })
    })

    const cluster = await quietCluster(t)
    const kafka = cluster.kafka()
    const admin = kafka.admin()
    const producer = kafka.producer({ transactionalId: 'form' })
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1 + random(3) }] })
    const url = await cluster.ui()
    const newTab = async () => {
      const tab = await joinCluster(url)
      defer(t, () => tab.close())
      const retry = { initialRetryTime: 2, maxRetryTime: 20 }
      return {
        tab,
        outbox: await tab.upstream({ topic: 'orders', send: post('/'), retry, timeout: 250, maxRecords: 3 }),
      }
    }
    /** @param {string} topic */
    const valuesIn = async (topic) => {
      const values = []
      for (const { partition } of await admin.fetchTopicOffsets(topic)) {
        const { bytes, logStart } = await cluster.fetchBatches({ topic, partition })
        const messages = decodeBatches(bytes).flatMap(({ control, messages }) => (control ? [] : messages))
        values.push(...messages.filter(({ offset }) => Number(offset) >= logStart).map(({ value }) => value.text()))
      }
      return values
    }

    t.mock.method(console, 'error', () => {})
    const tabs = [await newTab(), await newTab()]
    for (let round = 1; round <= ROUNDS; round++) {
      const enough = posts + 1 + random(4)
      for (const isAborted of [true, false]) {
        const transaction = await producer.transaction()
        const messages = records.slice((round - 1) * RECORDS, round * RECORDS)
        await transaction.send({
          topic: 'orders',
          messages: messages.map(({ key, value }) => ({ key, value: isAborted ? 'aborted' : value })),
        })
        await (isAborted ? transaction.abort() : transaction.commit())
      }
      await until('the server gets posts', () => posts >= enough)
      if (random(3) === 0) tabs[0].outbox.tryNow()
      const [{ tab, outbox }] = tabs.splice(random(4) === 0 ? 0 : 1, 1)
      await (random(4) === 0 ? outbox.stop() : tab.close())
      // In this order, a record that moves on meanwhile is still found.
      const found = new Set([...(await valuesIn('orders')), ...(await valuesIn('dlq.orders')), ...stored.keys()])
      const lost = records.slice(0, round * RECORDS).filter(({ value }) => !found.has(value))
      assert.deepEqual(lost, [], `round ${round}`)
      tabs.push(await newTab())
    }

    const isDone = async () => (await valuesIn('orders')).every((value) => value === 'aborted')
    await until('the topic has no more records', isDone)
    await until('no tab counts any', () => tabs.every(({ outbox }) => outbox.getSnapshot().waiting === 0))
    const letters = new Set(await valuesIn('dlq.orders'))
    for (const { value, isBad } of records) {
      assert.ok(stored.has(value) || letters.has(value), `${value} is lost`)
      assert.ok(isBad || !letters.has(value), `${value} is a dead letter`)
    }
    const good = [...stored.keys()].map(Number).filter((n) => !records[n].isBad)
    for (const { key } of records) {
      const ofKey = good.filter((n) => records[n].key === key)
      assert.deepEqual(
        ofKey,
        ofKey.toSorted((a, b) => a - b),
      )
    }
  })
