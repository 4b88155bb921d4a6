// What Confluent's Java serializers 8.1.5 send, and how they read the answers.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { Schema, startRegistry } from '../../support/registry/registry-wasm.mjs'
import { field, proto3 } from './protobuf/samples.mjs'

const proto = (schema) => ({ schemaType: 'PROTOBUF', schema })
const avro = (schema, references) => ({ schema: JSON.stringify(schema), references })
const record = (name, types) => ({
  type: 'record',
  name,
  fields: Object.entries(types).map(([name, type]) => ({ name, type })),
})

const NESTED = `  message Paid {
    string id = 1;
  }
  message Refunded {
    string id = 1;
  }
`
/** Java's print of a file. */
const SHORT = `syntax = "proto3";
package shop;

message Order {
  map<string, string> labels = 1;

${NESTED}}
`
/** Java's print of a generated class, also with normalize.schemas. */
const SPELLED = `syntax = "proto3";
package shop;

message Order {
  repeated .shop.Order.LabelsEntry labels = 1;

  message LabelsEntry {
    option map_entry = true;

    string key = 1;
    string value = 2;
  }
${NESTED}}
`

/** A record of the nested message with this index. */
const written = (id, index) => Buffer.concat([Buffer.from([0, 0, 0, 0, id, 4, 0, index * 2]), field(1, '7')])
/** Java counts the declarations in the text. */
const nestedIn = (text) => [...text.matchAll(/^ {2}message (\w+)/gm)].map(([, name]) => name)

/** Java, tabmq and a reader of descriptors all find the message at this index. */
function assertRead(ask, id, index, name) {
  const [text, descriptor] = ['', '?format=serialized'].map((query) => ask(`/schemas/ids/${id}${query}`).schema)
  assert.equal(nestedIn(text)[index], name)
  for (const source of [text, descriptor]) {
    const schema = new Schema('PROTOBUF', source, [])
    assert.equal(schema.messageOf(written(id, index)), `shop.Order.${name}`)
    assert.deepEqual(Buffer.from(schema.encode('{"id":"7"}', id, `shop.Order.${name}`)), written(id, index))
  }
  assert.equal(ask('/subjects/copy/versions', proto(text)).id, id)
  assert.equal(ask('/subjects/copy', proto(descriptor)).id, id)
}

test('a message that follows a map is read as it was written', () => {
  const { ask } = startRegistry()
  const register = (text, query = '') => ask(`/subjects/s/versions${query}`, proto(text)).id
  assert.equal(register(SPELLED), 1)
  assertRead(ask, 1, 1, 'Paid')
  assertRead(ask, 1, 2, 'Refunded')
  assert.equal(ask('/subjects/s', proto(SHORT)).error_code, 40403)

  assert.equal(register(SHORT), 2)
  assertRead(ask, 2, 0, 'Paid')
  assertRead(ask, 2, 1, 'Refunded')
  for (const text of [SHORT, SPELLED]) assert.equal(register(text, '?normalize=true'), 2)
  assert.equal(register(SHORT.replace('1;\n\n', '1;\n')), 2, 'this is how 0.5.0 printed both')
  assert.equal(register(SPELLED), 1)
})

test('a text that 0.5.0 would misread is stored so that 0.5.0 refuses it', () => {
  const { ask, log } = startRegistry()
  for (const text of [SPELLED, SHORT]) ask('/subjects/s/versions', proto(text))
  assert.deepEqual(startRegistry(log).ask('/subjects/s/versions'), [1, 2])
  ask('/subjects/s/versions/2', undefined, 'DELETE')
  assert.deepEqual(
    log.map(({ value }) => JSON.parse(value).deleted),
    [false, 0, 1],
  )
  const restarted = startRegistry(log).ask
  assert.deepEqual(restarted('/subjects/s/versions'), [1])
  assert.equal(restarted('/schemas/ids/2').schema, ask('/schemas/ids/2').schema)
})

