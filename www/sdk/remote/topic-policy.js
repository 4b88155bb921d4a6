// Finds a form of a topic that a cluster accepts. src/kafka/files/journal/negotiation.rs decides what to try.
import { TopicNegotiation } from '../tabmq.js'

/** The errors for a config or a replication factor that a cluster does not know or allow. */
export const REFUSALS = ['INVALID_CONFIG', 'POLICY_VIOLATION', 'INVALID_REQUEST', 'INVALID_REPLICATION_FACTOR']

/**
 * @typedef {import('../kafka/admin/admin.js').Admin} Admin
 * @typedef {Record<string, string>} Configs
 * @typedef {object} Spec
 * @property {string} topic
 * @property {number} numPartitions
 * @property {number} replicationFactor
 * @property {Configs} configs
 *
 * @typedef {object} RefusedConfig
 * @property {string} name
 * @property {string} value
 * @property {string} reason
 *
 * @typedef {object} AcceptedTopic
 * @property {Spec} spec
 * @property {RefusedConfig[]} refused
 */

/** @param {Configs} configs */
export const entriesOf = (configs) => Object.entries(configs).map(([name, value]) => ({ name, value }))

/**
 * @param {Spec} spec
 * @returns {import('../index.js').TopicSpec}
 */
export const topicSpecOf = ({ configs, ...rest }) => ({ ...rest, configEntries: entriesOf(configs) })

/**
 * The cluster's error if it would refuse the topic. Other errors are thrown.
 * @param {Admin} admin
 * @param {Spec} spec
 */
export function refusalOf(admin, spec) {
  return admin.createTopics({ topics: [topicSpecOf(spec)], validateOnly: true }).then(
    () => undefined,
    (/** @type {import('../base/errors.js').KafkaJSProtocolError} */ error) => {
      if (REFUSALS.includes(error.type)) return error
      throw error
    },
  )
}

/**
 * The topic with as many of its configs as the cluster accepts. Rejects with the cluster's error if it accepts no form.
 * @param {Admin} admin
 * @param {Spec} wanted
 * @param {{ keepsReplicas?: boolean }} [options] keepsReplicas: no other replication factor will do
 * @returns {Promise<AcceptedTopic>}
 */
export async function acceptedForm(admin, wanted, { keepsReplicas = false } = {}) {
  const { brokers } = await admin.describeCluster()
  const names = Object.keys(wanted.configs)
  const values = Object.values(wanted.configs)
  const negotiation = TopicNegotiation.forCopy(brokers.length, wanted.replicationFactor, keepsReplicas, names, values)
  const { spec, refusals } = await negotiate(admin, negotiation, wanted)
  if (!spec) throw refusals[0].error
  const refused = entriesOf(wanted.configs).flatMap(({ name, value }) => {
    // The last attempt with a refused config has added only that one.
    const error = spec.configs[name] !== value && refusals.findLast(({ configs }) => configs[name] === value)?.error
    return error ? [{ name, value, reason: error.coded?.text ?? error.message }] : []
  })
  return { spec, refused }
}

/**
 * Validates the negotiation's attempts, and frees it. The result has no `spec` if the cluster accepts no form.
 * @param {Admin} admin
 * @param {TopicNegotiation} negotiation
 * @param {Spec} wanted
 */
export async function negotiate(admin, negotiation, wanted) {
  /** @type {{ configs: Configs, error: import('../base/errors.js').KafkaJSProtocolError }[]} */
  const refusals = []
  try {
    for (;;) {
      /** @type {Spec} */
      const spec = { ...wanted, ...negotiation.attempt() }
      const error = await refusalOf(admin, spec)
      if (error) {
        refusals.push({ configs: spec.configs, error })
        const reasons = negotiation.refused(error.message)
        if (reasons !== undefined) return { reasons, refusals }
      } else {
        const warnings = negotiation.accepted()
        if (warnings) return { spec, warnings, refusals }
      }
    }
  } finally {
    negotiation.free()
  }
}
