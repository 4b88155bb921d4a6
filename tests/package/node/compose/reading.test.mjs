// Projects and scripts give the result that Compose and bash give, or a warning. No cluster starts.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadProject } from '../../../../www/sdk/node/config/compose/project.js'
import { projectIn } from '../../../../www/sdk/node/config/compose/project-files.js'
import { parseConfigFile } from '../../../../www/sdk/node/config/config-file.js'
import { rabbitmqDoubts, rabbitmqSettings } from '../../../../www/sdk/node/config/services/rabbitmq-conf.js'
import { readText } from '../../../../www/sdk/node/config/text-files.js'
import { PROJECTS, kafka, projectWith, summary } from '../../../support/compose/projects.mjs'
import { SCRIPTS, spelledOut } from '../../../support/compose/scripts.mjs'
import { withServices } from './tools.mjs'

function servicesOf(t, files, variables = {}) {
  const { paths, env } = projectIn(projectWith(t, files), variables)
  const parsed = paths.map((path) => ({ path, root: {}, ...parseConfigFile(readText(path), env, assert.fail) }))
  return loadProject(parsed, env).services
}

const serviceWith = (t, s, files = {}) => servicesOf(t, { 'compose.yml': { services: { s } }, ...files })[0]
const sh = (script) => ['sh', '-c', spelledOut(script).split('$').join('$$')]

/** The topics and the warnings for a setup service. */
function setUp(t, init, files = {}) {
  const { topics, warnings } = withServices(t, { k: kafka(), init: kafka({ MODE: 'dev' }, init) }, files)
  return [topics.map(({ topic }) => topic).join(' '), warnings.join('\n')]
}

test('a project has the services that Compose gives it', (t) => {
  for (const [files, expected, variables] of PROJECTS) {
    const services = servicesOf(t, files, variables).map((service) => ({
      ...service,
      env: [...service.env],
      ports: [...service.published()].flatMap(([inside, ports]) =>
        ports.map((port) => [service.addressesOf(inside, port)[0], port, inside]),
      ),
      words: service.commands.flat(),
    }))
    assert.equal(summary(services), expected, JSON.stringify(files))
  }
})

test('a script creates the topics that it does in bash', (t) => {
  for (const [script, topics] of SCRIPTS) assert.deepEqual(setUp(t, { command: sh(script) }), [topics, ''], script)
})

test('what a script may or may not do gets a warning instead', (t) => {
  for (const script of [
    'if [ "$(hostname)" = x ]; then NEW b --partitions 2; else NEW b; fi',
    't=b; [ -f /flag ] && t=c; NEW $t',
    'if [ -f /flag ]; then t=c; else NEW $t; fi',
    't=b; if [ -f /flag ]; then t=c; fi; NEW $t',
    'case $(date) in x) NEW b;; esac',
    't=a; while true; do NEW $t; t=$((t+1)); done',
    'LIST || NEW b',
    'set -e; [ $MODE = prod ]; NEW b',
    'cat >s.sh <<E\nNEW b\nE\nsh s.sh',
    'exit 1; NEW b',
    'for i in {1..3}; do NEW b$i; done',
    "echo it's\nNEW b",
    'if true; then NEW b',
    'sh -c NEW b',
    'bash /gone.sh',
    `${'$('.repeat(10_000)}\nNEW b`,
    `${'{ '.repeat(10_000)}\nNEW b`,
  ]) {
    const [topics, warnings] = setUp(t, { command: sh(`NEW a\n${script}`) })
    assert.deepEqual(
      [topics, /^ignored .* of init|^init runs too many/.test(warnings)],
      ['a', true],
      script.slice(-100),
    )
  }
  assert.match(setUp(t, { command: sh('NEW a $(flags)') })[1], /topic a of init gets defaults/)
  assert.match(setUp(t, { command: spelledOut('sleep 1 && NEW a') })[1], /Compose uses no shell/)
})

