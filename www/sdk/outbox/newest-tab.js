// An assigner that gives all partitions to one member of the group: that of the tab which was loaded last, and so has
// the app's newest code. The others wait to take its place.
import { AssignerProtocol } from '../kafka/index.js'

const NAME = 'tabmq-only-one'
const utf8 = new TextEncoder()

let calls = 0

/**
 * Returns the assigner of one outbox. Within a tab, that of the last call wins.
 * @returns {import('../index.js').PartitionAssigner}
 */
export function newestTab() {
  const rank = `${performance.timeOrigin} ${++calls}`
  return ({ cluster }) => ({
    name: NAME,
    version: 0,
    protocol: ({ topics }) => ({
      name: NAME,
      metadata: AssignerProtocol.MemberMetadata.encode({ version: 0, topics, userData: utf8.encode(rank) }),
    }),
    async assign({ members, topics }) {
      const ranks = members.map(({ memberId, memberMetadata }) => {
        const [loadedAt, call] = AssignerProtocol.MemberMetadata.decode(memberMetadata).userData.text().split(' ')
        // An older tabmq tells no rank, and comes last.
        return { memberId, loadedAt: Number(loadedAt) || 0, call: Number(call) || 0 }
      })
      const [newest] = ranks.sort((a, b) => b.loadedAt - a.loadedAt || b.call - a.call)
      const allPartitions = Object.fromEntries(
        topics.map((topic) => [topic, cluster.findTopicPartitionMetadata(topic).map(({ partitionId }) => partitionId)]),
      )
      return members.map(({ memberId }) => ({
        memberId,
        memberAssignment: AssignerProtocol.MemberAssignment.encode({
          version: 0,
          assignment: memberId === newest.memberId ? allPartitions : {},
        }),
      }))
    },
  })
}
