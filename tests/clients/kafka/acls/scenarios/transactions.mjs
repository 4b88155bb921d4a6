// Requests about transactions, in the protocol of Kafka 3 and in that of KIP-890.
import { NOTHING, eachOn } from '../rights.mjs'
import { EXISTING, NAMES, namesOrIds, offsets, produce } from './fixture.mjs'

/** @import { Stage } from '../stage.mjs' */

const ID = { transactionalId: 'own' }
const INIT = { ...ID, transactionTimeoutMs: 600_000 }
const OFFSETS = { omit: ['baseOffset'] }

/**
 * A new epoch of the id, whatever ann may do.
 * @param {Stage} stage
 */
async function producerOf(stage) {
  const { producerId, producerEpoch } = await stage.prepare('InitProducerId 4', INIT)
  return { ...ID, producerId, producerEpoch }
}

/**
 * @param {Awaited<ReturnType<typeof producerOf>>} producer
 * @param {string[]} names
 */
const addition = ({ transactionalId, producerId, producerEpoch }, names) => ({
  v3AndBelowTransactionalId: transactionalId,
  v3AndBelowProducerId: producerId,
  v3AndBelowProducerEpoch: producerEpoch,
  v3AndBelowTopics: names.map((name) => ({ name, partitions: [0] })),
})

/** @param {Stage} stage */
async function explicit(stage) {
  const producer = await producerOf(stage)
  await stage.ask('AddPartitionsToTxn 3', addition(producer, NAMES))
  await stage.ask('AddPartitionsToTxn 3 of an internal topic', addition(producer, ['own', '__consumer_offsets']))
  await stage.ask('AddPartitionsToTxn 0 of own', addition(producer, ['own']))
  await stage.ask('Produce 9 in a transaction', { ...ID, ...produce(stage, NAMES, producer) }, OFFSETS)
  for (const groupId of EXISTING) {
    await stage.ask(`AddOffsetsToTxn 3 of ${groupId}`, { ...producer, groupId })
    await stage.ask(`TxnOffsetCommit 3 of ${groupId}`, { ...producer, groupId, topics: offsets(stage, NAMES) })
  }
  await stage.ask('EndTxn 3', { ...producer, committed: true })
}

/** @param {Stage} stage */
async function implicit(stage) {
  const producer = await producerOf(stage)
  await stage.ask('Produce 13 in a transaction', { ...ID, ...produce(stage, namesOrIds(true), producer) }, OFFSETS)
  for (const version of [5, 6]) {
    const topics = offsets(stage, namesOrIds(version >= 6))
    await stage.ask(`TxnOffsetCommit ${version}`, { ...producer, groupId: 'own', topics })
  }
  await stage.ask('EndTxn 5', { ...producer, committed: false })
}

/** @param {Stage} stage */
export async function transactions(stage) {
  const writer = 'Write TransactionalId own…'
  const sets = [
    NOTHING,
    'All Topic * + All Group * + All Cluster',
    ...eachOn('Describe Write', 'TransactionalId own…'),
    `${writer} + Write Topic own…`,
    `${writer} + Read Group own…`,
    `${writer} + Read Group own… + Read Topic own…`,
    `${writer} + Describe Group own… + All Topic own…`,
  ]
  await stage.withEach(sets, async () => {
    await stage.ask('FindCoordinator 3 of an id', { keyType: 1, key: 'own' })
    await stage.ask('FindCoordinator 6 of ids', { keyType: 1, coordinatorKeys: NAMES })
    for (const version of [0, 5]) await stage.ask(`InitProducerId ${version}`, INIT)
    await stage.ask('InitProducerId 5 with an empty id', { ...INIT, transactionalId: '' })
    await explicit(stage)
    await implicit(stage)
  })

  await stage.withEach([NOTHING, 'Write Topic own…', `${writer} + Write Topic own…`], async () => {
    const producer = await producerOf(stage)
    await stage.ask('Produce 9 of a plain batch with an id', { ...ID, ...produce(stage, ['own']) }, OFFSETS)
    await stage.ask('Produce 9 of a transactional batch without an id', produce(stage, ['own'], producer), OFFSETS)
  })

  await stage.prepare('AddPartitionsToTxn 3', addition(await producerOf(stage), EXISTING))
  const readers = [NOTHING, 'All Cluster', ...eachOn('Describe Write', 'TransactionalId own…')]
  readers.push('Describe TransactionalId own… + Describe Topic own…')
  await stage.withEach(readers, async () => {
    await stage.ask('DescribeTransactions 0', { transactionalIds: NAMES }, { omit: ['producerId', 'producerEpoch'] })
    for (const version of [0, 2]) await stage.ask(`ListTransactions ${version}`, {})
  })
  await producerOf(stage)
}
