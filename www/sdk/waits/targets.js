// Finds the group or the queues that a wait names, or says why they are missing.
import { SHOWN_MAX } from './findings.js'
import { queueName } from './queues.js'

/** @import { Options } from './options.js' */
/** @import { Poll } from './waits.js' */

/**
 * The queue with the name in the options, or those that get the messages of its JMS topic or its exchange.
 * @param {Poll} poll
 */
export function namedQueues({ server, options: { queue, vhost } }) {
  if (!server) return []
  const vhosts = vhost === undefined ? ['/', server.work.jmsVhost] : [vhost]
  return server.work.queues.filter((one) => (queue ? one.name === queue : one.isBound) && vhosts.includes(one.vhost))
}

/** @param {Options} options */
export function targetName({ queue = '', topic, exchange, vhost }) {
  if (topic) return `JMS topic '${topic}'`
  if (exchange) return `exchange '${exchange}'`
  return queueName({ name: queue, vhost })
}

/** @param {Poll} poll */
export const whyNoGroup = ({ groups, options }) =>
  `there is no group '${options.group}'${only(groups.all, ({ name }) => `'${name}'`)}`

/** @param {Poll} poll */
export function whyNoQueues({ logs, server, serverPendingReason, options }) {
  const name = options.queue ?? options.topic ?? options.exchange ?? ''
  const hint = logs.idOf(name) ? `. For the Kafka topic '${name}', name its consumers' group` : ''
  if (!server) return serverPendingReason ?? `the queues are not open${hint}`

  const { queues, topics, exchanges } = server.work
  const target = targetName(options)
  if (options.queue) return `there is no ${target}${only(queues, queueName)}${hint}`
  if (options.topic) return `there is no subscription to ${target}${only(topics, (one) => `the topic '${one}'`)}${hint}`
  return exchanges.includes(name) ? `no queue is bound to ${target}` : `there is no ${target}${hint}`
}

/**
 * Lists what exists, in case the name is misspelt.
 * @template T
 * @param {T[]} all
 * @param {(one: T) => string} nameOf
 */
const only = (all, nameOf) => (all.length > 0 && all.length <= SHOWN_MAX ? `, only ${all.map(nameOf).join(', ')}` : '')
