// The config in which 0.9.0 has noted how far it had delivered a table's topic: `TOPIC_ID:OFFSET,OFFSET,…`, by
// partition. It is only read, for the migration.
import { COMPACTION_LIMIT, ConfigResourceTypes } from '../base/index.js'

/**
 * The topic's limit in the form of commits. It may be behind the lost ones, or name an earlier topic of this name.
 * @param {import('../kafka/admin/admin.js').Admin} admin
 * @param {string} topic
 */
export async function commitsOfLimit(admin, topic) {
  const resources = [{ type: ConfigResourceTypes.TOPIC, name: topic, configNames: [COMPACTION_LIMIT] }]
  const described = await admin.describeConfigs({ resources }).catch((error) => {
    if (error.type !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
    return undefined
  })
  const [topicId, offsets = ''] = (described?.resources[0].configEntries[0]?.configValue ?? '').split(':')
  return offsets
    .split(',')
    .map((offset, partition) => ({ partition, offset, metadata: JSON.stringify({ topicId }) }))
    .filter(({ offset }) => /^[1-9]\d*$/.test(offset))
}
