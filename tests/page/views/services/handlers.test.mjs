// Handlers: their form, errors and state, their consent, and the presets that have one.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setLanguage } from '../../../../www/js/i18n/index.js'
import { systemsOf } from '../../../../www/js/presets/systems.js'
import { encode, withHandlers } from '../../../../www/js/setups/scenario.js'
import { samplesOf } from '../../../support/project/markdown.mjs'
import { openChromium, startSite, until } from '../../../support/browser.mjs'
import { becomes, openPage, ready, says } from '../../../support/page.mjs'
import { withOneBroker } from '../../one-broker.mjs'
import { edit, services, stateOf, storedRows } from '../../../support/playground/services.mjs'
import { api, choose, open } from '../queues/queue-tools.mjs'
import { fill, submit } from '../../../support/playground/forms.mjs'

await setLanguage('en')

test('a handler keeps its state, and its errors have their lines', { timeout: 120_000 }, async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'transactions' })
  const system = services(page)
  const send = (count, key = '{a|b}') =>
    system.put({ name: 'source', outputs: [{ name: 'in' }], key, count, rate: 2000 })
  const change = async (handler) => {
    await edit(page, 'kafka', await system.get('counter'))
    await submit(page, { handler })
  }
  const error = async () => (await system.status('counter')).handlerError

  await edit(page, 'kafka', {})
  await fill(page, 'dialog', { name: 'counter', instances: '2', input: 'in', output: 'out', start: 'count' })
  await submit(page, { retries: '0' })
  await until('both have joined', () =>
    page.evaluate(() => {
      const group = globalThis.tabmq.store.model.groups.get('counter')
      return group?.state === 'Stable' && group.members.length === 2
    }),
  )
  await send(5)
  await becomes(() => stateOf(system, 'counter'), { a: 3, b: 2 })

  await change('state.a++\nif (]')
  await becomes(async () => (await error())?.line, 2)
  await send(1)
  await becomes(async () => (await system.counts()).waiting, 1)
  await change("state.a++\n\nsend('typo', 'x')")
  await becomes(error, { kind: 'refused', message: 'The service has no output “typo”.', line: 3 })
  await change('for (;;);')
  await send(1)
  await becomes(async () => (await error())?.kind, 'endless')
  await change('state.list ??= []\nstate.list.push(message.key)\nmessage.json.missing')
  await send(2, 'c')
  await becomes(async () => (await error())?.line, 3)
  await becomes(async () => (await system.counts()).deadLettered, 4)
  const state = { a: 4, b: 2, list: ['c', 'c'] }
  assert.deepEqual(await stateOf(system, 'counter'), state)

  await system.stop('counter')
  await page.reload()
  await ready(page)
  assert.deepEqual(await stateOf(system, 'counter'), state)
  assert.equal((await system.status('counter')).needsConsent, false)

  await t.test('in a backlog, each message runs once, and an endless one fails alone', async () => {
    const inputs = [{ name: 'backlog' }]
    const options = { partitions: 1 }
    await system.put({ name: 'many', outputs: inputs, text: '{n}', count: 50, rate: 2000, options })
    await becomes(async () => (await system.status('many')).isFinished, true)
    const handler = "while (message.json === 7);\nstate.sum = (state.sum ?? 0) + message.json\nsend('out')"
    await system.put({ name: 'adder', inputs, outputs: [{ name: 'out' }], handler, retry: { retries: 0 } })
    await system.allow('adder')
    await becomes(async () => (await system.status('adder')).inputs[0].total, 50)
    const { counts, outputs } = await system.status('adder')
    assert.deepEqual([counts.deadLettered, outputs[0].total, await stateOf(system, 'adder')], [1, 49, { sum: 1268 }])
  })

  await t.test('a message counts as repeated if its service is killed while the handler runs', async () => {
    const inputs = [{ name: 'slow' }]
    const handler = [
      'state.runs = (state.runs ?? 0) + 1',
      "new BroadcastChannel('handler').postMessage(null)",
      'for (const end = Date.now() + 500; Date.now() < end; );',
    ].join('\n')
    await system.put({ name: 'sleeper', inputs, handler, options: { sessionTimeout: 1000 } })
    await system.allow('sleeper')
    await page.evaluate(async (path) => {
      const system = await (await import(path)).servicesOf('kafka')
      globalThis.channel = new BroadcastChannel('handler')
      globalThis.channel.addEventListener('message', () => system.crash('sleeper'), { once: true })
    }, '/js/views/services/index.js')
    await system.put({ name: 'one', outputs: inputs, count: 1 })
    await becomes(() => stateOf(system, 'sleeper'), { runs: 1 })
    await system.start('sleeper')
    await becomes(() => stateOf(system, 'sleeper'), { runs: 2 })
    await becomes(async () => (await system.counts()).repeated, 1)
  })

  const [handler] = samplesOf('docs/start/systems.md')
  const orders = [{ name: 'orders' }]
  const outputs = [{ name: 'review' }, { name: 'approved' }]
  await edit(page, 'kafka', { name: 'router', inputs: orders, outputs })
  await submit(page, { handler })
  await system.put({ name: 'shop', outputs: orders, text: '{"amount":{5|500|7}}', count: 3, rate: 100 })
  await becomes(async () => (await system.status('router')).outputs.map(({ total }) => total), [1, 2])
})

