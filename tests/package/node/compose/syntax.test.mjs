// Compose's file format, from files to a plan. No cluster starts.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { parseEnvFile } from '../../../../www/sdk/node/config/compose/env-file.js'
import { interpolate } from '../../../../www/sdk/node/config/compose/interpolate.js'
import { publishedPorts } from '../../../../www/sdk/node/config/compose/ports.js'
import { kafka } from '../../../support/compose/projects.mjs'
import { planned, withServices } from './tools.mjs'

function variables(values) {
  const missing = []
  return { get: (name) => values[name], unset: (name) => void missing.push(name), missing }
}

test('variables are replaced as in Compose', () => {
  for (const [text, expected, missing = []] of [
    ['$A ${A} $$A $${A} $ $1 a}b', 'a a $A ${A} $ $1 a}b'],
    ['${NONE}-$OTHER', '-', ['NONE', 'OTHER']],
    ['${EMPTY:-x} ${EMPTY-x} ${NONE-x} ${A:-$NONE}', 'x  x a'],
    ['${EMPTY:+x} ${EMPTY+x} ${NONE+x} ${A:+$A$A}', ' x  aa'],
    ['${NONE:-${OTHER:-${A}:1}} ${NONE:-{b}}', 'a:1 {b}'],
    ['${A:?no} ${EMPTY?no} ${A:-${NONE?unused}}', 'a  a'],
  ]) {
    const known = variables({ A: 'a', EMPTY: '' })
    assert.deepEqual([interpolate(String(text), known), known.missing], [expected, missing])
  }
  for (const [text, message] of /** @type {const} */ ([
    ['${EMPTY:?set it}', /needs the environment variable EMPTY \(set it\)/],
    ['${A', /begins no variable/],
    ['${A:-x', /begins no variable/],
    ['${}', /begins no variable/],
    ['${A:-'.repeat(100_000), /nested more than/],
  ]))
    assert.throws(() => interpolate(text, variables({ EMPTY: '' })), message)
})

test('env files have quotes, comments and variables', () => {
  const text = String.raw`# a comment
export A=1 # one
B = two words#2
C='$A \' #'
D="$A\n\$A \"x\"" # after
E="two
lines"
F: yaml
OUTER=own
G=$OUTER-$B
INHERITED
UNSET
H=`
  assert.deepEqual(Object.fromEntries(parseEnvFile(text, variables({ OUTER: 'outer', INHERITED: 'yes' }))), {
    ...{ A: '1', B: 'two words#2', C: "$A ' #", D: '1\n$A "x"', E: 'two\nlines', F: 'yaml' },
    ...{ OUTER: 'own', G: 'outer-two words#2', INHERITED: 'yes', H: '' },
  })
  assert.throws(() => parseEnvFile('A=1\nB="hunter2', variables({})), {
    message: 'line 2 has a quote that does not end',
  })
  assert.throws(() => parseEnvFile('\n\nhunter2!', variables({})), { message: 'line 3 is not NAME=VALUE' })
  assert.throws(() => parseEnvFile(`A=xx\n${'A=$A$A\n'.repeat(40)}`, variables({})), /more than 1000000 characters/)
})

test('ports have a short and a long syntax', () => {
  for (const [entries, expected, replica = 0] of /** @type {[unknown[], object, number?][]} */ ([
    [['9092', '1:2', '127.0.0.1:3:4/tcp', '[::1]:5:6', '127.0.0.1::7'], { 9092: [0], 2: [1], 4: [3], 6: [5], 7: [0] }],
    [['10-11:20-21', '30-31', '1:2/udp', '8:9', '7:9'], { 20: [10], 21: [11], 30: [0], 31: [0], 9: [8, 7] }],
    [[{ target: '1', published: '2', host_ip: '0.0.0.0' }, { target: '3' }], { 1: [2], 3: [0] }],
    [['10-12:1', '5:2'], { 1: [12], 2: [0] }, 2],
  ])) {
    const { published, wrong } = publishedPorts(entries, replica)
    assert.deepEqual([Object.fromEntries(published), wrong], [expected, 0])
  }
  assert.equal(publishedPorts(['x', '70000:1', '1-3:1-2', '1:', null], 0).wrong, 5)
})

