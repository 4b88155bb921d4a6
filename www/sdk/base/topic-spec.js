// Checks a topic's spec, as `createTopics` and the option `topics` take it.
import { TabmqOptionError } from './errors.js'
import { withOnly } from './fields.js'
import { INT_MAX, brokerOf, by, check, list, partitionOf, text, whole } from './options.js'

const SPEC = {
  topic: text,
  numPartitions: by(whole(-1, INT_MAX), -1),
  replicationFactor: by(whole(-1, 32767), -1),
  configEntries: by(list, []),
  replicaAssignment: by(list, []),
}

/**
 * A copy of the spec that has every field.
 * @param {unknown} given
 * @returns {Required<import('../index.js').TopicSpec>}
 */
export function checkTopicSpec(given) {
  const { configEntries, replicaAssignment, ...spec } = check(given, SPEC)
  return {
    ...spec,
    configEntries: configEntries.map((entry) => {
      const { name, value } = withOnly(entry, ['name', 'value'])
      if (value === undefined || value === null)
        throw new TabmqOptionError('value', `of the config '${name}' is missing`)
      return { name, value: configText(value, 'value') }
    }),
    replicaAssignment: replicaAssignment.map((entry) => {
      const { partition, replicas } = withOnly(entry, ['partition', 'replicas'])
      return { partition: partitionOf(partition), replicas: replicasOf(replicas, 'replicaAssignment') }
    }),
  }
}

/**
 * A config's value as brokers get it.
 * @param {unknown} value
 * @param {string} option
 */
export function configText(value, option) {
  if (Array.isArray(value) && value.some(Array.isArray))
    throw new TabmqOptionError(option, 'must not have nested lists')
  return String(value)
}

/**
 * @param {unknown} ids of brokers, preferred leader first
 * @param {string} [option]
 */
export function replicasOf(ids, option = 'replicas') {
  if (!Array.isArray(ids)) throw new TabmqOptionError(option, 'must be a list of broker ids')
  return ids.map((id) => brokerOf(id, option))
}
