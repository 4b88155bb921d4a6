// Setups run in the Lab, and their services behave as services. It runs the Lab's wasm in Node.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addTexts, setLanguage } from '../../../www/js/i18n/index.js'
import { withinLimits } from '../../../www/js/lab/limits.js'
import { LIMITS } from '../../../www/js/services/checks.js'
import { SOURCES_AT, scriptOf } from '../../../www/js/setups/lab-script.js'
import { systemsOf } from '../../../www/js/presets/systems.js'
import { read } from '../../../www/js/setups/scenario.js'
import { BROKERS_MAX } from '../../../www/js/state/clusters.js'
import { lab } from '../../support/playground/lab-wasm.mjs'

await setLanguage('en')
await addTexts('lab-setup')

function open(script) {
  const run = new lab.LabRun(JSON.stringify(script))
  const ask = (name, what = {}) => JSON.parse(run.call(JSON.stringify({ [name]: what })))
  const until = (check) => assert.ok(ask('until', { check }), `${check}: ${JSON.stringify(ask('ledger'))}`)
  return { ask, until, give: (command) => ask('add', { command }), count: (name) => ask('figure', { name }).value }
}

for (const broker of /** @type {const} */ (['kafka', 'rabbitmq', 'activemq'])) {
  const done = broker === 'kafka' ? 'done' : 'finished'
  /** Its source sends twelve messages. */
  const preset = (name, changes = {}) => {
    const { script, notes } = scriptOf(systemsOf(broker).find(({ id }) => id === name).scenario)
    assert.match(
      notes.join(),
      broker === 'rabbitmq' && name !== 'images' ? /^The Lab ignores these settings of \w+: key\.$/ : /^$/,
    )
    const commands = script.commands.map((one) => ({
      ...one,
      ...(one.at > 100 && { count: 12, everyMs: 100 }),
      ...changes[one['client']],
    }))
    return { ...open({ ...script, commands }), commands }
  }

  test(
    `${broker}: the shop ships an order whose payment is killed before its output is stored`,
    { tags: broker === 'kafka' ? ['quick'] : [] },
    () => {
      const { until, give, count } = preset('shop')
      until(`${done}:payment == 3`)
      give({ do: 'crashClient', client: 'payment' })
      if (broker !== 'kafka') for (const what of ['crash', 'start']) give({ do: `${what}QueueServer` })
      give({ do: 'startClient', client: 'payment' })
      const once = broker === 'kafka' ? 'processed' : 'finished'
      until(`${once}:shipping == 12 and ${once}:email == 12`)
      assert.ok(count(`${once}Again:payment`) >= 1)
      assert.equal(count('refusals') + count('vanished'), 0)
    },
  )

  test(`${broker}: the image workers are scaled up and down`, () => {
    const { ask, until, give, count, commands } = preset('images', { uploads: { count: 20 } })
    const resizer = { ...commands.find(({ client }) => client === 'resizer'), at: 0 }
    until(`${done}:resizer == 1`)
    assert.throws(() => give(resizer), /is taken/)
    give({ ...resizer, instances: 3, replaces: true })
    until(`${done}:resizer-2 > 0 and ${done}:resizer-3 > 0`)
    give({ ...resizer, workMs: 20, replaces: true })
    until(`${done}:gallery == 20`)
    assert.ok(count(`${done}:resizer-3`) <= 2)
    assert.throws(() => open({ ...ask('script'), version: 4 }), /must be 5/)
  })

  test(`${broker}: each invoice is mailed or dead-lettered, and a rewind repeats the same failures`, () => {
    const { ask, count } = preset('retries', { mailer: { failPercent: 70, retryMs: 150 } })
    const [first, , again] = [7000, 1900, 7000].map((to) => [ask('seek', { to }), ask('ledger')][1])
    assert.deepEqual(again, first)
    const dead = count(
      { kafka: 'inLog:mailer.dlq', rabbitmq: 'ready:mailer.dlq', activemq: 'ready:ActiveMQ.DLQ' }[broker],
    )
    assert.ok(dead > 0 && dead < 12)
    assert.equal(dead + count(`${done}:mailer`), 12)
    assert.equal(count('overtaken') > 0, broker === 'rabbitmq')
    const failures = ask('story', { last: 400 }).filter(({ kind, step }) => kind === 'failed' || step === 'rejected')
    const failed = failures.map(({ messages, numbers }) => (messages ?? numbers)[0])
    assert.equal(failed.filter((one) => failed.filter((other) => other === one).length === 3).length, dead * 3)
  })
}

