// Requests about consumer groups and their offsets.
import { NOTHING, eachOn } from '../rights.mjs'
import { EXISTING, NAMES, namesOrIds, offsets } from './fixture.mjs'

/** @import { Stage } from '../stage.mjs' */
/** @import { Value } from '../../../../support/kafka/wire/codec.mjs' */

const GROUP = 32
const OPERATIONS = { includeAuthorizedOperations: true }
const JOIN = { sessionTimeoutMs: 600_000, rebalanceTimeoutMs: 60_000, protocolType: 'p', protocols: [{ name: 'n' }] }
/** Whether a heartbeat has an assignment yet is a matter of timing. */
export const UNASSIGNED = { omit: ['assignment'] }
export const GROUP_AND_TOPIC = [
  NOTHING,
  'All Topic own…',
  ...eachOn('Describe Read Delete', 'Group own…'),
  'Describe Group own… + Describe Topic own…',
  'Read Group own… + Describe Topic own…',
  'Read Group own… + Read Topic own…',
  'Delete Group own… + Describe Topic own…',
  'Delete Group own… + Read Topic own…',
]

/** @param {Stage} stage */
export async function groups(stage) {
  const sets = [
    NOTHING,
    ...eachOn('Describe Read Delete DescribeConfigs AlterConfigs All', 'Group own…'),
    ...eachOn('Describe All', 'Cluster'),
    'Describe Cluster + Deny Describe Group own…',
  ]
  await stage.withEach(sets, async () => {
    for (const version of [0, 3])
      for (const key of EXISTING) await stage.ask(`FindCoordinator ${version} of ${key}`, { key })
    await stage.ask('FindCoordinator 6', { coordinatorKeys: NAMES })
    for (const version of [0, 5]) await stage.ask(`ListGroups ${version}`, {})
    for (const version of [0, 5, 6]) await stage.ask(`DescribeGroups ${version}`, { groups: NAMES, ...OPERATIONS })
    await stage.ask('DeleteGroups 2 of missing groups', { groupsNames: NAMES.slice(2) })

    const stranger = { groupId: 'own', memberId: 'stranger' }
    for (const version of [0, 9]) await stage.ask(`JoinGroup ${version}`, { ...stranger, ...JOIN })
    for (const what of ['SyncGroup 0', 'Heartbeat 4', 'LeaveGroup 0']) await stage.ask(what, stranger)
    await stage.ask('LeaveGroup 5', { groupId: 'own', members: [{ memberId: 'stranger' }] })
    await stage.ask('JoinGroup 9 without a group', { ...stranger, ...JOIN, groupId: '' })

    const resources = EXISTING.map((resourceName) => ({ resourceType: GROUP, resourceName }))
    const described = resources.map((one) => ({ ...one, configurationKeys: null }))
    await stage.ask('DescribeConfigs 4 of groups', { resources: described })
    const configs = [{ name: 'consumer.session.timeout.ms', value: '50000' }]
    for (const what of ['AlterConfigs 2 of groups', 'IncrementalAlterConfigs 1 of groups'])
      await stage.ask(what, { resources: resources.map((one) => ({ ...one, configs })), validateOnly: true })
  })

  await stage.grant('Read Group own-classic')
  const groupId = 'own-classic'
  const { memberId, generationId } = await stage.ask('JoinGroup 3 of a member', { groupId, ...JOIN })
  const member = { groupId, memberId, generationId }
  await stage.ask('SyncGroup 3 of a member', { ...member, assignments: [{ memberId, assignment: 'all' }] })
  await stage.withEach(['Read Group own-classic', NOTHING, 'Describe Group own-classic'], async () => {
    await stage.ask('Heartbeat 3 of a member', member)
    await stage.ask('DescribeGroups 6 with a member', { groups: [groupId] })
  })
  await stage.withEach([NOTHING, 'Read Group own-classic'], () =>
    stage.ask('LeaveGroup 2 of a member', { groupId, memberId }),
  )
  await stage.withEach([NOTHING, 'Read Group own-classic', 'Delete Group own-classic'], () =>
    stage.ask('DeleteGroups 2', { groupsNames: [groupId, 'other'] }),
  )
}

