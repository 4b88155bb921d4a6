// tabmq/registry keeps its schemas in the topic _schemas, whatever happens to writers, brokers and the topic.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { TabmqOptionError, clientOf } from '../../../dist/sdk/node.js'
import * as module from '../../../dist/sdk/registry.node.js'
import { fromRoot, open, until } from '../../support/node.mjs'

const { openRegistry, _openCodec } = /** @type {import('../../../www/sdk/registry/types.js').RegistryModule} */ (module)
const topic = '_schemas'

const record = (name, type = 'long') => JSON.stringify({ type: 'record', name, fields: [{ name: 'n', type }] })
const ask = async (registry, path, init = {}) => (await registry.fetch(path, init)).json()
const register = (registry, name) =>
  ask(registry, `/subjects/${name}/versions`, { method: 'POST', body: JSON.stringify({ schema: record(name) }) })
async function idOf(registry, name) {
  const { id, message } = await register(registry, name)
  return id ?? message
}
async function nameOf(registry, id) {
  const { schema, error_code } = await ask(registry, `/schemas/ids/${id}`)
  return error_code ?? JSON.parse(schema).name
}

/** A registry whose first write calls `instead` in place of a method of its transaction. */
function interrupted(cluster, method, instead) {
  const kafka = cluster.kafka()
  const newProducer = kafka.producer.bind(kafka)
  kafka.producer = (options) => {
    kafka.producer = newProducer
    const producer = newProducer(options)
    const begin = producer.transaction.bind(producer)
    producer.transaction = async () => {
      const transaction = await begin()
      const original = transaction[method].bind(transaction)
      return Object.assign(transaction, { [method]: (given) => instead(() => original(given)) })
    }
    return producer
  }
  return openRegistry({ kafka: () => kafka })
}

test('the store of the registry', { timeout: 180_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const { port, end } = cluster.lend()
  t.after(() => end())
  const lent = await openRegistry(await clientOf(port))
  const admin = cluster.kafka().admin()
  const one = await openRegistry(cluster)
  const other = await openRegistry(cluster)
  const part = (title, run) => t.test(title, (t) => cluster.reset().then(() => run(t)))

  await part('only a change creates the topic or writes to it', async () => {
    assert.deepEqual([await ask(one, '/subjects'), await nameOf(one, 1), await admin.listTopics()], [[], 40403, []])
    assert.equal(await idOf(one, 'A'), 1)
    const end = await admin.listOffsets({ topic })
    assert.deepEqual([await idOf(one, 'A'), await idOf(other, 'A')], [1, 1])
    assert.deepEqual(await admin.listOffsets({ topic }), end)
  })

  await part('concurrent writers give each id once, and read those of the others at once', async () => {
    const all = [one, other, lent]
    const names = [...'ABCDEFGHIJKL']
    const check = async (name, at) => nameOf(all[(at + 1) % 3], await idOf(all[at % 3], name))
    assert.deepEqual(await Promise.all(names.map(check)), names)
  })

  await part('a burst is stored in few transactions, and equal schemas in it get one id', async () => {
    const ids = await Promise.all(Array.from({ length: 100 }, (_, at) => idOf(one, `N${at % 90}`)))
    assert.deepEqual([new Set(ids).size, ids.slice(90)], [90, ids.slice(0, 10)])
    assert.equal(await nameOf(other, ids[89]), 'N89')
    assert.ok(Number((await admin.listOffsets({ topic }))[0].offset) < 135)
  })

  await part('a record that the topic refuses fails only its own request of a burst', async () => {
    const configEntries = [
      { name: 'cleanup.policy', value: 'compact' },
      { name: 'max.message.bytes', value: '600' },
    ]
    await admin.createTopics({ topics: [{ topic, numPartitions: 1, configEntries }] })
    const answers = await Promise.all(['A', 'B'.repeat(200), ...'CDEF'].map((name) => register(one, name)))
    assert.deepEqual(
      answers.map(({ id, error_code }) => error_code ?? id > 0),
      [true, 50001, true, true, true, true],
    )
  })

  for (const method of ['send', 'commit'])
    await part(`a writer that freezes before its ${method} blocks nobody, and then takes another id`, async () => {
      const frozen = await interrupted(cluster, method, async (resume) => {
        assert.deepEqual([await nameOf(one, 1), await idOf(one, 'A')], [40403, 1])
        return resume()
      })
      assert.deepEqual([await idOf(frozen, 'B'), await nameOf(other, 1), await nameOf(other, 2)], [2, 'A', 'B'])
    })

  await part('a writer decides again if a plain producer comes between', async () => {
    const key = JSON.stringify({ keytype: 'SCHEMA', subject: 'A', version: 1, magic: 1 })
    const value = JSON.stringify({ subject: 'A', version: 1, id: 1, schema: record('A'), deleted: false })
    const producer = cluster.kafka().producer()
    const late = await interrupted(cluster, 'send', (send) =>
      producer.send({ topic, messages: [{ key, value }] }).then(send),
    )
    assert.deepEqual([await idOf(late, 'B'), await nameOf(one, 1)], [2, 'A'])
  })

  await part('a change is made once if the answer to its commit is lost', async () => {
    await register(one, 'A')
    const unsure = await interrupted(cluster, 'commit', (commit) => commit().then(() => assert.fail('lost')))
    assert.deepEqual(await ask(unsure, '/subjects/A', { method: 'DELETE' }), [1])
  })

  await part('ids follow a reset, a restore and a deleted topic', async () => {
    const codec = await _openCodec(one)
    const names = async () => [JSON.parse((await codec.load({ id: 1 })).text).name, await nameOf(one, 1)]
    await register(other, 'A')
    assert.deepEqual([await names(), await ask(lent, '/subjects')], [['A', 'A'], ['A']])
    const file = await cluster.snapshot()
    await cluster.reset()
    await register(other, 'B')
    assert.deepEqual(await names(), ['B', 'B'])
    await until('a client without events follows', async () => (await nameOf(lent, 1)) === 'B')
    await cluster.reset()
    assert.equal(await nameOf(one, 1), 40403)
    await cluster.restore(file)
    assert.deepEqual([...(await names()), await idOf(other, 'C')], ['A', 'A', 2])
    await admin.deleteTopics({ topics: [topic] })
    assert.equal(await idOf(other, 'D'), 1)
  })

  await part('a topic that would lose or reorder schemas is refused', async () => {
    await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })
    assert.match(await idOf(one, 'A'), /cleanup.policy=delete.*Set it to compact/)
    await admin.createPartitions({ topicPartitions: [{ topic, count: 2 }] })
    await until('it is refused', async () => /must have 1 partition/.test((await ask(one, '/subjects')).message))
  })

  await part('the codec loads references, and asks once for each id', async (t) => {
    await register(one, 'A')
    const fetch = t.mock.fn(one.fetch)
    const codec = await _openCodec({ fetch })
    const references = [{ name: 'A', subject: 'A', version: 1 }]
    const json = '{"n":{"n":9007199254740993}}'
    const bytes = (await codec.register('B', { schema: record('B', 'A'), references })).encode(json)
    codec.clear()
    fetch.mock.resetCalls()
    for (let round = 0; round < 2; round++) assert.equal((await codec.load(codec.refOf(bytes))).decode(bytes), json)
    await Promise.all([1, 2].map(() => assert.rejects(codec.load({ id: 9 }), { errorCode: 40403 })))
    assert.equal(fetch.mock.callCount(), 3)
  })

  await part('a trap fails one call', async (t) => {
    await register(one, 'A')
    const schema = await (await _openCodec(one)).load({ id: 1 })
    // Rust calls this for each string that it returns, so the exception interrupts it.
    const trap = () =>
      t.mock.method(
        TextDecoder.prototype,
        'decode',
        () => {
          throw new WebAssembly.RuntimeError('unreachable')
        },
        { times: 1 },
      )
    trap()
    assert.match((await one._request('GET', '/schemas/ids/1')).body, /50001.*unreachable/)
    assert.deepEqual([await nameOf(one, 1), await idOf(one, 'B')], ['A', 2])
    trap()
    assert.throws(() => schema.encode('?'), /unreachable/)
    assert.equal(schema.decode(schema.encode('{"n":1}')), '{"n":1}')
  })

  await part('wrong options are refused', async () => {
    await assert.rejects(openRegistry(cluster, { timeout: 0 }), TabmqOptionError)
    await assert.rejects(openRegistry(cluster, { wasmUrl: 'nowhere.wasm' }), /where schemas_bg.wasm is/)
    await assert.rejects(openRegistry(undefined), /result of createCluster/)
  })

  await part('without brokers, known ids are answered and other requests end', async () => {
    await register(one, 'A')
    await cluster.pause(1)
    const known = nameOf(one, 1)
    const pending = register(one, 'B')
    assert.equal((await register(await openRegistry(cluster, { timeout: 50 }), 'B')).error_code, 50002)
    await assert.rejects(one.fetch('/subjects', { signal: AbortSignal.timeout(1) }), { name: 'TimeoutError' })
    assert.equal(await known, 'A')
    await one.close()
    assert.deepEqual(await pending, { error_code: 50001, message: 'The registry is closed.' })
    await cluster.resume(1)
    await cluster.close()
    assert.match(await idOf(other, 'A'), /cluster .* is closed/)
  })
})

