// Looking at a queue changes nothing, and the tools that change data ignore nothing.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { test } from 'node:test'
import { defer, tabmq, until } from '../../../support/node.mjs'
import { drain, publish } from '../../../support/queues/amqp.mjs'
import { api, client, fileOf, listening } from '../../../support/queues/queue-ports.mjs'
import { run } from './run-tool.mjs'

/** One return of a delivery deletes a message of such a queue. */
const FRAGILE = { arguments: { 'x-queue-type': 'quorum', 'x-delivery-limit': 0 } }

/**
 * The URL of a proxy that hides tabmq's extension for browsing from both sides, so that the server acts as RabbitMQ.
 * @param {import('node:test').TestContext} t
 * @param {string} amqpUrl
 */
async function withoutBrowsing(t, amqpUrl) {
  const url = new URL(amqpUrl)
  const target = { host: url.hostname, port: Number(url.port) }
  const proxy = createServer((near) => {
    const far = connect(target)
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      from.on('data', (bytes) => to.write(bytes.toString('latin1').replace('tabmq_browse', 'other_option'), 'latin1'))
      from.on('error', () => {}).on('close', () => to.end())
    }
  })
  await once(proxy.listen(0, url.hostname), 'listening')
  defer(t, () => proxy.close())
  url.port = String(Object(proxy.address()).port)
  return url.href
}

test('looking at a queue', async (t) => {
  const { amqpUrl, managementUrl } = await listening(t)
  const { channel } = await client(t, amqpUrl)
  const read = `queues --url ${amqpUrl} --read`

  await t.test('shows the order of delivery, and costs no delivery', async () => {
    await channel.assertQueue('fragile', FRAGILE)
    for (const text of 'abCDE')
      channel.sendToQueue('fragile', Buffer.from(text), { priority: text < 'a' ? 9 : 0, persistent: true })
    await channel.waitForConfirms()

    assert.equal((await run(`${read} fragile`)).out, 'C\nD\na\nE\nb\n')
    assert.equal((await run(`${read} fragile --keep --max-messages 2`)).out, 'C\nD\n')
    await run(`${read} fragile`, { isUnread: true })

    const first = await channel.get('fragile', { noAck: true })
    assert.deepEqual(first && [String(first.content), first.fields.redelivered], ['C', false])
    assert.deepEqual(await drain(channel, 'fragile'), [...'DaEb'])
  })

  await t.test('follows an auto-delete queue, and neither holds its messages nor deletes it', async (t) => {
    await channel.assertQueue('brief', { autoDelete: true })
    await publish(channel, 'brief', ['a'])
    const { child, printed, closed } = tabmq(t, ...`${read} brief --follow`.split(' '))
    await until('the first is printed', () => printed.out === 'a\n')
    assert.deepEqual(await drain(channel, 'brief'), ['a'])
    await publish(channel, 'brief', ['b', 'c'])
    await until('all are printed', () => printed.out === 'a\nb\nc\n')

    child.kill('SIGKILL')
    await closed
    assert.deepEqual(await drain(channel, 'brief'), ['b', 'c'])
  })

  await t.test('needs --keep or --remove if the server has to deliver', async (t) => {
    const read = `queues --url ${await withoutBrowsing(t, amqpUrl)} --read orders`
    await publish(channel, 'orders', ['a', 'b'])

    assert.match((await run(read, { status: 1 })).err, /delivery limit.* Add --keep/)
    assert.match((await run(`${read} --keep --remove`, { status: 2 })).err, /contradicts/)
    assert.equal((await run(`${read} --keep`)).out, 'a\nb\n')
    assert.equal((await run(`${read} --remove --max-messages 1`)).out, 'a\n')
    assert.deepEqual(await drain(channel, 'orders'), ['b'])
  })

  await t.test('says that it cannot read a stream', async () => {
    await channel.assertQueue('events', { arguments: { 'x-queue-type': 'stream' } })
    for (const flag of ['--keep', '--remove'])
      assert.match((await run(`${read} events ${flag}`, { status: 1 })).err, /'events', which is a stream.* consume /)
  })

  await t.test('costs no delivery in the management API', async () => {
    await channel.assertQueue('dlq', FRAGILE)
    await publish(channel, 'dlq', ['a', 'b'])

    for (const ackmode of ['ack_requeue_true', 'reject_requeue_true']) {
      const { body } = await api(managementUrl, 'queues/%2F/dlq/get', 'POST', { count: 9, ackmode, encoding: 'auto' })
      assert.equal(body.length, 2)
    }
    // These are no dead letters, so they can't be moved back.
    const { body } = await api(managementUrl, 'tabmq/queues/%2F/dlq/retry', 'POST', {})
    assert.deepEqual(body, { retried: 0, left: 2 })
    assert.deepEqual(await drain(channel, 'dlq'), ['a', 'b'])
  })
})

test('a tool that changes data refuses what it would ignore', { tags: ['more'] }, async (t) => {
  const { amqpUrl, addresses } = await listening(t)
  const produce = `produce --topic t --bootstrap-server ${addresses[0]}`
  for (const [line, refusal] of /** @type {[string, RegExp][]} */ ([
    [`${produce} --json --line-reader LineMessageReader`, /contradicts --json/],
    [`${produce} --property key.separator=:`, /no effect here: key.separator/],
    [`${produce} --reader-config ${await fileOf(t, 'parse.keys=true')}`, /no effect here: parse.keys/],
    [`${produce} --schema-type avro`, /no effect here: --schema-type/],
    [`queues --url ${amqpUrl} --send orders --property parse.key=true`, /no effect here: parse.key/],
    [`queues --url ${amqpUrl} --send orders --ca ${await fileOf(t, 'none')}`, /--ca: needs/],
    [`queues --url ${amqpUrl}?vhost=shop --read orders --remove`, /not supported: vhost/],
  ]))
    assert.match((await run(line, { input: 'a', status: 2 })).err, refusal, line)
})

test('produce sends plain text beside a registry, as its refusal advises', { tags: ['more'] }, async (t) => {
  const { addresses } = await listening(t)
  const at = `--topic t --bootstrap-server ${addresses[0]}`
  const produce = `produce ${at} --registry http://localhost:8081`

  const advice = /For plain text, set (\S+Serializer)/.exec((await run(produce, { input: 'a', status: 2 })).err)?.[1]
  await run(`${produce} --property ${advice}`, { input: 'b' })

  assert.equal((await run(`consume ${at} --from-beginning --max-messages 1`)).out, 'b\n')
})