test("a text from Confluent's _schemas is not taken for one of 0.5.0", () => {
  const version = { subject: 's', version: 1 }
  const key = JSON.stringify({ keytype: 'SCHEMA', ...version, magic: 1 })
  const { ask } = startRegistry([{ key, value: JSON.stringify({ ...version, id: 7, ...proto(SHORT) }) }])
  assert.equal(ask('/subjects/s/versions?normalize=true', proto(SPELLED)).id, 7)
  assertRead(ask, 7, 1, 'Refunded')
})

test('a generated class finds its file, unless its records would be read as other messages', () => {
  const { ask } = startRegistry()
  const find = (subject, file, generated, query = '') => {
    ask(`/subjects/${subject}/versions`, proto(file))
    const { version, error_code } = ask(`/subjects/${subject}${query}`, proto(generated))
    return version ?? error_code
  }
  const without = (names) => [SHORT, SPELLED].map((text) => text.replace(RegExp(`message (${names}) {[^}]*}`, 'g'), ''))
  assert.equal(find('none', ...without('Paid|Refunded')), 1)
  assert.equal(find('one', ...without('Refunded')), 1)
  assert.equal(find('two', SHORT, SPELLED), 40403)
  assert.match(ask('/subjects/two', proto(SPELLED)).message, /normalize\.schemas=true/)
  assert.equal(find('two', SHORT, SPELLED, '?normalize=true'), 1)

  const [file, generated] = without('Refunded')
  assert.equal(new Schema('PROTOBUF', file, []).messageOf(written(1, 1)), 'shop.Order.Paid')
  assertRead(ask, ask('/subjects/one/versions', proto(generated)).id, 1, 'Paid')
})

test("a .proto file and Java's print of it are one schema", () => {
  const how = 'oneof how { string card = 1; string iban = 2; }'
  const note = 'string note = 3;'
  const [any, empty] = ['any', 'empty'].map((name) => `"google/protobuf/${name}.proto";`)
  const extend = (name, number) => `extend M${name} { optional int32 e${number} = ${number}; }`
  const extensible = 'message MA { extensions 1 to 9; } message MB { extensions 1 to 9; }'
  for (const [file, printed, expected = 1] of [
    [proto3(`message Pay { ${how} ${note} }`), proto3(`message Pay { ${note} ${how} }`)],
    [proto3(`import public ${any} import ${empty}`), proto3(`import ${empty} import public ${any}`)],
    [
      proto3('message M { message A {} map<int32, A> m = 1; message B {} enum E { Z = 0; } E e = 2; }'),
      proto3('message M { map<int32, A> m = 1; E e = 2; message A {} message B {} enum E { Z = 0; } }'),
    ],
    [
      extensible + extend('A', 1) + extend('B', 2) + extend('A', 3),
      extensible + extend('A', 1) + extend('A', 3) + extend('B', 2),
    ],
    [
      'message M { optional bytes a = 1 [default = "ab"]; optional bytes b = 2 [deprecated = true, default = ""]; }',
      'message M {\n  optional bytes a = 1 [default = ab];\n  optional bytes b = 2 [\n    deprecated = true,\n    default = \n  ];\n}\n',
    ],
    [proto3('message M { message A {} message B {} }'), proto3('message M { message B {} message A {} }'), 2],
    [proto3(`message M { int32 a = 1; ${note} }`), proto3(`message M { ${note} int32 a = 1; }`), 2],
  ]) {
    const { ask } = startRegistry()
    ask('/subjects/s/versions', proto(file))
    assert.equal(ask('/subjects/s', proto(printed)).id ?? 2, expected, String(printed))
    for (const subject of ['other', 's'])
      assert.equal(ask(`/subjects/${subject}/versions`, proto(printed)).id, expected)
  }
})

test('an Avro schema is found without the attributes that Java drops', () => {
  const { ask } = startRegistry()
  const tags = { type: 'array', items: 'string' }
  const file = {
    tags: { ...tags, name: 'tags', namespace: 'x', items: { type: 'string', name: 'tag', doc: 'A tag' } },
    day: { type: 'int', logicalType: 'date', doc: 'A day' },
  }
  const printed = { tags, day: { type: 'int', logicalType: 'date' } }
  ask('/subjects/s/versions', avro(record('R', file)))
  for (const path of ['s', 's/versions']) assert.equal(ask(`/subjects/${path}`, avro(record('R', printed))).version, 1)
  for (const other of [record('R', { tags, day: 'int' }), { ...record('R', printed), doc: 'A record' }])
    assert.equal(ask('/subjects/s', avro(other)).error_code, 40403)
})

