// The registry's REST API, and its records in _schemas.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { openRegistry } from '../../../dist/sdk/registry.node.js'
import { open, until } from '../../support/node.mjs'
import { fromRoot } from '../../support/root.mjs'

const topic = '_schemas'
const avro = (name, ...fields) => ({ schema: JSON.stringify({ type: 'record', name, fields }) })
const required = { name: 'email', type: 'string' }
const optional = { ...required, default: '' }
const keyOf = (subject, version) => JSON.stringify({ keytype: 'SCHEMA', subject, version, magic: 1 })
const stored = (subject, version, id, more = {}) => ({
  key: keyOf(subject, version),
  value: JSON.stringify({ subject, version, id, ...avro(`R${id}`), deleted: false, ...more }),
})
const other = (keytype, subject, value) => ({
  key: JSON.stringify({ keytype, subject, magic: 0 }),
  value: value && JSON.stringify(value),
})

/** A registry whose topic begins with `messages`. */
async function start(t, messages = []) {
  const cluster = await open(t, { brokers: 1, config: {} })
  const kafka = cluster.kafka()
  const configEntries = [{ name: 'cleanup.policy', value: 'compact' }]
  await kafka.admin().createTopics({ topics: [{ topic, numPartitions: 1, configEntries }] })
  if (messages.length) await kafka.producer().send({ topic, messages })
  const registry = await openRegistry(cluster)
  const ask = async (line, body) => {
    const [method, path] = line.split(' ')
    const response = await registry.fetch(path, { method, body: JSON.stringify(body) })
    const answer = await response.json()
    assert.equal(String(response.status), String(answer.error_code ?? 200).slice(0, 3))
    return answer
  }
  /** A step is a request, the answer or error code, and a body. Of an object, only the given fields are compared. */
  const steps = async (...all) => {
    for (const [line, wanted, body] of all) {
      const answer = await ask(line, body)
      const expected = wanted.constructor === Object ? { ...answer, ...wanted } : wanted
      assert.deepEqual(answer.error_code ?? answer, expected, `${line}: ${JSON.stringify(answer)}`)
    }
  }
  /** What is left when compaction has also dropped the tombstones. */
  const compacted = async () => {
    const last = new Map()
    await kafka.producer().send({ topic, messages: [{ key: 'end', value: null }] })
    const consumer = kafka.consumer({ groupId: 'compaction' })
    await consumer.subscribe({ topic, fromBeginning: true })
    await consumer.run({
      async eachMessage({ message: { key, value } }) {
        last.delete(String(key))
        last.set(String(key), value && String(value))
      },
    })
    await until('the topic is read', () => last.has('end'))
    return [...last].map(([key, value]) => ({ key, value })).filter(({ value }) => value)
  }
  return { ask, steps, compacted, kafka }
}

test('one schema has one id, by which it is found and listed', async (t) => {
  const { ask, steps } = await start(t)
  const user = avro('User')
  await steps(
    ['GET /', {}],
    ['GET /schemas/types', ['JSON', 'PROTOBUF', 'AVRO']],
    ['POST /subjects/a%2Fb/versions', { id: 1, version: 1 }, user],
    ['POST /subjects/a%2Fb/versions', { id: 1, version: 1 }, { ...user, id: -1, references: null, metadata: {} }],
    ['POST /subjects/c/versions', { id: 1 }, { schema: '{ "fields": [], "name": "User", "type": "record" }' }],
    ['POST /subjects/c/versions', { id: 2, version: 2 }, avro('User', optional)],
    ['POST /subjects/c/versions', { id: 3 }, avro('User', { ...optional, doc: 'Work' })],
    ['POST /subjects/c', { subject: 'c', version: 1, id: 1, ...user }, user],
    ['POST /subjects/c', 40403, avro('Other')],
    ['POST /subjects/d', 40401, user],
    ['GET /subjects?subjectPrefix=:*:', ['a/b', 'c']],
    ['GET /subjects?subjectPrefix=a%2F', ['a/b']],
    ['GET /subjects/c/versions?offset=1&limit=1', [2]],
    ['GET /subjects/:.:c/versions/?limit=-1', [1, 2, 3]],
    ['GET /subjects/c/versions/-1', { version: 3 }],
    ['GET /subjects/c/versions/1/schema', JSON.parse(user.schema)],
    ['GET /subjects/c/versions/4', 40402],
    ['GET /subjects/c/versions/0', 42202],
    ['GET /schemas/ids/1?fetchMaxId=True&subject=', { ...user, maxId: 3 }],
    ['GET /schemas/ids/1?subject=c', { ...user, subject: 'c', version: 1 }],
    ['GET /schemas/ids/1/subjects', ['a/b', 'c']],
    ['GET /schemas/ids/2/versions', [{ subject: 'c', version: 2 }]],
    ['GET /schemas/ids/4', 40403],
    ['GET /associations/resources/-/c', 404],
  )
  assert.deepEqual(
    (await ask('GET /schemas?latestOnly=true')).map(({ id }) => id),
    [1, 3],
  )
  const schema = '{"type":"string","title":"both"}'
  const both = [
    await ask('POST /subjects/x/versions', { schema }),
    await ask('POST /subjects/y/versions', { schema, schemaType: 'JSON' }),
  ]
  await steps(...both.map(({ guid }, at) => [`GET /schemas/guids/${guid}`, { id: 4 + at }]))
  await steps(
    ['POST /subjects/avsc/versions', { id: 6 }, avro('shop.A')],
    [
      'POST /subjects/java/versions',
      { id: 6 },
      { schema: '{"type":"record","name":"A","namespace":"shop","fields":[]}' },
    ],
  )
})

