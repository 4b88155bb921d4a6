// Checks a login of a file's Kafka user by logging in to the brokers, because only they know the present SCRAM
// credentials.
import { setMaxListeners } from 'node:events'
import { credentialsOf, loggingIn } from '../../../sasl/index.js'
import { SaslLoginHost } from '../../../tabmq.js'
import { THIS_MACHINE } from '../../access.js'
import { isAmong } from '../../ports/http.js'

/** @typedef {import('../../../net/listeners.js').ListenerBackend} ListenerBackend */

/**
 * Returns the users and a check for their logins. The check needs the wasm, which `readPlan` has loaded.
 * @param {ListenerBackend} backend
 * @param {Parameters<typeof isAmong>[0]} users that the brokers have started with
 */
export function kafkaLogins(backend, users) {
  // No API changes a PLAIN password.
  const plain = users.filter(([, , mechanism]) => mechanism === 'PLAIN')

  /** @type {import('./logins.js').Check} */
  async function check(login, signal) {
    if (isAmong(plain, login)) return true
    setMaxListeners(0, signal)
    const running = backend.brokers().filter(({ state }) => state === 'running')
    for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512']) {
      const credentials = credentialsOf({ mechanism, username: login.user, password: login.password })
      if (await Promise.any(running.map(({ id }) => logsIn(backend, id, credentials, signal)))) return true
    }
    return false
  }
  return { users: Object.fromEntries(users), check: users.length > 0 ? check : undefined }
}

/**
 * Tries a login on one broker. It bypasses the ports, which may ask for a client certificate. `signal` closes the
 * connection.
 * @param {ListenerBackend} backend
 * @param {number} id
 * @param {ReturnType<typeof credentialsOf>} credentials
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>}
 */
function logsIn(backend, id, credentials, signal) {
  const acceptor = new MessageChannel()
  const { port1, port2: end } = new MessageChannel()
  backend.addAcceptor(id, acceptor.port1)
  acceptor.port2.postMessage({ end, host: `/${THIS_MACHINE}`, reached: THIS_MACHINE, mustLogIn: true }, [end])
  acceptor.port2.close()
  return new Promise((resolve, reject) => {
    const refused = () => resolve(false)
    const finished = () => resolve(true)
    const client = loggingIn(SaslLoginHost, port1, credentials, refused, finished)
    client.onmessage = ({ data }) => data === null && reject(new Error(`Broker ${id} has closed the connection`))
    signal.addEventListener('abort', () => {
      client.postMessage(null)
      client.close()
    })
  })
}
