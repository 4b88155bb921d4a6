// Which ports Kafka's listener configs open, and where they send clients. These tests open no port.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { configuredListeners } from '../../../../www/sdk/node/ports/kafka/configured-listeners.js'
import { listenersIn } from '../../../../www/sdk/node/ports/kafka/listener-configs.js'

/** @typedef {Partial<Parameters<typeof configuredListeners>[1]>} Options */

/** What the system gives to a broker that asks for a free port. */
const FREE = 40000
const users = /** @type {[string, string][]} */ ([['app', 'secret']])
const tls = { cert: '', key: '' }

/**
 * @param {string} advertised
 * @param {string} [listeners]
 * @param {Record<string, string>} [more]
 */
const configOf = (advertised, listeners, more) => ({ 'advertised.listeners': advertised, listeners, ...more })

/**
 * A broker of a compose file.
 * @param {Record<string, unknown>} config
 * @param {string} ports as in '19092:9092 9093:9093'
 */
function service(config, ports) {
  const pairs = ports.split(' ').map((pair) => pair.split(':').map(Number))
  return {
    config,
    published: new Map(pairs.filter(([, inside]) => inside).map(([outside, inside]) => [inside, outside])),
  }
}

/**
 * Each listener as `NAME[/PROTOCOL][@HOST] PORT[>TOLD]…`, with a port for each broker. TOLD is left out if clients are
 * told the address that they have used.
 * @param {Record<string, unknown>} config
 * @param {Options} options
 */
function planned(config, options) {
  const { ids = [1], host = '127.0.0.1' } = options
  const { listeners } = configuredListeners(config, { ...options, ids, host })
  const described = listeners.map(({ name, isOpen, protocol, host: own, portOf, advertisedOf }) => {
    if (isOpen === false) return `${name} closed`
    const brokers = ids.map((id) => {
      const port = portOf(id) || FREE
      const told = advertisedOf(id, port)
      const address = `${told.host ?? ''}:${told.port ?? port}`.replaceAll(String(FREE), 'free')
      return `${portOf(id) || 'free'}${told.host || told.port ? `>${address}` : ''}`
    })
    return [
      `${name}${protocol === 'PLAINTEXT' ? '' : `/${protocol}`}${own === host ? '' : `@${own}`}`,
      ...brokers,
    ].join(' ')
  })
  return described.join(', ')
}

/** @param {[Record<string, unknown>, Options, string][]} cases */
function checkAll(cases) {
  for (const [config, options, expected] of cases)
    assert.equal(planned(config, options), expected, JSON.stringify([config, options]))
}

const TWO = configOf('IN://kafka:29092,OUT://localhost:9092', 'IN://:29092,OUT://0.0.0.0:9092,CONTROLLER://:9093')

test("the parser joins Kafka's three configs, and leaves out the controller's listeners", () => {
  const config = configOf('a://[::1]:1, SSL://_{HOSTNAME_COMMAND}:2', 'A://0.0.0.0:3,Q://:4,b://localhost:5,junk', {
    'listener.security.protocol.map': 'a: sasl_ssl,Q:SSL',
    'controller.listener.names': 'q',
  })
  assert.deepEqual(listenersIn(config), [
    { name: 'A', protocol: 'SASL_SSL', port: 3, advertised: { host: '::1', port: 1 } },
    { name: 'SSL', protocol: 'SSL', advertised: { port: 2 } },
    { name: 'B', protocol: 'PLAINTEXT', host: 'localhost', port: 5 },
  ])
  assert.throws(() => listenersIn(configOf('A://localhost:')), /needs NAME:\/\/HOST:PORT, not 'A:\/\/localhost:'/)
})

