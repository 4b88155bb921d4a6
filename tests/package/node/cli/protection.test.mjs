// Protection that was asked for happens, or the start fails.
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { certificate } from '../../../support/network/certificates.mjs'
import { defer, open } from '../../../support/node.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'
import { kafka } from '../../../support/compose/projects.mjs'
import { serving } from '../../../support/queues/queue-ports.mjs'
import { refusalOf } from './refusal.mjs'

test('the command refuses a flag that it would drop, before it writes anything', async (t) => {
  const { certFile, keyFile } = await certificate(t)
  const k = kafka({}, { ports: ['9092'], volumes: ['v:/var/lib/kafka/data'] })
  const project = folderWith(t, { 'compose.yml': { services: { k } } })
  const stored = ['--data-dir', join(project, 'data')]
  const user = ['--user', 'app:secret']
  const tls = ['--tls-cert', certFile, '--tls-key', keyFile]
  for (const [reason, ...flags] of /** @type {[RegExp, ...string[]][]} */ ([
    [/--user: protects no port/, '--listener', 'PLAINTEXT:0', '--control-port', '0', ...user, ...stored],
    [/--user: protects no port/, '--listener', 'SSL:0', ...user, ...tls, '--config-file', project],
    [/--user: protects no port.* tls is not set/, '--config', 'listeners=SASL_SSL://:0', ...user, ...stored],
    [/--tls-cert: protects no port/, '--listener', 'SASL_PLAINTEXT:0', ...user, ...tls, ...stored],
    [/--listener: has its own protocol/, '--listener', 'PLAINTEXT:0', '--config', 'listeners=SSL://:0', ...stored],
    [/--profile is given twice/, '--port', '0', '--profile', 'kafka', '--profile', 'test', '--config-file', project],
    [/log.dirs would keep no data/, '--port', '0', '--config', 'log.dirs=/var/lib/kafka'],
    [/--load is given twice/, '--port', '0', '--load', 'a.zip', '--load', 'b.zip', ...stored],
  ]))
    assert.match(await refusalOf(t, 2, ...flags), reason)
  assert.deepEqual(readdirSync(project), ['compose.yml'])
})

test('listen opens no port without the login or TLS that its options or the configs ask for', async (t) => {
  const { cert, key } = await certificate(t)
  const users = { app: 'secret' }
  const cluster = await open(t, { brokers: 1, config: { listeners: 'SASL_PLAINTEXT://:0' } })
  for (const [options, message] of /** @type {[object, RegExp][]} */ ([
    [{ users, listeners: [{ protocol: 'PLAINTEXT' }] }, /^users: protects no port/],
    [{ users, tls: { cert, key }, listeners: [{ protocol: 'SASL_PLAINTEXT' }] }, /^tls: protects no port/],
    [{}, /users is not set/],
    [{ advertise: 'localhost' }, /users is not set/],
  ]))
    await assert.rejects(cluster.listen(options), { name: 'TabmqOptionError', message })
  assert.deepEqual((await cluster.listen({ users })).protocols, { SASL_PLAINTEXT: 'SASL_PLAINTEXT' })
})

test('a listener without a login does not show the queues that have one', async (t) => {
  async function readJournal(/** @type {string} */ broker, /** @type {object} */ options = {}) {
    const client = await connectKafka({ brokers: [broker], logLevel: 0, ...options })
    defer(t, () => client.close())
    return client.admin().fetchTopicOffsets('__queues')
  }
  async function listening(/** @type {object} */ options) {
    const cluster = await open(t, { brokers: 1, config: {} })
    return (await cluster.listen({ users: { app: 'secret' }, amqpPort: 0, ...options }))[0]
  }
  const denied = { type: 'TOPIC_AUTHORIZATION_FAILED' }

  const { printed } = await serving(t, '--listener', 'PLAINTEXT:0', '--user', 'app:secret')
  await assert.rejects(readJournal(String(/^broker 1 is at (\S+)$/m.exec(printed.out)?.[1])), denied)
  await assert.rejects(readJournal(await listening({ listeners: [{ protocol: 'PLAINTEXT' }] })), denied)

  const sasl = { mechanism: 'plain', username: 'app', password: 'secret' }
  assert.equal((await readJournal(await listening({}), { sasl })).length, 1)
})
