// Protobuf in the registry: text and descriptors, imports, compatibility and records.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Schema, readable, startRegistry } from '../../support/registry/registry-wasm.mjs'
import { field, legacy, order, proto3 } from './protobuf/samples.mjs'

const parse = (text, ...imports) => new Schema('PROTOBUF', text, imports)
const body = (schema) => ({ schemaType: 'PROTOBUF', schema })
const hex = (bytes) => Buffer.from(bytes).toString('hex')
const bytes = (digits) => Buffer.from(digits.replaceAll(' ', ''), 'hex')
const descriptor = (...parts) => Buffer.concat(parts).toString('base64')

test("a file, protoc's descriptor and what the registry returns are one schema", () => {
  for (const sample of [order, legacy]) {
    const { ask } = startRegistry()
    assert.equal(ask('/subjects/s/versions', body(sample.descriptor)).id, 1)
    const returned = ['', '?format=serialized'].map((query) => ask(`/schemas/ids/1${query}`).schema)
    for (const [i, text] of returned.entries()) assert.equal(ask(`/subjects/s${i}/versions`, body(text)).id, 1)
    // In order.proto, a message follows a map, whose entry only the descriptor counts.
    assert.equal(ask('/subjects/file/versions', body(sample.text)).id, sample === order ? 2 : 1)
    assert.equal(ask('/subjects/file', body(sample.descriptor)).version, 1)

    // The descriptor went through the printer, and lost nothing but spellings and the order of a map.
    const files = parse(
      proto3(
        'import "google/protobuf/descriptor.proto"; import "confluent/meta.proto"; message M { google.protobuf.FileDescriptorProto file = 1; }',
      ),
    )
    const read = (text) => ({
      ...JSON.parse(files.decodeBare(field(1, Buffer.from(text, 'base64'))).replace('1e+10', '10000000000')).file,
      name: '',
    })
    assert.deepEqual(read(returned[1]), read(sample.descriptor))
  }
})

test('normalizing ignores the order of fields, but not that of messages', () => {
  const { ask } = startRegistry()
  const id = (text) => ask('/subjects/s/versions?normalize=true', body(proto3(text))).id
  assert.equal(id('message A { int32 a = 1; int32 b = 2; } message B {}'), 1)
  assert.equal(id('message A { int32 b = 2; int32 a = 1; } message B {}'), 1)
  assert.equal(id('message B {} message A { int32 a = 1; int32 b = 2; }'), 2)
  const options = (...fields) =>
    `import "google/protobuf/descriptor.proto"; extend google.protobuf.FileOptions { ${fields.join('')} }`
  const fields = ['int32 a = 5000;', 'int32 b = 5001;']
  const ids = [fields, [...fields].reverse()].map(
    (each) => ask('/subjects/options/versions?normalize=true', body(proto3(options(...each)))).id,
  )
  assert.deepEqual(ids, [3, 3])
})

test('a spelled-out map and an option that the package hides are accepted', () => {
  const { ask } = startRegistry()
  const text = `package io.confluent.demo; import "confluent/meta.proto";
    message M {
      repeated .io.confluent.demo.M.ByIdEntry by_id = 1 [(confluent.field_meta) = { tags: ["PII"] }];
      message ByIdEntry { option map_entry = true; int32 key = 1; string value = 2; }
    }`
  ask('/subjects/s/versions', body(proto3(text)))
  assert.match(
    ask('/schemas/ids/1').schema,
    /map<int32, string> by_id = 1 \[\(\.confluent\.field_meta\) = { tags: "PII" }\];/,
  )
})

test("the imports that Confluent's clients leave out are built in", () => {
  parse(proto3('message M { int32 a = 1 [(confluent.field_meta) = { doc: "A" }]; }'))
  const google =
    'calendar_period color date datetime dayofweek decimal expr fraction interval latlng localized_text money month phone_number postal_address quaternion timeofday'
  const files = [
    ...google.split(' ').map((name) => `google/type/${name}`),
    'confluent/types/decimal',
    'confluent/type/variant',
  ]
  const schema = parse(
    proto3(
      `${files.map((name) => `import "${name}.proto";`).join('')} message M { confluent.type.Decimal d = 1; google.type.Month m = 2; }`,
    ),
  )
  assert.equal(
    schema.decodeBare(bytes('0a05 0a0107 1802 100c')),
    '{"d":{"value":"Bw==","precision":0,"scale":2},"m":"DECEMBER"}',
  )
})

