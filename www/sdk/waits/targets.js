// Finds the group or the queues that a wait names, or says why they are missing.
import { append } from './groups.js'
import { oncePer } from './once.js'
import { queueName } from './queues.js'
import { similar } from './similar.js'

/** @import { Options } from './options.js' */
/** @import { Queue } from './progress.js' */
/** @import { Poll } from './waits.js' */

const byName = oncePer((/** @type {Queue[]} */ queues) => {
  /** @type {Map<string, Queue[]>} */
  const named = new Map()
  for (const queue of queues) append(named, queue.name, queue)
  return named
})

/**
 * The queue with the name in the options, or those that get the messages of its JMS topic or its exchange.
 * @param {Poll} poll
 */
export function namedQueues({ server, options: { queue, vhost } }) {
  if (!server) return []
  const vhosts = vhost === undefined ? ['/', server.work.jmsVhost] : [vhost]
  const { queues } = server.work
  const named = queue ? (byName(queues).get(queue) ?? []) : queues.filter(({ isBound }) => isBound)
  return named.filter((one) => vhosts.includes(one.vhost))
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