test('a setup beyond the Lab says what changes, and a cycle in a share group ends', () => {
  const ring = [{ name: 'ring' }]
  const services = [
    { name: '1 source', rate: 1000, count: 3, outputs: ring, options: { compression: 1 } },
    { name: 'echo', inputs: ring, outputs: ring, options: { kind: 'share' } },
  ]
  const { script, notes } = scriptOf(read({ brokers: 1, services }).scenario)
  assert.match(notes.join(' '), /“1 source” is called n1-source.*compression.*everyMs=5/)
  const { count } = open({ ...script, until: 4000 })
  assert.deepEqual(['inLog', 'lag', 'refusals'].map(count), [6, 0, 0])
})

test('names that the Lab takes stay as they are', () => {
  const virtual = 'VirtualTopic.customer-notifications'
  const key = `${'k'.repeat(45)}.eu`
  const setups = {
    activemq: [
      { name: 'source', rate: 10, outputs: [{ kind: 'topic', name: virtual }] },
      { name: 'reader', inputs: [{ kind: 'queue', name: `Consumer.1.${virtual}` }] },
      { name: 'books', inputs: [{ kind: 'queue', name: 'किताबें' }] },
    ],
    rabbitmq: [
      { name: 'source', rate: 10, outputs: [{ kind: 'exchange', name: 'x', routingKey: 'amq.orders' }] },
      {
        name: 'amq.reader',
        inputs: [{ kind: 'exchange', name: 'x', routingKey: 'amq.*' }],
        outputs: [{ kind: 'exchange', name: 'y', routingKey: key }],
      },
    ],
  }
  for (const [broker, services] of Object.entries(setups)) {
    const { script, notes } = scriptOf(read({ brokers: 1, broker, [broker]: [{ services }] }).scenario)
    assert.doesNotMatch(notes.join(' '), /is called/)
    open({ ...script, until: SOURCES_AT }).until('finished > 0')
  }
})

test("a note says that a reader's routing key does not vary", () => {
  const orders = [{ kind: 'queue', name: 'orders' }]
  const services = [
    { name: 'source', outputs: orders },
    { name: 'router', inputs: orders, outputs: [{ kind: 'exchange', name: 'x', routingKey: '{a|b}' }] },
  ]
  const { notes } = scriptOf(read({ brokers: 1, broker: 'rabbitmq', rabbitmq: [{ services }] }).scenario)
  assert.match(notes.join(' '), /can’t vary a routing key, so “{a\|b}” is always “a”/)
})

const many = (count, make) => Array.from({ length: count }, (_, at) => make(at + 1))
/** Names that differ only in their last letter. */
const longest = (length, end) => 'x'.repeat(length - 1) + end

/**
 * Setups at the page's limits. In each, a source's message must still get to a reader, and `note` says what has
 * changed.
 * @param {'kafka' | 'rabbitmq' | 'activemq'} broker
 */
