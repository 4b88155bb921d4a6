// A later run of `migrate` repairs or names what has changed on either side. tests/clients/migrate/kafka/ has random
// changes.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { migrate } from '../../../dist/sdk/node.js'
import { until } from '../../support/node.mjs'
import { configsOf } from '../../support/options.mjs'
import { EAGER_COMPACTION, side } from '../../support/migrate/clusters.mjs'

const BEFORE = 'message.timestamp.before.max.ms'

test('what a later snapshot lacks is a conflict, and what another source has moved is only named', async (t) => {
  const [source, other, target] = await Promise.all([side(t), side(t), side(t)])
  for (const [topic, { create, send, commit }] of Object.entries({ kept: source, dropped: source, other })) {
    await create(topic)
    await send(topic, 'a')
    await commit(`of-${topic}`, topic, 1)
  }
  const move = async ({ cluster }, options) =>
    migrate({ from: await cluster.snapshot(), to: target.cluster, ...options })
  await move(source)
  assert.match((await move(other)).warnings.join(), /topic 'dropped', topic 'kept'.*group 'of-kept'/)
  const drop = ({ admin }) =>
    Promise.all([admin.deleteTopics({ topics: ['dropped'] }), admin.deleteGroups(['of-kept'])])
  await drop(source)
  const { conflicts } = await move(source, { dryRun: true })
  assert.deepEqual(
    conflicts.map(({ name }) => name),
    ['dropped', 'of-kept'],
  )
  await drop(target)
  await move(source)
})

