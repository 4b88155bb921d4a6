// Gives a share group a topic for its dead letters (KIP-1191).
import { app } from '../app.js'

/** The resource type of a group's configs. */
const GROUP = 32
const TOPIC_NAME = 'errors.deadletterqueue.topic.name'

/**
 * The group's topic for dead letters; '' if it has none.
 * @param {string} group
 */
export async function deadLetterTopic(group) {
  const resource = { type: GROUP, name: group, configNames: [TOPIC_NAME] }
  const { resources } = await app.admin.describeConfigs({ resources: [resource] })
  return resources[0].configEntries[0]?.configValue ?? ''
}

/**
 * Creates the topic if it is missing, and resolves with its name.
 * @param {string} group
 */
export async function keepDeadLetters(group) {
  const topic = `dlq.${group.replace(/[^A-Za-z0-9._-]/g, '-').slice(0, 200)}`
  const allowed = [{ name: 'errors.deadletterqueue.group.enable', value: 'true' }]
  const configEntries = [
    { name: TOPIC_NAME, value: topic },
    { name: 'errors.deadletterqueue.copy.record.enable', value: 'true' },
  ]
  await app.admin.createTopics({ topics: [{ topic, numPartitions: 1, configEntries: allowed }] })
  await app.admin.alterConfigs({ resources: [{ type: GROUP, name: group, configEntries }] })
  return topic
}
