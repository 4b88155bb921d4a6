// The addresses that brokers tell their clients in place of their own: the option `advertise`, and Kafka's config
// advertised.listeners.
import { PORT_MAX, TabmqOptionError, addressOf } from '../../../base/index.js'
import { EVERYWHERE, isLoopback } from '../hosts.js'

/** The longest name that DNS has. */
const HOST_LENGTH_MAX = 253
/** The names that compose files give to the listener for clients outside their network. */
const FOR_OUTSIDE = /HOST|EXTERNAL|OUTSIDE|PUBLIC/

/**
 * Without `host` or `port`, the broker's own.
 * @typedef {import('../../../net/listeners.js').Advertised} Advertised
 * @typedef {Advertised & { name: string }} Listener
 * @typedef {(id: number) => Advertised} AdvertisedOf
 */

/** @type {import('../../../base/options.js').Rule<string | string[] | undefined>} */
export const advertiseRule = {
  check: (v) => v === undefined || [v].flat().every((address) => typeof address === 'string'),
  want: "'HOST', 'HOST:PORT', or a list with one of these for each broker",
}

/**
 * What each broker advertises, and the port of broker 1 to listen on. Throws TabmqOptionError.
 * @param {{ advertise?: string | string[], port?: number }} options of `listen`
 * @param {Record<string, unknown>} config of the brokers @param {number} lastId the highest id of a broker
 * @returns {{ advertisedOf: AdvertisedOf, port: number }}
 */
export function advertising({ advertise, port }, config, lastId) {
  if (advertise !== undefined) return { advertisedOf: fromOption(advertise, lastId), port: port ?? 0 }
  const listener = chosenListener(config, port)
  if (!listener) return { advertisedOf: () => ({}), port: port ?? 0 }
  const published = publishedPort(config)
  // Nothing forwards a published port to a free one.
  if (published && port === 0) return { advertisedOf: () => ({}), port }
  const advertisedOf = consecutive(listener, lastId, 'config')
  port ??= published ?? 0
  const { host = '127.0.0.1', port: told = port } = advertisedOf(1)
  if (told !== port || !isLoopback(host))
    console.warn(
      `tabmq: advertised.listeners sends clients to ${addressOf(host, told)}. If that does not lead here, set advertise (--advertise 127.0.0.1)`,
    )
  return { advertisedOf, port }
}

/**
 * The port that a pasted compose file has published on this machine. Here nothing forwards it, so broker 1 must have it.
 * @param {Record<string, unknown>} config
 */
export function publishedPort(config) {
  const { host = '', port } = chosenListener(config, undefined) ?? {}
  const isPasted = config.listeners || itemsOf(config['advertised.listeners']).length > 1
  return isPasted && isLoopback(host) ? port : undefined
}

/** @param {string | string[]} advertise @param {number} lastId @returns {AdvertisedOf} */
function fromOption(advertise, lastId) {
  const addresses = [advertise].flat().flatMap((text) => text.split(',').map((address) => address.trim()))
  const all = addresses.map((address) => {
    const advertised = parsed(address)
    if (advertised?.host && advertised.port !== 0) return routable(advertised, 'advertise')
    throw new TabmqOptionError(
      'advertise',
      `must be HOST or HOST:PORT with a port from 1 to ${PORT_MAX}, not '${address}'`,
    )
  })
  if (all.length === 1) return consecutive(all[0], lastId, 'advertise')
  if (all.length < lastId)
    throw new TabmqOptionError('advertise', `needs one address, or one for each broker up to broker ${lastId}`)
  const whole = addresses.filter((_, at) => all[at].port).map((address) => address.toLowerCase())
  const twice = whole.find((address, at) => whole.indexOf(address) < at)
  if (twice) throw new TabmqOptionError('advertise', `gives ${twice} to two brokers`)
  return (id) => all[id - 1] ?? {}
}

/** @param {Advertised} first of broker 1 @param {number} lastId @param {string} option @returns {AdvertisedOf} */
function consecutive({ host, port }, lastId, option) {
  if (!port) return () => ({ host })
  if (port + lastId - 1 > PORT_MAX)
    throw new TabmqOptionError(option, `the last broker would advertise port ${port + lastId - 1}`)
  return (id) => (port + id - 1 > PORT_MAX ? {} : { host, port: port + id - 1 })
}

/**
 * A broker has one port here, so one of the advertised listeners counts.
 * @param {Record<string, unknown>} config @param {number | undefined} port of broker 1
 */
function chosenListener(config, port) {
  const controllers = itemsOf(config['controller.listener.names'] ?? 'CONTROLLER').map((name) => name.toUpperCase())
  const interBroker = String(config['inter.broker.listener.name'] ?? '').toUpperCase()
  const bound = itemsOf(config.listeners).map(listenerOf)
  let listeners = itemsOf(config['advertised.listeners']).map((item) => {
    const listener = listenerOf(item)
    if (listener) return listener
    throw new TabmqOptionError('config', `advertised.listeners needs NAME://HOST:PORT, not '${item}'`)
  })
  listeners = listeners.filter(({ name }) => !controllers.includes(name))
  /** The strongest first. @type {((listener: Listener) => boolean)[]} */
  const preferences = [
    (listener) => Boolean(port) && listener.port === port,
    ({ name }) => Boolean(port) && bound.some((own) => own?.name === name && own.port === port),
    ({ name }) => name !== interBroker,
    ({ name }) => FOR_OUTSIDE.test(name),
    ({ host = '' }) => isLoopback(host),
  ]
  for (const isPreferred of preferences) if (listeners.some(isPreferred)) listeners = listeners.filter(isPreferred)
  return listeners.length > 0 ? routable(listeners[0], 'config') : undefined
}

/** @param {unknown} list as a config has it */
const itemsOf = (list) =>
  String(list ?? '')
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean)

/** @param {string} item NAME://HOST:PORT, where the host may be empty @returns {Listener | null} */
function listenerOf(item) {
  const [, name, address] = /^([\w.-]+):\/\/(.*:\d+)$/.exec(item) ?? []
  const advertised = name && parsed(address)
  return advertised ? { name: name.toUpperCase(), ...advertised } : null
}

/** @param {string} address @returns {Advertised | null} */
function parsed(address) {
  const match = /^(?:\[([\da-f.]*:[\w:.%]+)\]|([\w.-]*))(?::(\d{1,5}))?$/i.exec(address)
  if (!match) return null
  const [, ipv6, host = ipv6, port] = match
  // Digits alone are a port without its host.
  if (host.length > HOST_LENGTH_MAX || /^\d+$/.test(host) || Number(port) > PORT_MAX) return null
  return { host: host || undefined, port: port === undefined ? undefined : Number(port) }
}

/** @param {Advertised} advertised @param {string} option */
function routable(advertised, option) {
  if (!EVERYWHERE.includes(advertised.host ?? '')) return advertised
  const subject = option === 'config' ? 'advertised.listeners ' : ''
  throw new TabmqOptionError(option, `${subject}must name a host that clients can reach, not ${advertised.host}`)
}
