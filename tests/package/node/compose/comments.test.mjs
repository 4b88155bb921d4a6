// A comment may have any bytes, as it may for the real broker. A value that is not text is refused with its line.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { textOf } from '../../../../www/sdk/base/text.js'
import { commentsByName, withoutEnvComments } from '../../../../www/sdk/node/config/comments.js'
import { withoutConfigComments } from '../../../../www/sdk/node/config/config-file.js'
import { folderWith } from '../../../support/storage/folders.mjs'
import { defer, tabmq, until } from '../../../support/node.mjs'
import { plannedIn, withServices } from './tools.mjs'

/** A word in each encoding. The last byte of Shift-JIS's is that of a backslash. */
const WORDS = { 'Latin-1': '6372e9e9', CP949: 'bcb3c1a48141', 'Shift-JIS': '90dd92e8955c' }
const JAVA_NAMES = { 'Latin-1': 'ISO8859_1', CP949: 'MS949', 'Shift-JIS': 'MS932' }

/** The bytes of an ASCII text, with a word in place of each `§`. */
const bytesOf = (text, word) => Buffer.from(text.replaceAll('§', Buffer.from(word, 'hex').toString('latin1')), 'latin1')

function folderOf(t, files, word) {
  const folder = folderWith(t, {})
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), bytesOf(text, word))
  return folder
}

async function adminOf(t, ...flags) {
  const { child, printed } = tabmq(t, '--port', '0', '--profile', 'test', ...flags)
  await until('it is ready or has ended', () => /^ready$/m.test(printed.out) || child.exitCode !== null)
  assert.equal(child.exitCode, null, printed.err)
  const address = /broker 1 is at (\S+)/.exec(printed.out)[1]
  const kafka = await connectKafka({ brokers: [address] })
  defer(t, () => kafka.close())
  return { admin: kafka.admin(), address }
}

test('a server.properties starts, and the line after a comment counts', async (t) => {
  const text = '# §\r\nnum.partitions=4\r\n  ! §\r\n'
  const folder = folderOf(t, { 'server.properties': text, 'client.cfg': '# §\nclient.id=a' }, WORDS['Shift-JIS'])
  const { admin, address } = await adminOf(t, '--config-file', join(folder, 'server.properties'))

  const create = ['topics', '--create', '--topic', 'orders', '--command-config', join(folder, 'client.cfg')]
  const { closed, printed } = tabmq(t, ...create, '--bootstrap-server', address)
  assert.deepEqual(await closed, [0, null], printed.err)
  assert.equal((await admin.fetchTopicOffsets('orders')).length, 4)
})

test('a compose project starts with comments in all of its files', async (t) => {
  const files = {
    'compose.yml': `# §
include: [more.yml] # §
services:
  kafka:
    image: apache/kafka # it's §
    ports: ['9092:9092']
    env_file: kafka.env
`,
    'more.yml': `services: # §
  setup:
    build: .
    volumes: ['./setup:/setup']
    environment:
      NAME: \${TOPIC}
`,
    Dockerfile: '# §\nFROM apache/kafka\nENTRYPOINT ["sh", "/setup"]\n',
    '.env': '# §\nTOPIC="orders" # §\n',
    'kafka.env': 'KAFKA_NUM_PARTITIONS=5 # §\n',
    setup: "#!/bin/sh\n# l'§\nkafka-topics.sh --bootstrap-server kafka:9092 --create --topic $NAME # §\n",
  }
  const { admin } = await adminOf(t, '--config-file', folderOf(t, files, WORDS.CP949))
  assert.equal((await admin.fetchTopicOffsets('orders')).length, 5)
})

