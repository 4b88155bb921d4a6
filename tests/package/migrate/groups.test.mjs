// The offsets and configs of the groups that `migrate` moves.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { migrate } from '../../../dist/sdk/node.js'
import { defer, until } from '../../support/node.mjs'
import { configsOf } from '../../support/options.mjs'
import { side, valuesOf } from '../../support/migrate/clusters.mjs'

const GROUP = 32

test('groups', async (t) => {
  const [source, target] = await Promise.all([side(t), side(t)])
  /**
   * @param {string} topic
   * @param {Partial<import('../../../dist/sdk/node.js').MigrateOptions>} [options]
   */
  const move = (topic, options) => migrate({ from: source.cluster, to: target.cluster, topics: [topic], ...options })
  /** The record at which a group goes on in the target. */
  const nextOf = async (group, topic) =>
    valuesOf(await target.read(topic, 1, Number((await target.committed(group, topic)).offset)))[0]
  /** The offsets of a, b, c and d are 3 to 6 in the source, and 0 to 3 on the target. */
  const fill = async (topic) => {
    await source.create(topic)
    await source.send(topic, 'x', 'y', 'z', 'a', 'b', 'c', 'd')
    await source.admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '3' }] })
  }
  const join = async (t, { kafka, admin }, groupId, topic) => {
    const consumer = kafka.consumer({ groupId })
    defer(t, () => consumer.disconnect())
    await consumer.subscribe({ topic })
    await consumer.run({ autoCommit: false, eachMessage: async () => {} })
    await until('it has joined', async () => (await admin.describeGroups([groupId])).groups[0].members.length > 0)
  }

  await t.test('go on at the same record, with their metadata and configs', async () => {
    await fill('orders')
    await source.commit('billing', 'orders', 5, 'batch 17')
    await source.commit('behind', 'orders', 1)
    await source.commit('unwanted', 'orders', 4)
    await source.alter('workers', { 'share.delivery.count.limit': 7 }, GROUP)
    await source.admin.setShareOffsets({
      groupId: 'workers',
      topic: 'orders',
      partitions: [{ partition: 0, offset: '4' }],
    })
    const groups = ['behind', 'billing', 'workers']
    const dry = await move('orders', { groups, dryRun: true })
    assert.deepEqual(
      dry.items.slice(1).map(({ kind, name, action }) => `${action} ${kind} ${name}`),
      ['create group behind', 'create group billing', 'create share group workers'],
    )
    assert.deepEqual(await target.admin.listGroups(), { groups: [] })

    assert.equal((await move('orders', { groups })).copied.groups, 3)
    assert.deepEqual([await nextOf('billing', 'orders'), await nextOf('behind', 'orders')], ['c', 'a'])
    assert.equal((await target.committed('billing', 'orders')).metadata, 'batch 17')
    assert.equal((await target.committed('unwanted', 'orders')).offset, '-1')
    assert.equal((await target.admin.fetchShareOffsets({ groupId: 'workers' }))[0].partitions[0].offset, '1')
    assert.equal((await configsOf(target.admin, 'workers', GROUP))['share.delivery.count.limit'], '7')
  })

  await t.test('follow a running source until applications use the target, and are never rewound', async (t) => {
    await fill('events')
    await source.commit('app', 'events', 4)
    await move('events')
    await source.send('events', 'e', 'f')
    await source.commit('app', 'events', 7)
    await join(t, source, 'app', 'events')
    const report = await move('events')
    assert.deepEqual(report.copied, { records: 2, messages: 0, groups: 1 })
    assert.match(report.warnings.join(), /Group 'app' has members in the source/)
    assert.equal(report.needsAnotherRun, true)
    assert.equal(await nextOf('app', 'events'), 'e')

    await target.commit('app', 'events', 5)
    await join(t, target, 'app', 'events')
    await assert.rejects(move('events'), /'app': it has its own offset on the target/)
    assert.equal(await nextOf('app', 'events'), 'f')
  })

  await t.test('conflict with members, other offsets and another kind of group on the target', async (t) => {
    await fill('taken')
    await source.commit('both', 'taken', 4)
    await move('taken')
    await target.commit('both', 'taken', 3)
    for (const group of ['both', 'busy', 'other', 'shared']) await source.commit(group, 'taken', 5)
    await target.commit('other', 'taken', 1)
    await target.admin.setShareOffsets({
      groupId: 'shared',
      topic: 'taken',
      partitions: [{ partition: 0, offset: '0' }],
    })
    await join(t, target, 'busy', 'taken')
    const { plan } = await move('taken').catch((error) => error)
    assert.deepEqual(
      plan.conflicts.map(({ name, text }) => `${name}: ${text.split(/[.,]/)[0]}`),
      [
        'both: it has its own offset on the target (3 in taken-0)',
        'busy: it has members on the target',
        'other: it has its own offset on the target (1 in taken-0)',
        'shared: the target has a share group of this name',
      ],
    )
    assert.equal((await move('taken', { groups: [] })).canRun, true)
  })

  await t.test('accept an offset on the target that is the right one', async () => {
    await fill('agreed')
    await source.commit('equal', 'agreed', 7)
    await source.send('agreed', 'e', 'f')
    await move('agreed', { groups: [] })
    await target.commit('equal', 'agreed', 4)
    assert.equal((await move('agreed')).copied.groups, 0)
  })

  await t.test('keep an offset that is committed after the plan', async () => {
    await fill('late')
    await source.commit('early', 'late', 4)
    await move('late', { groups: [] })
    await assert.rejects(
      move('late', { onPlan: () => target.commit('early', 'late', 3) }),
      /'early': it has its own offset/,
    )
    assert.equal(await nextOf('early', 'late'), 'd')
  })

  await t.test('get their offsets after an interruption between the progress and the commit', async (t) => {
    await fill('cut')
    const admins = Object.getPrototypeOf(target.admin)
    const { setOffsets } = admins
    for (const [offset, value] of [
      [4, 'b'],
      [6, 'd'],
    ]) {
      await source.commit('resumed', 'cut', offset)
      const failing = t.mock.method(
        admins,
        'setOffsets',
        /** @this {object} */
        function (given) {
          return given.groupId === 'resumed' ? Promise.reject(new Error('cut off')) : setOffsets.call(this, given)
        },
      )
      await assert.rejects(move('cut'), /cut off/)
      failing.mock.restore()
      assert.equal((await move('cut')).items[1].action, 'resume')
      assert.equal(await nextOf('resumed', 'cut'), value)
    }
  })

  await t.test('are not touched if a newer tabmq has stored their progress', async () => {
    const { groups } = await target.admin.listGroups()
    await target.commit(groups.find(({ groupId }) => groupId.endsWith('.resumed'))?.groupId, 'cut', 3, '{"version":2}')
    await assert.rejects(move('cut'), /has version 2/)
  })
})

test('groups that the target would refuse are named in the plan', async (t) => {
  const [source, target] = await Promise.all([side(t, { config: { 'offset.metadata.max.bytes': 5000 } }), side(t)])
  const options = { from: source.cluster, to: target.cluster, allowLoss: true }
  await source.send('orders', 'a')
  for (const group of ['', 'x'.repeat(32760), '__proto__']) await source.commit(group, 'orders', 1)
  await assert.rejects(migrate({ ...options, allowLoss: false }), /the empty name/)
  const { copied, leftOut } = await migrate(options)
  assert.equal(copied.groups, 1)
  assert.match(leftOut.map(({ text }) => text).join(), /the empty name.*its name is too long/)

  await source.commit('wordy', 'orders', 1, 'x'.repeat(5000))
  const onPlan = ({ warnings }) => assert.match(warnings.join(), /'wordy' has commit metadata/)
  await assert.rejects(migrate({ ...options, onPlan }), /group 'wordy'.*offset.metadata.max.bytes of at least 5000/)
})