test('a topic behind an undecided condition is created, with a warning', (t) => {
  for (const script of [
    'E=$(LIST | grep -w b); if [ -z "$E" ]; then NEW b; fi',
    'if [ ! -f /done ]; then all=b; for t in $all; do NEW $t; done; fi',
    'grep -q x /etc/mode && NEW b',
    'curl x || NEW b',
    '[ "$OF_IMAGE" ] && exit 0; NEW b',
    'for t in b; do [ -d $t ] && continue; NEW $t; done',
    '$OF_IMAGE && NEW b',
    'date; [ $? -eq 0 ] && NEW b',
  ])
    assert.match(setUp(t, { command: sh(script) }).join(), /^b,these topics are created, .*: b of init$/, script)
})

test('guest is refused however the files remove it', (t) => {
  const remove = 'rabbitmqctl delete_user "guest"'
  const files = { init: remove, 'env.sh': 'export RABBITMQ_DEFAULT_PASS=x', colon: 'default_pass: x' }
  for (const keys of [
    { entrypoint: 'tini -- /d/init' },
    { command: 'docker-entrypoint.sh bash /d/env.sh' },
    { command: 'init' },
    { command: 'bash -eo pipefail /d/init' },
    { command: sh(`exec rabbitmq-server & ${remove}`) },
    { build: { dockerfile_inline: `FROM rabbitmq\nRUN ${remove}` } },
    { volumes: ['./colon:/etc/rabbitmq/rabbitmq.conf'] },
    { RABBITMQ_DEFAULT_PASS: 'x' },
    { 'env-file': 'env.sh' },
  ]) {
    const r = { image: 'rabbitmq', ports: ['5672'], volumes: ['.:/d'], ...keys }
    const [{ doubts, admitsGuest }] = withServices(t, { r }, files).queueServices
    assert.ok(doubts.length > 0 || !admitsGuest, JSON.stringify(keys))
  }
})

test('a setup without a login stays open, with a warning for what is not read', (t) => {
  const plain = { KAFKA_LISTENERS: 'PLAINTEXT://:9092' }
  const adding = (line) => ({
    image: 'rabbitmq',
    volumes: ['.:/d'],
    command: sh(`echo "${line}" >>/etc/rabbitmq/rabbitmq.conf; rabbitmq-server`),
  })
  for (const s of [
    kafka(plain, { env_file: 'gone' }),
    kafka(plain, { build: './gone' }),
    kafka(plain, { volumes: ['./gone:/mnt/shared/config'] }),
    {
      image: 'rabbitmq',
      env_file: 'gone',
      environment: ['RABBITMQ_DEFAULT_USER=guest', 'RABBITMQ_DEFAULT_PASS=guest'],
    },
    adding('default_user = guest'),
    adding('load_definitions = /d/d.json'),
  ]) {
    const { kafkaHasLogin, queueServices, warnings } = withServices(
      t,
      { s },
      { 'd.json': { queues: [] } },
      { isExposed: true },
    )
    assert.ok(!kafkaHasLogin && !queueServices[0]?.login, JSON.stringify(s))
    assert.match(warnings[0], /is missing|^ignored what/)
  }
})

test('scripts are found from the working folder, in hooks and in a build', (t) => {
  const script = spelledOut('#!/bin/sh\nNEW a')
  const Dockerfile = 'FROM x AS one\nWORKDIR /w\nCOPY d/*.sh ./\nCMD sh t.sh\nRUN cat <<E\nCMD no\nE\nFROM one\nCMD no'
  const files = { 'd/t.sh': script, 'd/plain': script, Dockerfile }
  for (const init of [
    { working_dir: '/d', command: 'bash ./t.sh' },
    { command: sh('cd /d && ./plain') },
    { post_start: [{ command: './t.sh', working_dir: '/d' }] },
    { build: { target: 'one' } },
  ])
    assert.deepEqual(setUp(t, { volumes: ['./d:/d'], ...init }, files), ['a', ''], JSON.stringify(init))
  const hooked = withServices(t, { k: kafka({}, { post_start: [{ command: spelledOut('NEW a --partitions 6') }] }) })
  assert.deepEqual([hooked.brokers.length, hooked.shapes], [1, ['a:6:-1']])
  assert.match(
    setUp(t, { volumes: ['.:/d'], command: '/d/t.sh' }, { 't.sh': ' '.repeat(1_000_001) })[1],
    /more than 1000000 bytes/,
  )
})

