// What `npx tabmq` prints about its listeners, and about the services of a compose file.
import { printable } from './arguments.js'

/** More names than these are only counted. */
const NAMES_MAX = 20

/** @param {import('../../index.js').Addresses} addresses */
export function listenerLines({ listeners = {}, protocols = {} }) {
  const names = Object.keys(listeners)
  if (names.length === 1) return []
  return names.map((name) => `listener ${name} (${protocols[name]}) is at ${listeners[name].join(', ')}`)
}

/**
 * @param {import('../config/plan.js').Plan} plan
 * @param {{ name: string, urls: object }[]} queuePorts the URLs that each service has got
 */
export function serviceLines({ brokers, topics, queueServices, skipped }, queuePorts) {
  const kafka = brokers.flatMap(({ name, nodeId }, at) => {
    const renumbered = nodeId !== undefined && nodeId !== at + 1 ? ` (node id ${nodeId} in the file)` : ''
    return name ? `started ${name} as broker ${at + 1}${renumbered}` : []
  })
  const queues = queueServices.map(({ name }) => {
    const urls = queuePorts.flatMap((ports) => (ports.name === name ? Object.values(ports.urls) : []))
    return `started ${name} at ${urls.join(', ')}`
  })
  const ports = [
    ...brokers.map(({ name, otherPorts }) => ({
      name,
      skippedPorts: otherPorts.map((port) => pair(port, 'not a listener for clients')),
    })),
    ...queueServices,
  ].flatMap(({ name, skippedPorts }) =>
    grouped(skippedPorts).map(
      ([why, some]) => `skipped port${some.length > 1 ? 's' : ''} ${listed(some)} of ${name}: ${why}`,
    ),
  )
  return [
    ...kafka,
    ...queues,
    ...(topics.length > 0 ? [`topics from the file: ${listed(topics.map(({ topic }) => topic))}`] : []),
    ...grouped(skipped.map(({ name, why }) => pair(name, why))).map(
      ([why, names]) => `skipped ${names.join(', ')}: ${why}`,
    ),
    ...ports,
  ].map(printable)
}

/** @param {string | number} what @param {string} why @returns {[string | number, string]} */
const pair = (what, why) => [what, why]

/** @param {[what: string | number, why: string][]} pairs */
function grouped(pairs) {
  /** @type {Map<string, (string | number)[]>} */ const byReason = new Map(pairs.map(([, why]) => [why, []]))
  for (const [what, why] of pairs) byReason.get(why)?.push(what)
  return [...byReason]
}

/** @param {(string | number)[]} names */
const listed = (names) =>
  names.slice(0, NAMES_MAX).join(', ') + (names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '')