for (const [encoding, word] of Object.entries(WORDS))
  test(`mounted files give their logins in spite of comments in ${encoding}`, (t) => {
    const mounting = (target, files, service) =>
      withServices(t, { one: { ...service, volumes: [`${folderOf(t, files, word)}:${target}`] } })
    const usersOf = (...given) => mounting(...given).queueServices[0].users

    const activemq = {
      'activemq.xml': `<?xml version="1.0" encoding="${JAVA_NAMES[encoding]}"?><!-- §\n§ --><broker><jaasAuthenticationPlugin/></broker>`,
      'login.config': '/* §\n§ */ activemq { PropertiesLoginModule required; }; // §',
      'users.properties': '# §\nann=apples\n',
    }
    assert.deepEqual(usersOf('/conf', activemq, { image: 'apache/activemq-classic', ports: ['61616'] }), {
      ann: 'apples',
    })

    const rabbitmq = {
      'rabbitmq.conf': '# §\ndefault_user = ann # §\n',
      'advanced.config': '%% §\n[{rabbit, [{default_pass, <<"apples">>}]}]. % §\n',
      'rabbitmq-env.conf': '# §\n',
    }
    const [{ created }] = mounting('/etc/rabbitmq', rabbitmq, { image: 'rabbitmq:4', ports: ['5672'] }).queueServices
    assert.deepEqual(
      created.map(({ name, password }) => [name, password]),
      [['ann', 'apples']],
    )

    const jaas =
      '// §\nKafkaServer { /* § */\n  org.apache.kafka.common.security.plain.PlainLoginModule required\n  user_ann="apples"; };'
    const environment = {
      KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092',
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
      KAFKA_OPTS: '-Djava.security.auth.login.config=/secrets/server.conf',
    }
    const { users } = mounting(
      '/secrets',
      { 'server.conf': jaas },
      { image: 'apache/kafka', ports: ['9092'], environment },
    )
    assert.match(JSON.stringify(users), /"ann".*"apples"/)
  })

for (const [encoding, word] of Object.entries(WORDS))
  test(`a script may print text in ${encoding}, which gets into no rule`, (t) => {
    const deny = 'kafka-acls.sh --bootstrap-server k:9092 --add --topic pay --deny-principal'
    const environment = { KAFKA_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
    const services = {
      k: { image: 'apache/kafka', ports: ['9092'], environment },
      setup: { image: 'apache/kafka', volumes: ['./setup.sh:/setup.sh'], command: 'sh /setup.sh' },
    }
    const planOf = (script) =>
      plannedIn(folderOf(t, { 'compose.yml': JSON.stringify({ services }), 'setup.sh': script }, word), ['compose.yml'])

    const { acls, unenforced, warnings } = planOf(`echo "§... (1)"\n  printf '§.' # §\n${deny} User:eve\necho §.\n`)
    assert.deepEqual([acls.map(({ principal }) => principal), unenforced, warnings], [['User:eve'], undefined, []])

    const captured = planOf(`who() {\n  echo §.\n}\n${deny} "User:$(who)"\n`)
    assert.deepEqual(captured.acls ?? [], [])
    assert.ok(captured.unenforced)
    for (const line of ['echo §. > users', 'echo §. # a; b', `echo a; ${deny} User:§.`, `echo "$(${deny} User:§.)"`])
      assert.match(String(planOf(line).unenforced), /line 1 is not UTF-8/, line)
  })

test('what only looks like a comment is refused with its line', () => {
  for (const [withoutComments, comment, ...values] of [
    [withoutConfigComments, '# §', 'a.b=x #§', 'A_B=x#§', 'A_B="x #§"', '§=1'],
    [withoutConfigComments, 'services: # §', '  a: x#§', '  a: "x #§"', "  a: 'x #§'"],
    [withoutEnvComments, "A=it's # §", 'B=#x§', 'B="x #§"', "B='x #§'"],
    [commentsByName('a.properties'), '! §', 'a=#§'],
    [commentsByName('a.sh'), 'echo "#" # §', 'echo "x #§"', 'echo x#§', 'echo ${#§}'],
    [commentsByName('a.xml'), '<!-- § -->', '<a b="§"/>', '<![CDATA[<!-- § -->]]>'],
    [commentsByName('jaas.conf'), '/* § */', 'a="x//§"', 'a="/* § */"'],
    [commentsByName('rabbitmq.conf'), "a = 'b' # §", "a = 'x#§'"],
    [commentsByName('advanced.config'), '"%" % §', '"x%§"'],
    [commentsByName('ca.pem'), '-----BEGIN A-----x-----END A----- §', '-----BEGIN A-----§-----END A-----'],
    [commentsByName('definitions.json'), '{ "ca": "-----BEGIN A-----x-----END A-----",', '"password": "§" }'],
    [commentsByName('password'), '', '#§'],
  ]) {
    const read = (text) => textOf(bytesOf(text, WORDS['Latin-1']), withoutComments)
    read(comment)
    for (const value of values) assert.throws(() => read(`${comment}\r\n${value}\n`), /line 2 is not UTF-8/, value)
  }

  textOf(bytesOf('§\n-----BEGIN A-----\nx\n-----END A-----\n', WORDS['Latin-1']), commentsByName('ca.pem'))

  const continued = bytesOf('a.b=x\\\n#§\n', WORDS['Latin-1'])
  assert.throws(() => textOf(continued, withoutConfigComments), /line 2 is not UTF-8/)
})