test("Protobuf's text and base64 are one schema, and normalizing ignores order", async (t) => {
  const { ask, steps } = await start(t)
  const proto = (fields) => ({
    schemaType: 'PROTOBUF',
    schema: `syntax = "proto3";\npackage p;\n// A message for x = 1.\nmessage M { ${fields} }`,
  })
  await steps(['POST /subjects/p/versions', { id: 1 }, proto('int32 a = 1; M b = 2;')])
  const { schema, schemaType } = await ask('GET /schemas/ids/1?format=serialized')
  assert.match(schema, /^[\w+/=]+$/)
  const swapped = proto('M b = 2; int32 a = 1;')
  await steps(
    ['POST /subjects/p?format=serialized', { id: 1, schema }, { schema, schemaType }],
    ['POST /subjects/q/versions', { id: 1 }, { schema, schemaType }],
    ['POST /subjects/p', 40403, swapped],
    ['POST /subjects/p?normalize=true', { id: 1 }, swapped],
    ['PUT /config', { normalize: true }, { normalize: true }],
    ['POST /subjects/r/versions', { id: 1 }, swapped],
    ['POST /subjects/p/versions', 40901, avro('M')],
  )
})

test('each level compares in its direction, with the latest version or with all', async (t) => {
  const { ask, steps } = await start(t, [
    stored('s', 1, 1, avro('U', { name: 'age', type: 'int' })),
    stored('s', 2, 2, avro('U', { name: 'age', type: 'int', default: 0 }, optional)),
  ])
  const aged = (type, email) => avro('U', { name: 'age', type }, email)
  const changes = { widen: aged('long', optional), require: aged('int', required), drop: avro('U') }
  for (const [compatibility, allowed] of Object.entries({
    NONE: 'widen require drop',
    BACKWARD: 'widen require drop',
    BACKWARD_TRANSITIVE: 'widen drop',
    FORWARD: 'require drop',
    FORWARD_TRANSITIVE: 'require',
    FULL: 'require drop',
    FULL_TRANSITIVE: '',
  })) {
    await steps(['PUT /config/s', { compatibility }, { compatibility }])
    for (const [name, body] of Object.entries(changes))
      await steps(['POST /compatibility/subjects/s/versions', { is_compatible: allowed.includes(name) }, body])
  }
  const { messages } = await ask('POST /compatibility/subjects/s/versions/1?verbose=true', changes.require)
  assert.match(messages[0], /U\.email.*version 1/)
  await steps(
    ['POST /subjects/s/versions', 40901, changes.require],
    ['POST /compatibility/subjects/s/versions/latest', { is_compatible: true }, changes.require],
    ['DELETE /config/s', { compatibilityLevel: 'FULL_TRANSITIVE' }],
    ['GET /config/s', 40408],
    ['GET /config/s?defaultToGlobal=true', { compatibilityLevel: 'BACKWARD' }],
    ['PUT /config', 42203, { compatibility: 'SIDEWAYS' }],
    ['POST /subjects/s/versions', { id: 3 }, changes.require],
  )
})

