// `migrate` moves the queues' journal to a Kafka target, where `--journal` serves it.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { migrate } from '../../../dist/sdk/node.js'
import { checkQueues } from '../../support/storage/stored-queues.mjs'
import { defer, fromRoot, until } from '../../support/node.mjs'
import { channelOf, counts, drain, numbers, publish } from '../../support/queues/amqp.mjs'
import { side, withPolicy } from '../../support/migrate/clusters.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const HALF_MOVED = /only a part of the queues, because a migration is still running or was interrupted/

/**
 * A source whose server has the queue `orders`, and a target.
 * @param {TestContext} t
 */
async function sides(t) {
  const [source, target] = await Promise.all([side(t), side(t)])
  const [queues, [journal]] = await Promise.all([openQueues(source.cluster), target.cluster.listen({ port: 0 })])
  const channel = await channelOf(t, queues)
  await channel.assertQueue('orders')
  return {
    source,
    target,
    queues,
    channel,
    /** @param {Partial<import('../../../dist/sdk/node.js').MigrateOptions>} [options] */
    run: (options) => migrate({ from: source.cluster, to: target.cluster, ...options }),
    /** Starts a server as `--journal` does. */
    async serve() {
      const server = await openQueues({ journal })
      defer(t, () => server.close())
      return server
    },
    /**
     * Acks the next messages, and waits until the journal has that.
     * @param {string} queue
     * @param {number} count
     */
    async ack(queue, count, on = channel) {
      for (let done = 0; done < count; done++) on.ack(await until('a message is ready', () => on.get(queue)))
      await on.assertQueue('barrier')
      await on.deleteQueue('barrier')
    },
  }
}

/** @param {import('../../../dist/sdk/node.js').MigrationPlan} plan */
const journalOf = ({ items }) => items.find(({ kind }) => kind === 'journal')
/** @param {{ kind: string, name: string, text: string }[]} findings */
const textsOf = (findings) =>
  findings.flatMap(({ kind, name, text }) => (kind === 'security' ? [] : `${kind} ${name}: ${text}`)).join('\n')

/**
 * Options that end a migration when it first reports this.
 * @param {string} step
 * @param {string} phase
 */
function interruptedAt(step, phase) {
  const ending = new AbortController()
  const onProgress = (progress) =>
    progress.step === step && progress.phase === phase && ending.abort(new Error('killed'))
  return { signal: ending.signal, onProgress }
}

