// Avro's schemas and records. tests/clients/registry/avro compares them with Java's.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { randomPair } from '../../support/registry/avro-pairs.mjs'
import { schemaFormat, unlessRefused } from '../../support/registry/schema-format.mjs'
import { seeded } from '../../support/seeded.mjs'

const { parse, parseText, problems, ids } = schemaFormat('AVRO')
const record = (name, types = {}, ...more) => ({
  type: 'record',
  name,
  fields: [...Object.entries(types).map(([name, type]) => ({ name, type })), ...more],
})
const array = (items) => ({ type: 'array', items })
const color = (...symbols) => ({ type: 'enum', name: 'Color', symbols })
const fixed = (size) => ({ type: 'fixed', name: 'F', size })
const money = { type: 'bytes', logicalType: 'decimal', precision: 30, scale: 2 }
const list = record('List', { next: ['null', 'List'] })
const decode = (schema, hex) => parse(schema).decodeBare(Buffer.from(hex, 'hex'))
const encode = (schema, json) => Buffer.from(parse(schema).encode(json)).toString('hex')

test('the spellings of one schema have one id', () => {
  const order = record(
    'shop.Order',
    { a: 'string', b: color('A'), c: 'Color' },
    { name: 'd', type: 'float', default: 0 },
  )
  const spelled = `/* License */ {"namespace": "shop", "name": "Order", "type": "record", "fields": [
    {"type": {"type": "string"}, "name": "a"}, {"name": "b", "type": {"type": "enum", "name": "shop.Color", "symbols": ["A"]}},
    {"name": "c", "type": "shop.Color", "order": "ascending"}, {"name": "d", "type": "float", "default": 0.0}]}`
  const others = [spelled.replace('0.0', '1'), JSON.stringify({ ...order, doc: 'http://"x"' })]
  assert.deepEqual(ids(JSON.stringify(order), spelled, ...others, '"int"', '{"type": "int"}'), [1, 1, 2, 3, 4, 4])
  assert.deepEqual(ids('{"type":"int","doc":"café"}', '{"type":"int","doc":"caf\\u00e9"}'), [1, 1])
})

test('schemas from Java are accepted, and invalid ones say why', () => {
  parse(record('my-db.Größe', { größe: { ...array('int'), logicalType: 'date' } }))
  parse({
    ...record('R', {}, { name: 'a', type: 'string', default: null, aliases: ['b'] }, { name: 'b', type: 'int' }),
    type: 'error',
  })
  const imports = { a: record('x.A', { c: color('A') }), b: record('x.B', { a: 'A', c: color('A') }) }
  assert.equal(parse(['x.B', 'x.A'], imports).example(), '{"x.B":{"a":{"c":"A"},"c":"A"}}')
  assert.throws(() => parse(record('R', { a: 'strng' })), /"strng" is not defined before its first use/)
  assert.throws(() => parse(record('R', { 'a-b': 'int' })), /field name "a-b"/)
  assert.throws(() => parse(record('R', { a: color('A'), b: color('B') })), /Color is defined twice/)
  assert.throws(() => parse(['int', 'int']), /duplicate/)
  assert.throws(() => parseText('{"type":'), /not JSON/)
  assert.throws(() => parseText('['.repeat(50_000) + ']'.repeat(50_000)), /nested more than 100/)
})

test('an incompatible change names its field', () => {
  const order = (...fields) => record('Order', { customer: ['null', record('Customer', {}, ...fields)] })
  const email = { name: 'email', type: 'string' }
  for (const [reader, writer, expected] of [
    [order(email), order(), 'READER_FIELD_MISSING_DEFAULT_VALUE Order.customer.email'],
    [order({ ...email, default: '' }), order(), ''],
    [order({ name: 'mail', type: 'bytes', aliases: ['email'] }), order(email), ''],
    [record('R', { a: array('int') }), record('R', { a: array('long') }), 'TYPE_MISMATCH R.a[]'],
    [['null', 'double'], 'long', ''],
    [['null', 'int'], ['int', 'string'], 'MISSING_UNION_BRANCH'],
    [[record('a.R', { a: 'int' }), record('b.R'), record('c.R', { a: 'int' })], record('R'), ''],
    [color('A'), color('A', 'B'), 'MISSING_ENUM_SYMBOLS Color'],
    [{ ...color('A'), default: 'A' }, color('A', 'B'), ''],
    [fixed(1), fixed(2), 'FIXED_SIZE_MISMATCH F'],
    [record('New'), record('Old'), 'NAME_MISMATCH New'],
    [{ ...record('New'), aliases: ['Old'] }, record('Old'), ''],
    [list, list, ''],
  ])
    assert.equal(problems(reader, writer), expected)
  assert.equal(problems('F', 'F', { F: fixed(1) }, { F: fixed(2) }), 'FIXED_SIZE_MISMATCH F')
})

