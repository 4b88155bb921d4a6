// `salvage` and `npx tabmq salvage` on data folders.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { createCluster, salvage } from '../../../dist/sdk/node.js'
import { pack, unpack } from '../../../www/sdk/archive.js'
import { contentsOf } from '../../support/storage/contents.mjs'
import { fromRoot, open, sendTo, tabmq, until } from '../../support/node.mjs'
import { seeded } from '../../support/seeded.mjs'
import { channelOf, counts, drain, numbers, publish } from '../../support/queues/amqp.mjs'
import { contentsOf as bytesIn, filesIn, scratch } from '../../support/storage/folders.mjs'
import { numberFrom } from '../../support/variables.mjs'
import { flipped, isListed, recordsIn, valuesIn } from './tools.mjs'

const ONE = { brokers: 1, config: {} }

/** A new folder with these files. */
function folderWith(t, files) {
  const dataDir = scratch(t)
  for (const [name, bytes] of files) {
    if (name.endsWith('reserve')) continue
    fs.mkdirSync(dirname(join(dataDir, name)), { recursive: true })
    fs.writeFileSync(join(dataDir, name), bytes)
  }
  return dataDir
}

const shops = new Map()

/**
 * The files and a snapshot of a cluster with topics, transactions, groups and queues. Each batch of a topic has one
 * record.
 */
async function shop(t, brokers) {
  if (shops.has(brokers)) return shops.get(brokers)
  const dataDir = scratch(t)
  const cluster = await open(t, { dataDir, ...(brokers === 1 && ONE) })
  const kafka = cluster.kafka()
  const admin = kafka.admin()
  const producer = kafka.producer()
  const configEntries = [{ name: 'max.message.bytes', value: '54321' }]
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 2, configEntries }, { topic: 'empty' }] })
  for (let n = 0; n < 10; n++)
    await producer.send({ topic: 'orders', messages: [{ partition: n % 2, value: `order ${n}` }] })
  await sendTo(producer, 'deleted', 'deleted')
  await admin.deleteTopics({ topics: ['deleted'] })
  const paying = kafka.producer({ transactionalId: 'pay' })
  for (const end of /** @type {const} */ (['abort', 'commit', null])) {
    const transaction = await paying.transaction()
    await sendTo(transaction, 'payments', `payment ${end}`)
    if (end) await transaction[end]()
  }
  await admin.setOffsets({
    groupId: 'billing',
    topic: 'orders',
    partitions: [{ partition: 1, offset: '3', metadata: '메모' }],
  })
  await admin.setShareOffsets({ groupId: 'packers', topic: 'orders', partitions: [{ partition: 0, offset: '2' }] })
  const queues = await openQueues(cluster)
  const channel = await channelOf(t, queues)
  await channel.assertQueue('feed', { arguments: { 'x-kafka-topic': 'orders' } })
  await until('the queue has taken the topic', async () => (await counts(queues)).feed === 10)
  await channel.assertQueue('jobs')
  // The copy of a definition goes into the next batch, which must not be a message's.
  await channel.assertExchange('spacer', 'fanout')
  for (const job of numbers(3)) await publish(channel, 'jobs', [job])
  const snapshot = await cluster.snapshot()
  await cluster.close()
  return shops.set(brokers, { files: bytesIn(dataDir), snapshot }).get(brokers)
}

/** The files with a changed byte in each place that has this text. */
const withDamaged = (files, text) =>
  files.map(([name, bytes]) => [
    name,
    Buffer.from(bytes.toString('latin1').replaceAll(text, `?${text.slice(1)}`), 'latin1'),
  ])

/** Salvage starts no brokers, so it does not know the configs that topics have from them. */
function withoutInherited(snapshot) {
  const files = unpack('snapshot.zip', snapshot)
  const manifest = JSON.parse(Buffer.from(files['manifest.json']).toString())
  for (const topic of manifest.topics) topic.inherited = {}
  return pack({ ...files, 'manifest.json': Buffer.from(JSON.stringify(manifest)) })
}

async function restored(t, file) {
  const cluster = await open(t, ONE)
  await cluster.restore(file)
  return cluster
}