test('what a handler gets wrong fails its attempt', { timeout: 120_000 }, async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'transactions' })
  const system = services(page)
  const inputs = [{ name: 'in' }]
  const outputs = [{ name: 'out' }, { name: 'tiny' }]
  const topics = [{ topic: 'tiny', numPartitions: 1, configEntries: [{ name: 'max.message.bytes', value: '1000' }] }]
  await page.evaluate((topics) => globalThis.tabmq.admin.createTopics({ topics }), topics)
  /** @type {[string, RegExp][]} */
  const cases = [
    ["Promise.resolve().then(() => send('out'))", /can’t wait/],
    ["setTimeout(() => send('out'))", /can’t wait/],
    ["void (async () => { await 0; throw new Error('late') })()", /late/],
    ['void (async () => { for (;;) await 0 })()', /did not return/],
    ["send('out', 'small'); send('out', 'x'.repeat(3e6))", /at most 1,000,000 bytes/],
    ["send('tiny', 'x'.repeat(2000))", /max.message.bytes is 1000/],
    ['throw Object.create(null)', /^{}$/],
    ["throw { fault: 'x' }", /^{"fault":"x"}$/],
    ['state.seen = { all: new Set() }', /type Set/],
    ["send('out', 'x', 'key')", /third argument/],
    ["send('out', 'x', { key: { a: 1 } })", /third argument/],
    ["send('out', 'x', { delay: '5s' })", /from 0 to 86,400,000, not "5s"/],
    ["send('out', 'x', { delay: -1 })", /from 0 to 86,400,000, not -1/],
    ["for (let delay = 1; delay <= 11; delay++) send('out', 'x', { delay })", /10 different delays/],
    ["send('out', 'x', { headers: { a: {} } })", /texts, numbers or booleans/],
    ["send('out', 'x', { headers: { a: 'x'.repeat(2000) } })", /2,000 bytes in all/],
    ["send('out', 'x', { headers: { tabmq_id: 'mine' } })", /“tabmq_id” belongs to/],
  ]
  for (const [at, [handler, expected]] of cases.entries()) {
    await system.put({ name: 'odd', inputs, outputs, handler, retry: { retries: 0 } })
    await system.allow('odd')
    await system.put({ name: 'source', outputs: inputs, count: 1 })
    await becomes(async () => (await system.status('odd')).counts.deadLettered, at + 1)
    assert.match((await system.status('odd')).handlerError.message, expected)
  }
  assert.equal((await system.status('odd')).outputs[0].total, 0)

  await t.test(
    'so does a send that ActiveMQ’s client would change, or whose waiting place can have no name',
    async () => {
      const active = services(page, 'activemq')
      const long = 'x'.repeat(201)
      const [inputs, outputs] = [['in'], ['out', long]].map((names) => names.map((name) => ({ kind: 'queue', name })))
      /** @type {[string, RegExp][]} */
      const cases = [
        ["send('out', 'x', { headers: { 'app:user': 'ann' } })", /can’t carry {"app:user":"ann"}/],
        [String.raw`send('out', 'x', { headers: { path: 'C:\\new' } })`, /can’t carry {"path"/],
        [String.raw`send('out', 'x', { key: 'a\0b' })`, /can’t carry "a.u0000b"/],
        [`send('${long}', 'x', { delay: 1 })`, /at most 200 bytes/],
      ]
      for (const [at, [handler, expected]] of cases.entries()) {
        await active.put({ name: 'odd', inputs, outputs, handler, workMs: 0, retry: { retries: 0 } })
        await active.allow('odd')
        await active.put({ name: 'source', outputs: inputs, count: 1 })
        await becomes(async () => (await active.status('odd')).counts.deadLettered, at + 1)
        assert.match((await active.status('odd')).handlerError.message, expected)
      }
      await active.remove('odd')
    },
  )

  await t.test('so does a result that Kafka refuses from a service without one, and its batch goes on', async () => {
    const mixed = [{ name: 'mixed' }]
    const text = `{tea|${'x'.repeat(2000)}|cake}`
    await system.put({ name: 'mixer', outputs: mixed, text, count: 6, rate: 500, options: { partitions: 1 } })
    await becomes(async () => (await system.status('mixer')).isFinished, true)
    await system.put({ name: 'plain', inputs: mixed, outputs, retry: { retries: 1, delayMs: 10 } })
    await becomes(async () => (await system.status('plain')).counts.dropped, 2)
    await becomes(async () => (await system.status('plain')).counts.completed, 4)
    const status = await system.status('plain')
    assert.deepEqual([status.counts.failed, status.outputs[1].total], [4, 4])
    await system.put({ name: 'mixer', outputs: mixed, text: 'x'.repeat(2000), count: 1 })
    await becomes(async () => (await system.status('plain')).counts.dropped, 3)
    assert.match((await system.status('plain')).failure, /^Kafka refused its result: .*max.message.bytes is 1000/)
    await system.remove('plain')
  })

  await t.test('the form finds an exchange by its name, and a retry keeps the routing key', async () => {
    const rabbit = services(page, 'rabbitmq')
    const logs = { kind: 'exchange', name: 'logs', routingKey: 'kern.info' }
    await rabbit.put({ name: 'source', outputs: [logs], count: 1, running: false })
    await page.setViewportSize({ width: 1280, height: 900 })
    await edit(page, 'rabbitmq', {})
    await fill(page, 'dialog', { name: 'reader', input: 'logs', handler: 'function handle(message) {}' })
    await page.click('dialog .row.end > :last-child')
    await says(page, 'dialog', /Nothing calls this function/)
    await page.evaluate(() => document.querySelector('dialog').scrollTo(0, 0))
    assert.ok((await page.locator('dialog .row.end > :last-child').boundingBox()).y < 860)
    await submit(page, { handler: 'state[message.routingKey] = (state[message.routingKey] ?? 0) + 1\nthrow 1' })
    const reader = await rabbit.get('reader')
    assert.deepEqual(reader.inputs, [{ ...logs, routingKey: '#' }])
    await rabbit.put({ ...reader, inputs: [{ kind: 'queue', name: 'all' }], retry: { retries: 2, delayMs: 10 } })
    await api(page, 'POST', 'bindings/play/e/logs/q/all', { routing_key: '#' })
    await rabbit.start('source')
    await becomes(() => stateOf(rabbit, 'reader'), { 'kern.info': 3 })
  })

  await t.test('messages from before a reload enter the balance', async () => {
    await system.put({ name: 'later', inputs: [{ name: 'kept' }], running: false })
    await system.put({ name: 'early', outputs: [{ name: 'kept' }], count: 4, rate: 500 })
    await becomes(async () => (await system.status('early')).isFinished, true)
    await system.remove('odd')
    await page.reload()
    await ready(page)
    await system.start('later')
    await becomes(async () => (await system.counts()).completed, 4)
    assert.equal((await system.counts()).sent, 4)
  })
})

