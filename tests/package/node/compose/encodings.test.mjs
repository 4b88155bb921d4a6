// What tabmq doesn't use may have any bytes. A value that it uses, and that is not text, is refused with its line.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { folderWith } from '../../../support/storage/folders.mjs'
import { defer, tabmq, until } from '../../../support/node.mjs'
import { plannedIn, withServices } from './tools.mjs'

/** A word in each encoding. The last byte of Shift-JIS's is that of a backslash. */
const WORDS = { 'Latin-1': '6372e9e9', CP949: 'bcb3c1a48141', 'Shift-JIS': '90dd92e8955c' }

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
      'activemq.xml':
        '<?xml version="1.0" encoding="ISO-8859-1"?><!-- §\n§ --><broker><jaasAuthenticationPlugin/></broker>',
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

const AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
const DENY = 'kafka-acls.sh --bootstrap-server k:9092 --add --deny-principal User:eve --topic pay'
const PROJECT = {
  'compose.yml': `services:
  k:
    image: apache/kafka
    ports: ['9092']
    env_file: k.env
    volumes: ['./jaas.conf:/jaas.conf', './server.properties:/mnt/shared/config/server.properties']
    environment:
      KAFKA_LISTENERS: SASL_PLAINTEXT://:9092
      KAFKA_OPTS: -Djava.security.auth.login.config=/jaas.conf
  setup:
    image: apache/kafka
    volumes: ['./setup.sh:/setup.sh']
    command: sh /setup.sh
  mq:
    image: rabbitmq:4
    ports: ['5672']
    volumes: ['./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf']
    environment:
      RABBITMQ_DEFAULT_PASS: \${PASSWORD}
`,
  '.env': 'PASSWORD=apples\n',
  'k.env': 'KAFKA_NUM_PARTITIONS=5\n',
  'server.properties': `authorizer.class.name=${AUTHORIZER}\n`,
  'jaas.conf': 'KafkaServer { PlainLoginModule required user_ann="pears"; };\n',
  'rabbitmq.conf': 'default_user = bob\n',
  'setup.sh': `kafka-topics.sh --create --topic pay\n${DENY}\n`,
}

/** The plan for PROJECT with a file replaced, in which `…` stands for its usual text. */
function planWith(t, name, text, word) {
  const files = { ...PROJECT, [name]: text.replace('…', () => PROJECT[name]) }
  return plannedIn(folderOf(t, files, word), ['compose.yml'])
}

