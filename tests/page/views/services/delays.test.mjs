// A handler's time: delays on each broker, and what it knows about its message.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../../support/browser.mjs'
import { becomes, openPage, ready } from '../../../support/page.mjs'
import { withOneBroker } from '../../one-broker.mjs'
import { services, stateOf } from '../../../support/playground/services.mjs'

const LONG_MS = 9000
const SHORT_MS = 300

const SENDER = `const headers = { ...message.headers, tries: message.attempt, 상태: '새: 주문', none: null }
if (message.attempt === 1) throw new Error('not yet')
state[message.sendId] = Date.now()
send('check', { at: Date.now(), delay: ${LONG_MS} }, { delay: ${LONG_MS}, headers, routingKey: 'long.one' })
send('check', { at: Date.now(), delay: ${SHORT_MS} }, { delay: ${SHORT_MS}, headers, key: 'short' })`
const READER = `const { json, key, routingKey, headers, timestamp } = message
state[message.sendId] ??= { delay: json.delay, waited: Date.now() - json.at, lag: timestamp - json.at, key, routingKey, headers }`

for (const [broker, kind] of [
  ['kafka', 'topic'],
  ['rabbitmq', 'queue'],
  ['rabbitmq', 'exchange'],
  ['activemq', 'queue'],
])
  test(`a delay to ${broker}'s ${kind} outlasts a crash and a reload`, { timeout: 120_000 }, async (t) => {
    const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), {
      view: broker === 'kafka' ? 'transactions' : `traffic/${broker}`,
    })
    const system = services(page, broker)
    const stored = (name) => [{ kind: broker === 'kafka' ? 'topic' : 'queue', name }]
    const outputs = [{ kind, name: 'check', ...(kind === 'exchange' && { routingKey: 'usual' }) }]
    const retry = { retries: 1, delayMs: 10 }
    await system.put({ name: 'reader', inputs: stored('check'), handler: READER })
    await system.put({ name: 'sender', inputs: stored('orders'), outputs, handler: SENDER, retry })
    if (kind === 'exchange')
      await page.evaluate(async (path) => {
        await (await import(path)).server.api('POST', 'bindings/play/e/check/q/check', { routing_key: '#' })
      }, '/js/queues/server.js')
    for (const name of ['reader', 'sender']) await system.allow(name)
    await system.put({ name: 'shop', outputs: stored('orders'), key: 'order', count: 2, rate: 100 })
    const arrived = async () => Object.values(await stateOf(system, 'reader'))

    await until('the short delays are over', async () => (await arrived()).length >= 2)
    await becomes(async () => (await system.counts()).waiting, 2)
    await system.crash('sender')
    await system.start('sender')
    await page.reload()
    await ready(page)
    await until('the long delays are over', async () => (await arrived()).length >= 4, { timeoutMs: 40_000 })

    const all = await arrived()
    t.diagnostic(`waited ${all.map(({ waited }) => waited)} ms`)
    assert.deepEqual(all.map(({ delay }) => delay).sort(), [SHORT_MS, SHORT_MS, LONG_MS, LONG_MS])
    for (const { delay, waited, lag, key, routingKey, headers } of all) {
      assert.ok(waited >= delay, `a delay of ${delay} ms took ${waited} ms`)
      assert.ok(lag >= 0 && lag < LONG_MS, `its timestamp is ${lag} ms after the send`)
      assert.deepEqual(headers, { tries: '2', 상태: '새: 주문' })
      assert.equal(key, delay === SHORT_MS ? 'short' : 'order')
      if (kind === 'exchange') assert.equal(routingKey, delay === SHORT_MS ? 'usual' : 'long.one')
    }
  })
