// Warnings about configs and quotas that the brokers check, store and describe as Kafka does, but that have no effect.
// A test compares these names with docs/reference/configs.md.
import { isBrokerConfig } from '../tabmq.js'
import { ConfigResourceTypes } from '../base/index.js'

/** Kafka's number for subscriptions to clients' metrics. */
const CLIENT_METRICS = 16

/** The configs of topics and of brokers that have no effect. */
const NAMES = new Set(
  `compression.gzip.level compression.lz4.level compression.zstd.level file.delete.delay.ms
follower.replication.throttled.rate follower.replication.throttled.replicas index.interval.bytes
leader.replication.throttled.rate leader.replication.throttled.replicas local.retention.bytes local.retention.ms
log.index.interval.bytes log.index.size.max.bytes log.local.retention.bytes log.local.retention.ms log.preallocate
log.remote.copy.lag.bytes log.remote.copy.lag.ms log.roll.jitter.hours log.roll.jitter.ms log.segment.delete.delay.ms
max.decompressed.message.bytes preallocate remote.copy.lag.bytes remote.copy.lag.ms remote.log.copy.disable
remote.log.delete.on.disable segment.index.bytes segment.jitter.ms`.split(/\s/),
)

/** @param {[type: number, name: string]} config */
const isIgnored = ([type, name]) =>
  NAMES.has(name) || type === CLIENT_METRICS || (type === ConfigResourceTypes.BROKER && !isBrokerConfig(name))

/** Warns once about each name, for one cluster. */
export class IgnoredConfigs {
  /** @type {Set<string>} */
  #warned = new Set()

  /** @param {Record<string, string>} config with which the brokers start */
  checkStatic(config) {
    this.#warn(
      'configs',
      Object.keys(config).filter((name) => NAMES.has(name)),
    )
  }

  /** @param {import('../messages.js').ConfigReport} report what clients have set */
  checkDynamic({ configs, quotas }) {
    this.#warn(
      'configs',
      configs.filter(isIgnored).map(([, name]) => name),
    )
    if (quotas.some(([type]) => type === 'ip')) this.#warn('quotas', ['those of IP addresses'])
  }

  /**
   * @param {string} kind
   * @param {string[]} names
   */
  #warn(kind, names) {
    const added = [...new Set(names)].filter((name) => !this.#warned.has(name))
    for (const name of added) this.#warned.add(name)
    if (added.length > 0) console.warn(`tabmq: these ${kind} have no effect here: ${added.join(', ')}`)
  }
}
