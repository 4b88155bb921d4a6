// Kafka's own topics (`Topic.isInternal`), and the journals of the queue server and of synced tables. A user's topic
// may begin with two underscores, too.
const RESERVED = new Set(['__consumer_offsets', '__transaction_state', '__share_group_state', '__queues', '__changes'])
/** The schema registry's state. To the brokers, it is an ordinary topic. */
export const SCHEMAS_TOPIC = '_schemas'

/**
 * True for a topic that users can't create or delete.
 * @param {string} topic
 */
export const isReservedTopic = (topic) => RESERVED.has(topic)

/** @param {string | undefined} topic */
export const isInternalTopic = (topic = '') => RESERVED.has(topic) || topic === SCHEMAS_TOPIC
