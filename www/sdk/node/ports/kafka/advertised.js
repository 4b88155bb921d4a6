// The option `advertise`: the addresses that brokers tell their clients in place of their own.
import { PORT_MAX, TabmqOptionError } from '../../../base/index.js'
import { EVERYWHERE } from '../hosts.js'

/** The longest name that DNS has. */
const HOST_LENGTH_MAX = 253

/**
 * Without `host` or `port`, the broker's own.
 * @typedef {import('../../../net/listeners.js').Advertised} Advertised
 * @typedef {(id: number) => Advertised} AdvertisedOf
 */

/** @type {import('../../../base/options.js').Rule<string | string[] | undefined>} */
export const advertiseRule = {
  check: (v) => v === undefined || [v].flat().every((address) => typeof address === 'string'),
  want: "'HOST', 'HOST:PORT', or a list with one of these for each broker",
}

/**
 * What each broker advertises. Throws TabmqOptionError.
 * @param {string | string[] | undefined} advertise
 * @param {number} lastId the highest id of a broker
 * @returns {AdvertisedOf}
 */
export function advertising(advertise, lastId) {
  if (advertise === undefined) return () => ({})
  const addresses = [advertise].flat().flatMap((text) => text.split(',').map((address) => address.trim()))
  const all = addresses.map((address) => {
    const advertised = parsedAddress(address)
    if (!advertised?.host || advertised.port === 0)
      throw refusal(`must be HOST or HOST:PORT with a port from 1 to ${PORT_MAX}, not '${address}'`)
    if (EVERYWHERE.includes(advertised.host))
      throw refusal(`must name a host that clients can reach, not ${advertised.host}`)
    return advertised
  })
  if (all.length === 1) return consecutive(all[0], lastId)
  if (all.length < lastId) throw refusal(`needs one address, or one for each broker up to broker ${lastId}`)
  const twice = repeated(addresses.filter((_, at) => all[at].port).map((address) => address.toLowerCase()))
  if (twice) throw refusal(`gives ${twice} to two brokers`)
  return (id) => all[id - 1] ?? {}
}

/**
 * @param {Advertised} first the advertised address of broker 1
 * @param {number} lastId
 * @returns {AdvertisedOf}
 */
function consecutive({ host, port }, lastId) {
  if (!port) return () => ({ host })
  if (port + lastId - 1 > PORT_MAX) throw refusal(`the last broker would advertise port ${port + lastId - 1}`)
  return (id) => (port + id - 1 > PORT_MAX ? {} : { host, port: port + id - 1 })
}

/**
 * @param {string} address HOST or HOST:PORT, where the host may be empty
 * @returns {Advertised | null}
 */
export function parsedAddress(address) {
  const match = /^(?:\[([\da-f.]*:[\w:.%]+)\]|([\w.-]*))(?::(\d{1,5}))?$/i.exec(address)
  if (!match) return null
  const [, ipv6, host = ipv6, port] = match
  // Digits alone are a port without its host.
  if (host.length > HOST_LENGTH_MAX || /^\d+$/.test(host) || Number(port) > PORT_MAX) return null
  return { host: host || undefined, port: port === undefined ? undefined : Number(port) }
}

/**
 * The first item that the list has twice.
 * @template T
 * @param {T[]} items
 */
export function repeated(items) {
  const seen = new Set()
  return items.find((item) => seen.size === seen.add(item).size)
}

/** @param {string} reason */
const refusal = (reason) => new TabmqOptionError('advertise', reason)