test('a whole folder gives what a snapshot has, and stays untouched', async (t) => {
  const { files, snapshot } = await shop(t, 3)
  const dataDir = folderWith(t, files)
  const before = bytesIn(dataDir)
  const { file, ...report } = await salvage({ dataDir })
  assert.deepEqual(report, { complete: true, topics: 3, records: 11, groups: 2, missing: [], warnings: [] })
  assert.deepEqual(bytesIn(dataDir), before)
  const cluster = await restored(t, file)
  assert.deepEqual(await contentsOf(cluster), await contentsOf(await restored(t, withoutInherited(snapshot))))
  const queues = await openQueues(cluster)
  await sendTo(cluster.kafka().producer(), 'orders', 'one more')
  await until('the queue goes on in its topic', async () => (await counts(queues)).feed > 10)
  const { feed, jobs } = await counts(queues)
  assert.deepEqual([feed, jobs], [11, 3])
})

for (const brokers of [1, 3])
  test(`with ${brokers} replicas, damage to any file costs only its own records, and a loss is reported`, async (t) => {
    const { files } = await shop(t, brokers)
    const dataDir = folderWith(t, files)
    const random = seeded(brokers)
    const all = recordsIn((await salvage({ dataDir })).file)
    for (const [name, bytes] of bytesIn(dataDir).filter(([name]) => !/broker-[23]/.test(name))) {
      for (let round = 0; round < numberFrom('TABMQ_DAMAGE_ROUNDS', 5); round++) {
        const at = random(bytes.length)
        const how = round === 0 ? 'deleted' : round % 2 ? 'flipped' : 'cut'
        if (how === 'deleted') fs.rmSync(join(dataDir, name))
        else
          fs.writeFileSync(join(dataDir, name), how === 'cut' ? bytes.subarray(0, at) : flipped(bytes, at, random(8)))
        const { file, ...report } = await salvage({ dataDir })
        const saved = valuesIn(file)
        const what = `${name} ${how} at ${at}: ${JSON.stringify(report)}`
        const lost = all.filter(({ value }) => !saved.includes(value))
        assert.equal(saved.length + lost.length, all.length, `a foreign or repeated record: ${what}`)
        if (brokers === 3) assert.deepEqual([recordsIn(file), report.complete, report.groups], [all, true, 2], what)
        if (how === 'flipped') assert.ok(lost.length <= 1, what)
        for (const record of lost)
          assert.ok(bytes.includes(String(record.value)) && isListed(record, report.missing), what)
      }
      fs.writeFileSync(join(dataDir, name), bytes)
    }
  })

test('an open transaction stays out, wherever the log of its coordinator ends', async (t) => {
  const { files } = await shop(t, 1)
  const dataDir = folderWith(t, files)
  const [name, bytes] = files.find(([, bytes]) => bytes.includes('\0\x03pay'))
  for (let end = 0; (end = bytes.indexOf('SEAL', end) + 4) >= 4;) {
    fs.writeFileSync(join(dataDir, name), bytes.subarray(0, end))
    assert.deepEqual(valuesIn((await salvage({ dataDir })).file).slice(10), ['payment commit'])
  }
})

test('without any index, metadata log and tabmq.json, records and queues are saved once', async (t) => {
  const { files } = await shop(t, 3)
  const all = valuesIn((await salvage({ dataDir: folderWith(t, files) })).file)
  const left = files.filter(([name, bytes]) => name.endsWith('.log') && !bytes.includes('54321'))
  // As early releases wrote them.
  const unlabelled = left.map(([name, bytes]) => [name, bytes.subarray(bytes[0] === 0xff ? 40 : 0)])
  for (const some of [left, unlabelled]) {
    const { file, complete, missing, warnings } = await salvage({ dataDir: folderWith(t, some) })
    assert.deepEqual([complete, valuesIn(file)], [false, all])
    assert.deepEqual(missing, [{ topic: '__cluster_metadata', partition: 0, from: '0', to: null }])
    assert.match(warnings[0].text, /Its records are in salvaged-1/)
    // The lost metadata may have had the only ACL.
    assert.match(warnings.find(({ code }) => code === 'aclsUncertain').text, /If the cluster had ACLs/)
    const queues = await openQueues(await restored(t, file))
    assert.deepEqual(await drain(await channelOf(t, queues), 'jobs'), numbers(3))
  }
})

test('the messages of a queue whose definition is damaged get another queue', async (t) => {
  const { files } = await shop(t, 1)
  const { file, warnings } = await salvage({ dataDir: folderWith(t, withDamaged(files, '\x01/\x04jobs')) })
  assert.deepEqual(
    warnings.map(({ code }) => code),
    ['queueUnnamed'],
  )
  const queues = await openQueues(await restored(t, file))
  assert.deepEqual(await drain(await channelOf(t, queues), warnings[0].values.queue), numbers(3))
})

