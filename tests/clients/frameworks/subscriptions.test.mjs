// The waits with a confluent-kafka consumer whose topics don't all exist yet.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { startApp } from './app.mjs'
import { START_TIMEOUT_MS, sendRecords, startBroker } from './broker.mjs'
import { CONFLUENT_KAFKA } from './programs.mjs'
import { LIBRDKAFKA_ADVICE } from './setups.mjs'

const { skip } = CONFLUENT_KAFKA
const BILLING = { group: 'billing', timeout: START_TIMEOUT_MS }

/**
 * Starts a cluster with the topic `orders`, and an app with the advised setting.
 * @param {import('node:test').TestContext} t
 * @param {{ args: string[], otherTopic?: string }} options
 */
async function start(t, { args, otherTopic }) {
  const { command } = await CONFLUENT_KAFKA.prepare()
  const broker = await startBroker(t, { protocol: 'kafka', hasTopic: true })
  if (otherTopic) await sendRecords(broker.address, { topic: otherTopic, messages: [{ value: 'older' }] })

  const app = await startApp(t, {
    command: [...command, ...args, ...LIBRDKAFKA_ADVICE],
    broker: broker.address,
    handlingMs: 300,
  })
  return { broker, app }
}

describe('confluent-kafka', { concurrency: true }, () => {
  test('waitFor rejects for a subscribed topic that does not exist', { skip }, async (t) => {
    const { broker } = await start(t, { args: ['--topics=orders,refunds'] })

    const { blindSpots } = await broker.post('/wait-for', { ...BILLING, strict: false })
    assert.deepEqual(
      blindSpots.map(({ kind, clientId, group, topic }) => ({ kind, clientId, group, topic })),
      [{ kind: 'unknownTopic', clientId: 'rdkafka', group: 'billing', topic: 'refunds' }],
    )
    assert.match(blindSpots[0].message, /'refunds'/)

    await assert.rejects(broker.post('/wait-for', BILLING), /returned 409: .*'refunds'/)
  })

  test('waitFor has no blind spot if all subscribed topics exist', { skip }, async (t) => {
    const { broker, app } = await start(t, { args: ['--topics=orders,refunds'], otherTopic: 'refunds' })
    assert.deepEqual(await broker.post('/wait-for', BILLING), { blindSpots: [] })

    await sendRecords(broker.address, { topic: 'refunds', messages: [{ value: 'refund' }] })
    await broker.post('/drained', { trust: [{ group: 'billing' }] })
    assert.deepEqual(app.handled(), ['refund'])
  })

  test(
    'drained waits for a new topic that matches the regex of a group with group.protocol=consumer',
    { skip },
    async (t) => {
      const { broker, app } = await start(t, {
        args: ['--topics=^events\\..*', 'group.protocol=consumer', 'auto.offset.reset=earliest'],
        otherTopic: 'events.old',
      })
      await broker.post('/wait-for', BILLING)

      for (const name of ['paid', 'packed', 'shipped']) {
        await sendRecords(broker.address, { topic: `events.${name}`, messages: [{ value: name }] })
        const result = await broker.post('/drained', { trust: [{ group: 'billing' }] })
        assert.ok(app.hasHandled([name]), `drained has resolved before the record of events.${name} was handled`)
        assert.deepEqual(result, { blindSpots: [] })
      }
    },
  )
})