test('an invalid schema is refused with its reason', () => {
  const options = 'import "google/protobuf/descriptor.proto"; extend google.protobuf.FileOptions'
  for (const [reason, text] of Object.entries({
    'Line 2:23: expected an integer': proto3('\nmessage M { int32 a = ; }'),
    "Line 2:13: name 'Nope' is not defined": proto3('\nmessage M { Nope a = 1; }'),
    'imports other.proto, but no reference': 'import "other.proto";',
    'imports itself': 'import public "default";',
    'editions are not supported': 'edition = "2023";',
    'Use the syntax proto2 or proto3': descriptor(field(12, 'editions')),
    'neither a .proto file nor': 'nonsense',
    'is not a valid name': descriptor(field(4, field(1, 'A {} message B'))),
    'No import declares the option with the number 5000': descriptor(field(8, field(5000, 'x'))),
    'no valid entry of a map': proto3('message E { option map_entry = true; } message M { repeated E e = 1; }'),
    'Two extensions': proto3(`${options} { int32 a = 5000; string b = 5000; } option (b) = "x";`),
    'Only descriptor.proto': proto3('package google.protobuf; message FileOptions { int32 a = 1; } option a = 1;'),
    'nested too deeply': proto3(
      `${options} { M m = 5000; } message M { M m = 1; } option (m)${'.m'.repeat(200)} = {};`,
    ),
  }))
    assert.throws(() => parse(text), new RegExp(reason))
})

test('compatibility names the rule and the field', () => {
  const problems = (writer, reader) =>
    JSON.parse(reader.problems(writer))
      .map((it) => `${it.code} ${it.path}`)
      .join()
  const file = (fields) =>
    parse(
      `syntax = "proto${fields.includes('required') ? 2 : 3}"; message M { ${fields} } message N {} enum E { Z = 0; }`,
    )
  for (const [before, after, expected = ''] of [
    ['int32 a = 1; string b = 2; N c = 3;', 'E x = 1; repeated bytes b = 2; double d = 4;'],
    ['map<string, int32> a = 1; optional int32 b = 2;', 'map<string, int64> renamed = 1;'],
    ['int32 a = 1;', 'oneof o { int32 a = 1; int32 b = 2; }'],
    ['oneof o { int32 a = 1; int32 b = 2; }', 'oneof p { int32 a = 1; int32 b = 2; int32 c = 3; }'],
    ['int32 a = 1;', 'sint32 a = 1;', 'FIELD_SCALAR_KIND_CHANGED M.a'],
    ['map<string, float> a = 1;', 'map<string, double> a = 1;', 'FIELD_SCALAR_KIND_CHANGED M.a'],
    ['string a = 1;', 'N a = 1;', 'FIELD_KIND_CHANGED M.a'],
    ['M a = 1;', 'N a = 1;', 'FIELD_NAMED_TYPE_CHANGED M.a'],
    ['repeated int32 a = 1;', 'int32 a = 1;', 'FIELD_NUMERIC_LABEL_CHANGED M.a'],
    ['message I {}', '', 'MESSAGE_REMOVED M.I'],
    ['', 'required int32 a = 1;', 'REQUIRED_FIELD_ADDED M.a'],
    ['required int32 a = 1;', '', 'REQUIRED_FIELD_REMOVED M.a'],
    ['oneof o { N a = 1; N b = 2; }', 'oneof p { N a = 1; }', 'ONEOF_FIELD_REMOVED M.b'],
    ['N a = 1; N b = 2;', 'oneof o { N a = 1; N b = 2; }', 'MULTIPLE_FIELDS_MOVED_TO_ONEOF M.b'],
    ['N a = 1; oneof o { N b = 2; }', 'oneof o { N a = 1; N b = 2; }', 'FIELD_MOVED_TO_EXISTING_ONEOF M.a'],
  ])
    assert.equal(problems(file(before), file(after)), expected, after)
  assert.equal(problems(parse('package a;'), parse('package b;')), 'PACKAGE_CHANGED package')
  const importing = (type) =>
    parse(proto3('import "i"; message M { I i = 1; }'), 'i', proto3(`message I { ${type} a = 1; }`))
  assert.equal(problems(importing('bool'), importing('string')), 'FIELD_SCALAR_KIND_CHANGED I.a')
})