test('queues move without the permission for the transactional id, with a warning', async (t) => {
  const { target, channel, run, serve } = await sides(t)
  await channel.assertQueue('moved')
  target.cluster.injectFault({ api: 'InitProducerId', error: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED', count: 1 })
  assert.match((await run()).warnings.join(), /Without the permission to Write on TransactionalId/)
  await (await channelOf(t, await serve())).checkQueue('moved')
})

test(
  'queues go on where they were, also after interruptions, and a rerun brings back no acked message',
  { tags: ['ci'] },
  async (t) => {
    const { source, target, channel, queues, run, serve, ack } = await sides(t)
    await source.send('jobs', ...numbers(8))
    await source.admin.deleteTopicRecords({ topic: 'jobs', partitions: [{ partition: 0, offset: '2' }] })
    await channel.assertQueue('work', { arguments: { 'x-kafka-topic': 'jobs' } })
    await until('the queue has the records', async () => (await counts(queues)).work === 6)
    await publish(channel, 'orders', numbers(10))
    await ack('work', 3)
    await ack('orders', 4)

    const plan = await run({ dryRun: true })
    assert.deepEqual(journalOf(plan), {
      kind: 'journal',
      name: '__queues',
      action: 'create',
      counts: { queues: 2, messages: 9 },
    })
    await assert.rejects(target.admin.describeTopics({ topics: ['__queues'] }), { type: 'UNKNOWN_TOPIC_OR_PARTITION' })
    for (const [step, phase] of [
      ['topics', 'copying'],
      ['queues', 'verifying'],
    ]) {
      await assert.rejects(run(interruptedAt(step, phase)), /killed/)
      await assert.rejects(serve(), HALF_MOVED)
    }
    assert.equal(journalOf(await run())?.action, 'resume')

    // Until a server starts, the target follows the source.
    await ack('orders', 1)
    await publish(channel, 'orders', ['10'])
    assert.deepEqual(journalOf(await run())?.counts, { queues: 2, messages: 9 })
    const end = async () => (await target.admin.fetchTopicOffsets('__queues'))[0].high
    await queues.kill()
    await run()
    const moved = await end()
    assert.equal(journalOf(await run())?.action, 'none')
    assert.equal(await end(), moved)

    const served = await channelOf(t, await serve())
    await target.send('jobs', 'new')
    await until('the queue has the new record', async () => (await served.checkQueue('work')).messageCount >= 4)
    assert.deepEqual(await drain(served, 'work'), ['5', '6', '7', 'new'])
    await ack('orders', 2, served)
    await assert.rejects(run({ topics: [] }), /has \d messages in the source, but has \d messages on the target/)
    assert.deepEqual(await drain(served, 'orders'), ['7', '8', '9', '10'])
  },
)

test("a later snapshot replaces an earlier one's queues once the journal is deleted, as the refusal says", async (t) => {
  const { source, target, channel, run, serve, ack } = await sides(t)
  await publish(channel, 'orders', numbers(3))
  await run({ from: await source.cluster.snapshot() })
  await ack('orders', 1)
  const from = await source.cluster.snapshot()
  await assert.rejects(run({ from }), /queues of another source or snapshot.*delete the topic __queues on the target/)
  await target.admin.deleteTopics({ topics: ['__queues'] })
  await run({ from })
  assert.deepEqual(await drain(await channelOf(t, await serve()), 'orders'), ['1', '2'])
})

test("a release's snapshot moves with all kinds of queues, also where a policy refuses configs", async (t) => {
  const target = await side(t, { config: { 'log.message.timestamp.before.max.ms': 60_000 } })
  // The restore of the snapshot creates the topic, too, but with a timestamp type.
  const judge = ({ topic, configs }) =>
    topic === '__queues' && !configs['message.timestamp.type'] && configs['compression.type']
  withPolicy(t, target.admin, (spec) => judge(spec) && 'Not here.')
  const from = gunzipSync(readFileSync(fromRoot('tests/releases/3576a2af/queues.zip.gz')))
  const onPlan = ({ leftOut }) =>
    assert.match(textsOf(leftOut), /refuses compression.type=producer, which the queue server/)
  await assert.rejects(migrate({ from, to: target.cluster, onPlan, ...interruptedAt('queues', 'verifying') }), /killed/)
  const { resources } = await target.admin.describeConfigs({ resources: [{ type: 2, name: '__queues' }] })
  const value = (name) => resources[0].configEntries.find(({ configName }) => configName === name)?.configValue
  assert.deepEqual(['cleanup.policy', 'segment.bytes'].map(value), ['compact,delete', '1048576'])
  await migrate({ from, to: target.cluster })
  await checkQueues(t, target.cluster)
})

test('what the source has deleted from its journal meanwhile is deleted on the target, too', async (t) => {
  const { source, channel, run, serve, ack } = await sides(t)
  const texts = numbers(60).map((number) => number.padEnd(10_000))
  const offsets = async () => (await source.admin.fetchTopicOffsets('__queues'))[0]
  /** Replaces all messages, and waits until the journal's records and tombstones of the old ones are gone. */
  const replace = async () => {
    await ack('orders', 60)
    const { high } = await offsets()
    await publish(channel, 'orders', texts)
    await until('the journal is trimmed', async () => Number((await offsets()).low) >= Number(high))
  }
  await publish(channel, 'orders', texts)
  await run()
  await replace()
  // The state that the plan has read is gone when the copy begins.
  const report = await run({ onPlan: replace })
  assert.deepEqual(journalOf(report)?.counts, { queues: 1, messages: 60 })
  assert.deepEqual(await drain(await channelOf(t, await serve()), 'orders'), texts)
})

test('a journal that is in use is a conflict, and what stays behind is listed', async (t) => {
  const { source, target, channel, queues, run, serve } = await sides(t)
  await source.send('jobs', 'one')
  await channel.assertQueue('jobs', { arguments: { 'x-queue-type': 'stream' } })
  await channel.assertQueue('scratch', { durable: false })
  channel.sendToQueue('orders', Buffer.from('transient'))
  await publish(channel, 'orders', ['persistent'])
  const partial = await until('the source is quiet', async () => {
    const plan = await run({ dryRun: true, topics: [], queues: true })
    return /transient message would/.test(textsOf(plan.leftOut)) && plan
  })
  assert.equal(partial.canRun, false)
  assert.match(textsOf(partial.leftOut), /queue scratch: is not durable/)
  assert.match(textsOf(partial.leftOut), /stream jobs: its topic 'jobs' is not selected, so up to 1 waiting message/)

  const conflict = async () => textsOf((await run({ dryRun: true })).conflicts)
  const server = await serve()
  assert.match(await conflict(), /a queue server is running on the target/)
  await server.api('PUT', '/api/queues/%2F/theirs', { durable: true })
  await assert.rejects(run({ allowLoss: true }), /the target has queues, users or other definitions of its own/)
  assert.equal((await server.api('DELETE', '/api/queues/%2F/theirs')).status, 204)
  await server.close()
  await until('the server has left its group', async () => (await conflict()) === '')

  // The target's defaults don't bring back a user whom the source has deleted.
  await queues.api('DELETE', '/api/users/guest')
  await run({ allowLoss: true })
  const moved = await serve()
  assert.deepEqual((await moved.api('GET', '/api/users')).body, [])
  assert.equal((await counts(moved)).orders, 1)

  await target.alter('__queues', { 'retention.ms': '600000' })
  const other = await side(t)
  await openQueues(other.cluster, { definitions: { vhosts: [{ name: 'other' }] } })
  const { conflicts } = await migrate({ from: other.cluster, to: target.cluster, dryRun: true })
  assert.match(textsOf(conflicts), /retention.ms=600000, which would delete messages/)
})

test('a run that was suspended stops when another has taken over', async (t) => {
  const { source, channel, run, serve, ack } = await sides(t)
  await publish(channel, 'orders', numbers(3))
  const taken = run({
    async onPlan() {
      await run()
      await ack('orders', 1, await channelOf(t, await serve()))
    },
  })
  await assert.rejects(taken, /has begun to use __queues on the target/)
  assert.deepEqual(await drain(await channelOf(t, await serve()), 'orders'), ['1', '2'])

  // This one is suspended between two chunks.
  const other = await side(t)
  await publish(channel, 'orders', ['large'.padEnd(3 << 20)])
  const move = () => migrate({ from: source.cluster, to: other.cluster })
  const admins = Object.getPrototypeOf(other.admin)
  const commits = t.mock.method(admins, 'setOffsets', async (given) => {
    commits.mock.restore()
    await other.admin.setOffsets(given)
    await move()
    ends.push(await other.admin.fetchTopicOffsets('__queues'))
  })
  const ends = []
  await assert.rejects(move(), /Another run of this migration has taken over/)
  assert.deepEqual([await other.admin.fetchTopicOffsets('__queues')], ends)

  const half = await side(t)
  await assert.rejects(
    migrate({ from: source.cluster, to: half.cluster, ...interruptedAt('queues', 'copying') }),
    /killed/,
  )
  const { conflicts } = await migrate({ from: half.cluster, to: source.cluster, dryRun: true })
  assert.match(textsOf(conflicts), /the source has only a part of it/)
})

test('after a server was only tried on the target, a run succeeds only while the queues are equal', async (t) => {
  const { target, channel, run, serve, ack } = await sides(t)
  await publish(channel, 'orders', numbers(3))
  await run()
  await (await serve()).close()
  assert.equal(journalOf(await run())?.action, 'none')
  await ack('orders', 2)
  await channel.assertQueue('refunds')
  await assert.rejects(run({ allowLoss: true }), /a queue server has started on the target.*To start over/)
  await target.admin.deleteTopics({ topics: ['__queues'] })
  await run()
  assert.deepEqual(await counts(await serve()), { orders: 1, refunds: 0 })
})

test('a run that is suspended just before a write brings no purged message back', async (t) => {
  const { target, channel, run, serve } = await sides(t)
  await publish(channel, 'orders', numbers(5))
  // After this progress, the copy asks for the topic's configs, and then writes without another look at the target.
  const onProgress = ({ step }) => {
    if (step !== 'queues') return
    const asking = t.mock.method(Object.getPrototypeOf(target.admin), 'describeConfigs', async (given) => {
      asking.mock.restore()
      await channel.purgeQueue('orders')
      await run()
      return target.admin.describeConfigs(given)
    })
  }
  await assert.rejects(run({ onProgress }), /Another run of this migration has taken over/)
  assert.deepEqual(await counts(await serve()), { orders: 0 })
})
