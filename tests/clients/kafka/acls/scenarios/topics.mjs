// Requests about topics and their records.
import { VERSIONS } from '../../../../support/kafka/raw-kafka.mjs'
import { NOTHING, eachOn } from '../rights.mjs'
import { EXISTING, NAMES, TIMEOUT, fetch, namesOrIds, produce } from './fixture.mjs'

/** @import { Stage } from '../stage.mjs' */
/** @import { Value } from '../../../../support/kafka/wire/codec.mjs' */

const TOPIC = 2
/** These grow with each write. */
const OFFSETS = { omit: ['baseOffset', 'highWatermark'] }
/** @param {string[]} names */
const named = (names) => names.map((name) => ({ name }))

/** @param {Stage} stage */
async function metadata(stage) {
  const asked = { allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true }
  await stage.ask('Metadata 0 of all', { topics: [] })
  await stage.ask('Metadata 1 of all', { topics: null })
  await stage.ask('Metadata 13 of all', { ...asked, topics: null })
  for (const version of [4, 8, 13]) await stage.ask(`Metadata ${version}`, { ...asked, topics: named(NAMES) })
  const ids = namesOrIds(true).map((name) => ({ name: null, topicId: stage.idOf(name) }))
  await stage.ask('Metadata 12 by id', { ...asked, topics: ids })
  await stage.ask('Metadata 12 of invalid names', { ...asked, topics: named(['own!', 'other!']) })
  await stage.ask('DescribeTopicPartitions 0', { topics: named(NAMES) })
  await stage.ask('DescribeTopicPartitions 0 of all', {})
  await stage.ask('DescribeTopicPartitions 0 of all, one at a time', { responsePartitionLimit: 1 })
}

/** @param {Stage} stage */
async function records(stage) {
  for (const version of [3, 12, 13])
    await stage.ask(`Produce ${version}`, produce(stage, namesOrIds(version >= 13)), OFFSETS)
  for (const version of [4, 12, 13, 18])
    await stage.ask(`Fetch ${version}`, fetch(stage, namesOrIds(version >= 13)), OFFSETS)
  await stage.ask('InitProducerId 4 without an id', { transactionalId: null })

  const earliest = NAMES.map((name) => ({ name, partitions: [{ timestamp: -2 }] }))
  for (const version of [1, 11])
    await stage.ask(`ListOffsets ${version}`, { replicaId: -1, topics: earliest, ...TIMEOUT })
  const epochs = NAMES.map((topic) => ({ topic, partitions: [{}] }))
  await stage.ask('OffsetForLeaderEpoch 4', { replicaId: -1, topics: epochs }, { omit: ['endOffset'] })
  await stage.ask('DescribeProducers 0', { topics: NAMES.map((name) => ({ name, partitionIndexes: [0] })) })
  await stage.ask('DeleteRecords 2', { topics: NAMES.map((name) => ({ name, partitions: [{}] })), ...TIMEOUT })
}

/** @param {Stage} stage */
async function settings(stage) {
  const dryRun = { validateOnly: true, ...TIMEOUT }
  const topics = NAMES.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }))
  for (const version of [2, 7]) await stage.ask(`CreateTopics ${version}`, { topics, ...dryRun }, { omit: ['topicId'] })
  const grown = NAMES.map((name) => ({ name, count: 2, assignments: null }))
  await stage.ask('CreatePartitions 3', { topics: grown, ...dryRun })

  const resources = NAMES.map((resourceName) => ({ resourceType: TOPIC, resourceName }))
  await stage.ask('DescribeConfigs 4', { resources: resources.map((one) => ({ ...one, configurationKeys: null })) })
  const configs = [{ name: 'retention.ms', value: '86400000' }]
  for (const what of ['AlterConfigs 2', 'IncrementalAlterConfigs 1'])
    await stage.ask(what, { resources: resources.map((one) => ({ ...one, configs })), validateOnly: true })
}

/** @param {Stage} stage */
export async function topics(stage) {
  const sets = [
    NOTHING,
    ...eachOn('Describe Read Write Create Delete Alter DescribeConfigs AlterConfigs All', 'Topic own…'),
    ...eachOn('Create ClusterAction IdempotentWrite All', 'Cluster'),
    'Create Topic own… + DescribeConfigs Topic own…',
  ]
  await stage.withEach(sets, async () => {
    await metadata(stage)
    await records(stage)
    await settings(stage)
    const latest = EXISTING.map((name) => ({ name, partitions: [{ timestamp: -1 }] }))
    await stage.ask('ListOffsets 7 by admin, afterwards', { replicaId: -1, topics: latest }, { by: stage.admin })
  })

  await stage.withEach([NOTHING, 'Read Topic own…'], async () => {
    await stage.ask('Fetch 12 as a replica', { ...fetch(stage, NAMES), replicaId: 2 })
    await stage.ask('Fetch 15 as a replica', { ...fetch(stage, namesOrIds(true)), replicaState: { replicaId: 2 } })
  })
}

