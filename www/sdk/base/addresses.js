// Addresses of brokers as texts: `localhost:9092`, or `[::1]:9092`, where an IPv6 address has brackets.

export const PORT_MAX = 65535

/**
 * A host as in an address.
 * @param {string} host
 */
export const inUrl = (host) => (host.includes(':') ? `[${host}]` : host)

/**
 * @param {string} host
 * @param {number} port
 */
export const addressOf = (host, port) => `${inUrl(host)}:${port}`

/**
 * The host and the port of an address; null if it is none.
 * @param {any} address
 * @returns {[host: string, port: number] | null}
 */
export function placeAt(address) {
  const [, ipv6, host = ipv6, port] = /^(?:\[([^\]]+)\]|([^:[\]\s]+)):(\d{1,5})$/.exec(address) ?? []
  return host && Number(port) <= PORT_MAX ? [host, Number(port)] : null
}

/**
 * The port of each broker, by its id.
 * @param {number} first the port of broker 1; 0 for free ports
 */
export const consecutivePorts = (first) => (/** @type {number} */ id) => first && first + id - 1