test('records keep their order, digits and branches', () => {
  for (const [schema, hex, json, ...typed] of [
    [record('R', { z: 'int' }, { name: 'a', type: 'int', default: 2 }), '0204', '{"z":1,"a":2}', ' { "z": 1.0 }\n'],
    ['long', 'feffffffffffffffff01', '9223372036854775807'],
    ['float', 'cdcccc3d', '0.1'],
    ['float', '00000080', '-0.0'],
    [array('float'), '040000c07f000080ff00', '["NaN","-Infinity"]'],
    [array('string'), '0c0222025c020a027f04c28504c2a900', '["\\"","\\\\","\\n","\\u007f","\\u0085","©"]'],
    ['float', '7684df50', '30000000000.0', '30000000000', '30000001024'],
    [money, '04303a', '123.46', '"\\u0030\\u003a"'],
    [money, '0404d2', '12.34', '"\\u0004Ò"'],
    [{ ...money, precision: 2 }, '040a22', '"\\u000a\\u0022"'],
    [money, '02fb', '-0.05', '-5e-2', '"û"'],
    [money, '12010000000000000001', '184467440737095516.17'],
    [{ ...money, ...fixed(3), precision: 6 }, 'ffff9c', '-1.00', '-1'],
    ['bytes', '06611bff', '"a\\u001b\\u00ff"'],
    [['null', 'string'], '020278', '"x"', '{"string": "x"}'],
    [['null', money], '02043039', '123.45', '{"bytes":"\\u0030\\u0039"}', '"\\u0030\\u0039"'],
    [['null', 'float'], '020000807f', '{"float":"Infinity"}', '"Infinity"'],
    [['null', { type: 'int', logicalType: 'date' }], '02c0b802', '20000', '{"int":20000}'],
    [['int', 'long'], '0202', '{"long":1}'],
    [['bytes', 'string'], '0204c3a9', '{"string":"é"}', '"é"'],
    [['float', 'string'], '000000807f', '{"float":"Infinity"}'],
    [['int', { type: 'map', values: 'int' }], '020206696e740200', '{"map":{"int":1}}'],
    [[record('A', { a: 'int' }), record('B', { b: 'int' })], '0202', '{"B":{"b":1}}', '{"b":1}'],
  ]) {
    assert.equal(decode(schema, hex), json)
    for (const text of [json, ...typed]) assert.equal(encode(schema, text), hex)
  }
})

test("after an id, a value of the schema bytes has no length, as in Confluent's clients", () => {
  const schema = parse('bytes')
  for (const text of ['', 'a', 'a'.repeat(200)]) {
    const framed = Buffer.from(`\0\0\0\0\x07${text}`)
    assert.equal(schema.decode(framed), `"${text}"`)
    assert.deepEqual(Buffer.from(schema.encode(`"${text}"`, 7)), framed)
  }
})

test('a value that does not fit names its field', () => {
  const order = record('Order', { lines: array(['null', record('Line', { price: money })]) })
  const line = (json) => () => encode(order, `{"lines":[null,${json}]}`)
  assert.throws(line('{}'), /Order.lines\[1\].price is missing/)
  assert.throws(line('{"prize":1}'), /prize is an unknown field. The fields are: price/)
  assert.throws(line('{"price":1.234}'), /price must be a decimal .* 2 after it/)
  assert.throws(line('{"price":1e2000000000}'), /price must be a decimal/)
  assert.throws(line('{"price":"1.23"}'), /without quotes/)
  assert.throws(line('{"price":"$1,234.50"}'), /without quotes/)
  assert.throws(() => encode(['null', money], '"1.23"'), /without quotes/)
  assert.throws(line('7'), /must be of the type \[null, Line\], but is 7/)
  assert.throws(() => encode('int', '2147483648'), /of the type int/)
  assert.throws(() => encode([record('Created'), record('Deleted')], '{}'), /fits both Created and Deleted/)
  assert.throws(() => decode(order, '020208'), /Order.lines\[0\].price needs more bytes/)
  assert.throws(() => decode('int', '0202'), /ends after 1 of the 2 bytes/)
})

