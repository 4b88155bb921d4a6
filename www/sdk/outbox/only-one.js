// An assigner that gives all partitions to one member of the group: the one that has run longest. The others wait to
// take its place. So a member that joins takes nothing from the one that works.
import { AssignerProtocol } from '../kafka/index.js'

const NAME = 'tabmq-only-one'
const utf8 = new TextEncoder()

/** @type {import('../index.js').PartitionAssigner} */
export function onlyOne({ cluster }) {
  const since = String(Date.now())
  return {
    name: NAME,
    version: 0,
    protocol: ({ topics }) => ({
      name: NAME,
      metadata: AssignerProtocol.MemberMetadata.encode({ version: 0, topics, userData: utf8.encode(since) }),
    }),
    async assign({ members, topics }) {
      const startTimes = members.map(({ memberId, memberMetadata }) => ({
        memberId,
        since: Number(AssignerProtocol.MemberMetadata.decode(memberMetadata).userData.text()),
      }))
      const [oldest] = startTimes.sort((a, b) => a.since - b.since || (a.memberId < b.memberId ? -1 : 1))
      const allPartitions = Object.fromEntries(
        topics.map((topic) => [topic, cluster.findTopicPartitionMetadata(topic).map(({ partitionId }) => partitionId)]),
      )
      return members.map(({ memberId }) => ({
        memberId,
        memberAssignment: AssignerProtocol.MemberAssignment.encode({
          version: 0,
          assignment: memberId === oldest.memberId ? allPartitions : {},
        }),
      }))
    },
  }
}
