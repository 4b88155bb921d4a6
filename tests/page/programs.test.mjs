// What Share saves of a setup really runs: programs with unmodified clients, and definitions.json.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import amqp from 'amqplib'
import { setLanguage } from '../../www/js/i18n/index.js'
import { presetsOf } from '../../www/js/presets/scenarios.js'
import { definitionsFile, jsonOf, parseDefinitions } from '../../www/js/queues/definitions.js'
import { fill } from '../../www/js/services/model.js'
import { translate } from '../../www/js/setups/translate.js'
import { pack } from '../../www/js/formats/packed-text.js'
import { programIn } from '../../www/js/views/code/link.js'
import { amqplibProgram } from '../../www/js/views/share/programs/amqplib.js'
import { kafkajsProgram } from '../../www/js/views/share/programs/kafkajs.js'
import { filledIn, object } from '../../www/js/views/share/programs/source.js'
import { stompjsProgram } from '../../www/js/views/share/programs/stompjs.js'
import { read } from '../../www/js/setups/scenario.js'
import { defer, until } from '../support/node.mjs'
import { becomes } from '../support/page.mjs'
import { checkDelays } from '../support/playground/delayed-program.mjs'
import { programOf, runProgram, startBroker } from '../support/playground/exported-programs.mjs'

await setLanguage('en')

/** Each part would break out of some kind of quoting. The exit would end the program. */
const NAME = 'a\'b"c`${process.exit(7)}`*/\u2028\\%s $& 한글'
const TEXT = `${NAME}\n');process.exit(7)//\r\n</script>\u2029😀`
const scenarioOf = (json) => read({ brokers: 3, ...json }).scenario

