// Redpanda's flags, as the configs of Kafka that mean the same.
import { flagValues } from '../compose/shell.js'

/** @type {Record<string, string>} */
const PROPERTIES = {
  auto_create_topics_enabled: 'auto.create.topics.enable',
  default_topic_partitions: 'num.partitions',
  default_topic_replications: 'default.replication.factor',
  kafka_batch_max_bytes: 'message.max.bytes',
  log_retention_ms: 'log.retention.ms',
  cluster_id: 'cluster.id',
}

/** Its image also runs the client rpk. @param {import('../compose/service.js').Service} service */
export const startsRedpanda = ({ images, commands }) =>
  images.some((image) => /(^|\/)redpanda(-nightly|-unstable)?$/.test(image)) &&
  (commands.length === 0 || /(^|\s)start(\s|$)/.test(commands.flat().join(' ')))

/** @param {import('../compose/service.js').Service} service @returns {import('../config-file.js').Config[]} */
export function redpandaConfigs({ commands }) {
  // Its files put a flag and its value into one item, which the image splits.
  const words = commands.flat().flatMap((word) => word.split(/\s+/))
  const settings = new Map(
    flagValues(words, '--set').map((text) => {
      const [name, value = ''] = text.replace(/^redpanda\./, '').split('=')
      return [name, value]
    }),
  )
  const listenersOf = (/** @type {string} */ flag) =>
    flagValues(words, flag)
      .flatMap((list) => list.split(','))
      .filter(Boolean)
      .map((item) => (item.includes('://') ? item : `PLAINTEXT://${item}`))
      .map((item) => (/:\d+$/.test(item) ? item : `${item}:9092`))
  const [bound, advertised] = [listenersOf('--kafka-addr'), listenersOf('--advertise-kafka-addr')]
  const hasLogin = ['enable_sasl', 'kafka_enable_authorization'].some((name) => settings.get(name) === 'true')
  const names = new Set([...bound, ...advertised].map((item) => item.split(':')[0]))
  const protocols = [...(names.size > 0 ? names : ['PLAINTEXT'])].map(
    (name) => `${name}:${hasLogin ? 'SASL_' : ''}PLAINTEXT`,
  )
  const configs = {
    'node.id': flagValues(words, '--node-id')[0],
    listeners: bound.join(),
    'advertised.listeners': advertised.join(),
    'listener.security.protocol.map': protocols.join(),
    ...Object.fromEntries(Object.entries(PROPERTIES).map(([own, name]) => [name, settings.get(own)])),
  }
  return Object.entries(configs).filter(([, value]) => value)
}
