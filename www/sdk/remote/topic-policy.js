// Finds a form of a topic that a cluster accepts. Kafka does not publish its policy for new topics, and a refusal has only
// a sentence, so the policy is explored with validate-only requests.

/** The errors for a config or a replication factor that a cluster does not know or allow. */
export const REFUSALS = ['INVALID_CONFIG', 'POLICY_VIOLATION', 'INVALID_REPLICATION_FACTOR']
const MIN_ISR = 'min.insync.replicas'
const MESSAGE_BYTES = 'max.message.bytes'
/** No policy is expected to demand more replicas. */
const REPLICAS_MAX = 5

/**
 * @typedef {import('../kafka/admin/admin.js').Admin} Admin
 * @typedef {Record<string, string>} Configs
 * @typedef {{ topic: string, numPartitions: number, replicationFactor: number, configs: Configs }} Spec
 * @typedef {{ name: string, value: string, reason: string }} Refusal
 * @typedef {{ spec: Spec, refused: Refusal[] }} Accepted
 */

/** @param {Configs} configs */
export const entriesOf = (configs) => Object.entries(configs).map(([name, value]) => ({ name, value }))

/** @param {Spec} spec @returns {import('../index.js').TopicSpec} */
export const topicSpecOf = ({ configs, ...rest }) => ({ ...rest, configEntries: entriesOf(configs) })

/** The cluster's error if it would refuse the topic. Other errors are thrown. @param {Admin} admin @param {Spec} spec */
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
 * @param {Admin} admin @param {Spec} wanted
 * @param {{ keepsReplicas?: boolean }} [options] keepsReplicas: no other replication factor will do
 * @returns {Promise<Accepted>}
 */
export async function acceptedForm(admin, wanted, { keepsReplicas = false } = {}) {
  let spec = await smallestForm(admin, wanted, keepsReplicas)
  /** @type {Refusal[]} */ const refused = []
  for (const [name, value] of Object.entries(wanted.configs)) {
    if (spec.configs[name] === value) continue
    const larger = { ...spec, configs: { ...spec.configs, [name]: value } }
    const refusal = await refusalOf(admin, larger)
    if (refusal) refused.push({ name, value, reason: refusal.coded?.text ?? refusal.message })
    if (!refusal) spec = larger
    else if (name === MESSAGE_BYTES) spec = await withLargestMessages(admin, spec, Number(value))
  }
  return { spec, refused }
}

/** A policy's limit is usually above the cluster's default. @param {Admin} admin @param {Spec} spec @param {number} refusedBytes */
async function withLargestMessages(admin, spec, refusedBytes) {
  for (let bytes = 2 ** Math.floor(Math.log2(refusedBytes - 1)); bytes >= 1 << 20; bytes /= 2) {
    const smaller = { ...spec, configs: { ...spec.configs, [MESSAGE_BYTES]: String(bytes) } }
    if (!(await refusalOf(admin, smaller))) return smaller
  }
  return spec
}

/** @param {Admin} admin @param {Spec} wanted @param {boolean} keepsReplicas @returns {Promise<Spec>} */
async function smallestForm(admin, wanted, keepsReplicas) {
  const brokers = Math.min((await admin.describeCluster()).brokers.length, REPLICAS_MAX)
  const others = keepsReplicas ? [] : [3, 5, 4, 2, -1, 1].filter((factor) => factor <= brokers)
  const { [MIN_ISR]: _, ...all } = wanted.configs
  // A policy may also insist on being told the retention.
  const retention = Object.entries(all).filter(([name]) => /^(cleanup|retention)\./.test(name))
  /** @type {Error | undefined} */ let first
  for (const replicationFactor of new Set([wanted.replicationFactor, ...others]))
    for (const minIsr of [0, 2, 1, 3].filter((count) => count <= (replicationFactor < 0 ? brokers : replicationFactor)))
      for (const base of [{}, Object.fromEntries(retention), all]) {
        const spec = { ...wanted, replicationFactor, configs: { ...base, ...(minIsr && { [MIN_ISR]: `${minIsr}` }) } }
        const refusal = await refusalOf(admin, spec)
        if (!refusal) return spec
        first ??= refusal
      }
  throw first
}
