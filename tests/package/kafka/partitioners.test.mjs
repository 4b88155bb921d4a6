// LegacyPartitioner keeps keys where kafkajs's own puts them: programs choose it for that alone.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import kafkajs from 'kafkajs'
import { LegacyPartitioner } from '../../../www/sdk/kafka/producer/legacy-partitioner.js'

const partitionMetadata = Array.from({ length: 997 }, (_, partitionId) => ({
  partitionErrorCode: 0,
  partitionId,
  leader: partitionId % 2 ? 1 : -1,
  replicas: [1],
  isr: [1],
}))

test('the legacy partitioner puts each key where that of kafkajs puts it', () => {
  const own = LegacyPartitioner()
  const theirs = kafkajs.Partitioners.LegacyPartitioner()
  const keys = ['', 'a', 'ann', 'été', '주문', '🍎🍏', 'x'.repeat(1000)]
  for (let n = 0; n < 3000; n++) keys.push(`key-${n}`.repeat(1 + (n % 7)).slice(n % 5))
  for (const key of keys) {
    const given = { topic: 't', partitionMetadata, message: { key, value: '' } }
    assert.equal(own(given), theirs(given), key)
  }
  const bytes = Buffer.from([0, 255, 128, 7, 250])
  const ofBytes = (key) => ({ topic: 't', partitionMetadata, message: { key, value: '' } })
  assert.equal(own(ofBytes(new Uint8Array(bytes))), theirs(ofBytes(bytes)))
})

test('without a key the legacy partitioner takes the partitions that have a leader, in turn', () => {
  const choose = LegacyPartitioner()
  const four = partitionMetadata.slice(0, 4)
  const chosen = Array.from({ length: 4 }, () =>
    choose({ topic: 't', partitionMetadata: four, message: { value: 'x' } }),
  )
  assert.deepEqual([...chosen].sort(), [1, 1, 3, 3])
  assert.notEqual(chosen[0], chosen[1])
})
