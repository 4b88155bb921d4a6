// Unmodified clients of the schema registry, and tabmq's commands, read each other's records: `make compare`.
// Needs Python and Go.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CLIENTS } from './clients.mjs'
import { confluentSuite } from './confluent-suite.mjs'
import { assertReads, assertWrites, plansOf, startServer } from './plans.mjs'

const LIMIT = { timeout: 300_000 }

test('each client reads what each client wrote, in each format', async (t) => {
  const plans = Object.keys(CLIENTS).flatMap(plansOf)
  const server = await startServer(t, plans)
  const clients = new Map()
  const written = []
  for (const [name, install] of Object.entries(CLIENTS)) clients.set(name, await install(server))
  for (const [name, client] of clients)
    await t.test(`${name} registers, evolves and writes`, LIMIT, async () => {
      await assertWrites(client, plansOf(name))
      written.push(...plansOf(name))
    })
  for (const [name, client] of clients) {
    // kafkajs's client omits the message indexes of Protobuf's wire format, so the other libraries can't read those
    // records.
    const readable = written.filter(({ topic }) => ['kafkajs', 'tabmq'].includes(name) || topic !== 'kafkajs-PROTOBUF')
    await t.test(`${name} reads`, LIMIT, () => assertReads(client, readable))
  }
  await t.test('a schema has one id, whichever client registered it', async () => {
    const ids = new Map()
    for (const { topic, type } of written) {
      const { id, version } = await (await fetch(`${server.url}/subjects/${topic}-value/versions/latest`)).json()
      assert.deepEqual({ topic, id, version }, { topic, id: ids.get(type) ?? id, version: 2 })
      ids.set(type, id)
    }
  })
})

/**
 * Tests of Confluent's suite that fail, with the reason.
 * @type {Record<string, string>}
 */
const FAILING = {
  'Should register, retrieve, and delete a schema':
    'It expects its metadata back, and no id or GUID beside the schema.',
  'Should get schema metadata': 'It expects its metadata back.',
  'Should serialize and deserialize bytes': 'It compares two Buffers by identity, which no server can satisfy.',
  'Should serialize and deserialize float':
    'It expects exactly 1.354 from a 32-bit float, which no server can satisfy.',
}

test('the server tests of @confluentinc/schemaregistry pass without metadata, except for the listed ones', async (t) => {
  const suite = await confluentSuite(t, await startServer(t, []))
  assert.equal(suite.length, 23)
  for (const { name, run } of suite)
    await t.test(name, { timeout: 60_000 }, async (t) => {
      if (!FAILING[name]) return run()
      await assert.rejects(run, /expect/)
      t.diagnostic(`fails as expected: ${FAILING[name]}`)
    })
})
