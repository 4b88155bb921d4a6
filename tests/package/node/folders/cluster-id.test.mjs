// The option clusterId, and the cleanup policy in the short form of a topic.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConfigResourceTypes, createCluster } from '../../../../dist/sdk/node.js'
import { open } from '../../../support/node.mjs'
import { configsOf } from '../../../support/options.mjs'
import { scratch } from '../../../support/storage/folders.mjs'

test('a new cluster gets the clusterId, and a stored one refuses another', async (t) => {
  const dataDir = scratch(t)
  const longest = '='.repeat(64)
  for (const clusterId of [longest, longest, undefined]) {
    const cluster = await open(t, { brokers: 1, config: {}, dataDir, clusterId })
    assert.equal((await cluster.kafka().admin().describeCluster()).clusterId, longest)
    await cluster.close()
    await assert.rejects(createCluster({ dataDir, clusterId: 'another' }), {
      option: 'clusterId',
      message: /has the id =/,
    })
  }
  for (const clusterId of ['', 'a b', `${longest}=`])
    await assert.rejects(createCluster({ clusterId }), { name: 'TabmqOptionError', option: 'clusterId' })
})

test('a topic of the start can be compacted', async (t) => {
  const topics = ['a:compact', 'b:2:1:compact,delete', 'compact:2']
  const admin = (await open(t, { brokers: 1, config: {}, topics })).kafka().admin()
  const policyOf = async (name) => (await configsOf(admin, name, ConfigResourceTypes.TOPIC))['cleanup.policy']
  assert.deepEqual(await Promise.all(['a', 'b', 'compact'].map(policyOf)), ['compact', 'compact,delete', 'delete'])
})
