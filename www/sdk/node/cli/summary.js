// What `npx tabmq` prints about its listeners, and about the services of a compose file.
import { addressOf } from '../../base/index.js'
import { printable } from './arguments.js'

/** The most names in one list. Further ones are only counted. */
const NAMES_MAX = 20
const LABELS = {
  amqp: 'AMQP',
  stomp: 'STOMP',
  stompWs: 'Web STOMP',
  openwire: 'OpenWire',
  activemqAmqp: 'AMQP 1.0',
  management: 'management',
}

/**
 * A line of the table. `host` is where the port listens, and `login` is false if it needs none.
 * @typedef {object} Row
 * @property {string} name
 * @property {boolean} isOpen
 * @property {string} host
 * @property {number[]} ports
 * @property {string | boolean} login
 * @property {boolean} tls
 * @property {boolean} [clientCertificate]
 * @property {string | false} [acls] how Kafka's ACLs apply there
 */

/**
 * @param {string} name
 * @param {string | undefined} url undefined if it is closed
 * @param {Row['login']} login
 * @returns {Row}
 */
export function rowAt(name, url, login, host = '127.0.0.1') {
  const [, scheme = '', port] = /^(.*):\/\/[^/]*:(\d+)/.exec(url ?? '') ?? []
  return { name, isOpen: url !== undefined, host, ports: [Number(port)], login, tls: /(ps|ss|ssl)$/.test(scheme) }
}

/**
 * @param {ReturnType<typeof import('./queue-services.js').decidedPorts>[number]} port
 * @param {string} [url]
 */
export function queueRow({ group, kind, hasPermissions, options }, url) {
  const loginIfOpen = hasPermissions && 'guest'
  const login = (options.users ? options.users.guest !== 'guest' || !loginIfOpen : options.refusesGuest)
    ? 'password'
    : options.hasLocalGuest
      ? `password, or ${loginIfOpen || 'none'} on loopback`
      : loginIfOpen
  const row = rowAt(`${group.of?.name ?? ''} ${LABELS[kind]}`.trim(), url, login, options.host)
  return { ...row, clientCertificate: Boolean(options.tls?.ca) }
}

/** @param {Row[]} rows */
export function tableLines(rows) {
  const cells = rows.map(({ name, isOpen, host, ports: [first, ...others], login, tls, clientCertificate, acls }) =>
    isOpen
      ? [
          name,
          [addressOf(host, first), ...others].join(),
          String(login || 'none'),
          clientCertificate ? 'with client certificates' : tls ? 'yes' : 'no',
          acls || '-',
        ]
      : [name, 'closed', '-', '-', '-'],
  )
  const hasAcls = rows.some(({ isOpen, acls }) => isOpen && acls)
  const table = [['port', 'address', 'login', 'TLS', 'ACLs'], ...cells].map((row) => (hasAcls ? row : row.slice(0, -1)))
  const widths = table[0].map((_, at) => table.reduce((most, row) => Math.max(most, row[at].length), 0))
  return table.map((row) => printable(`  ${row.map((cell, at) => cell.padEnd(widths[at])).join('  ')}`.trimEnd()))
}

/** @param {import('../../index.js').Addresses} addresses */
export function listenerLines({ listeners = {}, protocols = {} }) {
  const names = Object.keys(listeners)
  if (names.length === 1) return []
  return names.map((name) => `listener ${name} (${protocols[name]}) is at ${listeners[name].join(', ')}`)
}

/**
 * @param {import('../config/plan.js').Plan} plan
 * @param {{ name: string, urls: object }[]} queuePorts the URLs that each service has got
 * @param {Row[]} rows
 * @param {string} [registryLine]
 * @param {number} [furtherAcls] how many the data folder has besides the file's
 */
export function serviceLines(
  { brokers, topics, acls, queueServices, registry, skipped },
  queuePorts,
  rows,
  registryLine,
  furtherAcls = 0,
) {
  const kafkaLines = brokers.flatMap(({ name, nodeId }, at) => {
    const renumbered = nodeId !== undefined && nodeId !== at + 1 ? ` (node id ${nodeId} in the file)` : ''
    return name ? `started ${name} as broker ${at + 1}${renumbered}` : []
  })
  const queueLines = queueServices.flatMap(({ name }) => {
    const urls = queuePorts.flatMap((service) => (service.name === name ? Object.values(service.urls) : []))
    return urls.length > 0 ? `started ${name} at ${urls.join(', ')}` : []
  })
  const openPorts = rows.flatMap(({ isOpen, ports }) => (isOpen ? ports : []))
  const portLines = [
    ...brokers.map(({ name, otherPorts }) => ({
      name,
      skippedPorts: otherPorts
        .filter((port) => port !== registry?.port && !openPorts.includes(port))
        .map((port) => pair(port, 'not a listener for clients')),
    })),
    ...queueServices,
  ].flatMap(({ name, skippedPorts }) =>
    grouped(skippedPorts).map(
      ([why, some]) => `skipped port${some.length > 1 ? 's' : ''} ${listed(some)} of ${name}: ${why}`,
    ),
  )
  return [
    ...kafkaLines,
    ...queueLines,
    ...(registryLine ? [registryLine] : []),
    ...(topics.length > 0 ? [`topics from the file: ${listed(topics.map(({ topic }) => topic))}`] : []),
    ...(acls.length > 0 ? [`ACLs from the file: ${acls.length}`] : []),
    ...(furtherAcls > 0 ? [`further ACLs in the data folder, which also apply: ${furtherAcls}`] : []),
    ...grouped(skipped.map(({ name, why }) => pair(name, why))).map(
      ([why, names]) => `skipped ${names.join(', ')}: ${why}`,
    ),
    ...portLines,
  ].map(printable)
}

/**
 * @param {string | number} what
 * @param {string} why
 * @returns {[string | number, string]}
 */
const pair = (what, why) => [what, why]

/** @param {[what: string | number, why: string][]} pairs */
function grouped(pairs) {
  /** @type {Map<string, (string | number)[]>} */
  const byReason = new Map(pairs.map(([, why]) => [why, []]))
  for (const [what, why] of pairs) byReason.get(why)?.push(what)
  return [...byReason]
}

/** @param {(string | number)[]} names */
const listed = (names) =>
  names.slice(0, NAMES_MAX).join(', ') + (names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '')