test('deletion is soft first, spares what is referenced, and frees no id', async (t) => {
  const { steps, compacted } = await start(t)
  const references = [{ name: 'A', subject: 'a', version: 1 }]
  const outer = { ...avro('B', { name: 'a', type: 'A' }), references: [{ ...references[0], version: -1 }] }
  await steps(
    ['POST /subjects/b/versions', 42201, outer],
    ['POST /subjects/a/versions', { id: 1 }, avro('A')],
    ['POST /subjects/b/versions', { id: 2 }, outer],
    ['GET /subjects/a/versions/1/referencedby', [2]],
    ['DELETE /subjects/a', 42206],
    ['DELETE /subjects/b?permanent=true', 40405],
    ['DELETE /subjects/b/versions/1?permanent=true', 40407],
    ['DELETE /subjects/b/versions/latest', 1],
    ['DELETE /subjects/b/versions/1', 40406],
    ['GET /schemas/ids/2', { references }],
    ['GET /subjects/b/versions', 40401],
    ['GET /subjects?deletedOnly=true', ['b']],
    ['POST /subjects/b/versions', { id: 2, version: 2 }, outer],
    ['PUT /config/b', {}, { compatibility: 'NONE' }],
    ['DELETE /subjects/b', [2]],
    ['DELETE /subjects/b', 40404],
    ['GET /config/b', 40408],
    ['DELETE /subjects/a', [1]],
    ['DELETE /subjects/a?permanent=true', 42206],
    ['DELETE /subjects/b?permanent=true', [1, 2]],
    ['GET /schemas/ids/2', 40403],
  )
  const later = await start(t, await compacted())
  await later.steps(
    ['GET /subjects?deleted=true', ['a']],
    ['POST /subjects/b/versions', { id: 3, version: 1 }, avro('C')],
    ['GET /subjects', ['b']],
  )
})

test('modes forbid changes, or let an import choose ids and versions', async (t) => {
  const { steps } = await start(t, [stored('s', 1, 1)])
  const imported = { ...avro('I'), id: 50, version: 7 }
  await steps(
    ['GET /mode/s', 40409],
    ['PUT /mode', 42204, { mode: 'OFF' }],
    ['POST /subjects/i/versions', 42205, imported],
    ['PUT /mode', 42205, { mode: 'IMPORT' }],
    ['PUT /mode?force=true', { mode: 'IMPORT' }, { mode: 'IMPORT' }],
    ['POST /subjects/i/versions', 42205, avro('I')],
    ['POST /subjects/i/versions', 42205, { ...imported, id: 1 }],
    ['POST /subjects/s/versions', 42205, { ...imported, version: 1 }],
    ['POST /subjects/s/versions', { id: 50, version: 7 }, imported],
    ['DELETE /mode', { mode: 'IMPORT' }],
    ['PUT /mode/s', {}, { mode: 'READONLY' }],
    ['POST /subjects/s/versions', { id: 50 }, avro('I')],
    ['POST /subjects/s/versions', 42205, avro('I', optional)],
    ['DELETE /subjects/s', 42205],
    ['PUT /config/s', 42205, { compatibility: 'NONE' }],
    ['DELETE /mode/s', { mode: 'READONLY' }],
    ['POST /subjects/s/versions', { id: 51, version: 8 }, avro('I', optional)],
    ['PUT /mode/s', {}, { mode: 'READONLY' }],
    ['PUT /mode/s', { mode: null }, { mode: null }],
    ['GET /mode/s', 40409],
  )
})

