// A group's committed offsets are never beyond a record that no handler has processed, whatever its consumers do.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../support/browser.mjs'

/** With each group protocol: the record at which the event happens: the first, within a batch, at its end, in the next batch, at the end. */
const POINTS = { classic: [1, 2, 3, 4, 7, 12], consumer: [1, 4, 7] }

test(
  'nothing is committed that no handler finished, and nothing is lost, whatever happens at whichever record',
  { timeout: 300_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await browser.open(`${site.url}/pages/blank.html`)
    const wrong = await page.evaluate(async (points) => {
      const { actions, drive, modes, prepare } = await import('/pages/kafka/consuming.js')
      const cluster = await prepare()
      const wrong = []
      // Each case has its own group and mostly waits, so the modes run side by side.
      const tryMode = async (mode) => {
        for (const action of actions) {
          if (action === 'break' && mode !== 'iterator') continue
          for (const [protocol, records] of Object.entries(points)) {
            for (const point of action === 'nothing' ? [1] : records) {
              wrong.push(
                ...(await drive(cluster, mode, action, point, protocol).catch((error) => [
                  `${protocol}, ${mode}, ${action} at record ${point}: ${error.message}`,
                ])),
              )
            }
          }
        }
      }
      await Promise.all(modes.map(tryMode))
      return wrong
    }, POINTS)
    assert.deepEqual(wrong, [])
  },
)

test(
  'a cluster that is closed under a handler has committed only what was finished',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await browser.open(`${site.url}/pages/blank.html`)
    const wrong = await page.evaluate(async () => {
      const { close, modes } = await import('/pages/kafka/consuming.js')
      const wrong = [...(await close('eachMessage', 1)), ...(await close('eachBatch', 12))]
      for (const mode of modes) wrong.push(...(await close(mode, 4)))
      return wrong
    })
    assert.deepEqual(wrong, [])
  },
)

test(
  'a topic is followed without a group: from its end or its beginning, in all partitions',
  { timeout: 120_000, tags: ['quick'] },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await browser.open(`${site.url}/pages/blank.html`)
    const found = await page.evaluate(async () => (await import('/pages/kafka/consuming.js')).follow())
    assert.deepEqual(found, {
      live: ['0-live', '1-live'],
      all: 14,
      commit: 'TabmqOptionError',
      groups: [],
      refused: ['groupId', 'topic', 'from'],
    })
  },
)

test(
  'a member of the new protocol gets what another one gives up at once, not with its next heartbeat',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
    await page.evaluate(async () => {
      const { createCluster } = await import('/sdk/index.js')
      // Longer than this test: one that waits for a heartbeat fails.
      const config = Object.fromEntries(
        ['heartbeat.interval', 'max.heartbeat.interval', 'session.timeout', 'max.session.timeout'].map((name) => [
          `group.consumer.${name}.ms`,
          name.includes('heartbeat') ? '600000' : '1200000',
        ]),
      )
      const cluster = await createCluster({ name: 'test', storage: 'memory', config })
      await cluster
        .kafka()
        .admin()
        .createTopics({ topics: [{ topic: 'orders', numPartitions: 4 }] })
      const assigned = /** @type {number[]} */ ([])
      Object.assign(globalThis, { assigned })
      for (const member of [0, 1]) {
        const consumer = cluster.kafka().consumer({ groupId: 'team', groupProtocol: 'consumer' })
        consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
          assigned[member] = payload.memberAssignment.orders?.length ?? 0
        })
        await consumer.subscribe({ topics: ['orders'] })
        await consumer.run({ eachMessage: async () => {} })
      }
    })
    await until('each has two partitions', async () => {
      const assigned = await page.evaluate(() => /** @type {any} */ (globalThis).assigned)
      return assigned.join() === '2,2'
    })
  },
)
