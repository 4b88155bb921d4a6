// The user that a client's certificate stands for.
import { limitedWarnings } from '../../../base/index.js'
import { distinguishedNameOf } from './distinguished-name.js'
import { principalMapping } from './principal-mapping.js'

const NAME_LENGTH_MAX = 1000

const warn = limitedWarnings('certificates')

/**
 * Returns a function that names the client of a socket, or gives undefined if it has no certificate. That function
 * throws if the connection must be closed, as Kafka does.
 * @param {string | undefined} rules of `ssl.principal.mapping.rules`
 */
export function clientNames(rules) {
  const userOf = principalMapping(rules)
  return (/** @type {import('node:tls').TLSSocket} */ socket) => {
    const certificate = socket.getPeerX509Certificate()
    if (!certificate) return undefined
    const name = distinguishedNameOf(certificate.raw)
    const isTooLong = name.length > NAME_LENGTH_MAX
    const user = isTooLong ? undefined : userOf(name)
    if (user !== undefined) return user

    const cause = isTooLong
      ? `its certificate's name has more than ${NAME_LENGTH_MAX} characters`
      : `none of ssl.principal.mapping.rules matches ${name}`
    warn(`closed a Kafka connection: ${cause}`)
    throw new Error(cause)
  }
}