test("records and their JSON equal those of Google's library", () => {
  for (const sample of [order, legacy]) {
    const schema = parse(sample.text)
    const record = Buffer.from(sample.record, 'base64')
    assert.deepEqual(JSON.parse(schema.decodeBare(record)), sample.json)
    assert.equal(hex(schema.encode(JSON.stringify(sample.json))), hex(record))
    for (const name of schema.messages()) schema.encode(schema.example(name), 1, name)
  }
})

test('indexes name the message, and a record without them is the first one', () => {
  const schema = parse(order.descriptor)
  assert.deepEqual(schema.messages(), ['shop.Order', 'shop.Order.Note', 'shop.Order.Line'])
  assert.equal(hex(schema.encode('{}', 7)), '000000000700')
  for (const name of ['shop.Order.Line', 'Order.Line', 'Line'])
    assert.equal(hex(schema.encode('{"count":1}', 7, name)), '00000000070400040802')
  assert.equal(schema.decode(bytes('0000000007 040004 0802')), '{"count":1}')
  assert.equal(schema.decode(bytes('0000000007 040002 0802')), '{"count":1}', 'counted without the map')
  assert.match(schema.decode(bytes('0000000007 0802')), /^{"orderId":"2"/)
  assert.throws(() => schema.decode(bytes('0000000007 0202')), /no message at/)
  assert.throws(() => schema.encode('{}', 7, 'Nope'), /It has shop.Order, /)
})

test('unknown fields and an unknown Any are shown, and written again', () => {
  const schema = parse(proto3('import "google/protobuf/any.proto"; message M { google.protobuf.Any a = 1; }'))
  const record = Buffer.concat([field(1, field(1, 'x/Other'), field(2, [8, 1])), bytes('1005')])
  const json = '{"a":{"@type":"x/Other","@unknown":"CAE="},"@unknown":"EAU="}'
  assert.equal(schema.decodeBare(record), json)
  assert.equal(hex(schema.encode(json)), hex(record))
})

test('a field that occurs twice is merged, and the last of a oneof counts', () => {
  const schema = parse(proto3('message M { oneof o { M m = 1; int32 n = 2; } repeated int32 r = 3; }'))
  assert.equal(schema.decodeBare(bytes('0a021801 1001 0a021802 0a031a0103')), '{"m":{"r":[2,3]},"r":[]}')
})

test('what does not fit is refused with its place, and no number is rounded', () => {
  const schema = parse(order.text)
  assert.match(schema.decodeBare(schema.encode('{"order_id":9007199254740993}')), /"9007199254740993"/)
  for (const [json, reason] of Object.entries({
    '{"account":18446744073709551616}': /Order.account: .* valid uint64/,
    '{"orderId":9007199254740993.0}': /valid int64/,
    '{"weights":[1e39]}': /valid float/,
    '{"weights":[1e-50]}': /valid float/,
    '{"weights":[16777217]}': /valid float/,
    '{"score":"9007199254740993"}': /valid double/,
    '{"tags":{"id":9007199254740993}}': /valid double/,
    '{"orderId":"1.5"}': /valid int64/,
    '{"orderId":""}': /valid int64/,
    '{"states":["1"]}': /valid shop.State/,
    '{"states":[4294967297]}': /valid shop.State/,
    '{"took":"0.0000000001s"}': /expected a duration/,
    '{"parts":[{"nope":1}]}': /Order.parts: there is no field "nope"/,
    '{"card":"","account":1}': /only one of/,
    '{"at":"2030-01-31T12:00:00"}': /expected a time/,
  }))
    assert.throws(() => schema.encode(json), reason)
  assert.throws(() => parse(legacy.text).encode('{}'), /required field id/)
  assert.throws(() => schema.decodeBare(field(8, field(3, [255]))), /Order.parts.card: the string is not UTF-8/)
  assert.throws(() => schema.decodeBare(field(1, 'x')), /another type than int64/)
})

test('without a schema, fields are shown by number', () => {
  const record = Buffer.concat([
    bytes('0000000007 00 088180808080808010 0801 250000803f'),
    field(2, field(1, 'tea')),
    field(3, [255]),
  ])
  assert.equal(readable(record), '{"1":[9007199254740993,1],"2":{"1":"tea"},"3":"/w==","4":"0x3f800000"}')
})