test('saved programs do what their setups say', { timeout: 240_000 }, async (t) => {
  const { cluster, env, api, addVhost } = await startBroker(t)
  const admin = cluster.kafka().admin()

  await t.test('amqplib declares, routes and replies with any text', async (t) => {
    const message = { exchange: `x${NAME}`, key: NAME, headers: JSON.parse('{"n":2,"a-b":true}'), text: TEXT }
    message.headers[NAME] = NAME
    const [setup] = scenarioOf({
      rabbitmq: [
        {
          definitions: {
            exchanges: [{ name: `x${NAME}` }, { name: 'copies', type: 'fanout', internal: true }],
            queues: [{ name: NAME }, { name: 'kept', arguments: { 'x-max-length': 1000 } }],
            bindings: [
              { source: `x${NAME}`, destination: NAME, routing_key: NAME },
              { source: `x${NAME}`, destination: 'copies', destination_type: 'exchange', routing_key: NAME },
              { source: 'copies', destination: 'kept' },
            ],
          },
          consumers: [
            { name: NAME, queue: NAME, workMs: 0, reply: `<{body}>${TEXT}` },
            { name: '멈춤\nprocess.exit(7)', queue: 'kept', running: false },
          ],
          producers: [{ name: '1', message: { ...message, text: `{n}${TEXT}{n}` }, everyMs: 100 }],
          composer: { ...message, awaitsReply: true },
        },
      ],
    }).rabbitmq
    const AMQP_URL = await addVhost('texts')
    const source = amqplibProgram(setup)
    assert.doesNotMatch(source, /[\u2028\u2029\r]/)
    const program = await runProgram(t, source, { ...env, AMQP_URL })
    await program.prints(`sender got the reply <${TEXT}>${TEXT}\n`, `${NAME} received 2${TEXT}2\n`)

    const connection = await amqp.connect(AMQP_URL)
    defer(t, () => connection.close())
    const channel = await connection.createChannel()
    await channel.assertQueue('kept', { arguments: { 'x-max-length': 1000 } })
    const { content, properties } = await until('the stopped consumer has left a message', () => channel.get('kept'))
    assert.deepEqual([String(content), { ...properties.headers }, properties.deliveryMode], [TEXT, message.headers, 2])
  })

  await t.test('stompjs selects, subscribes durably and replies with any text', async (t) => {
    const to = { kind: 'queue', name: "주문's `${queue}`" }
    const news = { kind: 'topic', name: 'news' }
    const [setup] = scenarioOf({
      activemq: [
        {
          consumers: [
            { name: NAME, from: to, selector: "kind = 'it''s 차'", workMs: 0, reply: `<{body}>${TEXT}` },
            { name: 'cook', from: to, selector: "kind = 'food'", ack: 'manual' },
            { name: 'manager', from: news, durable: { clientId: 'boss', name: NAME }, ack: 'auto', workMs: 0 },
          ],
          producers: [{ name: 'ticker', message: { to: news, text: 'news {n}' }, everyMs: 100 }],
          samples: [
            { to, properties: { kind: "it's 차", [NAME]: TEXT }, text: TEXT, awaitsReply: true },
            { to, properties: { kind: 'food' }, text: 'cake\0' },
          ],
        },
      ],
    }).activemq
    const program = await runProgram(t, stompjsProgram(setup), env)
    await program.prints(`sender got the reply <${TEXT}>${TEXT}\n`, 'cook received cake\0', 'manager received news 2')
    assert.equal(program.printed.out.includes(`cook received ${TEXT}`), false)
    await becomes(async () => (await api('GET', `queues/%2F/${encodeURIComponent(to.name)}`)).messages, 0)
    await program.kill()
    const { queues } = await api('GET', 'tabmq/jms/scene?messages=0')
    assert.ok(queues.some(({ subscription }) => subscription?.client_id === 'boss' && subscription.name === NAME))
  })

  for (const broker of /** @type {const} */ (['kafka', 'rabbitmq', 'activemq']))
    await t.test(`on ${broker}, services pass results on, retry, keep dead letters and end a cycle`, async (t) => {
      const a = [{ name: 'a' }]
      const b = [{ name: 'b' }]
      const services = [
        { name: 'source', outputs: a, count: 1, key: NAME, keys: 2, text: `{tea|cake} ${TEXT}` },
        { name: NAME, inputs: a, outputs: b, text: '{n}<{body}>' },
        { name: 'broken', inputs: b, failureRate: 1, retry: { retries: 1, delayMs: 10 } },
        { name: 'repair', inputs: [{ name: 'broken.dlq' }], outputs: a },
        // It works for longer than its session lasts.
        { name: 'slow', inputs: b, workMs: broker === 'kafka' ? 7000 : 500, outputs: [{ name: 'c' }] },
      ]
      const source = programOf(translate(scenarioOf({ services }), broker).scenario)
      const program = await runProgram(t, source, { ...env, AMQP_URL: await addVhost(broker) })
      const result = `1<tea ${TEXT}>`
      await program.prints(`broken gave up ${result}`, `${NAME} received ${result}`, `slow sent ${result}`)
      if (broker === 'kafka')
        await until('the slow consumer has committed', async () => {
          const [topic] = await admin.fetchOffsets({ groupId: 'slow' })
          return topic?.partitions.some(({ offset }) => offset === '1')
        })
      const times = (text) => program.printed.out.split(text).length - 1
      assert.deepEqual(['broken failed', `${NAME} sent`, 'slow received'].map(times), [2, 1, 1])
    })

  for (const broker of /** @type {const} */ (['kafka', 'rabbitmq', 'activemq']))
    await t.test(`on ${broker}, a handler is unchanged, and decides`, async (t) => {
      const places = (...names) => names.map((name) => ({ name: `handled-${name}` }))
      const handler = [
        'state.calls = (state.calls ?? 0) + 1',
        'message.routingKey.trim()',
        "if (state.calls === 1) throw new Error('not yet')",
        "if (input === 'handled-new') send('handled-ask', { step: 1 }, { key: 'mine' })",
        "else if (message.json.step < 3) send('handled-ask', { step: message.json.step + 1 })",
        "else send('handled-done', `${message.key}",
        '${state.calls}`)',
      ].join('\n')
      const services = [
        { name: 'once', outputs: places('new'), count: 1 },
        {
          name: 'lead',
          inputs: places('new', 'reply'),
          outputs: places('ask', 'done'),
          handler,
          retry: { delayMs: 10 },
        },
        { name: 'echo', inputs: places('ask'), outputs: places('reply') },
        ...['end', 'clerk'].map((name) => ({ name, inputs: places('done', 'new') })),
      ]
      const source = programOf(translate(scenarioOf({ services }), broker).scenario)
      assert.ok(source.includes(`\n${handler}\n`))
      const program = await runProgram(t, source, { ...env, AMQP_URL: await addVhost(`handled-${broker}`) })
      await program.prints('lead failed attempt 1', 'end received mine\n5', 'clerk received mine\n5')
    })

  for (const broker of /** @type {const} */ (['kafka', 'rabbitmq', 'activemq']))
    await t.test(`on ${broker}, a delayed message survives a kill, is not early, and keeps its id`, async (t) =>
      checkDelays(t, broker, { ...env, AMQP_URL: await addVhost(`delayed-${broker}`) }),
    )

  await t.test('a retry returns the dead letters of an amqplib program to their input', async (t) => {
    const inputs = [{ kind: 'queue', name: 'in' }]
    const services = [
      { name: 'source', outputs: inputs, count: 1, text: 'order' },
      { name: 'broken', inputs, failureRate: 1, retry: { retries: 1, delayMs: 10 } },
    ]
    const source = amqplibProgram(scenarioOf({ rabbitmq: [{ services }] }).rabbitmq[0])
    const program = await runProgram(t, source, { ...env, AMQP_URL: await addVhost('retried') })
    await program.prints('broken gave up order')
    await api('POST', 'tabmq/queues/retried/broken.dlq/retry', {})
    await becomes(() => program.printed.out.split('broken gave up order').length - 1, 2)
  })

  await t.test('a program fills in a text as the page does', () => {
    for (const text of ['', '{n}{n}', '{body}{n}', '{차|a b|1}{n}', '{"a":{n}}{x}{|}', TEXT])
      assert.equal(
        new Function('n', 'body', `return ${filledIn(text, { body: 'body' })}`)(5, TEXT),
        fill(text, 5, TEXT),
      )
  })

  await t.test('any name of a property is a key of the program', () => {
    const names = ['2fa', '__proto__', '007', '1e3', 'class']
    const made = new Function(`return ${object(Object.fromEntries(names.map((name) => [name, "'x'"])))}`)()
    assert.deepEqual(Object.keys(made), names)
  })

  await t.test('kafkajs creates topics, sends any text, and commits as it is told', async (t) => {
    const scenario = scenarioOf({
      topics: [{ topic: 'orders', partitions: 2, configs: { 'retention.ms': '3600000' } }, { topic: 'load' }],
      members: [
        { group: 'billing', topics: ['orders'], clientId: NAME, commit: 'manual', perSecond: 200 },
        { group: 'audit', topics: ['orders'], clientId: 'auditor', commit: 'none' },
      ],
      producers: [{ name: NAME, topic: 'orders', key: `${NAME}{n}`, text: `{n}${TEXT}`, intervalMs: 100 }],
      generators: [{ topic: 'load', rate: 100, count: 25, distribution: 'zipf' }],
    })
    const program = await runProgram(t, kafkajsProgram(scenario), env)
    await program.prints(`${NAME} received 2${TEXT} from orders`, `auditor received 2${TEXT} from orders`)
    await program.prints('Waiting for the groups')
    assert.doesNotMatch(program.printed.err, /Response|rebalancing|"level"/)
    const commits = async (groupId) => (await admin.fetchOffsets({ groupId })).flatMap(({ partitions }) => partitions)
    await until('billing has committed', async () =>
      (await commits('billing')).some(({ offset }) => Number(offset) > 0),
    )
    assert.deepEqual(await commits('audit'), [])
    await becomes(async () => (await admin.fetchTopicOffsets('load'))[0].high, '25')
    assert.equal((await admin.fetchTopicOffsets('orders')).length, 2)
    const { resources } = await admin.describeConfigs({ resources: [{ type: 2, name: 'orders' }] })
    assert.equal(
      resources[0].configEntries.find(({ configName }) => configName === 'retention.ms').configValue,
      '3600000',
    )
  })

  await t.test("definitions.json has the presets' virtual hosts, and is imported also as UTF-16", async () => {
    const setups = presetsOf('rabbitmq').map(({ scenario }) => scenario.rabbitmq[0])
    const text = definitionsFile(setups)
    assert.deepEqual(Object.keys(JSON.parse(text)), ['vhosts', 'exchanges', 'queues', 'bindings', 'policies'])
    const { definitions, vhost } = parseDefinitions(await jsonOf(new Blob([Buffer.from(`\ufeff${text}`, 'utf16le')])))
    assert.equal(vhost, 'cafe')
    await api('POST', 'definitions', definitions)
    const { queues, bindings } = await api('GET', 'definitions/cafe')
    assert.equal(queues.find(({ name }) => name === 'kitchen').arguments['x-dead-letter-exchange'], 'failed')
    assert.deepEqual(bindings.map(({ routing_key }) => routing_key).sort(), ['', 'drink.*', 'food.*'])
  })
})