function atLimits(broker) {
  const isKafka = broker === 'kafka'
  const place = (name) => ({ kind: isKafka ? 'topic' : 'queue', name })
  const exchange = (name, routingKey) => ({ kind: 'exchange', name, routingKey })
  const source = (more) => ({ name: 'source', outputs: [place('in')], rate: 10, ...more })
  const reader = (more) => ({ name: 'reader', inputs: [place('in')], ...more })
  const pair = (ofSource, ofReader) => [source(ofSource), reader(ofReader)]
  const through = (output, input = output) => pair({ outputs: [output] }, { inputs: [input] })
  const outputs = many(LIMITS.outputs, (n) => place(`out${n}`))
  const nameMax = isKafka ? 249 : LIMITS.nameBytes
  const clientMax = isKafka ? 249 : LIMITS.clientNameBytes
  const key = 'k'.repeat(LIMITS.nameBytes)
  const common = {
    'outputs of a reader': { services: pair({}, { outputs }), note: /left out.*at most 8 \w+: out8, out9, out10\./ },
    'outputs of a source': { services: pair({ outputs }, { inputs: [outputs[0]] }), note: /source\.9, source\.10\b/ },
    inputs: {
      services: pair({}, { inputs: [place('in'), ...many(LIMITS.inputs - 1, (n) => place(`in${n}`))] }),
      note: /left out.*reader\.9,/,
    },
    instances: {
      services: pair({ instances: LIMITS.instances }, { instances: LIMITS.instances }),
      note: /at most 24 clients: reader-9,/,
    },
    services: {
      services: [...many(LIMITS.allInstances - 1, (n) => reader({ name: `r${n}`, running: n < 3 })), source()],
      note: /at most 24 clients: r24,/,
    },
    'a name of 60 letters': { services: through(place(longest(60, 'a'))), note: /is called x+ in the Lab/ },
    'longest names': {
      services: [
        source({ name: longest(clientMax, 'a'), outputs: [place(longest(nameMax, 'a'))], instances: 2 }),
        reader({
          name: longest(clientMax, 'b'),
          inputs: [place(longest(nameMax, 'a'))],
          outputs: [place(longest(nameMax, 'b'))],
          instances: 10,
          failureRate: 0.01,
        }),
      ],
      note: /is called x+_\d+ in the Lab/,
    },
    'names that are taken or odd': {
      services: [
        ...pair({ name: 'admin' }, { instances: 2 }),
        reader({ name: 'reader-2' }),
        reader({ name: `a${'𠀀'.repeat(14)}`, outputs: [place(isKafka ? '1.-' : '1 주문/€')] }),
      ],
      note: /“admin” is called admin_2.*“reader-2” is called/,
    },
    'largest numbers': {
      services: [
        ...pair({ rate: isKafka ? 1e6 : 1000, count: 1e9, keys: 1e6, key: '{n}'.padEnd(LIMITS.templateBytes, '!') }),
        reader({ name: 'slow', workMs: 3_600_000, failureRate: 1, retry: { retries: 100, delayMs: 3_600_000 } }),
      ],
      note: /everyMs=5.*count=5,000.*workMs=60,000.*retryMs=60,000/,
    },
    'smallest numbers': {
      services: pair({ rate: 0.0001 }, { workMs: 0.1, failureRate: 1e-9, retry: { retries: 0, delayMs: 0 } }),
      note: /everyMs=60,000.*workMs=5.*failPercent=1/,
    },
  }
  const ofKafka = {
    options: {
      services: [
        ...pair({ options: { partitions: 24, acks: 0 } }, { options: { group: 'g'.repeat(32_767) } }),
        source({ name: 'late', options: { linger: 60_000 } }),
        reader({ name: 'patient', options: { kind: 'share', maxPollInterval: 86_400_000 } }),
        reader({ name: 'hasty', options: { kind: 'consumer', maxPollInterval: 1 } }),
      ],
      note: /partitions=12.*lingerMs=10,000.*maxPollMs=300,000.*maxPollMs=100,/,
    },
    cluster: {
      brokers: BROKERS_MAX,
      topics: [{ topic: 'in', partitions: 1000, replicas: BROKERS_MAX }],
      links: [{ from: 1, to: BROKERS_MAX, delayMs: 60_000, lossRatio: 1 }],
      down: [2, 2],
      services: pair(),
      note: /partitions=12/,
    },
  }
  const ofRabbit = {
    'outputs to one exchange': {
      services: pair({}, { outputs: many(LIMITS.outputs, (n) => exchange('x', `k${n}`)) }),
      note: /at most 8 outputs per service/,
    },
    'routing keys': {
      services: [
        ...through(exchange('x', key)),
        reader({
          name: 'odd',
          inputs: [exchange('x', `1 a/*.${key.slice(6)}`)],
          outputs: [exchange('y', '{a|b}'), exchange('y', '1 a/b'), exchange('', 'absent'), exchange('')],
          options: { prefetch: LIMITS.prefetch },
        }),
      ],
      note: /is called k{24} in.*is called n1-a-\*\.# in.*“\{a\|b\}” is always “a”/,
    },
    'headers exchanges': {
      definitions: {
        exchanges: [{ name: 'x', type: 'headers' }],
        bindings: [{ source: 'amq.match', destination: 'x', destination_type: 'exchange' }],
      },
      services: [...through(exchange('amq.headers')), reader({ name: 'other', inputs: [exchange('x')] })],
      note: /x is a fanout exchange.*amq\.headers is a fanout exchange.*x is not bound to amq\.match/,
    },
    definitions: {
      definitions: {
        exchanges: many(LIMITS.declared, (n) => ({ name: `x${n}` })),
        queues: many(LIMITS.declared, (n) => ({
          name: `q${n}`,
          arguments: {
            'x-message-ttl': n % 2 ? 0 : 2 ** 32,
            'x-max-length': 2 ** 32,
            'x-dead-letter-exchange': `x${n}`,
            'x-dead-letter-routing-key': key,
          },
        })),
        bindings: [
          ...many(LIMITS.bindings - 1, (n) => ({ source: 'x1', destination: 'q1', routing_key: `k${n}` })),
          { source: 'x99', destination: 'q100', routing_key: 'k' },
        ],
      },
      services: through(exchange('x99', 'k'), place('q100')),
      note: /at most 32 bindings.*at most 8 exchanges.*at most 8 queues.*ttlMs=1,.*maxLength=5,000/,
    },
  }
  const virtual = `VirtualTopic.${'t'.repeat(100)}`
  const ofActive = {
    'a virtual topic': {
      services: through({ kind: 'topic', name: virtual }, place(`Consumer.${'c'.repeat(100)}.${virtual}`)),
      note: /is called VirtualTopic\.t+ in/,
    },
    'properties and selectors': {
      services: pair(
        {
          options: {
            headers: { JMSType: 'a', priority: '1', 'a-b': 'a', none: '', id: '9'.repeat(LIMITS.headerBytes) },
          },
        },
        { options: { selector: "id <> '".padEnd(LIMITS.textBytes - 1, 'a') + "'", prefetch: 0 } },
      ),
      note: /of source: JMSType, priority, a-b, none\..*of reader: selector\./,
    },
  }
  return { ...common, ...{ kafka: ofKafka, rabbitmq: ofRabbit, activemq: ofActive }[broker] }
}