/** @param {Stage} stage */
export async function unacknowledged(stage) {
  await stage.withEach([NOTHING, 'Write Topic own…'], async () => {
    for (const names of [['own'], ['other'], EXISTING]) {
      const connection = await stage.ann.send('Produce 9', { ...produce(stage, names), acks: 0 })
      const isOpen = await connection.ask(VERSIONS)
      stage.note(`Produce 9 with acks=0 to ${names.join(' and ')}`, isOpen ? 'open' : 'closed')
    }
    await stage.ask('Produce 9 by admin, afterwards', produce(stage, EXISTING), { by: stage.admin })
  })
}

/** @param {Stage} stage */
export async function fetchSessions(stage) {
  for (const version of [12, 18]) {
    await stage.grant('Read Topic own')
    const opening = { ...fetch(stage, EXISTING), sessionEpoch: 0 }
    const { sessionId } = await stage.ask(`Fetch ${version} that opens a session`, opening, OFFSETS)
    let sessionEpoch = 0
    const next = () => ({ sessionId, sessionEpoch: ++sessionEpoch })
    await stage.withEach(['Read Topic own', NOTHING, 'Read Topic other', 'Read Topic *'], () =>
      stage.ask(`Fetch ${version} in the session`, next(), OFFSETS),
    )
    await stage.ask(`Fetch ${version} by bob in ann's session`, next(), { ...OFFSETS, by: stage.bob })
  }

  // An answer that waited for records would not come within the test.
  await stage.grant('Read Topic own')
  await stage.ask('Fetch 12 that would wait', { ...fetch(stage, ['other']), minBytes: 1, maxWaitMs: 600_000 })
}

/**
 * Those of the topics that exist.
 * @param {Stage} stage
 * @param {string[]} names
 */
async function existing(stage, names) {
  const { topics } = await stage.admin.ask('Metadata 4', { topics: null })
  return names.filter((name) => topics.some((/** @type {Value} */ topic) => topic.name === name))
}

/** @param {Stage} stage */
export async function creation(stage) {
  const sets = [
    NOTHING,
    ...eachOn('Describe Create', 'Topic own…'),
    'Create Cluster',
    'Describe Topic own… + Create Topic own…',
    'Describe Topic own… + Create Cluster',
    'Describe Topic own… + Create Cluster + Deny Create Topic own…',
  ]
  await stage.withEach(sets, async (round) => {
    const automatic = EXISTING.map((name) => `${name}-automatic-${round}`)
    const explicit = EXISTING.map((name) => `${name}-explicit-${round}`)
    await stage.ask('Metadata 12 that creates topics', { topics: named(automatic) }, { omit: ['name'] })
    const topics = explicit.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }))
    await stage.ask('CreateTopics 7 for real', { topics, ...TIMEOUT }, { omit: ['name'] })

    // Topics are created in the order of the requests, so the others exist when this one does.
    await stage.prepare('Metadata 12', { topics: named([`last-${round}`]) })
    const created = await existing(stage, [...automatic, ...explicit])
    stage.note('The topics afterwards', `[${created.map((name) => name.replace(/-\d+$/, ''))}]`)
  })
}

/** @param {Stage} stage */
export async function deletion(stage) {
  const sets = [NOTHING, ...eachOn('Describe Delete', 'Topic own…'), 'Delete Cluster']
  sets.push('Delete Topic own… + Deny Describe Topic own…', 'Delete Cluster + Deny All Topic own…')
  const doomed = EXISTING.map((name) => `${name}-doomed`)
  const names = [...doomed, 'own-missing', 'other-missing']
  const requests = {
    'DeleteTopics 1': () => ({ topicNames: names }),
    'DeleteTopics 6 by name': () => ({ topics: named(names) }),
    'DeleteTopics 6 by id': () => ({ topics: names.slice(0, 3).map((name) => ({ topicId: stage.idOf(name) })) }),
  }
  let gone = doomed
  await stage.withEach(sets, async () => {
    for (const [what, request] of Object.entries(requests)) {
      if (gone.length > 0) await stage.createTopics(...gone)
      await stage.ask(what, { ...request(), ...TIMEOUT })
      await stage.caughtUp()
      const left = await existing(stage, doomed)
      stage.note(`The topics after ${what}`, `[${left}]`)
      gone = doomed.filter((name) => !left.includes(name))
    }
  })
}
