// Requests about share groups.
import { NOTHING } from '../rights.mjs'
import { EXISTING, NAMES } from './fixture.mjs'
import { GROUP_AND_TOPIC, UNASSIGNED, assigned } from './groups.mjs'

/** @import { Stage } from '../stage.mjs' */

const LIMITS = { maxRecords: 1, batchSize: 1, minBytes: 1 }
const ACCEPT = 1
/** @param {string[]} names */
const fromStart = (names) => names.map((topicName) => ({ topicName, partitions: [{}] }))

/** @param {Stage} stage */
async function members(stage) {
  /** @param {string} groupId */
  const leave = (groupId) => stage.admin.ask('ShareGroupHeartbeat 1', { groupId, memberId: 'member', memberEpoch: -1 })
  await stage.withEach(GROUP_AND_TOPIC, async () => {
    for (const subscribedTopicNames of [['own'], EXISTING, ['own-missing'], ['other-missing']]) {
      const request = { groupId: 'own-sharing', memberId: 'member', subscribedTopicNames }
      await stage.ask(`ShareGroupHeartbeat 1 for ${subscribedTopicNames.join(' and ')}`, request, UNASSIGNED)
      await leave('own-sharing')
    }
  })

  const groups = { 'own-few': ['own'], 'own-many': EXISTING, 'other-few': ['own'] }
  for (const [groupId, subscribedTopicNames] of Object.entries(groups)) {
    const request = { groupId, memberId: 'member', subscribedTopicNames }
    await assigned(stage, stage.admin, `ShareGroupHeartbeat 1 by admin in ${groupId}`, request, groups[groupId].length)
  }
  const groupIds = [...Object.keys(groups), 'own-missing', 'other-missing']
  await stage.withEach(GROUP_AND_TOPIC, () =>
    stage.ask('ShareGroupDescribe 1', { groupIds, includeAuthorizedOperations: true }),
  )
  for (const groupId of Object.keys(groups)) await leave(groupId)
}

/** @param {Stage} stage */
async function offsets(stage) {
  const groupId = 'own-offsets'
  await stage.withEach(GROUP_AND_TOPIC, async () => {
    await stage.prepare('AlterShareGroupOffsets 0', { groupId, topics: fromStart(EXISTING) })
    const topics = NAMES.map((topicName) => ({ topicName, partitions: [0] }))
    const groups = [groupId, 'other-missing']
    await stage.ask('DescribeShareGroupOffsets 0', { groups: groups.map((groupId) => ({ groupId, topics })) })
    await stage.ask('DescribeShareGroupOffsets 0 of all topics', { groups: [{ groupId, topics: null }] })
    await stage.ask('AlterShareGroupOffsets 0', { groupId, topics: fromStart(NAMES) })
    await stage.ask('DeleteShareGroupOffsets 0', { groupId, topics: NAMES.map((topicName) => ({ topicName })) })
  })
}

/** @param {Stage} stage */
async function records(stage) {
  /**
   * @param {string[]} names
   * @param {object[]} acknowledgementBatches
   */
  const topics = (names, acknowledgementBatches = []) =>
    names.map((name) => ({ topicId: stage.idOf(name), partitions: [{ acknowledgementBatches }] }))
  const first = [{ acknowledgeTypes: [ACCEPT] }]
  const sets = [NOTHING, 'All Topic own…', 'Describe Group own… + Read Topic own…', 'Read Group own…']
  sets.push('Read Group own… + Describe Topic own…', 'Read Group own… + Read Topic own…')

  await stage.withEach(sets, async (round) => {
    const member = { groupId: `own-worker-${round}`, memberId: `${'A'.repeat(21)}Q` }
    await stage.prepare('AlterShareGroupOffsets 0', { groupId: member.groupId, topics: fromStart(EXISTING) })
    const fetching = { ...member, ...LIMITS, maxWaitMs: 30_000 }
    await stage.ask('ShareFetch 2', { ...fetching, topics: topics(EXISTING) })
    await stage.ask('ShareAcknowledge 2', { ...member, shareSessionEpoch: 1, topics: topics(EXISTING, first) })
    const second = [{ firstOffset: 1, lastOffset: 1, acknowledgeTypes: [ACCEPT] }]
    await stage.ask('ShareFetch 1 in the session', { ...fetching, shareSessionEpoch: 2 })
    await stage.ask('ShareFetch 1 that acknowledges', {
      ...fetching,
      shareSessionEpoch: 3,
      topics: topics(EXISTING, second),
    })
    await stage.ask('ShareAcknowledge 1 that ends the session', { ...member, shareSessionEpoch: -1 })
  })
}

/** @param {Stage} stage */
export async function shareGroups(stage) {
  await members(stage)
  await offsets(stage)
  await records(stage)
}