for (const broker of /** @type {const} */ (['kafka', 'rabbitmq', 'activemq']))
  test(`${broker}: a setup at each limit of the page runs in the Lab, with a note`, async (t) => {
    for (const [name, { note, ...setup }] of Object.entries(atLimits(broker)))
      await t.test(name, () => {
        const given = broker === 'kafka' ? setup : { broker, [broker]: [setup] }
        const { script, notes } = scriptOf(read({ brokers: 1, ...given }).scenario)
        assert.match(notes.join(' '), note)
        const { ask, until, count } = open(JSON.parse(withinLimits(JSON.stringify({ ...script, until: SOURCES_AT }))))
        until(`${broker === 'kafka' ? 'processed' : 'finished'} > 0`)
        const refused = ask('story', { last: 400 }).filter(({ kind }) => kind === 'refused')
        assert.equal(count('refusals'), 0, JSON.stringify(refused))
      })
  })

test('the keys of a source that the Lab renames get one note, after the warning about handlers', () => {
  const { notes } = scriptOf(systemsOf('activemq').find(({ id }) => id === 'saga').scenario)
  assert.match(notes[0], /numbers will differ/)
  assert.deepEqual(
    notes.filter((note) => /“\d+”/.test(note)),
    ['The Lab renames 60 keys of shop. For example, “1” becomes n1.'],
  )
})