test('in a program, the address of a proxy is kept, and that of a container is replaced', () => {
  const betweenBrokers = { 'inter.broker.listener.name': 'A' }
  checkAll([
    [{}, {}, 'PLAINTEXT free'],
    [{}, { command: {}, ids: [1, 2] }, 'PLAINTEXT 9092 9093'],
    [configOf('CONTROLLER://quorum:9093,A://proxy:19092'), {}, 'A free>proxy:19092'],
    [configOf('A://localhost:19092'), { command: {} }, 'A 9092>localhost:19092'],
    [configOf('A://proxy.example:9092'), {}, 'A free>proxy.example:9092'],
    [configOf('A://host.docker.internal:9092'), { port: 9092 }, 'A 9092>host.docker.internal:9092'],
    [configOf('A://kafka:9092'), { port: 9092, host: '0.0.0.0' }, 'A 9092>kafka:9092'],
    [configOf('A://localhost:19092', 'A://:9092'), { port: 9092 }, 'A 9092>localhost:19092'],
    [configOf('A://kafka:1, B://edge:2', '', betweenBrokers), {}, 'B free>edge:2, A free'],
    [configOf('A://localhost:1,EXTERNAL://edge:2', '', betweenBrokers), {}, 'EXTERNAL free>edge:2, A free'],
    [configOf('A://kafka:5,EXTERNAL://edge:2'), { port: 5 }, 'A 5>kafka:5, EXTERNAL 2'],
    [configOf('A://kafka:1,B://edge:2', 'A://:3,B://:5'), { port: 5 }, 'B 5>edge:2, A 3>kafka:1'],
    [configOf('A://:0'), { port: 5 }, 'A 5'],
    [configOf('A://kafka:9092'), { ids: [1, 2] }, 'A free free'],
    [configOf('A://kafka:29092', 'A://:29092'), {}, 'A 29092'],
    [configOf('A://localhost:1,B://kafka:2', '', betweenBrokers), {}, 'A 1>localhost:1, B 2'],
    [configOf('', 'A://:1,B://:5'), { ids: [1, 2] }, 'A 1 2, B 5 6'],
    [TWO, { ids: [1, 2] }, 'OUT 9092>localhost:9092 9093>localhost:9093, IN 29092 29093'],
    [TWO, { port: 0 }, 'OUT free, IN free'],
    [TWO, { port: 5000 }, 'OUT 5000, IN free'],
    [TWO, { advertise: 'edge' }, 'PLAINTEXT free>edge:free'],
  ])
})

test('only a port that clients rely on must be free', () => {
  /**
   * @param {Record<string, unknown>} config
   * @param {Options} [options]
   */
  const movable = (config, options) =>
    configuredListeners(config, { host: '127.0.0.1', ids: [1], ...options }).listeners.map(({ isMovable }) => isMovable)
  assert.deepEqual(movable(TWO), [false, true])
  assert.deepEqual(movable(configOf('', 'A://:1,B://:5')), [true, true])
  assert.deepEqual(movable(configOf('', 'A://:1,B://:5'), { port: 1 }), [false, true])
})

test("a file's brokers listen on the published ports, and name only addresses that lead here", () => {
  /** @param {import('../../../../www/sdk/node/ports/kafka/configured-listeners.js').Service[]} services */
  const of = (...services) => ({ command: { services }, ids: services.map((_, at) => at + 1) })
  const numbered = (/** @type {number} */ id) =>
    service(configOf(`IN://kafka${id}:9092,OUT://localhost:${id}9092`), `${id}9092:${id}9092`)
  const alone = service(configOf('A://kafka:9092'), '')
  const renamed = service(configOf('IN2://kafka2:7,OUT2://localhost:8'), '7:7 8:8')
  /** @type {[Options, string][]} */
  const cases = [
    [of(service(TWO, '9092:9092')), 'OUT 9092>localhost:9092'],
    [of(service(TWO, '9092:9092 1:29092')), 'OUT 9092>localhost:9092, IN 1'],
    [of(service(TWO, '5:9092')), 'OUT 5'],
    [of(service(TWO, '0:9092')), 'OUT free'],
    [{ ...of(service(TWO, '9092:9092 1:29092')), port: 0 }, 'OUT free, IN free'],
    [{ ...of(service(TWO, '9092:9092')), host: '0.0.0.0' }, 'OUT 9092'],
    [{ ...of(service(TWO, '9092:9092')), advertise: 'edge' }, 'OUT 9092>edge:9092'],
    [{ ...of(service(TWO, '5:9092')), ids: [1, 2] }, 'OUT 5 6'],
    [of(service(configOf('A://localhost:29092'), '29092:9092')), 'A 29092>localhost:29092'],
    [of(service(configOf('A://host.docker.internal:9092'), '9092:9092')), 'A 9092'],
    [of(service(configOf('A://192.168.1.5:9092'), '9092:9092')), 'A 9092'],
    [of(service({ 'advertised.host.name': 'localhost' }, '9092:9092')), 'PLAINTEXT 9092>localhost:9092'],
    [of(service(configOf('A://kafka:29092'), '5:9092')), 'A 5'],
    [of(service({}, '5:9092')), 'PLAINTEXT 5'],
    [of(numbered(1), numbered(2)), 'OUT 19092>localhost:19092 29092>localhost:29092'],
    [of(service(TWO, '9092:9092 1:29092'), renamed), 'OUT 9092>localhost:9092 8>localhost:8, IN 1 7'],
    [of(alone, alone, alone), 'A 9092 9093 9094'],
    [of({ config: configOf('A://your.host.name:9092') }), 'A 9092'],
    [of({ config: configOf('A://proxy:19092') }), 'A 9092>proxy:19092'],
    [{ ...of({ config: configOf('A://proxy:19092') }), port: 0 }, 'A free'],
    [of({ config: { port: '9095' } }), 'PLAINTEXT 9095'],
  ]
  checkAll(cases.map(([options, expected]) => [{}, options, expected]))
  const { warnings } = configuredListeners({}, { host: '127.0.0.1', ...of(service(TWO, '9092:9092')) })
  assert.deepEqual(warnings, ['listener IN (kafka:29092) is not opened, because the file does not publish its port'])
})

