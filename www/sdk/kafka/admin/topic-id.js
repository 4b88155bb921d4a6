// Offsets belong to a topic, not to its name. A topic that is deleted and created again gets another id (KIP-516).

const NO_ID = '00000000-0000-0000-0000-000000000000'
/** The admins that have said that their cluster has no topic ids. */
const warned = new WeakSet()

/**
 * Resolves with a topic's id. Rejects with UNKNOWN_TOPIC_OR_PARTITION if there is no such topic.
 * @param {import('./admin.js').Admin} admin
 * @param {string} topic
 */
export async function topicIdOf(admin, topic) {
  const { topics } = await admin.describeTopics({ topics: [topic] })
  if (topics[0].topicId === NO_ID && !warned.has(admin)) {
    warned.add(admin)
    const needs = 'Topic ids need inter.broker.protocol.version 2.8 or later'
    admin.logger().warn(`${needs}: if topic '${topic}' is deleted and created again, that goes unnoticed`, { topic })
  }
  return topics[0].topicId
}
