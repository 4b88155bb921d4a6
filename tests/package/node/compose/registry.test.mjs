// The schema registry of a compose file.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { get } from 'node:https'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { registryAccess } from '../../../../www/sdk/node/access.js'
import { certificate } from '../../../support/network/certificates.mjs'
import { freePorts, until } from '../../../support/node.mjs'
import { takenPort } from '../../../support/queues/queue-ports.mjs'
import { call, start } from './access-tools.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'
import { kafka } from '../../../support/compose/projects.mjs'
import { withServices } from './tools.mjs'

const k = kafka({}, { ports: ['9092'] })
const of =
  (image) =>
  (environment = {}, more = {}) => ({ image, environment, ports: ['18081:8081'], ...more })
const [confluent, bitnami, karapace, redpanda] = [
  'confluentinc/cp-schema-registry:7.9.0',
  'bitnami/schema-registry',
  'ghcr.io/aiven-open/karapace',
  'redpandadata/redpanda',
].map(of)
const started = (t, services, ...flags) =>
  start(t, '--config-file', folderWith(t, { 'compose.yml': { services } }), ...flags)

test("each image's port and level are read, and other settings are named", (t) => {
  const ports = ['18081:8085']
  const proxy = karapace({}, { entrypoint: '/bin/bash /opt/karapace/start.sh rest', ports: ['1:8081'] })
  for (const [r, level] of [
    [
      confluent(
        { SCHEMA_REGISTRY_LISTENERS: 'http://0.0.0.0:8085', SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL: 'full' },
        { ports },
      ),
      'FULL',
    ],
    [
      confluent(
        { SCHEMA_REGISTRY_KAFKASTORE_SECURITY_PROTOCOL: 'SSL' },
        { command: 'sh -c "sleep 9; /etc/confluent/docker/run"' },
      ),
    ],
    [bitnami({ SCHEMA_REGISTRY_AVRO_COMPATIBILY_LEVEL: 'none' }), 'NONE'],
    [
      karapace(
        { KARAPACE_PORT: '8085', KARAPACE_COMPATIBILITY: 'FULL' },
        { ports, entrypoint: '/bin/bash /opt/karapace/start.sh registry' },
      ),
      'FULL',
    ],
    [redpanda({}, { ports, command: 'redpanda start --schema-registry-addr a://0.0.0.0:8081,b://0.0.0.0:8085' })],
  ]) {
    const { registry } = withServices(t, { k, proxy, r })
    assert.deepEqual([registry.port, registry.level, registry.unmet, registry.warnings], [18081, level, [], []])
  }
  const { registry } = withServices(t, { k, r: confluent({ SCHEMA_REGISTRY_KAFKASTORE_TOPIC: 'other' }) })
  assert.deepEqual(registry.warnings, ['ignored these variables of r: SCHEMA_REGISTRY_KAFKASTORE_TOPIC'])
})

test('settings about access are enforced, or keep the port closed', async (t) => {
  const { cert, key } = await certificate(t)
  const accessTo = (r, flags = {}) =>
    registryAccess(
      withServices(t, { k, r }, { 'tls.pem': `${key}${cert}` }),
      { host: '0.0.0.0', ...flags },
      { isGuarded: false },
    )
  for (const r of [
    confluent({ SCHEMA_REGISTRY_AUTHENTICATION_METHOD: 'BASIC' }),
    confluent({ SCHEMA_REGISTRY_SSL_CLIENT_AUTH: 'true' }),
    confluent({}, { volumes: ['./conf:/etc/schema-registry'] }),
    confluent({}, { command: 'sh -c "export SCHEMA_REGISTRY_AUTHENTICATION_METHOD=BASIC; /etc/confluent/docker/run"' }),
    bitnami({ SCHEMA_REGISTRY_CLIENT_AUTHENTICATION: 'REQUIRED' }),
    karapace({ KARAPACE_REGISTRY_AUTHFILE: '/users.json' }),
    redpanda(
      {},
      { command: 'redpanda start --set schema_registry.schema_registry_api[0].authentication_method=http_basic' },
    ),
  ]) {
    assert.match(String(accessTo(r).warning), /stays closed.*--user/, JSON.stringify(r))
    assert.deepEqual(accessTo(r, { users: { a: 'b' } }).realm, { users: { a: 'b' } })
    assert.equal(accessTo(r, { insecure: true }).host, '127.0.0.1')
  }
  for (const r of [
    confluent({ SCHEMA_REGISTRY_LISTENERS: 'https://0.0.0.0:8081', SCHEMA_REGISTRY_SSL_KEYSTORE_LOCATION: '/tls.pem' }),
    karapace({ KARAPACE_SERVER_TLS_CERTFILE: '/tls.pem', KARAPACE_SERVER_TLS_KEYFILE: '/tls.pem' }),
  ]) {
    assert.match(accessTo(r).warning, /stays closed.*--tls-cert/)
    assert.equal(accessTo({ ...r, volumes: ['./tls.pem:/tls.pem'] }).tls.cert, String(cert))
  }
  assert.equal(accessTo(confluent()).host, '0.0.0.0')
  assert.equal(accessTo(confluent({}, { ports: ['127.0.0.1:8081:8081'] })).host, '127.0.0.1')
})