test("a variable comes from the process, .env, env_file and environment, in Compose's order", (t) => {
  const service = {
    image: 'apache/kafka',
    env_file: ['a.env', { path: 'b.env', format: 'raw' }, { path: 'optional.env', required: false }, 'gone.env'],
    environment: ['KAFKA_NUM_PARTITIONS=${N}', 'KAFKA_LOG_RETENTION_MS', 'KAFKA_LOG_ROLL_MS=$M', 'TZ=$ZONE'],
  }
  const files = {
    '.env': 'N=2\nM=3\nKAFKA_LOG_RETENTION_MS=4',
    'a.env': 'KAFKA_NUM_PARTITIONS=9\r\nKAFKA_LOG_RETENTION_BYTES=${M}0\r\nKAFKA_BROKER_RACK=a',
    'b.env': 'KAFKA_BROKER_RACK="$b"',
  }
  const app = { image: 'app:${TAG:?}', env_file: 'app.env', environment: { A: '$UNSET' } }
  const { config, warnings } = withServices(t, { service, app }, files, { env: { M: '5' } })
  assert.deepEqual(config, {
    ...{ 'num.partitions': '2', 'log.retention.ms': '4', 'log.roll.ms': '5' },
    ...{ 'log.retention.bytes': '50', 'broker.rack': '"$b"' },
  })
  assert.deepEqual(warnings, [
    'the environment variable ZONE is not set, so it is empty',
    'the env_file ./gone.env of service is missing',
  ])
  assert.throws(
    () => withServices(t, { k: kafka({ A: '${A:?}' }) }),
    /compose\.yml: k: it needs the environment variable A$/,
  )
})

test('anchors, extends, include and override files are merged', (t) => {
  const files = {
    'compose.yml': `
include: [queues/compose.yml, gone.yml]
x-env: &env { KAFKA_NUM_PARTITIONS: 2, KAFKA_LOG_ROLL_MS: 7 }
x-more: &more { KAFKA_NUM_PARTITIONS: 9, KAFKA_BROKER_RACK: r }
services:
  one:
    extends: { file: base/kafka.yml, service: base }
    ports: [1:9092]
    environment:
      <<: [*env, *more]
  two:
    extends: one
    ports: !override [2:9092]
---
`,
    'base/kafka.yml': 'services:\n  base:\n    image: apache/kafka\n    env_file: base.env\n    ports: [3:9093]',
    'base/base.env': 'KAFKA_LOG_RETENTION_MS=5',
    'queues/compose.yml': 'services:\n  mq:\n    image: rabbitmq\n    ports: ["$PORT:5672"]',
    'queues/.env': 'PORT=6',
    'override.yml': `
services:
  one:
    ports: [4:9094]
    environment: [KAFKA_NUM_PARTITIONS=3]
  two:
    environment: { KAFKA_NUM_PARTITIONS: 3, KAFKA_BROKER_RACK: !reset null }`,
  }
  const { brokers, config, queueServices, warnings } = planned(t, files, { read: ['compose.yml', 'override.yml'] })
  assert.deepEqual(
    brokers.map(({ published, config }) => [Object.fromEntries(published), config['broker.rack']]),
    [
      [{ 9092: 1, 9093: 3, 9094: 4 }, 'r'],
      [{ 9092: 2 }, undefined],
    ],
  )
  assert.deepEqual(config, { 'log.retention.ms': '5', 'num.partitions': '3', 'log.roll.ms': '7', 'broker.rack': 'r' })
  assert.equal(queueServices[0].ports[0].amqpPort, 6)
  assert.deepEqual(warnings, ['the included file ./gone.yml is missing'])
})

test('profiles choose the brokers', (t) => {
  const services = { a: kafka({}, { profiles: ['x', 'y'] }), b: kafka({}, { profiles: ['y'] }) }
  const started = (...more) => withServices(t, services, ...more).brokers.map(({ name }) => name)
  assert.deepEqual(started({}, { profiles: ['y'] }), ['a', 'b'])
  assert.deepEqual(started({ '.env': 'COMPOSE_PROFILES=z,*' }), ['a', 'b'])
  const { skipped, warnings } = withServices(t, services)
  assert.deepEqual(skipped, [{ name: 'b', why: 'only with --compose-profile y' }])
  assert.match(warnings[0], /the profile x is active/)
  assert.throws(() => started({}, { profiles: ['z'] }), /no broker is in the profiles z. a is in x, y/)
})