test('a rerun', { tags: ['quick'] }, async (t) => {
  const config = { 'log.cleaner.backoff.ms': 20, 'log.retention.check.interval.ms': 50 }
  const [source, target] = await Promise.all([side(t, { config }), side(t, { config })])
  const move = (topic, options) => migrate({ from: source.cluster, to: target.cluster, topics: [topic], ...options })
  const moved = async (topic, configs = {}) => {
    await source.create(topic, configs)
    await source.send(topic, 'a', 'b', 'c')
    await move(topic)
  }
  const haveSameConfigs = async (topic) =>
    assert.deepEqual(await configsOf(target.admin, topic), await configsOf(source.admin, topic))
  const deleteFirst = ({ admin }, topic) =>
    admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '1' }] })

  await t.test('names a topic and a group that the source has deleted', async () => {
    await moved('dropped')
    await source.commit('former', 'dropped', 1)
    await move('dropped')
    await source.admin.deleteGroups(['former'])
    await assert.rejects(
      move('dropped'),
      /'former': it has an offset in dropped-0 on the target, and none in the source/,
    )
    await source.admin.deleteTopics({ topics: ['dropped'] })
    await assert.rejects(move('', { topics: undefined }), /'dropped': .*the source has deleted it since/)
  })

  await t.test('names a key whose tombstone has expired, and a key that the target has lost', async () => {
    await moved('users', EAGER_COMPACTION)
    await source.deleteKeys('users', 'b')
    await assert.rejects(move('users'), /the source has deleted the key 'b'.*delete it on the target/)
    await target.admin.deleteTopics({ topics: ['users'] })
    await move('users')
    await deleteFirst(target, 'users')
    await assert.rejects(move('users'), /the target lacks the latest value of the key 'a'/)
  })

  await t.test('lets retention.bytes explain missing records only if the topic is full', async () => {
    await moved('roomy', { 'retention.bytes': 1e9 })
    await deleteFirst(target, 'roomy')
    await assert.rejects(move('roomy'), /the target lacks the record at offset 0/)

    await moved('full', { 'retention.bytes': 1024, 'segment.bytes': 1024 })
    for (const letter of 'defg') await source.send('full', { value: letter.repeat(700) })
    await until(
      'the source has deleted records',
      async () => (await source.admin.fetchTopicOffsets('full'))[0].low !== '0',
    )
    await move('full')
  })

  await t.test("passes on the source's new configs, but replaces no administrator's", async () => {
    await moved('tuned', { 'retention.ms': 1e9 })
    await source.alter('tuned', { 'retention.ms': 2e9, 'segment.bytes': 5e6 })
    assert.equal((await move('tuned')).items[0].counts.configs, 2)
    await haveSameConfigs('tuned')
    await target.alter('tuned', { 'retention.ms': -1 })
    await move('tuned', { allowLoss: true })
    await assert.rejects(move('tuned'), /keeps retention.ms=-1 instead of retention.ms=2000000000/)
  })

  await t.test('needs no change of a cleanup policy, and fails if the final configs are refused', async (t) => {
    const admins = Object.getPrototypeOf(target.admin)
    const { alterConfigs } = admins
    const refusing = t.mock.method(admins, 'alterConfigs', (given) =>
      alterConfigs.call(target.admin, JSON.parse(JSON.stringify(given).replace(/compact|LogAppendTime/, 'refused'))),
    )
    await moved('fixed', { 'cleanup.policy': 'compact,delete', 'retention.ms': 3_600_000 })
    await haveSameConfigs('fixed')
    await assert.rejects(moved('stamped', { 'message.timestamp.type': 'LogAppendTime' }), /needs .*=LogAppendTime/)
    await assert.rejects(move('stamped'), /keeps message.timestamp.type=CreateTime/)
    refusing.mock.restore()
    await move('stamped')
    await haveSameConfigs('stamped')
  })

  await t.test('has nothing to do if the target has lowered unlimited configs', async (t) => {
    const admins = Object.getPrototypeOf(target.admin)
    const lowered = { 'retention.ms': '9223372036854000000', [BEFORE]: '9223372036854' }
    const lower = (key, one) =>
      one?.value === '9223372036854775807' ? { ...one, value: lowered[one.name] ?? '9223372036854000000' } : one
    await source.create('rounded', { 'retention.ms': '9223372036854775807' })
    await source.send('rounded', 'a')
    for (const name of ['createTopics', 'alterConfigs']) {
      const real = admins[name]
      t.mock.method(admins, name, (given) => real.call(target.admin, JSON.parse(JSON.stringify(given, lower))))
    }
    const { leftOut, warnings } = await move('rounded')
    const configs = await configsOf(target.admin, 'rounded')
    assert.deepEqual([...leftOut.filter(({ kind }) => kind === 'topic'), ...warnings], [])
    assert.deepEqual(configs, { ...configs, ...lowered })
    assert.equal((await move('rounded')).items[0].action, 'none')
    await target.alter('rounded', { 'retention.ms': 1e12 })
    await assert.rejects(move('rounded'), /the target would delete records/)
  })

  await t.test('replaces the temporary configs of an interrupted run of 0.4.0', async () => {
    const created = { 'cleanup.policy': 'delete', 'retention.ms': -1, [BEFORE]: '9223372036854775806' }
    const changed = { 'cleanup.policy': 'compact', [BEFORE]: '9223372036854775805' }
    for (const [topic, marked] of Object.entries({ created, changed })) {
      await source.create(topic, { 'cleanup.policy': 'compact', 'message.timestamp.type': 'LogAppendTime' })
      await source.send(topic, 'a')
      await target.create(topic, marked)
      assert.equal((await move(topic)).items[0].action, 'resume')
      await haveSameConfigs(topic)
    }
  })

  await t.test('is asked for if the source gets a topic, an offset or a config meanwhile', async () => {
    await moved('busy')
    assert.equal((await move('busy')).needsAnotherRun, false)
    for (const onPlan of [() => source.commit('new', 'busy', 1), () => source.alter('busy', { 'retention.ms': 1e9 })])
      assert.equal((await move('busy', { onPlan })).needsAnotherRun, true)
    const { cluster, create } = await side(t)
    assert.equal(
      (await move('', { from: cluster, topics: undefined, onPlan: () => create('late') })).needsAnotherRun,
      true,
    )
  })
})
