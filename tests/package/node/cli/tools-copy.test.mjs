// `consume --json | produce --json` copies faithfully, or fails.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { defer, open } from '../../../support/node.mjs'
import { run } from './run-tool.mjs'

const EVENTS = `syntax = "proto3"; import "google/protobuf/struct.proto";
  message Created { string id = 1; }
  message Deleted { string id = 1; map<string, int64> counts = 2; google.protobuf.Value any = 3; }`

/** @param {string} digits may have spaces */
const hex = (digits) => Buffer.from(digits.replaceAll(' ', ''), 'hex')
/**
 * @param {number} id
 * @param {string} digits
 */
const framed = (id, digits) => Buffer.concat([Buffer.from([0, 0, 0, 0, id]), hex(digits)])
/**
 * @param {string} name
 * @param {Record<string, unknown>} types
 * @param {object[]} more fields
 */
const avro = (name, types, ...more) =>
  JSON.stringify({
    type: 'record',
    name,
    fields: [...Object.entries(types).map(([name, type]) => ({ name, type })), ...more],
  })

/**
 * A cluster with a registry.
 * @param {import('node:test').TestContext} t
 */
async function start(t) {
  const cluster = await open(t, { brokers: 1, config: {} })
  const addresses = await cluster.listen({ port: 0, registryPort: 0 })
  const producer = cluster.kafka().producer()
  const at = `--json --bootstrap-server ${addresses[0]}`
  /** @type {Map<string, number>} */
  const counts = new Map()
  return {
    broker: `--bootstrap-server ${addresses[0]}`,
    registry: `--registry ${addresses.registryUrl}`,
    /**
     * @param {string} subject
     * @param {string} schema
     * @returns {Promise<{ id: number, guid: string }>}
     */
    async register(subject, schema, schemaType = 'AVRO', references = []) {
      const body = JSON.stringify({ schema, schemaType, references })
      return (await fetch(`${addresses.registryUrl}/subjects/${subject}/versions`, { method: 'POST', body })).json()
    },
    /**
     * @param {string} topic
     * @param {import('../../../../www/sdk/index.js').MessageInput[]} messages
     */
    async send(topic, ...messages) {
      counts.set(topic, messages.length)
      await producer.send({ topic, messages })
    },
    /**
     * @param {string} topic
     * @param {string[]} flags
     */
    async consume(topic, ...flags) {
      const line = [`consume --topic ${topic} --from-beginning --max-messages ${counts.get(topic)}`, at, ...flags]
      return (await run(line.join(' '))).out
    },
    /**
     * Resolves with the warnings or the error.
     * @param {string} topic
     * @param {string} input
     * @param {string} flags
     */
    async produce(topic, input, flags, status = 0) {
      counts.set(topic, input.trim().split('\n').length)
      return (await run(`produce --topic ${topic} ${at} ${flags}`, { input, status })).err
    },
  }
}

