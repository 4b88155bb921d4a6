// Finds the group or the queues that a wait names, or says why they are missing.
import { queueName } from './queues.js'
import { similar } from './similar.js'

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
export function whyNoGroup(poll) {
  const { group = '' } = poll.options
  return `there is no group '${group}'${similar(group, groupsAndQueues(poll))}`
}

/** @param {Poll} poll */
export function whyNoQueues(poll) {
  const { logs, server, serverPendingReason, options } = poll
  const name = options.queue ?? options.topic ?? options.exchange ?? ''
  const hint = logs.idOf(name) ? `. For the Kafka topic '${name}', name its consumers' group` : ''
  if (!server) return serverPendingReason ?? `the queues are not open${hint}`

  const { topics, exchanges } = server.work
  if (options.exchange && exchanges.includes(name)) return `no queue is bound to ${targetName(options)}`

  const known = [
    ...(options.topic ? topics : []).map((name) => ({ name, shown: `topic '${name}'` })),
    ...[...new Set(exchanges)].map((name) => ({ name, shown: `exchange '${name}'` })),
    ...groupsAndQueues(poll),
  ]
  return `there is no ${options.topic ? 'subscription to ' : ''}${targetName(options)}${similar(name, known)}${hint}`
}

/** @param {Poll} poll */
function groupsAndQueues({ groups, server }) {
  return [
    ...groups.all.map(({ name }) => ({ name, shown: `group '${name}'` })),
    ...(server?.work.queues ?? []).map((queue) => ({ name: queue.name, shown: queueName(queue) })),
  ]
}
