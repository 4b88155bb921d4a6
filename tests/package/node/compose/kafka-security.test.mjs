// The logins and TLS of a file's Kafka listeners.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { configuredListeners } from '../../../../www/sdk/node/ports/kafka/configured-listeners.js'
import { certificate } from '../../../support/network/certificates.mjs'
import { knock } from '../../../support/kafka/listeners.mjs'
import { freePorts, kafkajs, tabmq, until } from '../../../support/node.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'
import { kafka } from '../../../support/compose/projects.mjs'
import { planned, withServices } from './tools.mjs'

const SASL = { KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092' }
const BOTH = { KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092,PLAINTEXT://:9094' }
const ports = ['9092:9092']
const jaas = (user = 'app') => ({ KAFKA_SASL_JAAS_CONFIG: `a.PlainLoginModule required user_${user}="secret";` })
const login = (mechanism, username, password) => ({ sasl: { mechanism, username, password } })
const redpanda = (more) => ({ image: 'redpandadata/redpanda', ports, ...more })

/**
 * Each listener with `--host`: its protocol and address, or why it is closed.
 * @param {ReturnType<typeof planned>} plan
 */
function outcomeOf({ brokers, users, tls }, insecure = false) {
  const command = { services: brokers, usersAreFromFiles: true, tlsIsFromFiles: true, insecure }
  const options = { host: '0.0.0.0', ids: brokers.map((_, at) => at + 1), users: users && Object.entries(users), tls }
  const { listeners } = configuredListeners({}, { ...options, command })
  return listeners
    .map(({ isOpen, protocol, host, warning }) => (isOpen ? `${protocol} ${host}` : warning))
    .sort()
    .join()
}

/**
 * @param {import('node:test').TestContext} t
 * @param {string[]} flags
 */
async function up(t, ...flags) {
  const { printed, child } = tabmq(t, '--config-file', ...flags)
  await until('the command is ready', () => /^ready$/m.test(printed.out) || child.exitCode !== null)
  assert.equal(child.exitCode, null, printed.err)
  return printed
}

/** @param {number} port */
async function getsIn(port, options = {}) {
  const admin = kafkajs([`127.0.0.1:${port}`], { ...options, retry: { retries: 0 } }).admin()
  const isIn = await admin
    .connect()
    .then(() => admin.listTopics())
    .then(Boolean, () => false)
  await admin.disconnect()
  return isIn
}

test("a listener whose security can't be read or enforced stays closed, or opens on loopback with the flag", (t) => {
  const k = (environment, more) => kafka(environment, { ports, ...more })
  const files = { 'on.yml': 'enable_sasl: true', 'broken.yml': 'a: [', sasl: 'listeners=SASL_PLAINTEXT://:9092' }
  const bootstrap = (name) => redpanda({ volumes: [`./${name}:/etc/redpanda/.bootstrap.yaml`] })
  for (const [service, cause] of /** @type {[object, string][]} */ ([
    [k(SASL), 'finds no users'],
    [k({}, { volumes: ['.:/opt/kafka/config'], command: 'kafka-server-start.sh config/sasl' }), 'finds no users'],
    [k({}, { volumes: ['./gone:/opt/k.conf'], command: 'kafka-server-start.sh k.conf' }), 'k.conf is missing'],
    [k({}, { command: 'env KAFKA_LISTENERS=SSL://:9092 /etc/kafka/docker/run' }), 'in KAFKA_LISTENERS'],
    [k({}, { command: 'sh -c "sed -i s/PLAINTEXT/SSL/ server.properties; /run.sh"' }), 'in server.properties'],
    [k({ KAFKA_LISTENERS: 'A://:9092', KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'A:$UNSET' }), 'no valid protocol'],
    [k({ ...SASL, KAFKA_OPTS: '-Djava.security.auth.login.config=/j' }, { image: 'bitnami/kafka' }), '/j is missing'],
    [k({ ...SASL, ...jaas(), KAFKA_SASL_ENABLED_MECHANISMS: 'OAUTHBEARER,GSSAPI' }), 'OAUTHBEARER or GSSAPI'],
    [
      k({
        ...SASL,
        ...jaas(),
        KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
        KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_SERVER_CALLBACK_HANDLER_CLASS: 'Ldap',
      }),
      'Java class',
    ],
    [k({ ...SASL, KAFKA_SASL_JAAS_CONFIG: 'M required user_a="$${file:/p:a}";' }), 'finds no users'],
    [k({ KAFKA_LISTENERS: 'SSL://:9092', KAFKA_SSL_CLIENT_AUTH: 'required' }), 'no keystore.*no truststore'],
    [k({ KAFKA_LISTENERS: 'A://:9092', KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'A:SASL' }), 'no valid protocol'],
    [k({ KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: '"PLAINTEXT:SSL"' }), 'no keystore'],
    [k({ KAFKA_ADVERTISED_LISTENERS: 'SASL_SSL://localhost:$UNSET' }), "can't tell"],
    [k({ KAFKA_LISTENERS: 'PLAINTEXT://:1,SSL://:$UNSET' }), "can't tell"],
    [k({ ...SASL, KAFKA_CLIENT_PASSWORDS_FILE: '/gone' }, { image: 'bitnami/kafka' }), 'finds no users'],
    [k(SASL, { image: 'bitnami/kafka', volumes: ['./gone:/bitnami/kafka/config/kafka_jaas.conf'] }), 'finds no users'],
    [k({ KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN' }), "can't tell"],
    [k({}, { volumes: ['./gone:/mnt/shared/config/server.properties'] }), 'server.properties is missing'],
    [k({}, { volumes: ['./gone:/mnt/shared/config'] }), 'config is missing'],
    [k({ KAFKA_ADVERTISED_PROTOCOL_NAME: 'A', KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'A:SSL' }), 'KAFKA_PROTOCOL_NAME'],
    [k({}, { env_file: 'gone.env' }), 'gone.env'],
    [bootstrap('on.yml'), 'finds no users'],
    [bootstrap('broken.yml'), "can't be read"],
    [bootstrap('gone.yml'), 'is missing'],
    [redpanda({ command: 'redpanda start --set redpanda.kafka_api_tls[0].enabled=true' }), "Redpanda's commands"],
  ])) {
    const plan = withServices(t, { service }, files, { isExposed: true })
    assert.match(
      outcomeOf(plan),
      new RegExp(`^listener \\w+ stays closed, because .*${cause}.*--insecure-ports`),
      cause,
    )
    assert.equal(outcomeOf(plan, true), 'PLAINTEXT 127.0.0.1', cause)
  }
  assert.match(outcomeOf(planned(t, { 'server.properties': 'listeners=SASL_SSL://:9092' })), /--user and --tls-cert/)
})

test('--host exposes only the listeners that the file offers to other machines', (t) => {
  const environment = { ...BOTH, ...jaas(), KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:9094' }
  const having = (...more) => withServices(t, { k: kafka(environment, { ports: [...ports, ...more] }) })
  const properties = 'listeners=PLAINTEXT://localhost:1,SASL_PLAINTEXT://:2\nsasl.jaas.config=M required user_a="b";'
  const withoutUsers = planned(t, { 'server.properties': `listeners=${BOTH.KAFKA_LISTENERS}` })
  assert.match(outcomeOf(withoutUsers), /^PLAINTEXT 127.0.0.1,/)
  assert.match(outcomeOf(having()), /^SASL_PLAINTEXT 0.0.0.0,listener PLAINTEXT stays closed/)
  for (const plan of [having('127.0.0.1:9094:9094'), planned(t, { 'server.properties': properties })])
    assert.equal(outcomeOf(plan), 'PLAINTEXT 127.0.0.1,SASL_PLAINTEXT 0.0.0.0')
  assert.equal(
    outcomeOf(having('9094:9094', '127.0.0.1:1:9094')),
    'PLAINTEXT 0.0.0.0,PLAINTEXT 127.0.0.1,SASL_PLAINTEXT 0.0.0.0',
  )
})

test('of Kafka services with different logins, only the strictest start', (t) => {
  const secured = (more) => kafka({ ...SASL, ...more }, { ports: ['9092'] })
  const quorum = (KAFKA_CONTROLLER_QUORUM_VOTERS) => ({
    a: secured({ ...jaas('a'), KAFKA_CONTROLLER_QUORUM_VOTERS }),
    b: secured({ ...jaas('b'), KAFKA_CONTROLLER_QUORUM_VOTERS }),
  })
  const add = (name) => ({
    image: 'tools',
    command: `kafka-configs --bootstrap-server ${name}:9092 --alter --user ${name} --add-config SCRAM-SHA-256=[password=p]`,
  })
  for (const [services, started, users] of /** @type {[object, string, string][]} */ ([
    [{ a: kafka({ KAFKA_CFG_A: '1' }, { ports }), b: secured(jaas()) }, 'b', 'app'],
    [quorum('1@localhost:9093'), 'a', 'a'],
    [quorum('1@a:9093'), 'a,b', 'a,b'],
    [{ a: secured(), b: secured(), x: add('a'), y: add('b') }, 'a', 'a'],
  ])) {
    const plan = withServices(t, services)
    assert.deepEqual([plan.brokers.map(({ name }) => name).join(), Object.keys(plan.users).join()], [started, users])
    if (started === 'a,b') continue
    assert.match(plan.warnings.join(), /^the ports of . stay closed.*--insecure-ports(?!.*Bitnami)/)
    assert.equal(outcomeOf(withServices(t, services, {}, { insecure: true }), true), 'PLAINTEXT 127.0.0.1')
  }
})

test('a key may be encrypted with a legacy cipher', async (t) => {
  const { cert, key } = await certificate(t)
  const script = `require('crypto').createPrivateKey(fs.readFileSync(0)).export({ type: 'pkcs8', format: 'pem', cipher: 'des-cbc', passphrase: 'secret' })`
  const pem = `${cert}\n${execFileSync(process.execPath, ['--openssl-legacy-provider', '-p', script], { input: key })}`
  const properties = 'listeners=SSL://:1\nssl.keystore.location=pem\nssl.key.password=secret'
  assert.equal(outcomeOf(planned(t, { 'server.properties': properties, pem })), 'SSL 0.0.0.0')
})

test("Redpanda's files and commands turn SASL and TLS on", async (t) => {
  const { cert, key } = await certificate(t)
  const kafka_api = [{ address: '0.0.0.0', port: 9092, authentication_method: 'sasl' }]
  const kafka_api_tls = [{ enabled: true, cert_file: '/etc/redpanda/cert', key_file: '/etc/redpanda/key' }]
  const files = { cert, key, 'redpanda.yaml': { redpanda: { kafka_api, kafka_api_tls } } }
  const environment = { RP_BOOTSTRAP_USER: 'app:secret' }
  const init = (value) => ({ image: 'tools', command: `rpk cluster config set enable_sasl ${value}` })
  for (const [services, protocol] of /** @type {[object, string][]} */ ([
    [{ r: redpanda({ environment, volumes: ['.:/etc/redpanda'] }) }, 'SASL_SSL'],
    [{ r: redpanda({ environment }), init: init(true) }, 'SASL_PLAINTEXT'],
    [{ r: redpanda({ environment }), init: init(false) }, 'PLAINTEXT'],
  ]))
    assert.equal(outcomeOf(withServices(t, services, files)), `${protocol} 0.0.0.0`)
})

test('a SCRAM user has a password for each mechanism, and can be deleted', async (t) => {
  const port = await freePorts(2)
  const environment = {
    KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092,PLAINTEXT://:9094,INNER://:9095',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'INNER:SASL_PLAINTEXT',
    KAFKA_SASL_JAAS_CONFIG: 'a.ScramLoginModule required username="app" password="own";',
    KAFKA_LISTENER_NAME_INNER_PLAIN_SASL_JAAS_CONFIG: 'a.PlainLoginModule required user_inner="secret";',
  }
  const command = 'kafka-configs --alter --user app --add-config SCRAM-SHA-256=[password=a],SCRAM-SHA-512=[password=b]'
  const services = {
    k: kafka(environment, { ports: [`${port}:9092`, `${port + 1}:9094`] }),
    init: { image: 'tools', command },
  }
  await up(t, folderWith(t, { 'compose.yml': { services } }))
  async function working() {
    const all = ['plain', 'scram-sha-256', 'scram-sha-512'].flatMap((one) =>
      ['a', 'b', 'own'].map((word) => [one, word]),
    )
    const results = await Promise.all(all.map(([one, word]) => getsIn(port, login(one, 'app', word))))
    return all.filter((_, at) => results[at]).join(' ')
  }
  assert.equal(await working(), 'scram-sha-256,a scram-sha-512,b')
  assert.equal(await getsIn(port, login('plain', 'inner', 'secret')), false)

  // AlterUserScramCredentials, which deletes app's credential for SHA-256.
  const socket = connect(port + 1, '127.0.0.1')
  socket.write(Buffer.from('00000014' + '00330000' + '00000001' + '000000' + '02046170700100' + '0100', 'hex'))
  await once(socket, 'data')
  socket.destroy()
  assert.equal(await working(), 'scram-sha-512,b')
})

test('with --user, a listener without SASL serves clients with and without the login', async (t) => {
  const port = await freePorts(2)
  const k = kafka(BOTH, { ports: [`${port}:9094`, `${port + 1}:9092`] })
  await up(t, folderWith(t, { 'compose.yml': { services: { k } } }), '--user', 'app:secret')
  const clients = [
    {},
    login('plain', 'app', 'secret'),
    login('scram-sha-512', 'app', 'secret'),
    login('plain', 'app', 'x'),
  ]
  const admitted = (at) => Promise.all(clients.map((client) => getsIn(at, client)))
  assert.deepEqual(await admitted(port), [true, true, true, false])
  assert.deepEqual(await admitted(port + 1), [false, true, true, false])
})

test('--listener is no way around the login of a file', async (t) => {
  const port = await freePorts(2)
  const folder = folderWith(t, { 'compose.yml': { services: { k: kafka({ ...SASL, ...jaas() }, { ports }) } } })
  await up(t, folder, '--listener', `PLAINTEXT:${port}`, '--listener', `SASL_PLAINTEXT:${port + 1}`)
  assert.equal(await knock(`127.0.0.1:${port}`), 'ECONNREFUSED')
  assert.ok(await getsIn(port + 1, login('plain', 'app', 'secret')))
})

for (const type of /** @type {const} */ (['p12', 'jks']))
  test(
    `a listener with ${type} stores admits only the client certificates that it trusts`,
    { tags: type === 'jks' ? ['tools'] : [] },
    async (t) => {
      const [server, ca, stranger, port] = await Promise.all([
        certificate(t),
        certificate(t),
        certificate(t),
        freePorts(3),
      ])
      const environment = {
        ...jaas(),
        KAFKA_LISTENERS: 'SSL://:1,SASL_SSL://:2,SSL_TEAM://:3',
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'SSL_TEAM:SSL',
        KAFKA_SSL_KEYSTORE_FILENAME: `keys.${type}`,
        KAFKA_SSL_KEYSTORE_CREDENTIALS: 'password',
        KAFKA_SSL_KEY_PASSWORD: 'for-key',
        KAFKA_SSL_TRUSTSTORE_FILENAME: `trust.${type}`,
        KAFKA_SSL_TRUSTSTORE_CREDENTIALS: 'password',
        KAFKA_SSL_CLIENT_AUTH: 'required',
        KAFKA_LISTENER_NAME_SSL__TEAM_SSL_TRUSTSTORE_LOCATION: '/etc/kafka/secrets/team.pem',
        KAFKA_LISTENER_NAME_SASL__SSL_SSL_KEYSTORE_LOCATION: '/etc/kafka/secrets/weak.pem',
      }
      const more = { ports: [`${port}-${port + 2}:1-3`], volumes: ['.:/etc/kafka/secrets'] }
      const cwd = folderWith(t, {
        'compose.yml': { services: { k: kafka(environment, more) } },
        password: 'secret\n',
        extensions: 'basicConstraints=CA:TRUE',
        server: server.key + server.cert,
        ca: ca.key + ca.cert,
        'ca.pem': ca.cert,
        key: stranger.key,
      })
      const run = (tool, words) => execFileSync(tool, words.split(' '), { cwd, stdio: 'pipe' })
      run('openssl', 'pkcs12 -export -in server -out keys.p12 -passout pass:secret')
      run('openssl', 'pkcs12 -export -nokeys -in ca -out trust.p12 -passout pass:secret')
      if (type === 'jks') {
        run(
          'keytool',
          '-importkeystore -srckeystore keys.p12 -srcstorepass secret -srcalias 1 -destkeystore keys.jks -deststoretype JKS -deststorepass secret -destkeypass for-key',
        )
        run('keytool', '-importcert -noprompt -file ca.pem -keystore trust.jks -storetype JKS -storepass secret')
      }
      function signed(name, issuer, flags = '-sha256') {
        run('openssl', `req -new -key key -subj /CN=${name} -out request`)
        run('openssl', `x509 -req -in request -CA ${issuer} -CAcreateserial ${flags} -out ${name}.pem`)
        return { key: stranger.key, cert: readFileSync(join(cwd, `${name}.pem`)) }
      }
      const team = signed('team', 'ca', '-sha256 -extfile extensions')
      const ann = signed('ann', 'team.pem -CAkey key')
      const bob = signed('bob', 'ca')
      ann.cert = Buffer.concat([ann.cert, team.cert])
      writeFileSync(join(cwd, 'weak.pem'), stranger.key + signed('weak', 'ca', '-sha1').cert)
      await up(t, cwd)
      const ssl = { ca: server.cert }
      const admitted = (at) =>
        Promise.all([ann, bob, stranger, {}].map((own) => getsIn(at, { ssl: { ...ssl, ...own } })))
      assert.deepEqual(await admitted(port), [true, true, false, false])
      assert.deepEqual(await admitted(port + 2), [true, false, false, false])
      assert.ok(await getsIn(port + 1, { ssl: { rejectUnauthorized: false }, ...login('plain', 'app', 'secret') }))

      writeFileSync(join(cwd, 'password'), 'hunter2')
      const { printed } = tabmq(t, '--config-file', cwd, '--port', '0')
      await until('the cause is named', () =>
        /SSL stays closed, because its keystore .* another password/.test(printed.err),
      )
      assert.doesNotMatch(printed.err, /hunter2/)
    },
  )
