// Which names mean this machine. A site can let its own name point here (DNS rebinding), so servers check the Host header.
import { isIP } from 'node:net'

/** Addresses that only this machine can reach. */
export const LOOPBACK = ['localhost', '127.0.0.1', '[::1]']
/** With these, a server listens on all addresses of the machine. */
export const EVERYWHERE = ['0.0.0.0', '::']

/** @param {string} host to listen on */
export const isLoopback = (host) => LOOPBACK.includes(host) || host === '::1'

/** True for a name that no site can have. @param {string} name from `nameIn` */
export const isLocalName = (name) =>
  LOOPBACK.includes(name) || name.endsWith('.localhost') || (isIP(name) !== 0 && name.startsWith('127.'))

/** The host name in its usual form, without the port; '' if it is none. @param {string} host as in the header */
export function nameIn(host) {
  const isHost = /^[\w.:[\]-]+$/.test(host) && URL.canParse(`http://${host}`)
  return isHost ? new URL(`http://${host}`).hostname.replace(/\.$/, '') : ''
}