/** @param {Stage} stage */
export async function groupOffsets(stage) {
  /** @param {string[]} names */
  const partitions = (names) => names.map((name) => ({ name, topicId: stage.idOf(name), partitionIndexes: [0] }))
  const byName = NAMES.map((name) => ({ name, partitionIndexes: [0] }))

  await stage.withEach(GROUP_AND_TOPIC, async () => {
    await stage.prepare('OffsetCommit 8', { groupId: 'own', topics: offsets(stage, EXISTING) })
    for (const version of [2, 9, 10])
      await stage.ask(`OffsetCommit ${version}`, { groupId: 'own', topics: offsets(stage, namesOrIds(version >= 10)) })
    for (const version of [1, 2, 7]) await stage.ask(`OffsetFetch ${version}`, { groupId: 'own', topics: byName })
    await stage.ask('OffsetFetch 7 of all topics', { groupId: 'own', topics: null })
    for (const version of [8, 10]) {
      const topics = partitions(namesOrIds(version >= 10))
      await stage.ask(`OffsetFetch ${version}`, { groups: EXISTING.map((groupId) => ({ groupId, topics })) })
      const groups = NAMES.map((groupId) => ({ groupId, topics: null }))
      await stage.ask(`OffsetFetch ${version} of all topics`, { groups })
    }

    const topics = NAMES.map((name) => ({ name, partitions: [{}] }))
    await stage.ask('OffsetDelete 0', { groupId: 'own', topics })
    await stage.ask('OffsetDelete 0 of a missing group', { groupId: 'own-missing', topics })
    await stage.ask('OffsetFetch 7 by admin, afterwards', { groupId: 'own', topics: null }, { by: stage.admin })
  })
}

/**
 * Sends heartbeats until the member has partitions of so many topics. Resolves with the last response.
 * @param {Stage} stage
 * @param {import('../../../../support/kafka/wire/client.mjs').Client} client
 * @param {string} what
 * @param {Value} joining the first heartbeat
 * @param {number} count
 */
export async function assigned(stage, client, what, joining, count) {
  const request = { ...joining }
  /** @param {Value} response */
  function when({ errorCode, memberEpoch, assignment }) {
    request.memberEpoch = memberEpoch
    return errorCode !== 0 || assignment?.topicPartitions.length >= count
  }
  return stage.ask(what, request, { by: client, when })
}

/** @param {Stage} stage */
export async function consumerGroups(stage) {
  /**
   * @param {string} groupId
   * @param {Value} subscription
   */
  const joining = (groupId, subscription) => ({
    groupId,
    memberId: 'member',
    rebalanceTimeoutMs: 60_000,
    topicPartitions: [],
    ...subscription,
  })
  /** @param {string} groupId */
  const leave = (groupId) =>
    stage.admin.ask('ConsumerGroupHeartbeat 1', { groupId, memberId: 'member', memberEpoch: -1 })

  await stage.withEach(GROUP_AND_TOPIC, async () => {
    for (const subscribedTopicNames of [['own'], EXISTING, ['own-missing'], ['other-missing']]) {
      const request = joining('own-joined', { subscribedTopicNames })
      await stage.ask(`ConsumerGroupHeartbeat 1 for ${subscribedTopicNames.join(' and ')}`, request, UNASSIGNED)
      await leave('own-joined')
    }
  })

  const members = { 'own-narrow': ['own'], 'own-wide': EXISTING, 'other-narrow': ['own'] }
  for (const [groupId, subscribedTopicNames] of Object.entries(members)) {
    const what = `ConsumerGroupHeartbeat 1 by admin in ${groupId}`
    await assigned(stage, stage.admin, what, joining(groupId, { subscribedTopicNames }), subscribedTopicNames.length)
  }
  const groupIds = [...Object.keys(members), 'own-missing', 'other-missing']
  await stage.withEach(GROUP_AND_TOPIC, () => stage.ask('ConsumerGroupDescribe 1', { groupIds, ...OPERATIONS }))
  for (const groupId of Object.keys(members)) await leave(groupId)

  await stage.withEach(
    ['Read Group own… + Describe Topic own', 'Read Group own… + Describe Topic *'],
    async (round) => {
      const request = joining(`own-regex-${round}`, { subscribedTopicRegex: 'own|other' })
      const { memberEpoch } = await assigned(stage, stage.ann, 'ConsumerGroupHeartbeat 1 for a regex', request, 1)
      const { groupId, memberId } = request
      await stage.grant(`Read Group ${groupId}`)
      await stage.ask('ConsumerGroupHeartbeat 1 that names no topics', { groupId, memberId, memberEpoch }, UNASSIGNED)
      await leave(groupId)
    },
  )
}