test('the starting points tell sends and times apart, and send refuses a typo', { timeout: 120_000 }, async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'transactions' })
  const system = services(page)
  const orders = [{ name: 'orders' }]
  const replies = [{ name: 'replies' }]
  const steps = `state.whole = Object.keys(message)
    send('replies', 'paid')
    send('replies', 'no stock')
    message.mine = 1
    message.timestamp = 5
    state.assigned = JSON.stringify(message)`
  await system.put({ name: 'steps', inputs: orders, outputs: replies, handler: steps, options: { commit: 'none' } })
  await system.allow('steps')
  await edit(page, 'kafka', { name: 'saga', inputs: replies })
  await submit(page, { handler: 'state[message.text] = (state[message.text] ?? 0) + 1', start: 'once' })
  await edit(page, 'kafka', { name: 'windows', inputs: orders })
  await submit(page, { start: 'window' })
  const began = Date.now()
  await system.put({ name: 'shop', outputs: orders, count: 1 })
  await becomes(async () => (await system.status('saga')).inputs[0].total, 2)
  // Without commits, it sends both replies again.
  await system.stop('steps')
  await system.start('steps')
  await becomes(async () => (await system.status('saga')).inputs[0].total, 4)
  const state = await stateOf(system, 'saga')
  assert.deepEqual([state.paid, state['no stock']], [1, 1])
  assert.deepEqual((await stateOf(system, 'steps')).whole, ['id', 'key', 'text', 'routingKey', 'json'])
  assert.match((await stateOf(system, 'steps')).assigned, /,"mine":1,"timestamp":5}$/)
  const [start, count] = await until('it is counted', async () => Object.entries(await stateOf(system, 'windows'))[0])
  assert.deepEqual([Date.parse(start) % 10_000, count], [0, 1])
  assert.ok(Date.parse(start) > began - 10_000 && Date.parse(start) <= Date.now())

  const typo = "send('replies', 'early', { dely: 1000 })"
  await system.put({ name: 'typo', inputs: [{ name: 'plans' }], outputs: replies, handler: typo })
  await system.allow('typo')
  await system.put({ name: 'planner', outputs: [{ name: 'plans' }], count: 1 })
  const error = await until('the handler fails', async () => (await system.status('typo')).handlerError)
  assert.deepEqual([error.line, error.message.split('.')[0]], [1, 'send has no option dely'])
  assert.equal((await system.status('typo')).outputs[0].total, 0)
})