test('an Avro schema is found with its references written out', () => {
  const { ask } = startRegistry()
  const to = (name) => [{ name, subject: name, version: 1 }]
  const country = (...symbols) => ({ type: 'enum', name: 'geo.Country', symbols })
  const address = (type) => record('shop.Address', { country: type })
  const order = (type) => record('shop.Order', { from: ['null', type], to: 'Address' })
  ask('/subjects/geo.Country/versions', avro(country('KR')))
  ask('/subjects/shop.Address/versions', avro(address('geo.Country'), to('geo.Country')))
  const { id } = ask('/subjects/s/versions', avro(order('shop.Address'), to('shop.Address')))
  for (const path of ['s', 's/versions'])
    assert.equal(ask(`/subjects/${path}`, avro(order(address(country('KR'))), [])).id, id)
  assert.equal(ask('/subjects/s', avro(order(address(country('KR', 'SE'))))).error_code, 40403)
  assert.notEqual(ask('/subjects/other/versions', avro(order(address(country('KR'))))).id, id)
})

test('an invalid Avro default gets a warning, and makes no new field compatible', () => {
  const { ask } = startRegistry()
  const user = (...fields) => avro({ type: 'record', name: 'User', fields })
  const email = { name: 'email', type: 'string', default: null }
  assert.equal(ask('/subjects/s/versions', user()).warnings, undefined)
  const { error_code, message } = ask('/subjects/s/versions', user(email))
  assert.equal(error_code, 40901)
  assert.match(message, /email has an invalid default/)
  const { id, warnings } = ask('/subjects/first/versions', user(email))
  assert.equal(id, 2)
  assert.match(warnings.join(), /default null of User.email is not of the type string/)
  assert.equal(ask('/subjects/first/versions', user(email, { ...email, name: 'city', default: '' })).version, 2)
})

test('the schemas that 0.5.0 stored keep their ids and texts, and read its records', () => {
  // Each has a request, the record of _schemas that 0.5.0 wrote for it, and values that 0.5.0 encoded.
  const stored = JSON.parse(readFileSync(new URL('stored-by-0.5.0.json', import.meta.url), 'utf8'))
  const { ask } = startRegistry(stored)
  for (const { request, value, samples } of stored) {
    const { subject, version, id, schemaType = 'AVRO', schema, references = [] } = JSON.parse(value)
    assert.equal(ask(`/schemas/ids/${id}`).schema, schema)
    for (const body of [request, { ...request, schema }]) {
      assert.equal(ask(`/subjects/${subject}`, body).version, version, body.schema)
      if (body.schema !== SPELLED) assert.equal(ask(`/subjects/${subject}/versions`, body).id, id, body.schema)
    }
    const imports = references.flatMap((to) => [to.name, ask(`/subjects/${to.subject}/versions/1`).schema])
    const parsed = new Schema(schemaType, schema, imports)
    for (const { hex, json, message } of samples) {
      const bytes = Buffer.from(hex, 'hex')
      assert.deepEqual([parsed.decode(bytes), parsed.messageOf(bytes)], [json, message])
      assert.deepEqual(Buffer.from(parsed.encode(json, id, message)), bytes)
    }
  }
  // Java's reader cannot count the stored text as its writer does, so a registration moves on.
  const { id, version } = ask('/subjects/generated/versions', proto(SPELLED))
  assert.equal(version, 2)
  assertRead(ask, id, 1, 'Paid')
  // With normalize.schemas, it is tabmq that would count the stored text otherwise.
  const normalized = ask('/subjects/generated/versions?normalize=true', proto(SPELLED))
  assert.equal(normalized.version, 3)
  assert.equal(ask('/subjects/generated?normalize=true', proto(SPELLED)).id, normalized.id)
  assertRead(ask, normalized.id, 1, 'Refunded')
  assert.equal(ask('/subjects/new/versions', proto(SHORT)).id, normalized.id)
})
