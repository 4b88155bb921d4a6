// What exists before the scenarios. Rights are given on the prefix `own`, so a request can mix allowed and refused
// names, of which some exist and some don't.
import { batch } from '../../../../support/kafka/wire/batch.mjs'

/** @import { Stage } from '../stage.mjs' */

export const EXISTING = ['own', 'other']
export const NAMES = [...EXISTING, 'own-missing', 'other-missing']
export const TIMEOUT = { timeoutMs: 30_000 }

/**
 * The names for a request that has ids from some version on. All missing names would have the same id.
 * @param {boolean} hasIds
 */
export const namesOrIds = (hasIds) => (hasIds ? NAMES.slice(0, 3) : NAMES)

/**
 * @param {Stage} stage
 * @param {string[]} names
 * @param {Parameters<typeof batch>[0]} [producer]
 */
export const produce = (stage, names, producer) => ({
  acks: -1,
  ...TIMEOUT,
  topicData: names.map((name) => ({ name, topicId: stage.idOf(name), partitionData: [{ records: batch(producer) }] })),
})

/**
 * @param {Stage} stage
 * @param {string[]} names
 */
export const fetch = (stage, names) => ({
  topics: names.map((topic) => ({ topic, topicId: stage.idOf(topic), partitions: [{ partitionMaxBytes: 10_000 }] })),
})

/**
 * The topics of OffsetCommit and TxnOffsetCommit.
 * @param {Stage} stage
 * @param {string[]} names
 */
export const offsets = (stage, names) =>
  names.map((name) => ({ name, topicId: stage.idOf(name), partitions: [{ committedOffset: 1 }] }))

/** @param {Stage} stage */
export async function fixture(stage) {
  await stage.createTopics(...EXISTING)
  await stage.prepare('Produce 9', produce(stage, EXISTING))
  for (const keyType of [0, 1, 2])
    await stage.prepare('FindCoordinator 6', { keyType, coordinatorKeys: [`own:${'A'.repeat(21)}Q:0`] })
  for (const name of EXISTING) {
    await stage.prepare('OffsetCommit 8', { groupId: name, topics: offsets(stage, EXISTING) })
    await stage.prepare('InitProducerId 4', { transactionalId: name, transactionTimeoutMs: 600_000 })
  }
}
