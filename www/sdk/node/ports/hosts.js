// Which names mean this machine. A site can let its own name point here (DNS rebinding), so servers check the Host
// header.
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { inUrl } from '../../base/index.js'

/** Addresses that only this machine can reach. */
const LOOPBACK = ['localhost', '127.0.0.1', '[::1]']
/** With these, a server listens on all addresses of the machine. */
export const EVERYWHERE = ['0.0.0.0', '::']
/** The management port is on loopback, whatever host the others have. */
export const MANAGEMENT_HOST = '127.0.0.1'
/** The names by which a container reaches the machine that runs it. */
export const CONTAINER_HOSTS = ['host.docker.internal', 'host.containers.internal']

/** @param {string} host to listen on */
export const isLoopback = (host) => LOOPBACK.includes(host) || host === '::1'

/**
 * True for a name that no site can have.
 * @param {string} name from `nameIn`
 */
export const isLocalName = (name) =>
  LOOPBACK.includes(name) || name.endsWith('.localhost') || (isIP(name) !== 0 && name.startsWith('127.'))

/**
 * The host name in its usual form, without the port; '' if it is none.
 * @param {string} host the value of a Host header
 */
export function nameIn(host) {
  const isHost = /^[\w.:[\]-]+$/.test(host) && URL.canParse(`http://${host}`)
  return isHost ? new URL(`http://${host}`).hostname.replace(/\.$/, '') : ''
}

/**
 * True if a request with this Host header is meant for a server that listens on `boundHost`.
 * @param {string} header
 * @param {string} boundHost
 * @param {string[]} origins the sites that were named
 */
export function admitsHost(header, boundHost, origins) {
  const name = nameIn(header)
  const names = [inUrl(boundHost), ...origins.map((origin) => (URL.canParse(origin) ? new URL(origin).host : ''))]
  if (EVERYWHERE.includes(boundHost)) {
    // No site can make an IP address point elsewhere.
    if (isIP(name.replace(/^\[|]$/g, ''))) return true
    names.push(hostname(), `${hostname()}.local`)
  }
  return isLocalName(name) || (name !== '' && names.map(nameIn).includes(name))
}

/**
 * A site's address as a browser writes it in the header Origin.
 * @param {string} site
 */
export const originOf = (site) =>
  /^https?:/i.test(site) && URL.canParse(site) ? new URL(site).origin : site.replace(/\/$/, '')

/**
 * True for a page of this machine, or of a site that was named.
 * @param {string} origin
 * @param {string[]} origins
 */
export const admitsOrigin = (origin, origins) =>
  origins.includes(origin) || (URL.canParse(origin) && LOOPBACK.includes(new URL(origin).hostname))

/**
 * Why a port that listens on `boundHost` refuses a request, if it does.
 * @param {{ host?: string, origin?: string }} headers
 * @param {string} boundHost
 * @param {string[]} origins
 */
export function refusalReason({ host = '', origin }, boundHost, origins) {
  const how = 'with --origin or in the option origins'
  if (!admitsHost(host, boundHost, origins))
    return `this host name is not admitted. Name it, in the form http://NAME, ${how}`
  // Programs other than browsers send no origin.
  if (origin === undefined || admitsOrigin(origin, origins)) return undefined
  return `name this page's origin, in the form https://example.com, ${how}`
}