/** @param {string} lines */
const withoutTopic = (lines) => lines.replace(/^{"topic":"\w+"/gm, '{')
const KEEP = '--property parse.timestamp=true'

test('decoded records are copied byte for byte', { tags: ['ci'] }, async (t) => {
  const { registry, register, send, consume, produce } = await start(t)
  const { id, guid } = await register('events', EVENTS, 'PROTOBUF')
  const key = await register('keys', '{}', 'JSON')
  const text = (/** @type {string} */ json) => framed(key.id, Buffer.from(json).toString('hex'))
  await send(
    'events',
    { key: text('{"n": 9007199254740993}'), value: framed(id, '00 0a0137'), timestamp: '1700000000000' },
    { key: text('"\u2028"'), value: framed(id, '0202 0a0137') },
    // A map out of order, an unknown field, and a NaN whose JSON is that of a text.
    { key: text('null'), value: framed(id, '0202 12050a01621001 12050a01611002 7801 1a0911000000000000f87f') },
    { key: null, value: hex('0a0137'), headers: { __value_schema_id: hex(`01${guid.replaceAll('-', '')} 0202`) } },
    {
      key: hex('ff'),
      value: null,
      headers: [
        ['a', hex('ff')],
        ['b', null],
        ['a', ''],
        ['1', 'x'],
        ['__proto__', 'y'],
      ],
    },
    // Neither can be decoded.
    { key: framed(99, '31'), value: framed(id, '0204') },
  )
  const lines = await consume('events', registry)
  assert.deepEqual(lines.match(/(?<="valueType":")\w+/g), ['Created', 'Deleted', 'Deleted', 'Deleted'])
  assert.deepEqual(lines.match(/(?<={"key":")[ab1](?=")/g), ['a', 'b', 'a', '1'])
  const schemas = `--property key.schema.id=${key.id} --property value.schema.id=${id}`
  const warnings = await produce('copy', lines, `${registry} ${schemas} ${KEEP}`)
  assert.match(warnings, /^.*Line 5.*key is sent unchanged.*\n.*Line 6.*value is sent unchanged.*\n$/)
  const [copy, source] = await Promise.all([consume('copy'), consume('events')])
  assert.equal(withoutTopic(copy), withoutTopic(source))

  const typed = ['Deleted', 'Unknown'].map((valueType) => JSON.stringify({ value: { id: '7' }, valueType }))
  const withSchema = `${registry} --property value.schema.id=${id}`
  assert.match(await produce('typed', typed[1], withSchema, 1), /valueType does not name one message/)
  await produce('typed', typed[0], withSchema)
  assert.deepEqual((await consume('typed', registry)).match(/(?<="valueType":")\w+/g), ['Deleted'])
})

test('numbers, and bytes that were not decoded, keep their bytes', async (t) => {
  const { registry, register, send, consume, produce } = await start(t)
  await send(
    'numbers',
    { key: hex('7fffffffffffffff'), value: hex('fff8000000000001') },
    { key: hex('8000000000000000'), value: hex('8000000000000000') },
    { key: '', value: hex('7ff0000000000000') },
    { key: null, value: hex('3fb999999999999a') },
  )
  await produce('copy', await consume('numbers', '--key-deserializer Long --value-deserializer Double'), KEEP)
  assert.equal(withoutTopic(await consume('copy')), withoutTopic(await consume('numbers')))

  // These bytes are valid UTF-8, and so a valid value of their own schema.
  const { id } = await register('text', '"string"')
  await send('text', { key: '\ufeff', value: framed(id, '046869') })
  const line = await consume('text')
  await produce('again', line, `${registry} --property value.schema.id=${id} ${KEEP}`)
  assert.equal(withoutTopic(await consume('again')), withoutTopic(line))
  assert.match(await produce('new', line, '--sync'), /Line 1.*new timestamp.*parse\.timestamp=true/)
  assert.ok(JSON.parse(await consume('new')).timestamp > JSON.parse(line).timestamp)
  assert.match(await produce('half', '{"value":"\\ud83d"}', '--sync', 1), /half of a surrogate pair/)
  const float = '--property value.serializer=FloatSerializer'
  assert.match(await produce('float', '{"value":0.1}\n{"value":16777217}', float, 1), /Line 2 .* into 16777216/)
  assert.match(await produce('float', '{"value":0e5}\n{"value":1e-50}', float, 1), /Line 2 .* within the range/)
})

test('a copy to another registry or schema keeps each type and value, or stops', async (t) => {
  const [source, target] = await Promise.all([start(t), start(t)])
  const types = { n: 'long', either: ['null', 'int', 'long'], x: 'double', y: 'double' }
  const { id } = await source.register('a', avro('Created', types))
  const payload = '8280808080808020 0402 000000000000f87f 555555555555d53f'
  await source.send(
    'a',
    { value: framed(id, payload) },
    { value: hex(payload), headers: { __value_schema_id: framed(id, ''), h: 'x' } },
  )
  const lines = await source.consume('a', source.registry)
  /**
   * @param {string} topic
   * @param {string} schema
   */
  const copy = (topic, schema, status = 0, input = lines) =>
    target.produce(topic, input, `${target.registry} --property value.schema=${schema} ${KEEP}`, status)

  // This one has the same id as the source's.
  assert.match(await copy('b', avro('Created', { ...types, y: 'float' }), 1), /Line 1 .*schema 1 would change/)
  assert.match(await copy('c', avro('Deleted', types), 1), /Line 1 .*its Created would become a Deleted/)
  assert.equal(await copy('same', avro('Created', types)), '')
  const copies = (await target.consume('same'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const valueBase64 = framed(3, payload).toString('base64')
  assert.deepEqual(
    copies.map((one) => [one.valueBase64, one.headers]),
    [
      [valueBase64, []],
      [valueBase64, [{ key: 'h', value: 'x' }]],
    ],
  )

  const wider = avro('Created', { ...types, either: ['null', 'long'] }, { name: 'size', type: 'int', default: 1 })
  assert.match(await copy('wider', wider), /^.*Line 1.*converted to schema 4.*\n$/)
  const read = await target.consume('wider', target.registry)
  assert.equal(
    read.split('"value":{"n":9007199254740993,"either":1,"x":"NaN","y":0.3333333333333333,"size":1}').length,
    3,
  )
  await copy('edited', avro('Created', types), 0, lines.replaceAll('9007199254740993', '5'))
  assert.equal((await target.consume('edited', target.registry)).split('"value":{"n":5,').length, 3)

  const events = await source.register('events', EVENTS, 'PROTOBUF')
  await source.send('events', { value: framed(events.id, '00 0a0137') })
  const second = `${source.registry} --property value.schema.id=${events.id} --property value.schema.full.name=Deleted`
  const created = await source.consume('events', source.registry)
  assert.match(await source.produce('deleted', created, second, 1), /its Created would become a Deleted/)
})

test('a value that breaks its JSON Schema is sent with a warning', async (t) => {
  const { registry, register, consume, produce } = await start(t)
  const schema = {
    type: 'object',
    required: ['id'],
    additionalProperties: false,
    properties: {
      id: { type: 'integer', minimum: 1 },
      tags: { items: { enum: ['a', null] }, maxItems: 2 },
      next: { anyOf: [{ type: 'null' }, { $ref: '#' }] },
      code: { pattern: '^x' },
      mail: { format: 'email' },
    },
  }
  const { id } = await register('closed', JSON.stringify(schema), 'JSON')
  const cases = [
    ['{"id":1,"tags":["a",null],"next":{"id":2.0,"next":null}}'],
    ['{}', '#: Instance does not have required property "id".'],
    ['{"id":1.5}', '#/id: Instance type "number" is invalid. Expected "integer".'],
    ['{"id":0}', '#/id: 0 is less than 1.'],
    ['{"id":1,"constructor":5}', '#/constructor: It is not allowed.'],
    ['{"id":1,"tags":["a","b"]}', '#/tags/1: Instance does not match any enum value.'],
    ['{"id":1,"tags":["a","a","a"]}', '#/tags: Array has too many items (3 > 2).'],
    ['{"id":1,"next":{}}', '#/next: Instance does not match any subschemas.'],
    ['{"id":1,"code":"y"}', '#/code: String does not match pattern.'],
    ['{"id":1,"mail":"y"}', '#/mail: String does not match format "email".'],
  ]
  const input = cases.map(([value]) => `{"value":${value}}\n`).join('')
  const warnings = await produce('closed', input, `${registry} --property value.schema.id=${id}`)
  assert.deepEqual(
    [...warnings.matchAll(/Line (\d+),.*Schema: (.*)/g)].map(([, line, problem]) => [Number(line), problem]),
    cases.map(([, problem], at) => [at + 1, problem]).slice(1),
  )
  assert.equal((await consume('closed', registry)).match(/valueSchemaId/g)?.length, cases.length)
})

test('a value is checked by the draft and the references of its JSON Schema, and no check hangs', async (t) => {
  const { registry, register, consume, produce } = await start(t)
  const requests = []
  const server = createServer(({ url }, response) => response.end(String(requests.push(url))))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => server.close())
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())

  const draft = (name) => `http://json-schema.org/draft-${name}/schema#`
  const besideRef = { $ref: '#/$defs/any', required: ['id'], $defs: { any: { type: 'object' } } }
  await register('part', JSON.stringify({ $schema: draft('07'), required: ['id'] }), 'JSON')
  const references = [{ name: 'part.json', subject: 'part', version: 1 }]
  const missing = /breaks its JSON Schema: .*property "id"/
  const withPattern = (pattern) => ({ properties: { a: { pattern }, b: { type: 'integer' } } })
  const zip = withPattern('^\\d{5}(\\-\\d{4})?$')

  for (const [topic, schema, warning, value = {}] of /** @type {[string, object, RegExp, unknown?][]} */ ([
    ['new', { $schema: 'https://json-schema.org/draft/2020-12/schema', ...besideRef }, missing],
    ['unnamed', besideRef, missing],
    ['seven', { $schema: draft('07'), ...besideRef }, /^$/],
    ['six', { $schema: draft('06'), required: ['id'] }, missing],
    ['latest', { $schema: 'http://json-schema.org/schema#', required: ['id'] }, missing],
    ['http', { $schema: 'http://json-schema.org/draft/2020-12/schema#', required: ['id'] }, missing],
    ['imports', { $ref: 'part.json' }, missing],
    ['zip', zip, /^$/, { a: '12345-6789' }],
    ['no-zip', zip, /breaks .*#\/a: .*pattern/, { a: '1234' }],
    ['flag', withPattern('(?i)a'), /breaks .*#\/b: .*integer/, { a: 'A', b: 'x' }],
    ['java', withPattern('\\Aa\\z'), /only the rest is checked/, { a: 'a' }],
    ['negated', { not: { pattern: '(?i)a' } }, /only the rest is checked/, 'b'],
    ['remote', { $ref: `http://127.0.0.1:${port}/a.json` }, /not checked .*Unresolved \$ref/],
    ['cycle', { not: { $ref: '#' } }, /not checked .*cycle/],
    ['slow', { properties: { a: { pattern: '^(a+)+$' } } }, /not checked .*2000 ms/, { a: `${'a'.repeat(60)}!` }],
  ])) {
    const { id } = await register(topic, JSON.stringify(schema), 'JSON', topic === 'imports' ? references : [])
    const input = `${JSON.stringify({ value })}\n`.repeat(30)
    assert.match(await produce(topic, input, `${registry} --property value.schema.id=${id}`), warning, topic)
  }
  assert.equal((await consume('slow', registry)).match(/valueSchemaId/g)?.length, 30)
  assert.deepEqual(requests, [])
})

test('lines of text keep the names of headers and fields, and the type of their reader', async (t) => {
  const { broker, registry, consume, send, register } = await start(t)
  const input = Buffer.from('a:1\tw\n\xef\xbb\xbfa:1\tx\n\xe9:1\ty\n', 'latin1')
  const { err } = await run(`produce --topic h --property parse.headers=true ${broker}`, { input, status: 1 })
  assert.match(err, /Line 2.* byte order mark.*\n.*Line 3 is invalid: a header's name is not UTF-8/)

  const { id } = await register('users', 'syntax = "proto3"; message User { string user_id = 1; }', 'PROTOBUF')
  await send('users', { value: framed(id, '00 0a0137') })
  const first = `--from-beginning --max-messages 1 ${broker}`
  const names = '--property preserve.json.field.name=true'
  assert.equal((await run(`consume --topic users ${first} ${registry} ${names}`)).out, '{"user_id":"7"}\n')
  assert.match(await consume('users', registry, names), /"value":{"userId":"7"}/)

  const reader = '--line-reader io.confluent.kafka.formatter.json.JsonSchemaMessageReader'
  await run(`produce --topic s ${reader} --property value.schema={"type":"string"} ${broker} ${registry}`, {
    input: '"a"',
  })
  assert.deepEqual((await run(`consume --topic s ${first}`)).bytes, framed(2, '226122 0a'))
})