test('the registry goes on when the leader of its topic is cut off or killed', { timeout: 120_000 }, async (t) => {
  const cluster = await open(t)
  const registry = await openRegistry(cluster, { timeout: 60_000 })
  await register(registry, 'A')
  const leaderNow = () => cluster['model'].topics.get(topic)[0].leader
  const old = await until('the leader is known', () => cluster['model'].topics.get(topic)?.[0]?.leader)
  const others = [1, 2, 3].filter((id) => id !== old)
  for (const id of others) cluster.setLink(old, id, { cut: true })
  await until('another broker leads', () => others.includes(leaderNow()))
  assert.equal(await idOf(await openRegistry(cluster, { timeout: 60_000 }), 'Z'), 2)
  // The brokers are asked in turn, and the old leader knows of no new one.
  for (let turn = 0; turn < 2; turn++) await nameOf(registry, 2)
  assert.equal(await nameOf(registry, 2), 'Z')
  for (const id of others) cluster.setLink(old, id)
  await until('it is back', () => cluster['model'].topics.get(topic)[0].isr.length === 3)
  const ids = Promise.all(['B', 'C'].map((name) => idOf(registry, name)))
  await cluster.kill(leaderNow())
  assert.deepEqual((await ids).sort(), [3, 4])
})

test('an open registry does not keep Node alive', { timeout: 120_000 }, async () => {
  const program = `require('./node.cjs').createCluster({ brokers: 1 }).then(async (cluster) => {
    const { fetch } = await require('./registry.node.cjs').openRegistry(cluster)
    console.log(await (await fetch('/config', { method: 'PUT', body: '{"compatibility":"FULL"}' })).text())
  })`
  const options = { cwd: fromRoot('dist/sdk'), timeout: 60_000 }
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=commonjs', '-e', program], options)
  assert.equal(stdout, '{"compatibility":"FULL"}\n')
})