for (const [encoding, word] of Object.entries(WORDS)) {
  test(`bytes in ${encoding} that nothing uses change nothing`, (t) => {
    const block = '…  more:\n    image: apache/kafka\n    command:\n      - sh\n      - -c\n      - |\n'
    for (const [name, text] of [
      ['setup.sh', 'echo "§..."\necho §.\n…'],
      ['setup.sh', 'log() { echo "$1"; }\nlog "§."\nTITLE="§."\nprintf \'§\' >&2\n…'],
      ['setup.sh', 'cat <<EOF\n§.\nEOF\n…echo §'],
      ['.env', 'TITLE=§\nNAME="§."\n…'],
      ['k.env', 'TITLE=§\n…'],
      ['compose.yml', `${block}        kafka-topics.sh --create --topic pay # §\n`],
      ['compose.yml', '…  app:\n    image: shop\n    environment:\n      TITLE: §\n'],
    ]) {
      const { config, shapes, acls, users, unenforced, warnings, queueServices } = planWith(t, name, text, word)
      assert.deepEqual(
        [config['num.partitions'], shapes, acls.map(({ principal }) => principal), users, unenforced, warnings],
        ['5', ['pay:-1:-1'], ['User:eve'], { ann: 'pears' }, undefined, []],
        text,
      )
      assert.deepEqual(queueServices[0].created, [
        { name: 'bob', password: 'apples', tags: 'administrator', vhost: '/' },
      ])
    }
  })

  test(`a value in ${encoding} that is used is refused with its file and line`, (t) => {
    for (const [name, line, text] of /** @type {[string, number, string][]} */ ([
      ['.env', 2, '# §\nPASSWORD=secret§\n'],
      ['.env', 1, 'PART=secret§\nPASSWORD=${PART}1\n'],
      ['k.env', 2, '…KAFKA_SUPER_USERS=User:§\n'],
      ['k.env', 2, '…KAFKA_CREATE_TOPICS=§:1:1\n'],
      ['server.properties', 2, '…num.partitions=4 #§\n'],
      ['server.properties', 3, '…log.dirs=/a\\\n#§\n'],
      ['jaas.conf', 2, '// §\nKafkaServer { PlainLoginModule required user_ann="secret//§."; };'],
      ['rabbitmq.conf', 1, "default_user = 'a#§'\n"],
      ['rabbitmq.conf', 2, '…ssl_options.verify = verify_peer§\n'],
      ['setup.sh', 3, '…kafka-topics.sh --create --topic x#§.\n'],
      ['setup.sh', 1, `WHO=§.\n${DENY} --deny-principal "User:$WHO"\n`],
      ['setup.sh', 3, `…${DENY.replace('deny', 'allow')} §deny-principal User:b\n`],
      ['setup.sh', 3, '…kafka-configs.sh --alter --add-config SCRAM-SHA-256=[password=secret§.] --user a\n'],
      ['setup.sh', 3, '…rabbitmqctl add_user a secret§.\n'],
      ['compose.yml', 20, '…    env_file: [{ path: §.env, required: false }]\n'],
    ]))
      assert.throws(
        () => planWith(t, name, text, word),
        ({ message }) =>
          message.includes(`${name}: line ${line} has a character that is damaged or not UTF-8`) &&
          !message.includes('secret'),
        text,
      )
  })
}

test('a script decides nothing by bytes that are not text', (t) => {
  // Both words decode to the same replacement character.
  const script = `if [ \xe9 != \xe8 ]; then ${DENY}; fi`
  assert.match(String(planWith(t, 'setup.sh', script, '').unenforced), /can't tell whether the script gets there/)
  const cut = `A=\xe9\xe8bc\n${DENY} --deny-principal User:\${A:2}`
  assert.match(String(planWith(t, 'setup.sh', cut, '').unenforced), /would tell a value/)
})

test('a password in UTF-8 counts beside a comment in another encoding', (t) => {
  const text = `# §\nPASSWORD=${Buffer.from('사과é').toString('latin1')}\n`
  assert.equal(planWith(t, '.env', text, WORDS.CP949).queueServices[0].created?.[0].password, '사과é')
})

test('the notes in a PEM file may have any bytes', (t) => {
  const block = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n'
  const files = {
    'rabbitmq.conf': 'listeners.ssl.1 = 5671\nssl_options.verify = verify_peer\nssl_options.cacertfile = /conf/ca.pem',
    'ca.pem': `subject=§-1\n${block}§\n${block}`,
  }
  const folder = folderOf(t, files, WORDS['Latin-1'])
  const mq = { image: 'rabbitmq:4', ports: ['5671'], volumes: [`${folder}:/conf`, `${folder}:/etc/rabbitmq`] }
  assert.equal(withServices(t, { mq }).queueServices[0].ports[0].tls?.ca, block + block)
})

test('the command refuses a value of its own file that is not text', async (t) => {
  const folder = folderOf(t, { 'server.properties': '# §\nsuper.users=User:§\n' }, WORDS.CP949)
  const { closed, printed } = tabmq(t, '--port', '0', '--config-file', join(folder, 'server.properties'))
  assert.deepEqual(await closed, [2, null])
  assert.match(printed.err, /^[^\n]*server\.properties: line 2 has a character that is damaged or not UTF-8[^\n]*\n/)
})
