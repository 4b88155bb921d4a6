// Schemas of the type JSON: which are valid, and which changes are compatible.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { schemaFormat, unlessRefused } from '../../support/registry/schema-format.mjs'
import { seeded } from '../../support/seeded.mjs'

const { parse, parseText, problems, ids } = schemaFormat('JSON')
const [string, integer, number] = ['string', 'integer', 'number'].map((type) => ({ type }))
const open = (properties, more = {}) => ({ type: 'object', properties, ...more })
const closed = (properties, more = {}) => open(properties, { additionalProperties: false, ...more })
const tree = (leaf) => open({ next: { $ref: '#' }, a: { $ref: '#/$defs/a%20b' } }, { $defs: { 'a b': leaf } })

test('a text must be a schema, and a record must be JSON', () => {
  assert.throws(() => parse({ type: 'record' }), /"record" is not a valid value for "type"/)
  assert.throws(() => parse(open({ a: 'string' })), /must be an object or a boolean/)
  assert.throws(() => parse({ minLength: -1 }), /minLength/)
  assert.throws(() => parse({ $ref: 'other.json' }), /other.json" is in neither/)
  assert.throws(() => parse({ anyOf: [{ $ref: '#' }] }), /leads to itself/)
  assert.throws(() => parseText(`${'{"not":'.repeat(5000)}{}${'}'.repeat(5000)}`), /nested more than 100/)
  assert.deepEqual(ids('{"title":"a","minimum":1}', '{ "minimum": 1.0, "title": "a" }', '{"minimum":1}'), [1, 1, 2])
  const schema = parse(tree(string))
  assert.equal(schema.example(), '{"a":""}')
  assert.equal(
    schema.decodeBare(schema.encode('{ "z": 12345678901234567890.10,\n"a": "\\" x" }')),
    '{"z":12345678901234567890.10,"a":"\\" x"}',
  )
  assert.throws(() => schema.decodeBare(Buffer.from('1 2')), /not JSON/)
})

test('a wider schema reads a narrower one, but not the reverse', () => {
  const event = (kind, a) => closed({ kind: { const: kind }, a })
  for (const [wide, narrow, expected] of [
    [number, integer, 'TYPE_NARROWED $'],
    [{ maxLength: 9 }, { maxLength: 5 }, 'MAX_LENGTH_DECREASED $'],
    [string, { ...string, pattern: '^a' }, 'PATTERN_ADDED $'],
    [{ minimum: 0 }, { minimum: 0, exclusiveMinimum: true }, 'EXCLUSIVE_MINIMUM_ADDED $'],
    [{ multipleOf: 0.1 }, { multipleOf: 0.3 }, 'MULTIPLE_OF_CHANGED $'],
    [{ enum: ['a', 1] }, { const: 'a' }, 'ENUM_ARRAY_NARROWED $'],
    [open({}), open({ a: string }), 'PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL $.a'],
    [closed({ a: string }), closed({}), 'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL $.a'],
    [open({}), closed({}), 'ADDITIONAL_PROPERTIES_REMOVED $.*'],
    [closed({}, { patternProperties: { '^s': string } }), closed({ s1: string }), 'ADDITIONAL_PROPERTIES_REMOVED $.^s'],
    [open({ a: string }), open({ a: string }, { required: ['a'] }), 'REQUIRED_ATTRIBUTE_ADDED $.a'],
    [{}, { dependencies: { a: ['b'] } }, 'DEPENDENCY_ARRAY_EXTENDED $.b'],
    [{ items: number }, { items: integer }, 'TYPE_NARROWED $[]'],
    [{ items: [string] }, { prefixItems: [string, string] }, 'ITEM_ADDED_TO_OPEN_CONTENT_MODEL $[]'],
    [{ oneOf: [string, number] }, { type: ['string', 'integer'] }, 'TYPE_NARROWED $'],
    [
      { oneOf: [event(1, string), event(2, number)] },
      { oneOf: [event(1, string), event(2, integer)] },
      'TYPE_NARROWED $.a',
    ],
    [{ allOf: [string] }, { allOf: [string, { minLength: 1 }] }, 'MIN_LENGTH_ADDED $'],
    [tree(number), tree(integer), 'TYPE_NARROWED $.a'],
    [{ not: string }, { not: string, if: number, then: integer }, 'UNSUPPORTED_CHANGE $'],
    [{}, { $ref: 'https://example.com/a.json' }, 'UNSUPPORTED_CHANGE $'],
  ])
    assert.deepEqual([problems(wide, narrow), problems(narrow, wide)], ['', expected])
  assert.equal(problems(closed({ a: { ...string, default: '' } }, { required: ['a'], title: 'A' }), closed({})), '')
})

test('patterns with lookaheads and Unicode classes let a property be added', () => {
  const added = (pattern, name, type) => {
    const patternProperties = { [pattern]: string }
    return problems(closed({ [name]: type }, { patternProperties }), closed({}, { patternProperties }))
  }
  for (const [pattern, matching, other] of [
    ['^x-\\p{L}+$', 'x-größe', 'x-1'],
    ['^[\\p{Lu}-]\\P{N}$', '-a', 'A1'],
    ['^(?!eo:)', 'x', 'eo:snow'],
    ['^(?!(a|[)])$)(?=.{2})[a-z]|^1', '1', 'b'],
  ])
    assert.deepEqual(
      [added(pattern, matching, integer), added(pattern, other, integer)],
      [`TYPE_CHANGED $.${matching}`, ''],
    )
  // This one cannot be evaluated, so the change must be safe whether it matches or not.
  assert.deepEqual([added('(a)\\1', 'aa', string), added('(a)\\1', 'aa', integer)], ['', 'TYPE_CHANGED $.aa'])
})

test('a change behind a reference is found', () => {
  const order = open({ customer: { $ref: 'customer.json' } }, { $id: 'http://example.com/order.json' })
  const imports = (id) => ({
    'types.json': { definitions: { id } },
    'http://example.com/customer.json': open({ id: { $ref: './types.json#/definitions/id' } }),
  })
  assert.equal(problems(order, order, imports(string), imports(integer)), 'TYPE_CHANGED $.customer.id')
  const not = { not: { $ref: 'a' } }
  assert.equal(problems(not, not, { a: number }, { a: integer }), 'UNSUPPORTED_CHANGE $')
})

test('a union of many events or constants can grow', () => {
  const event = (n) => closed(Object.fromEntries([...'abcdefghijklmnopqrst'].map((name) => [name + n, string])))
  const union = (length, make) => ({ oneOf: Array.from({ length }, (_, n) => make(n)) })
  const code = (n) => ({ const: n })
  assert.equal(problems(union(81, event), union(80, event)), '')
  assert.equal(problems(union(251, code), union(250, code)), '')
  assert.equal(problems(union(250, code), union(251, code)), 'ENUM_ARRAY_NARROWED $')
})

test('a comparison is bounded', { timeout: 60_000 }, () => {
  const unions = { allOf: Array(60).fill({ anyOf: [{ minimum: 1 }, { minimum: 2 }] }) }
  assert.equal(problems({ ...unions, title: 'A' }, unions), '')
  assert.throws(() => problems({ minimum: 0 }, unions), /too complex/)
  const chain = (last) => ({
    $ref: '#/all/0',
    all: [...Array.from({ length: 200 }, (_, n) => open({ a: { $ref: `#/all/${n + 1}` } })), last],
  })
  assert.throws(() => problems(chain(number), chain(integer)), /too deeply/)
})

test('a compatible reader accepts the values of a random writer', () => {
  const below = seeded(1)
  const pick = (all) => all[below(all.length)]
  const simple = [null, 0, 1.5, 2, '', 'ab', [], {}]
  const values = simple.flatMap((a) => [a, [a], { a }, { b: a }, { ab: a }, { a: { a } }])
  const typeOf = (v) => (v === null ? 'null' : Array.isArray(v) ? 'array' : typeof v)
  const members = (v, fits) => typeOf(v) !== 'object' || Object.keys(v).every(fits)
  /** For each keyword, how to make a random one, and how to validate a value. */
  const keywords = {
    type: { make: () => typeOf(pick(simple)), fits: (k, v) => k === typeOf(v) },
    const: { make: () => pick(simple), fits: (k, v) => JSON.stringify(k) === JSON.stringify(v) },
    minimum: { make: () => below(3), fits: (k, v) => typeOf(v) !== 'number' || v >= k },
    required: { make: () => [pick('ab')], fits: (k, v) => typeOf(v) !== 'object' || k[0] in v },
    items: {
      make: (sub) => pick([sub(), { $ref: '#' }]),
      fits: (k, v, ok) => !Array.isArray(v) || v.every((i) => ok(k, i)),
    },
    not: { make: (sub) => sub(), fits: (k, v, ok) => !ok(k, v) },
    anyOf: { make: (sub) => [sub(), sub()], fits: (k, v, ok) => k.some((s) => ok(s, v)) },
    allOf: { make: (sub) => [sub(), sub()], fits: (k, v, ok) => k.every((s) => ok(s, v)) },
    properties: {
      make: (sub) => ({ [pick('ab')]: sub() }),
      fits: (k, v, ok) => members(v, (n) => ok(k[n] ?? true, v[n])),
    },
    patternProperties: {
      make: (sub) => ({ '^a': sub() }),
      fits: (k, v, ok) => members(v, (n) => n === 'b' || ok(k['^a'], v[n])),
    },
    additionalProperties: {
      make: (sub) => sub(),
      fits: (k, v, ok, s) =>
        members(v, (n) => n in (s.properties ?? {}) || (s.patternProperties && n !== 'b') || ok(k, v[n])),
    },
  }
  const random = (depth) => {
    if (depth > 2 || (depth && !below(4))) return below(2) === 0
    const keys = Array.from({ length: 1 + below(2) }, () => pick(Object.keys(keywords)))
    return Object.fromEntries(keys.map((key) => [key, keywords[key].make(() => random(depth + 1))]))
  }
  const all = Array.from({ length: 120 }, () => {
    const root = random(0)
    const ok = (s, v) =>
      s.$ref ? ok(root, v) : s && Object.keys(s).every((key) => keywords[key].fits(s[key], v, ok, s))
    unlessRefused(() => parseText(JSON.stringify(root, (_, part) => (below(6) ? part : pick(simple)))).example())
    return { root, schema: parse(root), accepted: values.filter((value) => ok(root, value)) }
  })
  let compatible = 0
  for (const reader of all)
    for (const writer of all.filter(({ schema }) => reader.schema.problems(schema) === '[]')) {
      assert.ok(
        writer.accepted.every((value) => reader.accepted.includes(value)),
        JSON.stringify([reader.root, writer.root]),
      )
      compatible++
    }
  assert.ok(compatible > 500)
})
