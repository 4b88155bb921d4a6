// Mutated and excessive schemas, records and JSON never trap the registry's wasm or exhaust its memory, and what it
// accepts survives a round trip. A long run takes the first seed and a count, and adds the slow bombs:
//
//     TABMQ_SCHEMA_SEEDS=1,5000 node --test tests/package/registry/fuzz.test.mjs
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { seeded } from '../../support/seeded.mjs'
import { QUICK, SLOW } from './fuzz/bombs.mjs'
import { Schema, memory, readable, startRegistry } from '../../support/registry/registry-wasm.mjs'
import { seedsFrom } from '../../support/variables.mjs'
import { mutator } from './fuzz/mutate.mjs'
import { SEEDS } from './fuzz/seeds.mjs'

const long = process.env.TABMQ_SCHEMA_SEEDS
const [first, count] = seedsFrom('TABMQ_SCHEMA_SEEDS', [1, 100])
const MEMORY_MB_MAX = long ? 256 : 64
const CPU_SECONDS_MAX = 10

/** Gives nothing for a refusal, which is a plain `Error`, unlike a trap or a full stack. */
function attempt(call) {
  const before = process.cpuUsage()
  const size = memory.buffer.byteLength
  try {
    return call()
  } catch (error) {
    if (error.constructor !== Error) throw error
    assert.ok(error.message.length < 10_000, 'an error is short')
  } finally {
    const bytes = memory.buffer.byteLength
    assert.ok(bytes <= Math.max(size, MEMORY_MB_MAX << 20), `the memory grew to ${bytes >>> 20} MB`)
    assert.ok(process.cpuUsage(before).user < CPU_SECONDS_MAX * 1e6, 'a call is quick')
  }
}

/** Keeps the digits of numbers. Of a key that an Avro map repeats, the last one counts. */
const exact = (json) =>
  JSON.parse(json.replace(/"(?:\\.|[^"\\])*"|(-?\d[\w.+-]*)/g, (token, digits) => (digits ? `["#${digits}"]` : token)))

/** What is decoded is one line of JSON, which can be encoded without a change. */
function roundTrip(schema, json) {
  JSON.parse(json)
  assert.doesNotMatch(json, /\n/)
  assert.deepEqual(exact(schema.decodeBare(schema.encode(json))), exact(json))
}

function checkRecord(schema, record) {
  const framed = Buffer.concat([Buffer.from([0, 0, 0, 0, 1]), record])
  JSON.parse(attempt(() => readable(framed)) ?? 'null')
  JSON.parse(attempt(() => schema.decode(framed)) ?? 'null')
  const json = attempt(() => schema.decodeBare(record))
  if (json?.length < 1e5) roundTrip(schema, json)
}

function checkJson(schema, json) {
  const record = attempt(() => schema.encode(json))
  if (record) roundTrip(schema, schema.decodeBare(record))
}

/** A valid schema reads its own data, and what the registry returns for it is the same schema. */
function checkSchema(kind, text, sample) {
  const schema = attempt(() => new Schema(kind, text, []))
  if (!schema) return false
  // The one exception is an Avro alias that names another field, which is ambiguous.
  for (const { message } of JSON.parse(attempt(() => schema.problems(schema)) ?? '[]'))
    assert.match(message, /several of the writer's fields/)
  attempt(() => schema.problems(sample.schema))
  attempt(() => sample.schema.problems(schema))
  checkJson(schema, schema.example())
  checkJson(schema, sample.json)
  checkRecord(schema, sample.record)
  schema.free()

  const { ask, free } = startRegistry()
  const register = (subject, schema) => {
    const answer = ask(`/subjects/${subject}/versions`, { schemaType: kind, schema })
    assert.equal(answer.id ?? answer.message, 1)
  }
  register('a', text)
  register('b', ask('/schemas/ids/1?format=serialized').schema)
  free()
  return true
}

/** Changes a descriptor's bytes, or its fields by way of JSON. */
function mutateDescriptor(mutate, base64) {
  const bytes = Buffer.from(base64, 'base64')
  const name = 'FileDescriptorProto'
  const changed =
    mutate.pick([true, true, false]) &&
    attempt(() => descriptors.encode(mutate.text(descriptors.decodeBare(bytes, name)), undefined, name))
  return Buffer.from(changed || mutate.bytes(bytes)).toString('base64')
}
// Any copy of descriptor.proto stands for the built-in one.
const descriptors = new Schema('PROTOBUF', 'package google.protobuf; message FileDescriptorSet {}', [])

for (const [kind, { words, samples }] of Object.entries(SEEDS)) {
  test(`${kind}: mutations`, (t) => {
    const parsed = samples.map((sample) => {
      const schema = new Schema(kind, sample.text, [])
      return { ...sample, schema, record: schema.encode(sample.json) }
    })
    let valid = 0
    for (let seed = first; seed < first + count; seed++) {
      const mutate = mutator(seeded(seed), words)
      const sample = mutate.pick(parsed)
      let input
      try {
        input = sample.descriptor && seed % 2 ? mutateDescriptor(mutate, sample.descriptor) : mutate.text(sample.text)
        if (checkSchema(kind, input, sample)) valid++
        for (let i = 0; i < 3; i++) {
          checkRecord(sample.schema, (input = mutate.bytes(sample.record)))
          checkJson(sample.schema, (input = mutate.text(sample.json)))
        }
      } catch (cause) {
        throw new Error(`Seed ${seed} fails for ${inspect(input)}`, { cause })
      }
    }
    t.diagnostic(`${valid} mutated schemas were valid`)
    assert.ok(valid >= Math.floor((count - 1) / 20), 'mutations get past the parser')
  })

  for (const [name, make] of Object.entries({ ...QUICK[kind], ...(long ? SLOW[kind] : {}) }))
    test(`${kind}: ${name}`, () => {
      const { text, record, json, imports = [] } = make()
      const schema = attempt(() => new Schema(kind, text, imports))
      if (!schema) return
      const other = attempt(
        () =>
          new Schema(kind, text.replaceAll('string', { AVRO: 'int', JSON: 'number', PROTOBUF: 'bool' }[kind]), imports),
      )
      if (other) attempt(() => schema.problems(other))
      other?.free()
      attempt(() => schema.example())
      if (record) attempt(() => schema.decodeBare(record))
      if (record) attempt(() => readable(record))
      if (json) attempt(() => schema.encode(json))
      schema.free()
    })
}
