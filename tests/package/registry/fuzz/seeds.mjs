// Valid schemas with a value each, and more tokens of their languages.
import { legacy, order, proto3 } from '../protobuf/samples.mjs'

export const record = (name, types) => ({
  type: 'record',
  name,
  fields: Object.entries(types).map(([name, type]) => ({ name, type })),
})
const sample = (schema, value) => ({ text: JSON.stringify(schema), json: JSON.stringify(value) })
const quoted = (words) => words.split(' ').map((word) => `"${word}"`)
const decimal = { logicalType: 'decimal', precision: 9, scale: 2 }

export const EDGES =
  String.raw`0 1 -1 -0.0 0.5 127 19000 536870911 2147483647 -2147483648 4294967296 9223372036854775807
  -9223372036854775808 18446744073709551616 1e38 1e308 1e999999999 1e-999999999 null true [] {} "" "." "é" "😀" "\u0000"
  "\ud800" "\u00ff" "NaN" "9999-12-31T23:59:60Z" "-9223372036854775808s"`.split(/\s+/)

export const SEEDS = {
  AVRO: {
    words: quoted(
      'null boolean int long float double bytes string fixed error uuid date duration big-decimal time-micros default aliases namespace a.B',
    ),
    samples: [
      sample(
        record('a.Node', {
          id: 'long',
          next: ['null', 'Node'],
          tags: { type: 'map', values: { type: 'array', items: ['int', 'double', 'string', 'bytes'] } },
          size: { type: 'enum', name: 'Size', symbols: ['S', 'L'], default: 'S' },
        }),
        { id: 7, next: { id: -1, next: null, tags: {}, size: 'S' }, tags: { a: [1, 2.5, { bytes: 'ÿ' }] }, size: 'L' },
      ),
      sample(
        record('Logical', {
          price: { type: 'bytes', ...decimal },
          tax: { type: 'fixed', name: 'Tax', size: 4, ...decimal },
          at: { type: 'long', logicalType: 'timestamp-millis' },
          ratio: 'float',
        }),
        { price: -12.34, tax: 0.5, at: 1700000000000, ratio: 0.1 },
      ),
      sample(
        {
          type: 'record',
          name: 'Defaults',
          namespace: 'a',
          aliases: ['Node'],
          fields: [
            {
              name: 'one',
              aliases: ['id'],
              type: [record('B', { x: 'boolean' }), record('C', { x: 'int' }), { type: 'map', values: 'int' }],
              default: { x: true },
            },
            { name: 'many', type: { type: 'array', items: 'Defaults' }, default: [] },
            { name: 'key', type: { type: 'fixed', name: 'Key', size: 2 }, default: 'ab' },
          ],
        },
        { one: { 'a.C': { x: 1 } }, many: [{}] },
      ),
    ],
  },
  JSON: {
    words: quoted(
      '# #/$defs #/properties/id $ref $id allOf anyOf oneOf not if const enum items prefixItems patternProperties dependencies minItems minLength exclusiveMinimum number boolean',
    ),
    samples: [
      sample(
        {
          type: 'object',
          properties: {
            id: { type: 'integer', minimum: 1, multipleOf: 2 },
            next: { $ref: '#' },
            tags: { type: 'array', items: { $ref: '#/$defs/tag' }, maxItems: 3 },
          },
          required: ['id'],
          additionalProperties: false,
          $defs: { tag: { type: ['string', 'null'], maxLength: 5, pattern: '^a' } },
        },
        { id: 2, next: { id: 4 }, tags: ['a\n', null] },
      ),
      sample(
        {
          oneOf: [
            { enum: [1, 'a'] },
            { allOf: [{ type: 'array', items: [{ $ref: '#' }, true] }, { not: { const: [] } }] },
          ],
        },
        [1, { a: 0.5 }],
      ),
    ],
  },
  PROTOBUF: {
    words:
      'optional required repeated group map_entry packed default weak double bytes fixed64 nan max /* // # "@unknown" "@type" "proto2" "TYPE_GROUP" "LABEL_REQUIRED"'.split(
        ' ',
      ),
    samples: [
      ...[order, legacy].map((it) => ({ ...it, json: JSON.stringify(it.json) })),
      {
        text: proto3(
          'message M { repeated AEntry a = 1; message AEntry { option map_entry = true; sint64 key = 1; M value = 2; } oneof o { E e = 2; double d = 3; } } enum E { Z = 0; }',
        ),
        json: '{"a":{"-1":{"e":"Z"}},"d":0.5}',
      },
    ],
  },
}