test('text never becomes another number', () => {
  const texts = ['(12.50)', 'null', '-', 'N/A', '12.50\n', '\t1', '£5', '½', '12\u00a0500']
  const fixedMoney = { ...money, ...fixed(4), precision: 9 }
  for (const json of [...texts.map((text) => JSON.stringify(text)), '"\\u00a35"'])
    for (const schema of [money, fixedMoney, ['null', money], ['long', money]])
      assert.throws(() => encode(schema, json), /must be/, json)
  assert.throws(() => encode(['null', money], '{"bytes":"12.50 EUR"}'), /without quotes/)
  assert.throws(() => encode({ type: 'bytes', logicalType: 'big-decimal' }, '"12.50"'), /escapes/)
  const duration = { ...fixed(12), logicalType: 'duration' }
  assert.throws(() => encode(duration, '"P1Y2M3DT4H5M"'), /escapes/)
  assert.equal(encode(duration, decode(duration, '41'.repeat(12))), '41'.repeat(12))
  const priced = (fallback) => record('R', {}, { name: 'price', type: money, default: fallback })
  assert.throws(() => encode(priced('0.00'), '{}'), /price is missing, and its default "0.00" is invalid/)
  assert.equal(encode(priced('\0'), '{}'), '0200')
  for (const [schema, json] of [
    ['float', '16777217'],
    ['float', '1e-50'],
    ['double', '1e-400'],
    [['int', 'double'], '9007199254740993'],
    ['long', '9223372036854775808'],
    ['long', '1.0000000000000000001'],
    [{ type: 'int', logicalType: 'date' }, '"2030-01-31"'],
  ])
    assert.throws(() => encode(schema, json), /must be of the type/, String(json))
})

test('a default that does not fit its type fills in no field', () => {
  const added = (type, fallback) => problems(record('R', {}, { name: 'a', type, default: fallback }), record('R'))
  const point = record('Point', { x: 'int' }, { name: 'y', type: 'int', default: 0 })
  for (const [type, valid, invalid] of [
    ['string', '', null],
    ['int', 1, 2 ** 31],
    ['long', 0, '0'],
    ['double', '1.5', 'none'],
    ['float', 'NaN', true],
    [money, '\0', 0],
    [fixed(2), '', null],
    [color('A'), 'A', 'B'],
    [['null', 'string'], 'a', 1],
    [array('int'), [1], [1, 'a']],
    [{ type: 'map', values: 'int' }, {}, []],
    [point, { x: 1 }, { y: 1 }],
  ])
    assert.deepEqual([added(type, valid), added(type, invalid)], ['', 'READER_FIELD_MISSING_DEFAULT_VALUE R.a'])
})

test('small inputs cannot take much time or memory', { timeout: 60_000 }, () => {
  assert.throws(() => decode(array('null'), 'feffffff0f00'), /longer than/)
  assert.throws(() => decode(list, '02'.repeat(10_000)), /nested more than 100/)
  assert.throws(() => encode(list, `${'{"next":'.repeat(1000)}null${'}'.repeat(1000)}`), /nested more than 100/)
  assert.throws(() => encode(record('R', {}, { name: 'r', type: 'R', default: {} }), '{}'), /default \{\} is invalid/)
  assert.throws(() => decode(fixed(2e9), '00'), /needs more bytes/)
  assert.equal(parse({ ...money, ...fixed(2e9) }).example(), 'null')
  assert.equal(decode({ ...money, precision: 2e9, scale: 2e9 }, '0261'), '"a"')
  const either = record('A', { x: ['A', record('B', { x: ['A', 'B'] })] })
  assert.throws(() => encode(either, `${'{"x":'.repeat(60)}1${'}'.repeat(60)}`), /too complex/)
  const doubling = (length) =>
    Object.fromEntries(
      Array.from({ length }, (_, n) => [n, record(`R${n}`, n ? { a: `R${n - 1}`, b: `R${n - 1}` } : {})]),
    )
  assert.throws(() => parse('R59', doubling(60)).decodeBare(new Uint8Array()), /longer than/)
  assert.equal(parse('R59', doubling(60)).example(), 'null')
  assert.equal(problems('R59', 'R59', doubling(60), doubling(60)), '')
  assert.throws(() => problems('R499', 'R499', doubling(500), doubling(500)), /too deeply/)
})

test('damaged schemas and records are refused, or survive a round trip', () => {
  const below = seeded(1)
  const odd = [null, -1, 1e30, '', '.', '..a', 'é.T', 'T', 'record', 'fixed', 'tabmq.Schemas', [], {}, [[]]]
  const damaged = (value) =>
    JSON.stringify(value, (_, part) => (below(40) ? part : structuredClone(odd[below(odd.length)])))
  let decoded = 0
  for (let seed = 0; seed < 300; seed++) {
    const [source] = randomPair(seed)
    unlessRefused(() => parseText(damaged(source)).example())
    const schema = unlessRefused(() => parse(source))
    if (!schema) continue
    const bytes = schema.encode(schema.example())
    unlessRefused(() => schema.encode(damaged(JSON.parse(schema.example()))))
    for (let round = 0; round < 10; round++) {
      const json = unlessRefused(() => schema.decodeBare(bytes.map((byte) => (below(6) ? byte : below(256)))))
      if (json === undefined) continue
      assert.deepEqual(JSON.parse(schema.decodeBare(schema.encode(json))), JSON.parse(json))
      decoded++
    }
  }
  assert.ok(decoded > 500)
})