test('delayed messages that fail hold up no others', { timeout: 120_000 }, async (t) => {
  const page = await open(t, { view: 'rabbitmq/play', oneBroker: true })

  await t.test('on Kafka, one that its output refuses becomes a dead letter', async () => {
    const system = services(page)
    const topics = [{ topic: 'keyed', numPartitions: 1, configEntries: [{ name: 'cleanup.policy', value: 'compact' }] }]
    await page.evaluate((topics) => globalThis.tabmq.admin.createTopics({ topics }), topics)
    const inputs = [{ name: 'in' }]
    const outputs = [{ name: 'keyed' }]
    const handler = "for (const key of ['a', null, 'b']) send('keyed', 'x', { key, delay: 50 })"
    await system.put({ name: 'planner', inputs, outputs, handler })
    await system.put({ name: 'reader', inputs: outputs, handler: 'state[message.key] = (state[message.key] ?? 0) + 1' })
    for (const name of ['planner', 'reader']) await system.allow(name)
    await system.put({ name: 'source', outputs: inputs, count: 1 })
    await becomes(() => stateOf(system, 'reader'), { a: 1, b: 1 })
    assert.match((await system.status('planner')).failure, /^Kafka refused its result: .*without key/)
    await becomes(async () => (await system.counts()).deadLettered, 1)

    await system.put({ name: 'undertaker', inputs: [{ name: 'planner.dlq' }], handler: 'state.why = message.headers' })
    await system.allow('undertaker')
    const { why } = await until('it is read', async () => {
      const state = await stateOf(system, 'undertaker')
      return state.why && state
    })
    assert.equal(why['__dlq.errors.topic'], 'delay.50ms.to.keyed')

    await system.remove('undertaker')
    await page.evaluate(() => globalThis.tabmq.admin.deleteTopics({ topics: ['planner.dlq'] }))
    await system.start('source')
    await becomes(async () => (await system.counts()).deadLettered, 2)
    assert.equal((await system.counts()).lost, 0, 'the topic for dead letters is created again')
  })

  await t.test('RabbitMQ stops a service for a cycle of rejections, but not for delays', async () => {
    const system = services(page, 'rabbitmq')
    const queues = (name) => [{ kind: 'queue', name }]
    // One at a time, a busy machine would not reach the limit of 100 in 10 seconds.
    const strict = { failureRate: 1, workMs: 0, retry: { retries: 0, deadLetters: false }, options: { prefetch: 200 } }
    const handler = "for (let n = 0; n < 110; n++) send('late', 'x', { delay: 1 })"
    await system.put({ name: 'strict', inputs: queues('late'), ...strict })
    await system.put({ name: 'planner', inputs: queues('in'), outputs: queues('late'), handler })
    await system.allow('planner')
    await system.put({ name: 'source', outputs: queues('in'), count: 1 })
    await becomes(async () => (await system.status('strict')).counts.dropped, 110)
    assert.equal((await system.status('strict')).failure, '')

    const back = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'loop' }
    await api(page, 'PUT', 'queues/play/loop', { durable: true, arguments: back })
    await system.put({ name: 'looper', inputs: queues('loop'), ...strict })
    await system.put({ name: 'source', outputs: queues('loop'), count: 110, rate: 500 })
    await until('it is stopped', async () => /keeps rejecting/.test((await system.status('looper')).failure))
  })
})

