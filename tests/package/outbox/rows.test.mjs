// A table's rows against a server that refuses and fails at random, with retries that race puts, in tabs that end at
// any moment. The seed decides the steps and the answers; the timing is the machine's. OUTBOX_SEEDS=100 runs more.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { joinCluster, logLevel } from '../../../dist/sdk/node.js'
import { seeded } from '../../support/seeded.mjs'
import { defer, until } from '../../support/node.mjs'
import { fakeServer, quietCluster } from '../../support/apps/outbox.mjs'

const STEPS = 60
const KEYS = 6

for (let seed = 1; seed <= Number(process.env.OUTBOX_SEEDS ?? 2); seed++)
  test(`after retries and a flush, the server has the table's rows (seed ${seed})`, async (t) => {
    const random = seeded(seed)
    const cluster = await quietCluster(t, { 'num.partitions': 1 + random(2) })
    const todos = cluster.kafka().table({ topic: 'todos' })
    const answers = seeded(seed)
    const server = Object.assign(fakeServer(), { answer: () => [200, 200, 422, 422, 503][answers(5)] })
    const url = await cluster.ui()
    const newTab = async () => {
      const tab = await joinCluster(url)
      defer(t, () => tab.close())
      const options = { retry: { initialRetryTime: 2, maxRetryTime: 20 }, logLevel: logLevel.NOTHING }
      const outbox = await tab.upstream({ topic: 'todos', send: server.send, mixKeys: seed % 2 === 0, ...options })
      return { tab, outbox }
    }
    const unlessStopped = (error) => assert.equal(error.coded?.code, 'outboxStopped', error.stack)
    const retryAll = async ({ outbox }) => Promise.all((await outbox.failed()).map(({ id }) => outbox.retry(id)))

    await todos.ready
    const tabs = [await newTab(), await newTab()]
    const calls = []
    for (let step = 0; step < STEPS; step++) {
      const key = String(random(KEYS))
      const retrying = retryAll(tabs[random(2)]).catch(unlessStopped)
      calls.push(retrying)
      if (random(3) === 0) await retrying
      await (random(5) === 0 ? todos.delete(key) : todos.put(key, String(step)))
      if (random(15) > 0) continue
      const [{ tab, outbox }] = tabs.splice(random(4) === 0 ? 0 : 1, 1)
      await (random(4) === 0 ? outbox.stop() : tab.close())
      tabs.push(await newTab())
    }
    await Promise.all(calls)

    await until('a flush succeeds', async () => {
      await retryAll(tabs[random(2)])
      return tabs[1].outbox.flush().then(
        () => true,
        (error) => assert.equal(error.coded?.code, 'outboxRefused', error.stack),
      )
    })
    const rows = [...todos.getSnapshot().rows].map(([key, value]) => [key, value.text()])
    assert.deepEqual(server.rows, new Map(rows))
  })