test("the command starts it with the file's level, also after a reset", async (t) => {
  const { at } = await started(t, { k, r: karapace({ KARAPACE_COMPATIBILITY: 'FULL' }) }, '--control-port', '0')
  const address = at['schema registry']
  const level = async () => (await (await call(address, '', 'GET /config')).json()).compatibilityLevel
  assert.equal((await (await call(at.control, '', 'GET /ready')).json()).registryUrl, `http://${address}`)
  assert.equal(await level(), 'FULL')
  await call(address, '', 'PUT /config', { compatibility: 'NONE' })
  assert.equal(await level(), 'NONE')
  await call(at.control, '', 'POST /reset')
  assert.equal(await level(), 'FULL')
})

const SASL_REDPANDA = 'redpanda start --set enable_sasl=true --set superusers=[kim]'

test("--registry-port is no way around Kafka's login", async (t) => {
  const r = redpanda({ RP_BOOTSTRAP_USER: 'kim:secret' }, { ports: ['9092'], command: SASL_REDPANDA })
  const { at } = await started(t, { r }, '--registry-port', '0')
  for (const [login, status] of Object.entries({ '': 401, 'kim:secret': 200, 'kim:wrong': 401 }))
    assert.equal((await call(at['schema registry'], login, 'GET /subjects')).status, status)
})

const statusAt = async (address, options) =>
  (await once(get(`https://${address}/subjects`, { ...options, agent: false }), 'response'))[0].resume().statusCode

test("it serves TLS with the file's keystore", async (t) => {
  const { cert, certFile } = await certificate(t)
  const cwd = dirname(certFile)
  execFileSync('openssl', 'pkcs12 -export -in cert.pem -inkey key.pem -out keys.p12 -passout pass:secret'.split(' '), {
    cwd,
  })
  const environment = {
    SCHEMA_REGISTRY_LISTENERS: 'https://0.0.0.0:8081',
    SCHEMA_REGISTRY_SSL_KEYSTORE_LOCATION: '/secrets/keys.p12',
    SCHEMA_REGISTRY_SSL_KEYSTORE_PASSWORD: 'secret',
  }
  const { at } = await started(t, { k, r: confluent(environment, { volumes: [`${cwd}:/secrets`] }) })
  assert.equal(await statusAt(at['schema registry'], { ca: cert }), 200)
})

test("Redpanda's http_basic admits its users over TLS, while a broker can check them", async (t) => {
  const { cert, key } = await certificate(t)
  const r = redpanda(
    { RP_BOOTSTRAP_USER: 'kim:secret' },
    { ports: ['9092', '8081'], command: SASL_REDPANDA, volumes: ['./conf:/etc/redpanda'] },
  )
  const schema_registry = {
    schema_registry_api: [{ address: '0.0.0.0', port: 8081, authentication_method: 'http_basic' }],
    schema_registry_api_tls: [{ enabled: true, key_file: '/etc/redpanda/key', cert_file: '/etc/redpanda/cert' }],
  }
  const files = { 'conf/redpanda.yaml': { schema_registry }, 'conf/key': key, 'conf/cert': cert }
  const folder = folderWith(t, { 'compose.yml': { services: { r } }, ...files })
  const { at } = await start(t, '--config-file', folder, '--control-port', '0')
  const statusOf = (auth) => statusAt(at['schema registry'], { ca: cert, auth })
  for (const [login, status] of Object.entries({ '': 401, 'kim:': 401, 'kim:secret': 200, 'kim:wrong': 401 }))
    assert.equal(await statusOf(login), status, login)
  await call(at.control, 'kim:secret', 'POST /brokers/1/kill')
  // All verdicts expire together.
  await until('the last verdicts have expired', async () => (await statusOf('kim:wrong')) === 503)
  assert.equal(await statusOf('kim:secret'), 503)
})

test('a file starts without its registry if that port is in use', async (t) => {
  const r = confluent({}, { ports: [`${await takenPort(t)}:8081`] })
  const { printed } = await started(t, { k, r }, '--port', String(await freePorts(1)))
  assert.match(printed.out, /skipped r: port \d+ is in use/)
})

test("a registry that may be another cluster's does not serve a guarded one", (t) => {
  const guarded = kafka({ KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9094' }, { ports: ['9094'] })
  const { warning } = registryAccess(
    withServices(t, { k, guarded, r: confluent() }),
    { host: '127.0.0.1' },
    { isGuarded: true },
  )
  assert.match(warning, /stays closed.*cluster that does not start/)
})