test('users and tls apply to the listeners whose protocol has them, or else to all', () => {
  const mixed = configOf('', 'PLAINTEXT://:1,SASL_PLAINTEXT://:2,SSL://:3')
  const inside = configOf('PLAINTEXT://localhost:1,SASL_PLAINTEXT://kafka:2')
  const fromFiles = { services: [service(inside, '1:1 2:2')], usersAreFromFiles: true }
  const withPem = {
    services: [service(configOf('PLAINTEXT://localhost:1,SSL://kafka:2'), '1:1 2:2')],
    tlsIsFromFiles: true,
  }
  checkAll([
    [{}, { tls, command: withPem }, 'PLAINTEXT 1>localhost:1, SSL/SSL 2'],
    [configOf('', 'A://:1,B://:2'), { users, tls }, 'A/SASL_SSL 1, B/SASL_SSL 2'],
    [mixed, {}, 'PLAINTEXT 1, SASL_PLAINTEXT closed, SSL closed'],
    [mixed, { users, tls }, 'SASL_PLAINTEXT/SASL_PLAINTEXT 2, PLAINTEXT 1, SSL/SSL 3'],
    [mixed, { users, host: '0.0.0.0' }, 'SASL_PLAINTEXT/SASL_PLAINTEXT 2, PLAINTEXT@127.0.0.1 1, SSL closed'],
    [configOf('', 'A://:1,B://localhost:2'), { host: '0.0.0.0' }, 'A 1, B@127.0.0.1 2'],
    [inside, { users }, 'PLAINTEXT/SASL_PLAINTEXT 1>localhost:1, SASL_PLAINTEXT/SASL_PLAINTEXT 2'],
    [{}, { users, command: fromFiles }, 'PLAINTEXT 1>localhost:1, SASL_PLAINTEXT/SASL_PLAINTEXT 2'],
    [
      {},
      { users, host: '0.0.0.0', command: { services: [service(mixed, '1:1 2:2')] } },
      'SASL_PLAINTEXT/SASL_PLAINTEXT 2, PLAINTEXT@127.0.0.1 1',
    ],
  ])
  const { warnings } = configuredListeners(inside, { host: '127.0.0.1', ids: [1], users })
  assert.match(String(warnings), /^listener PLAINTEXT is SASL_PLAINTEXT here, because users and tls apply to the first/)
})

test('configs with more listeners than the limit open the first 16', () => {
  const many = Array.from({ length: 100 }, (_, at) => `L${at}://:${at + 1}`).join()
  const { listeners, warnings } = configuredListeners(configOf(many, many), { host: '127.0.0.1', ids: [1] })
  assert.deepEqual([listeners.length, warnings], [16, ['only 16 listeners are opened']])
})