test("only Bitnami's variables, a script's settings and a registry are named", (t) => {
  const command = sh('export KAFKA_NUM_PARTITIONS=4; [ -f /off ] || /etc/kafka/docker/run')
  const k = kafka({ KAFKA_CFG_NUM_PARTITIONS: '2', KAFKA_NUM_PARTITIONS: '9' }, { command })
  const { config, warnings, skipped } = withServices(t, { k, r: { image: 'apicurio/apicurio-registry' } })
  assert.deepEqual(
    [config, skipped[0].why],
    [{ 'num.partitions': '9' }, "for tabmq's own schema registry, use --registry-port"],
  )
  assert.match(warnings.join('\n'), /^.*Bitnami.*: KAFKA_CFG_NUM_PARTITIONS\n.*commands of k.*: KAFKA_NUM_PARTITIONS$/)
})

test("RabbitMQ's settings are read in Erlang's syntax", (t) => {
  const files = {
    'd/rabbitmq.conf': 'listeners.tcp.default = 1',
    'd/advanced.config': `[{rabbit, [{tcp_listeners, []}, {ssl_listeners, [{"::", 2}]}, % {default_user, <<"no">>}
      {default_pass, <<"a%b">>}, {ssl_options, [{verify, verify_peer}]}, {auth_backends, [rabbit_auth_backend_ldap]}]},
      {rabbitmq_stomp, [{default_vhost, <<"v">>}]}].`,
  }
  const environment = {
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '+S 2:2 -rabbit heartbeat 5 loopback_users "[]" -setcookie c',
  }
  const service = serviceWith(t, { environment, volumes: ['./d:/etc/rabbitmq'] }, files)
  assert.deepEqual(Object.fromEntries(rabbitmqSettings(service)), {
    ...{ 'listeners.tcp': 'none', 'listeners.ssl.1': ':::2', default_pass: 'a%b', 'ssl_options.verify': 'verify_peer' },
    ...{ 'auth_backends.1': 'ldap', 'stomp.default_vhost': 'v', heartbeat: '5', loopback_users: 'none' },
  })
})

test('a service is in doubt if what is not read may have a login', (t) => {
  const files = { template: 'default_pass = hunter2', 'broken.config': '[{rabbit, [{default_pass, "hunter2"}].' }
  const doubtsOf = (keys) => rabbitmqDoubts(serviceWith(t, { volumes: ['.:/d'], ...keys }, files)).join()
  for (const keys of [
    { environment: ['RABBITMQ_DEFAULT_PASS: hunter2'] },
    { environment: { RABBITMQ_ADVANCED_CONFIG_FILE: '/d/broken.config' } },
    { command: sh('export RABBITMQ_DEFAULT_PASS=hunter2; rabbitmq-server') },
    { command: sh('envsubst </d/template >/etc/rabbitmq/rabbitmq.conf') },
    { command: sh('cp /d/template /etc/rabbitmq/conf.d/') },
    { command: sh('cat >>my.properties <<E\nlisteners=SASL_SSL://:1\nE') },
    { command: sh('kafka-server-start.sh --override listener.security.protocol.map=$(x)') },
    { build: { dockerfile_inline: 'FROM rabbitmq\nRUN echo default_pass=hunter2 >>/etc/rabbitmq/rabbitmq.conf' } },
  ])
    assert.match(doubtsOf(keys), /^(?!.*hunter2).+/, JSON.stringify(keys))
  for (const keys of [
    { command: sh('export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://$(hostname):1; /of/image.sh') },
    { environment: { RABBITMQ_SERVER_START_ARGS: '-rabbit log [{console,[{level,error}]}]' } },
  ])
    assert.equal(doubtsOf(keys), '', JSON.stringify(keys))
})
