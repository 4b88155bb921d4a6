// The schema registry's port: who gets in, and that schemas keep their ids wherever the data goes.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { migrate } from '../../../../dist/sdk/node.js'
import { certificate } from '../../../support/network/certificates.mjs'
import { open, tabmq, until } from '../../../support/node.mjs'
import { scratch } from '../../../support/storage/folders.mjs'
import { takenPort } from '../../../support/queues/queue-ports.mjs'

/**
 * @param {string} url
 * @param {import('node:https').RequestOptions} [options]
 * @param {string} [body]
 */
async function ask(url, options = {}, body = undefined) {
  const request = (url.startsWith('https') ? https : http).request(url, options)
  const [response] = await once(request.end(body), 'response')
  return { status: response.statusCode, headers: response.headers, body: JSON.parse((await text(response)) || '{}') }
}
const register = async (url, type) =>
  (await ask(`${url}/subjects/${type}/versions`, { method: 'POST' }, JSON.stringify({ schema: `"${type}"` }))).body.id
const schemaOf = async (url, id) => (await ask(`${url}/schemas/ids/${id}`)).body.schema

/** @param {import('node:test').TestContext} t */
async function listening(t, options = {}) {
  const cluster = await open(t, { brokers: 1, ...options })
  return { cluster, url: (await cluster.listen({ registryPort: 0 })).registryUrl }
}

test(
  "the port serves while the test's thread is blocked, after a broker's restart and after a reset",
  { tags: ['quick'] },
  async (t) => {
    const { cluster, url } = await listening(t)
    const post = `fetch('${url}/subjects/s/versions', { method: 'POST', body: JSON.stringify({ schema: '"int"' }) })`
    execFileSync(process.execPath, ['-e', post], { timeout: 40_000 })
    assert.equal(await schemaOf(url, 1), '"int"')
    await cluster.stop(1)
    await cluster.start(1)
    assert.equal(await register(url, 'long'), 2)
    await cluster.reset()
    assert.equal(await schemaOf(url, 1), undefined)
    assert.equal(await register(url, 'long'), 1)
    await cluster.close()
    await assert.rejects(ask(url, { agent: false }), { code: 'ECONNREFUSED' })
  },
)

test('the port checks logins, host names, pages and sizes, with TLS', async (t) => {
  const { cert, key } = await certificate(t)
  const cluster = await open(t, { brokers: 1 })
  await assert.rejects(cluster.listen({ registryPort: Number(await takenPort(t)) }), { name: 'TabmqListenError' })
  const origin = 'https://app.example'
  const options = { registryPort: 0, users: { ann: 'secret' }, tls: { cert, key }, origins: [origin] }
  const url = `${(await cluster.listen(options)).registryUrl}/subjects`
  const ann = { ca: cert, servername: 'localhost', auth: 'ann:secret' }
  for (const [status, differing, allowed] of /** @type {[number, object, string?][]} */ ([
    [200, {}],
    [401, { auth: undefined }],
    [401, { auth: 'ann:wrong' }],
    [403, { headers: { host: 'other.example' } }],
    [403, { headers: { origin: 'https://other.example' } }],
    [403, { headers: { origin: 'null' } }],
    [200, { headers: { host: 'app.example' } }],
    [200, { headers: { origin } }, origin],
    [200, { headers: { origin }, method: 'OPTIONS', auth: undefined }, origin],
    [200, { headers: { connection: 'upgrade', upgrade: 'h2c' } }],
  ])) {
    const answer = await ask(url, { ...ann, ...differing })
    assert.deepEqual(
      [answer.status, answer.headers['access-control-allow-origin']],
      [status, allowed],
      JSON.stringify(differing),
    )
  }
  assert.equal((await ask(`${url}/s/versions`, { ...ann, method: 'POST' }, ' '.repeat(10_000_001))).status, 413)
})

test('ids survive a restart, a snapshot and a migration, and aborted ones never appear', async (t) => {
  const dataDir = scratch(t)
  const zip = join(scratch(t), 'snapshot.zip')
  const source = await listening(t, { dataDir, topics: ['orders:1:1'] })
  await register(source.url, 'int')
  const transaction = await source.cluster.kafka().producer({ transactionalId: 'aborted' }).transaction()
  const key = JSON.stringify({ keytype: 'SCHEMA', subject: 'aborted', version: 1, magic: 1 })
  const value = JSON.stringify({ subject: 'aborted', version: 1, id: 9, schema: '"null"', deleted: false })
  await transaction.send({ topic: '_schemas', messages: [{ key, value }] })
  await transaction.abort()
  await register(source.url, 'long')
  writeFileSync(zip, Buffer.from(await new Response(await source.cluster.snapshot()).arrayBuffer()))
  const check = async (url) =>
    assert.deepEqual(
      [await schemaOf(url, 1), await schemaOf(url, 2), await schemaOf(url, 9), await register(url, 'string')],
      ['"int"', '"long"', undefined, 3],
    )

  const target = await listening(t)
  const both = { from: source.cluster, to: target.cluster }
  assert.match((await migrate({ ...both, topics: ['orders'], dryRun: true })).warnings.join(), /schemas stay behind/)
  await register(target.url, 'bytes')
  await assert.rejects(migrate({ ...both, allowLoss: true }), /ids could collide/)
  await target.cluster.reset()
  await migrate(both)
  await check(target.url)
  await register(source.url, 'string')
  await assert.rejects(migrate(both), /ids could collide/)

  await source.cluster.close()
  for (const flag of [`--data-dir=${dataDir}`, `--load=${zip}`]) {
    const { printed } = tabmq(t, '--port', '0', '--registry-port', '0', flag)
    await check(await until('the port is open', () => /schema registry is at (\S+)\n/.exec(printed.out)?.[1]))
  }
})
