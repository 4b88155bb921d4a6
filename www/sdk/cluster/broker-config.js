// The config with which a broker's worker opens its broker.
import { kafkaSeriesOf } from '../base/index.js'
import { HOST_PREFIX, PORT } from './connections.js'

/**
 * The settings with which the brokers run.
 * @typedef {object} RunningSettings
 * @property {import('./settings.js').Settings['profile'] | 'test'} profile
 * @property {Record<string, string>} config
 */

/**
 * @param {number} id
 * @param {import('./catalog.js').Catalog} catalog
 * @param {RunningSettings} settings
 * @param {number | null} ownerEpoch
 * @param {Pick<import('../index.js').ClusterOptions, 'memoryBytes' | 'kafkaVersion'>} options those that are not stored
 */
export function brokerConfig(id, catalog, { profile, config }, ownerEpoch, { memoryBytes, kafkaVersion }) {
  const brokers = catalog.brokers.length
  const replication = String(Math.min(3, brokers))
  const inSync = String(Math.min(2, brokers))
  return {
    nodeId: id,
    clusterId: catalog.clusterId,
    voters: catalog.voters,
    host: HOST_PREFIX + id,
    port: PORT,
    profile,
    ownerEpoch,
    database: catalog.database(id),
    folder: catalog.lease(id),
    memoryBytes,
    brokers,
    hasKafka3Defaults: kafkaSeriesOf(kafkaVersion) === '3.9',
    config: {
      // 102 MiB: room for the largest batch, so that message.max.bytes is the only limit of a record.
      'socket.request.max.bytes': '106954752',
      // As in the server.properties that comes with Kafka: without the delay, a new group gets its first records
      // three seconds earlier. The profile `test` has a delay of its own.
      ...(profile !== 'test' && { 'group.initial.rebalance.delay.ms': '0' }),
      // Kafka's defaults expect three brokers. With fewer, its internal topics could not be created.
      'offsets.topic.replication.factor': replication,
      'transaction.state.log.replication.factor': replication,
      'transaction.state.log.min.isr': inSync,
      'share.coordinator.state.topic.replication.factor': replication,
      'share.coordinator.state.topic.min.isr': inSync,
      ...config,
    },
  }
}