test('a handler that ignores duplicates loses no results in a crash or a reload', { timeout: 120_000 }, async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'transactions' })
  const system = services(page)
  const inputs = [{ name: 'in' }]
  const outputs = [{ name: 'out' }]
  // With one of three brokers stopped, the output takes nothing.
  const configEntries = [{ name: 'min.insync.replicas', value: '3' }]
  const topics = [
    { topic: 'in', numPartitions: 1, replicationFactor: 3 },
    { topic: 'out', numPartitions: 1, replicationFactor: 3, configEntries },
  ]
  await page.evaluate((topics) => globalThis.tabmq.admin.createTopics({ topics }), topics)
  const handler = "if (state[message.text]) return\nsend('out')\nstate[message.text] = 1"
  await system.put({ name: 'once', inputs, outputs, handler, running: false, options: { sessionTimeout: 1000 } })
  await system.put({ name: 'reader', inputs: outputs, handler: 'state[message.text] = 1' })
  for (const name of ['once', 'reader']) await system.allow(name)
  const keysOf = async (name) => (await system.stateOf(name)).rows.length

  const rounds = [
    { count: 30, isReloaded: false },
    { count: 30, isReloaded: true },
    { count: 1, isReloaded: false },
    { count: 2, isReloaded: false, isRenamed: true },
  ]
  for (const [round, { count, isReloaded, isRenamed }] of rounds.entries()) {
    const before = await keysOf('reader')
    await system.put({ name: 'source', outputs: inputs, text: `${round}.{n}`, count, rate: 2000 })
    await becomes(async () => (await system.status('source')).isFinished, true)
    await page.evaluate(() => globalThis.tabmq.cluster.stop(3))
    await system.start('once')
    await until('the handler has run ahead', async () => (await keysOf('once')) >= before + Math.min(2, count))
    await system.crash('once')
    assert.equal(await keysOf('reader'), before)
    if (isReloaded) await page.reload().then(() => ready(page))
    else await page.evaluate(() => globalThis.tabmq.cluster.start(3))
    const changes = isRenamed && { outputs: [{ name: 'renamed' }], retry: { delayMs: 1 } }
    await system.put({ ...(await system.get('once')), ...changes, running: true })
    if (isRenamed) {
      await becomes(async () => (await system.status('once')).counts.deadLettered, count)
      assert.match((await system.status('once')).failure, /“out”, which is no longer its output/)
    } else await becomes(() => keysOf('reader'), before + count)
    await system.stop('once')
  }
  await becomes(async () => (await storedRows(page)).filter(({ key }) => key.includes('outbox')), [])
})