test('what is unsupported, invalid or too large is refused', async (t) => {
  const to = (version) => ({ references: [{ name: `R${version}`, subject: 'chain', version }] })
  const { ask } = await start(
    t,
    Array.from({ length: 110 }, (_, at) => stored('chain', at + 1, at + 1, at ? to(at) : {})),
  )
  const refused = async (line, body, reason) => assert.match((await ask(line, body)).message, reason)
  const register = 'POST /subjects/s/versions'
  await refused(register, { ...avro('A'), ruleSet: { domainRules: [{ name: 'encrypt' }] } }, /data contracts/)
  await refused(register, { ...avro('A'), metadata: { properties: { owner: 'me' } } }, /data contracts/)
  await refused('PUT /config', { compatibility: 'NONE', compatibilityGroup: 'major' }, /data contracts/)
  await refused('PUT /config/s', { alias: 'chain' }, /aliases/)
  await refused('POST /subjects/:.test:s/versions', avro('A'), /contexts/)
  await refused('GET /schemas/ids/1?subject=:.test:s', undefined, /contexts/)
  await refused('POST /subjects/%1B/versions', avro('A'), /control characters/)
  await refused('GET /subjects/%FF', undefined, /UTF-8/)
  await refused(register, { schema: {} }, /JSON is invalid/)
  await refused(register, { schema: '{' }, /Invalid schema/)
  await refused(register, { schema: '<a/>', schemaType: 'XML' }, /not XML/)
  await refused(register, { ...avro('A'), ...to(110) }, /100 levels/)
  for (const length of [1e6, 2e6, 3e6])
    await refused(register, avro('A', { ...required, doc: 'x'.repeat(length) }), /longer than/)
})

test("another registry's records load, and keep their fields", async (t) => {
  const extras = { guid: '00000000-0000-0000-0000-000000000001', ts: 17, metadata: { properties: { owner: 'me' } } }
  const { steps, compacted } = await start(t, [
    other('NOOP', undefined, null),
    other('CONFIG', null, { compatibilityLevel: 'FULL', future: 1 }),
    other('CONFIG', 'short', { alias: 'contract' }),
    other('DELETE_SUBJECT', 'contract', { subject: 'contract', version: 9 }),
    stored('contract', 3, 5, extras),
    stored(':.test:s', 1, 5, avro('InContext')),
    stored('cleared', 1, 6, { deleted: true }),
    other('CLEAR_SUBJECT', 'cleared', { subject: 'cleared' }),
    {
      ...stored('karapace', 1, 7, { schema: '{"fields": [], "name": "K", "type": "record"}', references: null }),
      key: '{"subject":"karapace","version":1,"magic":1,"keytype":"SCHEMA"}',
    },
  ])
  await steps(
    ['GET /subjects?deleted=true', ['contract', 'karapace']],
    ['GET /schemas/ids/5', { ...avro('R5'), guid: extras.guid, metadata: extras.metadata }],
    ['GET /subjects/short/versions', 422],
    ['POST /subjects/contract/versions', 422, avro('R5', optional)],
    ['POST /subjects/k/versions', { id: 7 }, avro('K')],
    ['DELETE /subjects/contract/versions/3', 3],
    ['DELETE /subjects/karapace/versions/1', 1],
    ['DELETE /subjects/karapace?permanent=true', [1]],
    ['PUT /config', {}, { compatibility: 'NONE' }],
    ['GET /config', { compatibilityLevel: 'NONE', future: 1 }],
  )
  const left = await compacted()
  const { key, value } = stored('contract', 3, 5, { ...extras, deleted: true })
  assert.deepEqual(JSON.parse(left.find((record) => record.key === key).value), JSON.parse(value))
  assert.ok(!left.some((record) => record.key.includes('karapace')))
})

test('the registry names its cluster and its version', async (t) => {
  const { ask, kafka } = await start(t)
  const { clusterId } = await kafka.admin().describeCluster()
  assert.equal((await ask('GET /v1/metadata/id')).scope.clusters['kafka-cluster'], clusterId)
  assert.equal(
    (await ask('GET /v1/metadata/version')).version,
    JSON.parse(readFileSync(fromRoot('package.json'), 'utf8')).version,
  )
})

test('an unreadable record keeps its id, and stops new ids if it shows none', async (t) => {
  const { steps } = await start(t, [
    { key: 'hello', value: 'world' },
    stored('invalid', 1, 1, { schema: '{' }),
    { key: keyOf('cut', 1), value: '{"subject":"cut","version":1,"id":20,"sche' },
    { ...stored('keyless', 1, 30), key: '{"keyt' },
    { key: keyOf('lost', 1), value: '{"subject":"lost","version":1,"id":4' },
  ])
  await steps(
    ['GET /schemas/ids/1', { schema: '{' }],
    ['GET /schemas/ids/20', 50001],
    ['POST /subjects/s/versions', 50001, avro('A')],
    ['DELETE /subjects/lost/versions/1?permanent=true', 1],
    ['POST /subjects/s/versions', { id: 31 }, avro('A')],
    ['POST /subjects/invalid/versions', 42201, avro('A')],
  )
})
