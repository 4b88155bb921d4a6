// An input that is very deep or very long gets a short error, which names the limit.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RejectError, createCluster } from '../../../dist/sdk/node.js'
import { open } from '../../support/node.mjs'
import { refusalOf } from '../node/cli/refusal.mjs'
import { planned, withServices } from '../node/compose/tools.mjs'

const HUGE = 'x'.repeat(900_000)
const brackets = (levels) => '['.repeat(levels) + ']'.repeat(levels)
const nested = (levels) => JSON.parse(brackets(levels))

test('a row may have 1,000 levels', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const table = await cluster.kafka().table({ topic: 'rows', decode: 'json' })

  await table.put('deep', [nested(999), nested(999)])
  assert.equal(JSON.stringify(table.get('deep')), `[${brackets(999)},${brackets(999)}]`)
  for (const levels of [1001, 50_000])
    await assert.rejects(table.put('deeper', nested(levels)), { option: 'value', message: /more than 1000 levels$/ })
})

test('a deep option is refused by its name', async (t) => {
  const admin = (await open(t, { brokers: 1, config: {} })).kafka().admin()
  const deep = nested(50_000)
  const configEntries = [{ name: 'retention.ms', value: deep }]

  await assert.rejects(createCluster({ config: { 'num.partitions': deep } }), { option: 'config' })
  await assert.rejects(admin.createTopics({ topics: [{ topic: 'a', configEntries }] }), { option: 'value' })
  await assert.rejects(admin.alterConfigs({ resources: [{ type: 2, name: 'a', configEntries }] }), { option: 'value' })
  await assert.rejects(admin.deleteTopics({ topics: [deep] }), { option: 'topics', message: /more than 100 levels/ })
})

test('an error quotes only the ends of a huge input', async (t) => {
  const producer = (await open(t, { brokers: 1, config: {} })).kafka().producer()
  for (const [call, cause] of [
    [() => createCluster({ topics: [HUGE] }), /must be 1 to 249 letters/],
    [() => createCluster({ [HUGE]: 1 }), /brokers/],
    [() => createCluster({ config: { 'num.partitions': HUGE } }), /num\.partitions: Not a number/],
    [() => producer.send({ topic: HUGE, messages: [{ value: '' }] }), /INVALID_TOPIC_EXCEPTION/],
  ]) {
    const { message, coded } = await call().then(assert.fail, (error) => error)
    assert.ok(message.length < 1000 && coded.text.length < 1000, `${cause}: ${message.length} characters`)
    assert.match(message, cause)
  }

  assert.ok((await refusalOf(t, 2, '--config-file', HUGE.slice(0, 20_000))).length < 1000)
  assert.equal(new RejectError(HUGE).message, HUGE)
})

test('a deep compose file or script names the limit', (t) => {
  for (const value of [brackets(101), brackets(50_000), `\n    ${'- '.repeat(50_000)}x`])
    assert.throws(
      () => planned(t, { 'compose.yml': `services:\n  a: ${value}` }),
      /line \d is nested more than 100 levels/,
    )
  assert.throws(() => withServices(t, { a: { image: 'apache/kafka', environment: nested(30) } }), /20 levels/)

  const script = `kafka-topics.sh --create --topic a; ${'{ '.repeat(5000)}true${'; }'.repeat(5000)}`
  const setup = { image: 'apache/kafka', entrypoint: ['sh', '-c', script] }
  const { warnings } = withServices(t, { kafka: { image: 'apache/kafka' }, setup })
  assert.match(warnings.join('\n'), /more than 50 levels deep/)
})