test('results that a crash has left unconfirmed are stored once', { timeout: 120_000 }, async (t) => {
  const page = await open(t, { view: 'transactions', oneBroker: true })
  const system = services(page)
  const inputs = [{ name: 'in' }]
  const outputs = [{ name: 'out' }]
  const options = { partitions: 2, sessionTimeout: 1000 }
  const handler = `if (state[message.text] && message.text.startsWith('0')) throw new Error('a duplicate')
if (state[message.text]) return
state[message.text] = 1
send('out', message.text + ' now')
send('out', message.text + ' later', { delay: 100 })`
  await system.put({ name: 'once', inputs, outputs, handler, running: false, options })
  await system.put({ name: 'reader', inputs: outputs, handler: 'state[message.text] = 1' })
  for (const name of ['once', 'reader']) await system.allow(name)
  const read = async () => (await system.stateOf('reader')).rows.length
  async function stored() {
    const ends = await page.evaluate(() => globalThis.tabmq.admin.fetchTopicOffsets('out'))
    return Number(ends[0].high) + Number(ends[1].high)
  }

  for (const [round, isReloaded] of [false, true].entries()) {
    await system.put({ name: 'source', outputs: inputs, text: `${round}.{n}`, count: 30, rate: 2000 })
    await becomes(async () => (await system.status('source')).isFinished, true)
    const fault = await page.evaluateHandle(() =>
      globalThis.tabmq.cluster.injectFault({ api: 'Produce', topic: 'out', delayMs: 20_000, count: 'always' }),
    )
    await system.start('once')
    await until('some are stored, but not confirmed', async () => (await read()) > 60 * round)
    await system.crash('once')
    await fault.evaluate((one) => one.clear())
    if (isReloaded) await page.reload().then(() => ready(page))
    await system.start('once')
    await becomes(read, 60 * (round + 1))
    await system.stop('once')
    assert.equal(await stored(), 60 * (round + 1))
  }

  await t.test('so is another value that a second run has sent with the same id', async () => {
    // The topic has U+FFFD in place of half an emoji.
    const handler = "state.runs = (state.runs ?? 0) + 1\nif (state.runs < 3) send('out', '😀'[0] + state.runs)"
    await system.put({ name: 'twice', inputs: [{ name: 'single' }], outputs, handler, running: false, options })
    await system.allow('twice')
    await system.put({ name: 'source', outputs: [{ name: 'single' }], count: 1 })
    for (const [at, effect] of [{ delayMs: 20_000 }, { error: 'NOT_ENOUGH_REPLICAS' }].entries()) {
      const fault = await page.evaluateHandle(
        (effect) => globalThis.tabmq.cluster.injectFault({ api: 'Produce', topic: 'out', count: 'always', ...effect }),
        effect,
      )
      await system.start('twice')
      await becomes(async () => (await system.stateOf('twice')).rows[0]?.json, String(at + 1))
      await becomes(read, 121)
      await system.crash('twice')
      await fault.evaluate((one) => one.clear())
    }
    await system.start('twice')
    await becomes(read, 122)
    await system.stop('twice')
    assert.equal(await stored(), 122)
  })

  await t.test('a retry does not send again what Kafka has refused', async () => {
    const handler = "send('out', message.attempt === 1 ? 'refused' : 'second attempt')"
    await page.evaluate(() => {
      globalThis.tabmq.cluster.injectFault({ api: 'Produce', topic: 'out', error: 'INVALID_RECORD', count: 2 })
    })
    await system.put({ name: 'retrier', inputs: [{ name: 'single' }], outputs, handler, retry: { delayMs: 1 } })
    await system.allow('retrier')
    await becomes(async () => (await system.status('retrier')).counts.completed, 1)
    assert.equal((await system.status('retrier')).outputs[0].total, 1)
    await becomes(read, 123)
  })

  await t.test('a refused result is sent again, although the handler now skips its message', async () => {
    await system.remove('retrier')
    const handler = `if (state[message.sendId]) return send('duplicates')
state[message.sendId] = 1
send('out', 'refused at first')`
    const both = [...outputs, { name: 'duplicates' }]
    await page.evaluate(() => {
      globalThis.tabmq.cluster.injectFault({ api: 'Produce', topic: 'out', error: 'INVALID_RECORD', count: 2 })
    })
    await system.put({ name: 'filter', inputs: [{ name: 'single' }], outputs: both, handler, retry: { delayMs: 1 } })
    await system.allow('filter')
    await becomes(async () => (await system.status('filter')).counts.completed, 1)
    assert.ok((await system.status('filter')).counts.failed > 0)
    await becomes(async () => (await stateOf(system, 'reader'))['refused at first'], 1)
  })

  await t.test('a retry may send it to another output instead', async () => {
    await system.remove('filter')
    const handler = "send(message.attempt === 1 ? 'out' : 'fallback')"
    await page.evaluate(() => {
      globalThis.tabmq.cluster.injectFault({ api: 'Produce', topic: 'out', error: 'INVALID_RECORD', count: 'always' })
    })
    const both = [...outputs, { name: 'fallback' }]
    await system.put({ name: 'chooser', inputs: [{ name: 'single' }], outputs: both, handler, retry: { delayMs: 1 } })
    await system.allow('chooser')
    await becomes(async () => (await system.status('chooser')).counts.completed, 1)
    assert.equal((await system.status('chooser')).outputs[1].total, 1)
  })
})

