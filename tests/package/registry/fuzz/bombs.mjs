// Inputs that are made to cost the most. Each gives a schema, and may add a record, JSON or imports.
import { field, order, proto3, varint } from '../protobuf/samples.mjs'
import { record } from './seeds.mjs'

const range = (count, make) => Array.from({ length: count }, (_, i) => make(i))
const times = (count, make) => range(count, make).join('')
const nest = (count, open, core, close) => open.repeat(count) + core + close.repeat(count)
const wrap = (count, inner, outer) => range(count, (i) => i).reduce(outer, inner)
const filled = (size, pattern) => Buffer.alloc(size, Buffer.from(pattern))
const keyed = (count, make) => Object.fromEntries(range(count, (i) => [`k${i}`, make(i)]))
const text = (schema) => JSON.stringify(schema)
const array = (items) => ({ type: 'array', items })
const list = (count, item) => `[${`${item},`.repeat(count)}${item}]`

const TREE = proto3('message M { repeated M m = 1; repeated double d = 2; }')
const OPTION = `${TREE} import "google/protobuf/descriptor.proto"; extend google.protobuf.FileOptions { repeated M o = 5000; }`
const LONG = 'é'.repeat(2e4) + 'e'.repeat(5e4)
const LINKED = text(record('L', { n: ['null', 'L'] }))
const DECIMAL = text({ type: 'bytes', logicalType: 'decimal', precision: 2e9, scale: 1e9 })

/** Those that are refused early, or are quick. */
export const QUICK = {
  AVRO: {
    'nested arrays': () => ({ text: nest(20_000, '{"type":"array","items":', '"int"', '}') }),
    'a deep value': () => ({ text: LINKED, record: filled(1e5, [2]), json: nest(1e4, '{"n":', 'null', '}') }),
    'a record in itself': () => ({ text: text(record('R', { r: 'R' })), record: Buffer.alloc(0) }),
    'a false length': () => ({ text: '"bytes"', record: Buffer.from(varint(2 ** 31)) }),
    'a huge fixed': () => ({
      text: text({ type: 'fixed', name: 'F', size: 2e9, logicalType: 'decimal', precision: 4 }),
      json: '1',
    }),
    'a huge scale': () => ({ text: DECIMAL, record: Buffer.from([2, 1]), json: '1e999999999' }),
  },
  JSON: {
    'deep nesting': () => ({ text: nest(50_000, '{"not":', '{}', '}') }),
    'a deep value': () => ({ text: '{}', record: filled(1e5, '['), json: nest(1e5, '[', '', ']') }),
    'a reference to itself': () => ({ text: '{"allOf":[{"$ref":"#"},{"$ref":"#"}],"type":"string"}' }),
  },
  PROTOBUF: {
    'nested messages': () => ({ text: nest(50_000, 'message M{', '', '}') }),
    'a nested option': () => ({ text: `${OPTION} option (o) = {${nest(1e5, 'm<', '', '>')}};` }),
    'a nested descriptor': () => ({
      text: field(
        4,
        wrap(500, [], (inner) => field(3, field(1, 'M'), inner)),
      ).toString('base64'),
    }),
    'empty messages': () => ({ text: times(60_000, (i) => `message M${i}{}`) }),
    'a long target': () => ({ text: proto3(`extend ${'M'.repeat(5e5)} {${'M a=1;'.repeat(20_000)}}`) }),
    'shared options': () => ({
      text: `message M { extensions ${'1,'.repeat(20_000)} 1 to 2 [a="${'x'.repeat(5e5)}"]; }`,
    }),
    'long strings and comments': () => ({
      text: `${' '.repeat(5e4)}/*${LONG}*/ //${LONG}\noption go_package = "${LONG}";`,
    }),
    'a long string in an option': () => ({
      text: `import "confluent/meta.proto"; option (confluent.file_meta) = { doc: "${LONG}" };`,
    }),
    'long words and numbers': () => ({
      text: ['a', '1', '0', '0x', '1.', '1e'].map((start) => start + '1'.repeat(5e4)).join(' '),
    }),
    'nested groups': () => ({ text: TREE, record: filled(1e5, [27]), json: nest(1e4, '{"m":[', '', ']}') }),
    'nested Any': () => ({
      text: order.text,
      record: wrap(500, [], (inner) => field(9, field(1, '/shop.Order'), field(2, inner))),
    }),
    'public imports': () => ({
      text: 'import "40";',
      imports: range(41, (i) => [`${i}`, `;${times(i, (j) => `import public "${j}";`)}`]).flat(),
    }),
  },
}

