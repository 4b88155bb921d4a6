// An error quotes only a part of a long input, and still says what is wrong with it.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer } from '../../support/node.mjs'
import { api, listening } from '../../support/queues/queue-ports.mjs'
import { Raw, int, request, sized } from '../../support/kafka/raw-kafka.mjs'
import { Schema, startRegistry } from '../../support/registry/registry-wasm.mjs'

const LONG = 'x'.repeat(30_000)
const HUGE = 'x'.repeat(9_000_000)

/**
 * @param {string} message
 * @param {RegExp} cause
 */
function isShort(message, cause) {
  // The package may put the name of an option or an error before the broker's 1,000 bytes.
  assert.ok(message.length < 1100, `${message.length} characters: ${message.slice(0, 200)}`)
  assert.match(message, cause)
  return true
}

test('errors about long inputs are short', async (t) => {
  const { cluster, addresses, managementUrl } = await listening(t)

  await t.test('the management API', async () => {
    const cases = [
      ['policies/%2F/p', { pattern: HUGE, definition: { 'max-length': 1 } }, /limit of 64 KiB/],
      ['policies/%2F/p', { pattern: '(a{1000}){1000}', definition: { 'max-length': 1 } }, /limit of 64 KiB/],
      ['policies/%2F/p', { pattern: '('.repeat(LONG.length), definition: { 'max-length': 1 } }, /limit of 50 levels/],
      ['permissions/%2F/guest', { configure: HUGE, write: '', read: '' }, /limit of 64 KiB/],
      ['topic-permissions/%2F/guest', { exchange: 'amq.topic', write: HUGE, read: '' }, /limit of 64 KiB/],
      ['policies/%2F/p', { pattern: '', definition: { [LONG]: 1 } }, /255 bytes/],
      ['policies/%2F/p', { pattern: '', definition: { overflow: LONG } }, /overflow/],
      ['policies/%2F/p', { pattern: '', 'apply-to': LONG, definition: { 'max-length': 1 } }, /apply-to/],
      ['exchanges/%2F/e', { type: LONG }, /exchange type/],
      ['queues/%2F/q', { arguments: { 'x-queue-type': LONG } }, /queue.type/],
    ]
    for (const [path, body, cause] of cases) isShort((await api(managementUrl, path, 'PUT', body)).body.reason, cause)
  })

  await t.test("a topic's configs", async () => {
    const admin = cluster.kafka().admin()
    const create = (name, value) =>
      admin.createTopics({ topics: [{ topic: 'prices', configEntries: [{ name, value }] }] })
    await assert.rejects(create('retention.ms', LONG), ({ message }) => isShort(message, /retention\.ms/))
    await assert.rejects(create(LONG, '1'), ({ message }) => isShort(message, /Unknown topic config name/))
  })

  await t.test('a Kafka request whose text fills its length field', async (t) => {
    const client = new Raw(addresses[0])
    defer(t, () => client.close())
    // DescribeConfigs 1 for a broker, whose name must be a number.
    const name = 'x'.repeat(32_767)
    const response = await client.ask(request(32, 1, int(4, 1), int(1, 4), sized(2, name), int(4, -1), '\0'))
    assert.ok(response, 'the broker answers')
    isShort(response.toString('utf8', 16, 16 + response.readInt16BE(14)), /x…x/)
  })

  await t.test('the schema registry', (t) => {
    const registry = startRegistry()
    t.after(registry.free)
    isShort(registry.ask('/subjects/s/versions', { schemaType: LONG, schema: '{}' }).message, /AVRO/)
    isShort(registry.ask(`/subjects/s/versions/${LONG}`).message, /version/i)
    const references = [{ name: LONG, subject: LONG, version: 1 }]
    isShort(registry.ask('/subjects/s/versions', { schema: '"string"', references }).message, /subject/i)
    assert.throws(
      () => new Schema('PROTOBUF', `syntax = "proto3"; message A { ${LONG} a = 1; }`, []),
      ({ message }) => isShort(message, /not defined/),
    )
  })
})
