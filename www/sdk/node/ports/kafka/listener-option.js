// The option `listeners` of `cluster.listen`.
import {
  PORT_MAX,
  TabmqOptionError,
  addressOf,
  consecutivePorts,
  by,
  check,
  oneOf,
  whole,
} from '../../../base/index.js'
import { advertiseRule, advertising, repeated } from './advertised.js'
import { PROTOCOLS, hasLogin, hasTls, protocolNamed, protocolWith } from './protocols.js'

export const LISTENERS_MAX = 16

/**
 * @typedef {import('./listeners.js').Listener} Listener
 * @typedef {import('./listeners.js').ListenContext} ListenContext
 */

/** @type {import('../../../base/options.js').Rule<object[] | undefined>} */
export const listenersRule = {
  check: (v) =>
    v === undefined ||
    (Array.isArray(v) &&
      v.length > 0 &&
      v.length <= LISTENERS_MAX &&
      [...v].every((one) => one && typeof one === 'object' && !Array.isArray(one))),
  want: `a list of 1 to ${LISTENERS_MAX} objects, such as [{ protocol: 'PLAINTEXT', port: 9092 }]`,
}

const portRule = by(whole(0, PORT_MAX), 0)

const OPTIONS = {
  /** @type {import('../../../base/options.js').Rule<string | undefined>} */
  name: {
    check: (v) => v === undefined || (typeof v === 'string' && /^[a-z][\w.-]{0,63}$/i.test(v)),
    want: 'a letter, and then up to 63 letters, digits, dots, dashes or underscores',
  },
  protocol: oneOf(...PROTOCOLS),
  /** @type {import('../../../base/options.js').Rule<number | number[]>} */
  port: {
    default: 0,
    check: (v) => (Array.isArray(v) ? [...v] : [v]).every((port) => port !== undefined && portRule.check(port)),
    want: `${portRule.want}, or a list with one for each broker`,
  },
  advertise: advertiseRule,
}

/**
 * Throws TabmqOptionError.
 * @param {object[]} given the listeners, as `listenersRule` has passed them
 * @param {ListenContext} context
 * @returns {Listener[]}
 */
export function givenListeners(given, context) {
  const listeners = given.map((options, at) => {
    try {
      return listenerOf(options, context)
    } catch (error) {
      throw error instanceof TabmqOptionError ? refusal(`listener ${at + 1}: ${error.message}`) : error
    }
  })
  const name = repeated(listeners.map(({ name }) => name.toUpperCase()))
  if (name) throw refusal(`two listeners have the name ${name}`)

  const ports = listeners.flatMap(({ name, portOf, advertisedOf }) =>
    context.ids.map((id) => {
      const { host, port = portOf(id) } = advertisedOf(id, portOf(id))
      const advertised = host && port ? addressOf(host.toLowerCase(), port) : ''
      return { owner: `broker ${id} on ${name}`, port: portOf(id), advertised }
    }),
  )
  for (const key of /** @type {const} */ (['port', 'advertised'])) {
    const duplicate = repeated(ports.map((one) => one[key]).filter(Boolean))
    const [first, second] = ports.filter((one) => one[key] === duplicate).map(({ owner }) => owner)
    if (duplicate)
      throw refusal(`${first} and ${second} would both ${key === 'port' ? 'get port' : 'advertise'} ${duplicate}`)
  }
  return listeners
}

/**
 * @param {object} options
 * @param {ListenContext} setting
 * @returns {Listener}
 */
function listenerOf(options, { host, ids, users, tls }) {
  const { name, protocol: givenProtocol, port, advertise } = check(options, OPTIONS)
  const protocol = givenProtocol ?? protocolNamed(name) ?? protocolWith(users, tls)
  if (hasLogin(protocol) && !users) throw new TabmqOptionError('protocol', `${protocol} needs users (--user)`)
  if (hasTls(protocol) && !tls) throw new TabmqOptionError('protocol', `${protocol} needs tls (--tls-cert, --tls-key)`)
  const lastId = Math.max(...ids)
  if (Array.isArray(port) && port.length < lastId)
    throw new TabmqOptionError('port', `needs one number, or one for each broker up to broker ${lastId}`)
  const portOf = Array.isArray(port) ? listedPorts([...port]) : consecutivePorts(port)
  if (portOf(lastId) > PORT_MAX) throw new TabmqOptionError('port', `the last broker would get port ${portOf(lastId)}`)
  return { name: name ?? protocol, protocol, host, portOf, advertisedOf: advertising(advertise, lastId) }
}

/**
 * A broker that is added later gets a free port.
 * @param {number[]} ports
 */
const listedPorts = (ports) => (/** @type {number} */ id) => ports[id - 1] ?? 0

/** @param {string} reason */
const refusal = (reason) => new TabmqOptionError('listeners', reason)