/** Those that run up to a limit. */
export const SLOW = {
  AVRO: {
    'endless nulls': () => ({
      text: text(array('null')),
      record: Buffer.from([...varint(2 ** 50), 0]),
      json: list(3e6, 'null'),
    }),
    'doubling records': () => ({
      text: text(
        record(
          'R',
          keyed(60, (i) => record(`R${i}`, i ? { a: `R${i - 1}`, b: `R${i - 1}` } : {})),
        ),
      ),
      record: Buffer.alloc(0),
    }),
    'doubling defaults': () => ({
      text: text(
        range(60, (i) => ({
          type: 'record',
          name: `R${i}`,
          fields: range(i && 2, (j) => ({ name: `f${j}`, type: `R${i - 1}`, default: {} })),
        })),
      ),
      json: '{"R59":{}}',
    }),
    'a chain of names': () => ({
      text: text(range(8000, (i) => record(`R${i}`, { a: i ? `R${i - 1}` : 'string' }))),
      json: '{"a":1}',
    }),
    'a long namespace': () => ({
      text: text(
        record(
          `${'n'.repeat(4e5)}.R`,
          keyed(15_000, () => 'R'),
        ),
      ),
    }),
    'a wide record deep inside': () => ({
      text: text(
        wrap(
          30,
          record(
            'W',
            keyed(28_000, () => 'string'),
          ),
          (inner, i) => record(`R${i}`, { a: inner }),
        ),
      ),
    }),
    'ambiguous unions': () => ({
      text: text(record('A', { n: ['A', record('B', { n: ['A', 'B'] })] })),
      json: nest(45, '{"n":', '1', '}'),
    }),
    'a long decimal': () => ({
      text: DECIMAL,
      record: Buffer.concat([Buffer.from(varint(2e6)), filled(1e6, [7])]),
      json: '7'.repeat(1e6),
    }),
  },
  JSON: {
    'doubling references': () => ({
      text: text({
        $ref: '#/$defs/k40',
        $defs: keyed(41, (i) => (i ? { anyOf: range(2, () => ({ $ref: `#/$defs/k${i - 1}` })) } : { type: 'string' })),
      }),
    }),
    'a chain of references': () => ({
      text: text({
        $ref: '#/$defs/k20000',
        $defs: keyed(20_001, (i) => (i ? { $ref: `#/$defs/k${i - 1}` } : { type: 'string' })),
      }),
    }),
    'many branches': () => ({ text: text({ oneOf: range(25_000, (i) => ({ type: 'string', const: i })) }) }),
    'a long enum': () => ({ text: text({ enum: [...range(1e5, (i) => i), 'string'] }) }),
    'many objects': () => ({ text: '{}', json: list(2e6, '{"a":1}') }),
  },
  PROTOBUF: {
    'many fields': () => ({
      text: proto3(`message M { repeated M m = 1; ${times(18_000, (i) => `optional string f${i} = ${i + 2};`)} }`),
      record: filled(1e6, [10, 0]),
    }),
    'many options': () => ({ text: OPTION + 'option (o) = {};'.repeat(14_000) }),
    'many errors': () => ({
      text: proto3(nest(30, `message ${'M'.repeat(15)} {`, 'map<bool,N> a=1;'.repeat(9900), '}')),
    }),
    'many syntax errors': () => ({ text: 'enum 1a'.repeat(1e5) }),
    'a long package': () => ({ text: `package ${'a.'.repeat(5e5)}a;` }),
    'long floats': () => ({ text: `${OPTION} option (o) = {${'1e308 '.repeat(3e4)}};` }),
    'an empty descriptor': () => ({ text: filled(7e5, [34, 0]).toString('base64') }),
    'a megabyte of empty records': () => ({
      text: TREE,
      record: filled(1e6, [10, 0]),
      json: `{"m":${list(15e4, '{"m":[]}')}}`,
    }),
    'many defaults': () => ({
      text: order.text,
      record: filled(2e6, [66, 0]),
      json: `{"states":${list(1.5e6, '-1')}}`,
    }),
  },
}