test('a folder of the first version is saved whole, also without its indexes', async (t) => {
  const kept = JSON.parse(gunzipSync(fs.readFileSync(fromRoot('tests/releases/formats/folder-1.json.gz'))).toString())
  const files = Object.entries(kept.files).map(([name, bytes]) => [name, Buffer.from(bytes, 'base64')])
  const dataDir = folderWith(t, files)
  const { file, missing, warnings } = await salvage({ dataDir })
  assert.deepEqual([missing, warnings], [[], []])
  const opened = await open(t, { dataDir, brokers: undefined, profile: undefined, config: {} })
  assert.deepEqual(
    await contentsOf(await restored(t, file)),
    await contentsOf(await restored(t, withoutInherited(await opened.snapshot()))),
  )
  const bare = await salvage({
    dataDir: folderWith(
      t,
      files.filter(([name]) => String(name).endsWith('.log')),
    ),
  })
  const saved = new Set(valuesIn(bare.file))
  assert.deepEqual(
    valuesIn(file).filter((value) => !saved.has(value)),
    [],
  )
  await restored(t, bare.file)
})

test('the error of a folder names the command, which lists what is missing and writes a file for --load', async (t) => {
  const { files } = await shop(t, 1)
  const dataDir = folderWith(
    t,
    withDamaged(files, 'order 5').filter(([name]) => name !== 'tabmq.json'),
  )
  const hint = new RegExp(`npx tabmq salvage ${dataDir} `)
  await assert.rejects(createCluster({ dataDir }), hint)
  const out = join(scratch(t), 'out.zip')
  const command = tabmq(t, 'salvage', dataDir, out)
  assert.deepEqual(await command.closed, [3, null], command.printed.err)
  assert.match(
    command.printed.out,
    /records: 10, groups: 2\)\nsaved the durable queues.*\n.*__queues.*\nmissing: topic orders, partition 1, offsets 2 to 2\n/,
  )
  const { groups } = await contentsOf(await restored(t, fs.readFileSync(out)))
  assert.deepEqual(groups.billing, ['orders-1 2 메모'], 'the group goes on at the same record')
  const { printed } = tabmq(t, '--port', '0', '--load', out)
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  assert.match(printed.out, /^loaded the durable queues.*--amqp-port/m)

  const running = scratch(t)
  await open(t, { ...ONE, dataDir: running })
  for (const [args, status, words] of /** @type {[string[], number, RegExp][]} */ ([
    [[dataDir], 2, /Name a data folder and a new \.zip/],
    [[dataDir, out], 2, /exists already/],
    [[dataDir, join(dataDir, 'out.zip')], 2, /inside the data folder/],
    [[join(dataDir, 'No. 2'), `${out}2`], 2, /The data folder .*No\. 2 does not exist\. See/],
    [[out, `${out}2`], 2, /out\.zip is not a folder/],
    [[dataDir, join(`${out}2`, 'a.zip')], 2, /a\.zip can't be written: .* does not exist/],
    [[dataDir, out + 'x'.repeat(255)], 1, /x can't be written: name too long/],
    [[scratch(t), `${out}2`], 1, /has no broker's folder/],
    [[running, `${out}2`], 1, /is in use by/],
  ])) {
    const refused = tabmq(t, 'salvage', ...args)
    assert.equal((await refused.closed)[0], status)
    assert.match(refused.printed.err, words)
  }
  assert.deepEqual(filesIn(dirname(out)), ['out.zip'])
})

test('only an error that the stored data may have caused points to salvage', async (t) => {
  const { files } = await shop(t, 1)
  const failure = (some, config = {}) =>
    open(t, { ...ONE, config, dataDir: folderWith(t, some) }).then(() => assert.fail('it has opened'), String)
  assert.match(await failure(withDamaged(files, '54321')), /tabmq salvage/)
  assert.doesNotMatch(await failure(files, { 'num.partitions': 'many' }), /tabmq salvage/)
  assert.doesNotMatch(await failure([['notes.txt', '']]), /tabmq salvage/)
})

test('a signal and a failed write end a salvage with their reasons', async (t) => {
  const dataDir = folderWith(t, (await shop(t, 1)).files)
  const stop = new AbortController()
  await assert.rejects(salvage({ dataDir, signal: stop.signal, onProgress: () => stop.abort() }), {
    name: 'AbortError',
  })
  await assert.rejects(salvage({ dataDir, write: () => Promise.reject(new Error('no room')) }), /no room/)
  await assert.rejects(salvage(), { name: 'TabmqOptionError', option: 'dataDir' })
})
