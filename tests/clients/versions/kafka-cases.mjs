// What an app sees differently in Kafka 3 and 4. compare.mjs checks these results with Apache Kafka itself.
import { ConfigResourceTypes, ConfigSource } from '../../../dist/sdk/node.js'
import { until } from '../../support/node.mjs'
import { sendTomorrow } from '../../support/kafka/versions.mjs'

const AFTER = 'message.timestamp.after.max.ms'

/** @typedef {Awaited<ReturnType<typeof import('../../support/kafka/versions.mjs').clientOf>>} Client */
/**
 * @typedef {object} Case
 * @property {(client: Client) => Promise<unknown>} run
 * @property {Record<string, unknown>} results by major version
 */

/** @type {Record<string, Case>} */
export const KAFKA_CASES = {
  "a record with tomorrow's timestamp": {
    run: (client) => sendTomorrow(client),
    results: { 3: 'stored', 4: 'INVALID_TIMESTAMP' },
  },

  "a topic's own limit for timestamps": {
    run: (client) => sendTomorrow(client, [{ name: AFTER, value: '60000' }]),
    results: { 3: 'INVALID_TIMESTAMP', 4: 'INVALID_TIMESTAMP' },
  },

  'how the default limit is described': {
    async run({ kafka, topic }) {
      const admin = kafka.admin()
      await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })

      const resources = [{ type: ConfigResourceTypes.TOPIC, name: topic, configNames: [AFTER] }]
      const described = await until('the broker knows the topic', () =>
        admin.describeConfigs({ resources, includeSynonyms: false }).catch(() => null),
      )
      const [{ configValue, configSource }] = described.resources[0].configEntries
      return [configValue, configSource]
    },
    results: { 3: ['9223372036854775807', ConfigSource.DEFAULT_CONFIG], 4: ['3600000', ConfigSource.DEFAULT_CONFIG] },
  },
}
