// `make compare`: the saved programs of the page's systems do the same with the real brokers as with tabmq.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { pipeline } from 'node:stream'
import { test } from 'node:test'
import { WebSocketServer, createWebSocketStream } from 'ws'
import { systemsOf } from '../../../www/js/presets/systems.js'
import { checkService } from '../../../www/js/services/check.js'
import { deadLettersOf } from '../../../www/js/services/model.js'
import { systemOf } from '../../../www/js/setups/translate-flows.js'
import { checkDelays } from '../../support/playground/delayed-program.mjs'
import { programOf, runProgram, startBroker } from '../../support/playground/exported-programs.mjs'
import { startActiveMq } from '../../support/queues/activemq.mjs'
import { startKafka } from '../../support/kafka/apache.mjs'
import { defer, until } from '../../support/node.mjs'
import { startRabbitMq } from '../../support/queues/rabbitmq.mjs'

/** Each starts the real broker, and resolves with its address for a program. */
const REAL = {
  kafka: async (t) => ({ KAFKA_BROKERS: await startKafka(t) }),
  async rabbitmq(t) {
    const { amqpUrl, close } = await startRabbitMq()
    defer(t, close)
    return { AMQP_URL: amqpUrl }
  },
  async activemq(t) {
    const { stompUrl, close } = await startActiveMq()
    defer(t, close)
    // The tests' ActiveMQ has no web server, so this relays WebSockets to its STOMP port.
    const relay = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (socket) => {
      const stream = createWebSocketStream(socket)
      pipeline(stream, connect(Number(new URL(stompUrl).port), '127.0.0.1'), stream, () => {})
    })
    defer(t, () => relay.close())
    await once(relay, 'listening')
    return { STOMP_URL: `ws://127.0.0.1:${Object(relay.address()).port}` }
  },
}

const FIRST = [1, 2, 3, 4, 5, 6]
/** The numbers that the program has printed after these words. */
const numbers = ({ printed }, words) =>
  [...printed.out.matchAll(new RegExp(`^${words}(\\d+)`, 'gm'))].map(([, n]) => Number(n))

async function printsEachOnce(program, words) {
  await program.prints(...FIRST.map((n) => new RegExp(`^${words}${n}\\b`, 'm')))
  assert.deepEqual(
    numbers(program, words)
      .filter((n) => FIRST.includes(n))
      .sort(),
    FIRST,
  )
}

const CHECKS = {
  async shop(program) {
    for (const name of ['shipping', 'email']) await printsEachOnce(program, `${name} received paid order `)
  },
  images: (program) => printsEachOnce(program, 'gallery received small-photo-'),
  async saga(program) {
    const end = (order) => (order % 3 ? 'shipped' : 'refunded')
    await program.prints(...FIRST.map((n) => new RegExp(`^saga received {"order":${n},.*"${end(n)}"`, 'm')))
    assert.doesNotMatch(program.printed.out, /piano.*shipped|(book|lamp).*refund/)
  },
  twice: (program) => printsEachOnce(program, 'payment received order '),
  join: (program) =>
    program.prints(
      ...FIRST.map((n) => new RegExp(`^shipping received {"order":${n},"item":"\\w+","amount":\\d+}`, 'm')),
    ),
  async deadline(program) {
    const end = (order) => (order % 3 ? 'confirmed' : 'cancelled')
    await program.prints(...FIRST.map((n) => new RegExp(`^desk sent {"order":${n},.* to ${end(n)}$`, 'm')))
    assert.doesNotMatch(program.printed.out, /piano.*confirmed|(book|lamp).*cancelled|refunds/)
  },
  async backoff(program) {
    const end = (invoice) => (invoice === 2 ? 'given-up' : 'delivered')
    await program.prints(...FIRST.map((n) => new RegExp(`^courier sent {"invoice":${n},.* to ${end(n)}$`, 'm')))
    const { out } = program.printed
    const delaysOf = (n) => numbers(program, `courier sent {"invoice":${n},.* with a delay of `)
    assert.deepEqual(FIRST.map(delaysOf), [[], [1000, 2000, 4000], [], [1000], [], [1000, 2000, 4000]])
    assert.ok(out.search(/"invoice":3,.* to delivered/) < out.search(/"invoice":2,.* to given-up/))
  },
  async retries(program, broker) {
    // One invoice in 16 fails three times.
    const first = () => numbers(program, 'auditor received invoice ')[0]
    const dead = await until(() => `a dead letter arrives: ${program.printed.err}`, first, { timeoutMs: 180_000 })
    for (const attempt of [1, 2, 3])
      assert.ok(numbers(program, `mailer failed attempt ${attempt} of invoice `).includes(dead))
    const isReordered = numbers(program, 'mailer received invoice ').some((n, at, all) => n < all[at - 1])
    assert.equal(isReordered, broker === 'rabbitmq')
  },
}

/**
 * Starts tabmq and the real broker. Each preset needs its own, or it would read what another has left in a queue or
 * topic of the same name.
 * @param {import('node:test').TestContext} t
 * @param {keyof typeof REAL} broker
 */
async function startBoth(t, broker) {
  const { env } = await startBroker(t)
  const real = { ...env, ...(await REAL[broker](t)) }
  return real.KAFKA_BROKERS ? { [broker]: real, tabmq: env } : null
}

for (const broker of /** @type {const} */ (['kafka', 'rabbitmq', 'activemq'])) {
  for (const { id, scenario } of systemsOf(broker))
    test(`the program of the preset ${id} runs on ${broker}`, async (t) => {
      const both = await startBoth(t, broker)
      if (!both) return t.skip('needs Apache Kafka')
      const inputs = systemOf(scenario).flatMap((one) => deadLettersOf(broker, one) ?? [])
      if (inputs.length) systemOf(scenario).push(checkService(broker, { name: 'auditor', inputs }))
      for (const [name, addresses] of Object.entries(both))
        await t.test(`with ${name}`, async (t) =>
          CHECKS[id](await runProgram(t, programOf(scenario), addresses), broker),
        )
    })

  test(`a program keeps delays, headers and ids on ${broker}`, async (t) => {
    const both = await startBoth(t, broker)
    if (!both) return t.skip('needs Apache Kafka')
    await checkDelays(t, broker, both[broker])
  })
}