test('a file without an end, or without a broker, is refused', (t) => {
  const laughs = [...'bcdefghij'].map((name, at) => `x-${name}: &${name} [${`*${'abcdefghi'[at]},`.repeat(9)}]`)
  for (const [text, message] of /** @type {const} */ ([
    ['services: { a: { extends: b }, b: { extends: a } }', /extends itself/],
    ['include: [compose.yml]', /includes itself/],
    ['services:\n  a:\n    command: &c [*c]', /contains itself/],
    [`x-a: &a x\n${laughs.join('\n')}\nservices: { a: { command: *j } }`, /alias count|too large/],
    ['services:\n  db: { image: postgres }', /none of its services is a Kafka, RabbitMQ or ActiveMQ broker \(db\)/],
    [
      'services:\n  a: { image: *hunter2 }',
      /yml: line 2 has an alias without an anchor. Quote a value that begins with \*$/,
    ],
    ['services:\n  a: &a { <<: *a }', /merges itself/],
    ['services:\n  a: [hunter2', /line 2 is not YAML$/],
  ]))
    assert.throws(() => planned(t, { 'compose.yml': text }), message)
})

test('a mistake is named without its value', (t) => {
  const [K, MQ] = ['apache/kafka', 'rabbitmq\n    ports: [5672]'].map(
    (image) => `services:\n  s:\n    image: ${image}\n    `,
  )
  const SASL = 'KAFKA_LISTENERS: "SASL_PLAINTEXT://:9092"'
  for (const [text, warning, given] of /** @type {[string, RegExp, object?][]} */ ([
    [`${K}environment:\n      A=hunter2\n      B=b`, /^in s, ignored environment, which can't be a text$/],
    [`${K}environment: ["KAFKA_A:hunter2", "KAFKA_B: hunter2=x"]`, /variable KAFKA_A…, .*\n.*variable KAFKA_B…, .*$/],
    [`${K}enviroment: { A: hunter2 }\n    restart: always\n    x-a: b`, /^in s, ignored the key enviroment, [^\n]*$/],
    [`${K}extends: []\n    profiles: {}`, /^.*extends, which can't be a list\n.*profiles, which can't be a mapping$/],
    [`${K}environment:\n      A: !hunter2`, /^ignored the YAML tag in line 5/],
    [`${K}environment:\n      A: &hunter2`, /^line 5 has an anchor without a value/],
    [`${K}env_file: dir`, /env_file .*dir of s is not a file/],
    [
      `${K}environment: { ${SASL}, KAFKA_SASL_JAAS_CONFIG: 'M user_${'u'.repeat(300)}=hunter2' }`,
      /user u{40}: a name must/,
    ],
    [`${K}ports: ["1:9092"]\n  t: { image: apache/kafka, ports: ["1:9092"] }`, /^s and t both publish port 1,/],
    [K, /^no service is in the profile nope$/, { profiles: ['nope'] }],
    [`${MQ}volumes: [./dir:/etc/rabbitmq/definitions.json]`, /^s mounts .*dir, which is not a file$/],
    [
      `${MQ}environment: { RABBITMQ_DEFAULT_USER: a, RABBITMQ_DEFAULT_PASS_FILE: /run/secrets/p }\n    secrets: [p]\nsecrets: { p: { file: gone } }`,
      /gone, which is missing$/,
    ],
  ])) {
    const warnings = planned(t, { 'compose.yml': text, 'dir/a': '' }, given).warnings.join('\n')
    assert.match(warnings, warning)
    assert.doesNotMatch(warnings, /hunter2/)
  }
})

test('a missing file with passwords is the cause that a service gives for its closed ports', (t) => {
  const k = kafka({ KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092', KAFKA_OPTS: '-Djava.security.auth.login.config=/j' })
  assert.match(inspect(withServices(t, { k }).brokers, { depth: 9 }), /its JAAS file \/j is missing/)
  const mq = { image: 'rabbitmq', environment: { RABBITMQ_DEFAULT_PASS_FILE: '/p' } }
  assert.match(withServices(t, { mq }).queueServices[0].doubts.join(), /RABBITMQ_DEFAULT_PASS_FILE is missing/)
})
