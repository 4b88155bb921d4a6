// A program's own work in Node's thread pool delays nothing of a cluster with a data folder.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { openJobs } from '../../../../dist/sdk/jobs.node.js'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { scratch, valuesOf } from '../../../support/storage/folders.mjs'
import { defer, open, sendTo } from '../../../support/node.mjs'
import { client } from '../../../support/queues/queue-ports.mjs'

/** Keeps each thread of the pool waiting for a pipe, which takes no processor time. Returns what ends that. */
function occupyPool(t) {
  const pipe = join(scratch(t), 'pipe')
  execFileSync('mkfifo', [pipe])
  const readers = Array.from({ length: Number(process.env.UV_THREADPOOL_SIZE ?? 4) }, () => fs.promises.open(pipe, 'r'))
  return async () => {
    const writer = fs.openSync(pipe, 'r+')
    for (const reader of await Promise.all(readers)) await reader.close()
    fs.closeSync(writer)
  }
}

test(
  'a start, sends, jobs, confirms, storage() and a stop need no thread of the pool',
  { timeout: 60_000 },
  async (t) => {
    const dataDir = scratch(t)
    defer(t, occupyPool(t))
    let hasPoolAnswered = false
    fs.stat(dataDir, () => (hasPoolAnswered = true))

    const cluster = await open(t, { brokers: 1, config: {}, dataDir, topics: ['orders'], signal: t.signal })
    await sendTo(cluster.kafka().producer(), 'orders', 'small')
    await sendTo(cluster.kafka().producer(), 'orders', 'large'.repeat(100_000))
    assert.ok((await cluster.storage()).usage > 500_000)

    const jobs = await openJobs(cluster, 'mails')
    await jobs.add('welcome')
    assert.equal((await new Promise((resolve) => jobs.work(resolve))).data, 'welcome')
    await jobs.close()

    const brokers = await cluster.listen({ amqpPort: 0 })
    const remote = await connectKafka({ brokers })
    defer(t, () => remote.close())
    await sendTo(remote.producer(), 'orders', 'over TCP')
    await (await client(t, brokers.amqpUrl)).channel.assertQueue('invoices', { durable: true })
    await remote.close()
    await cluster.close()

    assert.equal((await valuesOf(await open(t, { brokers: 1, config: {}, dataDir }), 'orders')).length, 3)
    assert.equal(hasPoolAnswered, false)
  },
)
