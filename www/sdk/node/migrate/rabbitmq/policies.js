// Which policies RabbitMQ takes, and what they will do to a queue during the copy.
import { RECEIPTS, RECORDS } from './names.js'

/** @typedef {import('./definitions.js').Policy} Policy */

/** RabbitMQ 4 refuses the keys of mirroring, and those of federation need a plugin. Neither has an effect in tabmq. */
const REFUSED_KEY = /^(ha-|federation-)/
const LIMITING_KEYS = ['message-ttl', 'expires', 'max-length', 'max-length-bytes']

/** @param {Policy} policy */
export function withoutRefusedKeys(policy) {
  const entries = Object.entries(policy.definition)
  const definition = Object.fromEntries(entries.filter(([key]) => !REFUSED_KEY.test(key)))
  // Such a key has kept the policy away from the other types of queues.
  const appliesTo =
    'ha-mode' in policy.definition && policy['apply-to'] === 'queues' ? 'classic_queues' : policy['apply-to']
  return {
    policy: Object.keys(definition).length > 0 ? { ...policy, 'apply-to': appliesTo, definition } : undefined,
    refused: entries.map(([key]) => key).filter((key) => REFUSED_KEY.test(key)),
  }
}

/** The policy that a queue gets. @param {Policy[]} policies @param {{ name: string, type: string }} queue */
export function policyOf(policies, { name, type }) {
  const scopes = ['all', 'queues', type === 'stream' ? 'streams' : `${type}_queues`]
  const matching = policies.filter((policy) => scopes.includes(policy['apply-to']) && fits(policy, name))
  return matching.sort((one, other) => other.priority - one.priority).at(0)
}

/**
 * The lowest value of each limit; Infinity for none.
 * @param {import('./definitions.js').Queue} queue @param {(Policy | undefined)[]} policies
 */
export function limitsOf({ args }, policies) {
  const values = (/** @type {string} */ key) =>
    [args.plain[`x-${key}`], ...policies.map((policy) => policy?.definition[key])].filter(
      (value) => value !== undefined,
    )
  const [ttl, expires, length, bytes] = LIMITING_KEYS.map((key) => Math.min(...values(key).map(Number)))
  return { ttl, expires, length, bytes, hasMaxAge: values('max-age').length > 0 }
}

/** A policy that keeps these away from the migration's own queues, if they would limit them. @param {Policy[]} policies */
export function shieldFrom(policies) {
  const limits = (/** @type {Policy} */ policy) => LIMITING_KEYS.some((key) => key in policy.definition)
  const isNeeded = [RECORDS, RECEIPTS].some((name) => policyOf(policies.filter(limits), { name, type: 'classic' }))
  if (!isNeeded) return undefined
  const priority = policies.reduce((highest, policy) => Math.max(highest, policy.priority + 1), 1_000_000)
  // A policy must have a key, and this is the default.
  const definition = { overflow: 'drop-head' }
  return { name: 'tabmq.migrate', pattern: '^tabmq\\.migrate\\.', 'apply-to': 'queues', priority, definition }
}

/** A pattern that JavaScript can't read counts as matching. @param {Policy} policy @param {string} name */
function fits({ pattern }, name) {
  try {
    return new RegExp(pattern).test(name)
  } catch {
    return true
  }
}