test('a handler without outputs pauses while its dead-letter queue is replaced', async (t) => {
  const page = await open(t, { view: 'rabbitmq/play', oneBroker: true })
  const system = services(page, 'rabbitmq')
  await system.put({ name: 'strict', inputs: [{ kind: 'queue', name: 'in' }], handler: 'throw 1' })
  const connection = async () => (await api(page, 'GET', 'queues/play/in')).consumer_details[0]?.consumer_tag
  const before = await until('it consumes', connection)
  await choose(page, 'strict.dlq', 'edit')
  await submit(page, { type: 'quorum' })
  assert.notEqual(await until('it consumes again', connection), before)
})

test('the handlers of a link run only after a click', { timeout: 180_000 }, async (t) => {
  const browser = await openChromium(t)
  const site = await startSite(t)
  /** @param {'kafka' | 'rabbitmq' | 'activemq'} broker */
  async function openLink(broker, preset, action) {
    const { scenario } = systemsOf(broker).find(({ id }) => id === preset)
    // The page trusts the texts of its own presets.
    for (const service of withHandlers(scenario)) service.handler += '\n// From a stranger.'
    const page = await browser.context.newPage()
    await page.goto(`${site.url}/?lang=en#/play?view=map&scenario=${encode({ ...scenario, brokers: 1 })}`)
    await says(page, 'dialog', /state\[/)
    await page.click(`[data-do=${action}]`)
    await page.waitForSelector('dialog', { state: 'detached' })
    return { page, system: services(page, broker) }
  }

  await t.test('a saga waits for consent, also after a reload, and then refunds', async () => {
    const { page, system } = await openLink('kafka', 'saga', 'apply-stopped')
    await page.reload()
    await ready(page)
    for (const { name } of await system.list()) await system.start(name)
    await until('orders wait', async () => (await system.counts()).waiting > 2)
    assert.deepEqual([await stateOf(system, 'saga'), (await system.status('saga')).needsConsent], [{}, true])
    for (const values of [{ workMs: '1' }, { handler: `${(await system.get('saga')).handler}\n// Mine.` }]) {
      await edit(page, 'kafka', await system.get('saga'))
      await submit(page, values)
      assert.equal((await system.status('saga')).needsConsent, true)
    }
    for (const name of ['saga', 'payment', 'shipping']) {
      await edit(page, 'kafka', await system.get(name))
      await submit(page, { isTrusted: true })
    }
    await becomes(
      async () => Object.values(await stateOf(system, 'saga')).slice(0, 3),
      ['shipped', 'shipped', 'refunded'],
    )
    await page.close()
  })

  await t.test('a crash charges twice, until payment ignores duplicates', async () => {
    const { page, system } = await openLink('rabbitmq', 'twice', 'apply')
    /** Kills it in its work on the next order, and resolves with that order's charges. */
    async function chargesAfterCrash() {
      const charged = async () => Object.entries(await stateOf(system, 'payment')).filter(([, one]) => one.charges)
      const known = (await charged()).length
      const [id] = await until('an order is charged', async () => (await charged()).at(-known - 1))
      await system.crash('payment')
      await system.start('payment')
      await until('the next is charged', async () => (await charged()).length > known + 1)
      return (await stateOf(system, 'payment'))[id].charges
    }
    assert.equal(await chargesAfterCrash(), 2)
    await becomes(async () => (await system.counts()).repeated, 1)
    await edit(page, 'rabbitmq', await system.get('payment'))
    await submit(page, { start: 'once' })
    assert.equal(await chargesAfterCrash(), 1)
    await becomes(async () => (await system.counts()).repeated, 2)
    await page.close()
  })

  await t.test('on Kafka too, that order counts as repeated', async () => {
    const { page, system } = await openLink('kafka', 'twice', 'apply')
    const twice = async () => Object.values(await stateOf(system, 'payment')).filter(({ charges }) => charges > 1)
    await until('an order is charged', async () => (await system.stateOf('payment')).rows.length)
    await system.crash('payment')
    await system.start('payment')
    await until('it is repeated', async () => (await system.counts()).repeated, { timeoutMs: 60_000 })
    assert.equal((await twice())[0].charges, 2)
    await page.close()
  })

  await t.test('a join finds its inputs under the names of another broker', async () => {
    const { system } = await openLink('activemq', 'join', 'apply')
    await until('orders are shipped', async () => (await system.status('shipping')).counts.completed > 1)
    await system.stop('payment')
    await until('orders wait', async () => (await system.stateOf('matcher')).rows.length > 2)
  })
})
