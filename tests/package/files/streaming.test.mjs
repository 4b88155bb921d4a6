// The command sends and loads snapshots in pieces.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import fs from 'node:fs'
import { get, request } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate'
import { ConfigResourceTypes, connectKafka } from '../../../dist/sdk/node.js'
import { defer, fromRoot, sendTo, tabmq, until } from '../../support/node.mjs'
import { scratch } from '../../support/storage/folders.mjs'

/** Of 1 MB each: more than the command and the sockets hold in memory. */
const RECORDS = 60

async function start(t, ...flags) {
  const { printed } = tabmq(t, '--port', '0', '--control-port', '0', ...flags)
  await until('the command is ready', () => /^ready$/m.test(printed.out), { timeoutMs: 90_000 })
  const [address, url] = [/broker 1 is at (\S+)/, /control port is at (\S+)/].map((line) => line.exec(printed.out)[1])
  const kafka = await connectKafka({ brokers: [address] })
  defer(t, () => kafka.close())
  const post = async (path, body) => (await fetch(url + path, { method: 'POST', body })).json()
  const download = async () =>
    (
      await once(
        get(`${url}/snapshot`).on('error', () => {}),
        'response',
      )
    )[0]
  return { printed, url, kafka, post, download }
}

async function filled(t) {
  const command = await start(t)
  const producer = command.kafka.producer()
  for (let n = 0; n < RECORDS; n++) await sendTo(producer, 'large', String(n).padEnd(1e6))
  await sendTo(producer, 'small', 'one')
  return command
}

test('a stalled download holds up nothing, and its file restores, loads and survives a reset', async (t) => {
  const { post, download } = await filled(t)
  const response = await download()
  assert.deepEqual(await post('/reset'), {})
  const file = Buffer.concat(await response.toArray())
  assert.equal((await post('/restore', file)).records, RECORDS + 1)

  const path = join(scratch(t), 'backup.zip')
  fs.writeFileSync(path, file)
  const loaded = await start(t, '--load', path)
  assert.deepEqual(await loaded.post('/reset'), {})
  fs.truncateSync(path, 1000)
  assert.match((await loaded.post('/reset')).error, /Nothing was reset.*shorter/)
  assert.equal((await loaded.kafka.admin().fetchTopicOffsets('large'))[0].high, String(RECORDS))
  assert.equal(loaded.printed.err, '')
})

test('a download that fails midway breaks off, and its part is refused', { tags: ['ci'] }, async (t) => {
  const { post, download, printed } = await filled(t)
  await post('/faults', JSON.stringify({ api: 'Fetch', topic: 'small', error: 'TOPIC_AUTHORIZATION_FAILED' }))
  const pieces = []
  const receiving = download().then((response) => response.forEach((piece) => pieces.push(piece)))
  await assert.rejects(receiving, { code: 'ECONNRESET' })
  assert.match((await post('/restore', Buffer.concat(pieces))).error, /cut short/)
  await until('the cause is printed', () => /the snapshot has failed/.test(printed.err))
})

test('a backup that outlasts delete.retention.ms is refused, and such a file of an earlier release warns', async (t) => {
  const { kafka, url, post, printed } = await start(t, '--config', 'log.cleaner.backoff.ms=20')
  const configs = {
    'cleanup.policy': 'compact',
    'delete.retention.ms': 0,
    'segment.ms': 1,
    'max.compaction.lag.ms': 1,
  }
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value: String(value) }))
  const topic = 'table'
  const producer = kafka.producer()
  await kafka.admin().createTopics({ topics: [{ topic, numPartitions: 1, configEntries }] })
  // These take several reads, and the cleaner leaves a gap behind them.
  for (const key of 'abcdef') await producer.send({ topic, messages: [{ key, value: ' '.repeat(9e5) }] })
  let refusal = ''
  await until('a backup has outlasted it', async () => {
    for (const key of 'xxx') await producer.send({ topic, messages: [{ key, value: null }] })
    const response = await fetch(`${url}/snapshot`)
    refusal = await response.text()
    return !response.ok
  })
  assert.match(refusal, /table-0 took longer than its delete\.retention\.ms/)

  const longer = [{ name: 'delete.retention.ms', value: '600000' }]
  await kafka
    .admin()
    .alterConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name: topic, configEntries: longer }] })
  const files = unzipSync(await (await fetch(`${url}/snapshot`)).bytes())
  const manifest = { ...JSON.parse(strFromU8(files['manifest.json'])), outlasted: [topic] }
  const file = zipSync({ ...files, 'manifest.json': strToU8(JSON.stringify(manifest)) }, { level: 0 })
  await post('/reset')
  assert.deepEqual((await post('/restore', file)).outlasted, [topic])
  await until('it has warned', () => /may have deleted keys .*: table\./.test(printed.err))
})

test(
  'wrong and oversized files are refused unread, and an old snapshot names its topics without retention',
  { tags: ['ci'] },
  async (t) => {
    const [huge, other, old] = ['huge', 'other', 'old'].map((name) => join(scratch(t), name))
    fs.writeFileSync(huge, '')
    fs.truncateSync(huge, 3e9)
    fs.writeFileSync(other, zipSync({ 'photo.jpg': strToU8('x') }))
    for (const [path, reason] of [
      [huge, 'not a .zip'],
      [other, 'manifest.json: missing'],
    ]) {
      const { printed, closed } = tabmq(t, '--port', '0', '--load', path)
      assert.deepEqual([(await closed)[0], printed.err.includes(reason)], [2, true], printed.err)
    }
    const files = unzipSync(fs.readFileSync(fromRoot('tests/releases/6da9f85/files/snapshot.zip')))
    const manifest = JSON.parse(strFromU8(files['manifest.json']))
    delete manifest.topics[0].configs['retention.ms']
    fs.writeFileSync(old, zipSync({ ...files, 'manifest.json': strToU8(JSON.stringify(manifest)) }))
    const { url, printed } = await start(t, '--load', old)
    await until('it warns', () => /keep their records until you set retention\.ms.*: clicks$/m.test(printed.err))
    for (const [length, first, status] of [
      [3e9, 'PK', 413],
      [1e7, 'text', 400],
    ]) {
      const upload = request(`${url}/restore`, { method: 'POST', headers: { 'content-length': length } })
      upload.on('error', () => {}).write(first)
      assert.equal((await once(upload, 'response'))[0].statusCode, status)
      upload.destroy()
    }
  },
)
