// Decides who may use each port. The readers of a file only report what it asks for, and the ports only obey.
import { EVERYWHERE, isLoopback } from './ports/hosts.js'

export const THIS_MACHINE = '127.0.0.1'

/**
 * Something that a file asks of a port, and that tabmq can't enforce.
 * @typedef {Object} Unmet
 * @property {'login' | 'tls'} need
 * @property {string} cause follows "because", as in "its JAAS file /etc/jaas.conf is not mounted"
 * @property {string} [flag] that supplies it, such as "--user"
 */
/**
 * @typedef {Object} Asked
 * @property {string} name for messages, such as "listener EXTERNAL"
 * @property {boolean} [login]
 * @property {boolean} [tls]
 * @property {string[]} [addresses] at which the file offers the port, with '' for all. Empty if it doesn't publish it
 * @property {Unmet[]} [unmet]
 */
/** @typedef {{ host: string, insecure?: boolean }} Reach of `--host` and `--insecure-ports` */
/**
 * @typedef {Object} Access
 * @property {boolean} isOpen
 * @property {string} host to listen on
 * @property {boolean} login
 * @property {boolean} tls
 * @property {string} [warning] why the port is closed, or open with less than the file asks for
 */

/** @param {Asked} asked @param {Reach} reach @returns {Access} */
export function accessTo({ name, login = false, tls = false, addresses = [''], unmet = [] }, { host, insecure }) {
  const local = isLoopback(host) ? host : THIS_MACHINE
  const isOffered = addresses.some((address) => ['', host, ...EVERYWHERE].includes(address))
  if (unmet.length === 0) return { isOpen: true, host: isOffered ? host : local, login, tls }

  const lacks = (/** @type {Unmet['need']} */ what) => unmet.some(({ need }) => need === what)
  const missing = [lacks('login') && 'its login', lacks('tls') && 'TLS'].filter(Boolean).join(' and ')
  const causes = [...new Set(unmet.map(({ cause }) => cause))].join(', and ')
  if (insecure) {
    const warning = `${name} is open without ${missing}, for this machine only, because ${causes}`
    return { isOpen: true, host: local, login: login && !lacks('login'), tls: tls && !lacks('tls'), warning }
  }
  const flags = [...new Set(unmet.map(({ flag }) => flag))]
  const advice = flags.every(Boolean) ? `Use ${flags.join(' and ')}, or` : 'Use'
  const warning = `${name} stays closed, because ${causes}. ${advice} --insecure-ports to open it without ${missing}, for this machine only`
  return { isOpen: false, host: local, login, tls, warning }
}