test('the handlers of saved programs get their messages as on the page', { timeout: 60_000 }, async (t) => {
  const { env } = await startBroker(t)
  const inputs = [{ name: 'in' }]
  const outputs = [{ name: 'out' }]

  await t.test('amqplib tells two bodies of one trace apart, and an assigned field is sent', async (t) => {
    const handler = `console.log('id', message.sendId)
      message.timestamp = 5
      console.log(JSON.stringify(message))`
    const services = [
      { name: 'once', outputs: inputs, count: 1 },
      { name: 'printer', inputs, handler },
    ]
    const { scenario } = translate(scenarioOf({ services }), 'rabbitmq')
    const program = await runProgram(t, programOf(scenario), env)
    await program.prints(/"json":[^\n]*,"timestamp":5}$/m)
    const connection = await amqp.connect(env.AMQP_URL)
    const channel = await connection.createConfirmChannel()
    const headers = { traceparent: `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01` }
    for (const body of ['tea', 'cake', 'tea']) channel.sendToQueue('in', Buffer.from(body), { headers })
    await channel.waitForConfirms()
    await connection.close()
    const ids = () => program.printed.out.match(/^id .*/gm)
    await until('it has got all', () => ids().length === 4)
    const [, tea, cake, repeat] = ids()
    assert.notEqual(cake, tea)
    assert.equal(repeat, tea)
  })

  await t.test('kafkajs skips a delayed record that its output refuses', async (t) => {
    const handler = "for (const key of [null, 'b']) send('out', `key ${key}`, { key, delay: 50 })"
    const topics = [{ topic: 'out', partitions: 1, replicas: 1, configs: { 'cleanup.policy': 'compact' } }]
    const services = [
      { name: 'once', outputs: inputs, count: 1 },
      { name: 'planner', inputs, outputs, handler },
      { name: 'reader', inputs: outputs },
    ]
    const program = await runProgram(t, programOf(scenarioOf({ topics, services })), env)
    await program.prints('reader received key b')
    assert.match(program.printed.err, /Skipped offset 0 of delay.50ms.to.out/)
  })
})

test('a shared program can’t hide code in a comment', () => {
  assert.equal(programIn(`1.${pack('// a\u2028run()')}`), '// a\\u2028run()')
})
