// Offsets belong to a topic, not to its name. A topic that is deleted and created again gets another id (KIP-516).

/** Rejects with UNKNOWN_TOPIC_OR_PARTITION. @param {import('./admin.js').Admin} admin @param {string} topic */
export async function topicIdOf(admin, topic) {
  const { topics } = await admin.describeTopics({ topics: [topic] })
  return topics[0].topicId
}
