// Acked records survive a crash of the browser. Also: full storage.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ENGINES, openWholeChromium, startSite, temporaryProfile, until } from '../../support/browser.mjs'
import { killerOf } from '../../support/system/processes.mjs'
import { numberFrom } from '../../support/variables.mjs'
import { openBlank } from './tools.mjs'

const ROUNDS = numberFrom('TABMQ_KILL_ROUNDS', 1)

for (const engine of ENGINES)
  for (let round = 0; round < ROUNDS; round++) {
    test(
      `after kill -9 of a leader, then of the whole browser in mid-produce every acked record is there, once and in order (${engine}, round ${round})`,
      { timeout: 240_000, tags: engine === 'LevelDB' ? ['quick'] : [] },
      async (t) => {
        const site = await startSite(t)
        const profile = await temporaryProfile(t)
        const browser = await openWholeChromium(t, { profile, engine })
        const page = await browser.context.newPage()
        const kill = await killerOf(page)
        // Reported to this process at each ack, because the page's memory is lost in the crash.
        const acked = []
        await page.exposeFunction('ackedUpTo', (/** @type {number} */ number) => {
          acked.push(number)
        })
        await page.goto(`${site.url}/pages/blank.html`)
        const produce = page
          .evaluate(async () => {
            const { leaderOf, open } = await import('/pages/scenario.js')
            const cluster = await open()
            const admin = cluster.kafka().admin()
            await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 3, replicationFactor: 3 }] })
            const producer = cluster.kafka().producer()
            const leader = await leaderOf(cluster, 'orders', 0)
            for (let number = 0; ; number += 5) {
              const messages = [0, 1, 2, 3, 4].map((at) => ({
                key: `k${(number + at) % 7}`,
                value: JSON.stringify({ number: number + at }),
              }))
              const sent = producer.send({ topic: 'orders', acks: -1, messages })
              // The cluster will open again with a broker that lacks the later records.
              await Promise.all([sent, number === 50 && cluster.kill(leader)])
              // @ts-ignore
              await globalThis.ackedUpTo(number + 4)
            }
          })
          .catch(() => {})
        await until('records are acked', () => acked.length > 20 + round * 7)
        kill()
        await produce
        const last = acked.at(-1)

        const again = await openWholeChromium(t, { profile, engine })
        const second = await again.open(`${site.url}/pages/blank.html`)
        const found = await second.evaluate(async (last) => {
          const { open } = await import('/pages/scenario.js')
          const cluster = await open()
          const consumer = cluster.kafka().consumer({ groupId: 'check' })
          await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
          const numbers = []
          await new Promise((resolve, reject) => {
            const timer = setTimeout(
              () => reject(new Error(`read ${numbers.length} of ${last + 1} within 60 s`)),
              60_000,
            )
            consumer
              .run({
                eachMessage: async ({ partition, message }) => {
                  numbers.push([
                    new TextDecoder().decode(message.key),
                    JSON.parse(new TextDecoder().decode(message.value)).number,
                    partition,
                  ])
                  if (numbers.filter(([, number]) => number <= last).length === last + 1) {
                    clearTimeout(timer)
                    resolve(undefined)
                  }
                },
              })
              .catch(reject)
          })
          await cluster.close()
          return { numbers }
        }, last)
        const all = found.numbers.map(([, number]) => number)
        assert.equal(new Set(all).size, all.length, 'a record is there twice')
        for (let key = 0; key < 7; key++) {
          const records = found.numbers.filter(([name]) => name === `k${key}`)
          assert.equal(new Set(records.map(([, , partition]) => partition)).size, 1, 'a key is in two partitions')
          const ofKey = records.map(([, number]) => number)
          assert.deepEqual(
            ofKey,
            ofKey.toSorted((a, b) => a - b),
            'out of order',
          )
        }
      },
    )
  }

for (const engine of ENGINES)
  test(
    `with the quota used up producers wait and consumers go on; when space is freed producing resumes (${engine})`,
    { timeout: 180_000, tags: engine === 'LevelDB' ? ['more'] : [] },
    async (t) => {
      const { site, browser, page } = await openBlank(t, { engine }, openWholeChromium)
      const devtools = await browser.context.newCDPSession(page)
      // Set before anything is stored, because Chromium reads the quota again only when the old one is used up.
      await devtools.send('Storage.overrideQuotaForOrigin', { origin: site.url, quotaSize: 12_000_000 })
      await page.evaluate(async () => {
        const { open } = await import('/pages/scenario.js')
        const cluster = await open()
        const events = []
        cluster.on('event', (event) => {
          if (event.type === 'storageFull') events.push(event.broker)
        })
        const admin = cluster.kafka().admin()
        await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1, replicationFactor: 3 }] })
        const producer = cluster.kafka().producer()
        // Random bytes, since compressible data would take little space on the disk.
        const noise = () =>
          Array.from(crypto.getRandomValues(new Uint8Array(50_000)), (byte) => byte.toString(16)).join('')
        const value = (number) => `${number} ${noise()}`
        for (let number = 0; number < 10; number++)
          await producer.send({ topic: 'orders', acks: -1, messages: [{ value: value(number) }] })
        const consumer = cluster.kafka().consumer({ groupId: 'readers' })
        const numbers = []
        await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
        await consumer.run({
          eachMessage: async ({ message }) => {
            numbers.push(Number(new TextDecoder().decode(message.value).split(' ')[0]))
          },
        })
        while (numbers.length < 10) await new Promise((resolve) => setTimeout(resolve, 20))
        consumer.pause([{ topic: 'orders' }])
        Object.assign(globalThis, { consumer, events, numbers, producer, value })
      })
      await page.evaluate(() => {
        const { producer, value } = /** @type {any} */ (globalThis)
        const state = { acked: 0, failed: [], done: false }
        Object.assign(globalThis, { state })
        const run = async () => {
          for (let number = 10; number < 80; number++) {
            await producer.send({ topic: 'orders', acks: -1, timeout: 120_000, messages: [{ value: value(number) }] })
            state.acked++
          }
        }
        run()
          .catch((error) => state.failed.push(error.message))
          .finally(() => {
            state.done = true
          })
      })
      await until('the quota is hit', () => page.evaluate(() => /** @type {any} */ (globalThis).events.length > 0), {
        timeoutMs: 60_000,
      })
      const read = await page.evaluate(async () => {
        const { consumer, numbers, state } = /** @type {any} */ (globalThis)
        consumer.resume([{ topic: 'orders' }])
        const deadline = Date.now() + 30_000
        while (numbers.length < 10 + state.acked && Date.now() < deadline)
          await new Promise((resolve) => setTimeout(resolve, 20))
        return { numbers, acked: state.acked, done: state.done, failed: state.failed }
      })
      assert.ok(read.numbers.length >= 10 + read.acked, `consumers go on: ${JSON.stringify(read)}`)
      assert.equal(read.done, false, `the producer waits: ${JSON.stringify(read)}`)
      await devtools.send('Storage.overrideQuotaForOrigin', { origin: site.url })
      await until('all is acked', () => page.evaluate(() => /** @type {any} */ (globalThis).state.done), {
        timeoutMs: 90_000,
      })
      const end = await page.evaluate(() => /** @type {any} */ (globalThis).state)
      assert.deepEqual(end, { acked: 70, failed: [], done: true })
      await until('all is read', () => page.evaluate(() => /** @type {any} */ (globalThis).numbers.length >= 80))
      const numbers = await page.evaluate(() => /** @type {any} */ (globalThis).numbers)
      assert.deepEqual(
        numbers,
        Array.from({ length: 80 }, (_, number) => number),
        'each once, in order',
      )
    },
  )
