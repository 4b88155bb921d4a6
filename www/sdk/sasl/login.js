// Moves the bytes of a connection through its SASL login, which src/kafka/sasl/client/ implements. When a login has
// succeeded and the session has no time limit, the bytes bypass the wasm.
import { KafkaJSSASLAuthenticationError } from '../base/index.js'
import { clientPort } from '../net/index.js'

const SEED_BYTES = 32

/** @typedef {Pick<import('../node/ports/splice.js').PortLike, 'onmessage' | 'postMessage' | 'close'>} Port */

/**
 * Returns a port to use in the place of `broker`.
 * @param {import('./credentials.js').LoginClass} Login from the wasm that this thread has loaded
 * @param {Port} broker
 * @param {import('./credentials.js').Credentials | null} credentials null only asks for the broker's mechanisms
 * @param {(error: KafkaJSSASLAuthenticationError, offered?: string[]) => void} refused is called before the connection
 *   is closed for that. offered: the broker's mechanisms, if it lacks this one
 * @param {() => void} [finished] is called when the login has succeeded, unless the session has a limit
 */
export function loggingIn(Login, broker, credentials, refused, finished) {
  const seed = crypto.getRandomValues(new Uint8Array(SEED_BYTES))
  /**
   * Null when it is finished or closed. Any callback can close it.
   * @type {InstanceType<typeof Login> | null}
   */
  let login = credentials?.begin(Login, seed) ?? new Login('', '', '', '', seed)
  let isClosed = false
  /** The login's bytes that `broker` has yet to report as taken. The client must not count them as its own. */
  let unreported = 0

  const client = clientPort((data) => {
    if (data === null) end()
    else if (isClosed) return
    if (!login || typeof data === 'number') return broker.postMessage(data)
    login.sent(performance.now(), new Uint8Array(data))
    sendToBroker()
  })
  client.close = () => broker.close()
  const deliverToClient = (/** @type {unknown} */ data) => client.onmessage?.(/** @type {MessageEvent} */ ({ data }))

  broker.onmessage = ({ data }) => {
    if (isClosed) return
    if (data === null) end()
    if (typeof data === 'number') {
      const loginBytes = Math.min(data, unreported)
      unreported -= loginBytes
      return deliverToClient(data - loginBytes)
    }

    if (!login) return deliverToClient(data)
    login.received(performance.now(), new Uint8Array(data))
    sendToBroker()
    for (let bytes; (bytes = login?.popForClient());) deliverToClient(bytes.buffer)
    const event = login?.takeEvent()
    if (event) handle(event)
    else if (login?.isFinished()) {
      release()
      finished?.()
    }
  }

  function sendToBroker() {
    const [sent, received] = login?.takeOwnBytes() ?? [0, 0]
    unreported += sent
    if (received > 0) broker.postMessage(received)
    for (let bytes; (bytes = login?.popForBroker());) broker.postMessage(bytes.buffer)
  }

  /** @param {import('../tabmq.js').SaslLoginEvent} event */
  function handle(event) {
    const { salt, iterations, refusal, offered } = event
    event.free()
    if (!salt) return hangUp(refusal, offered)
    credentials?.saltedPassword(salt, iterations).then(
      (salted) => {
        login?.salted(salted)
        sendToBroker()
      },
      (error) => hangUp(error.message),
    )
  }

  /**
   * @param {string} [refusal]
   * @param {string[]} [offered]
   */
  function hangUp(refusal, offered) {
    if (refusal !== undefined && !isClosed) {
      const message = `SASL ${credentials?.mechanism ?? ''} authentication failed: ${refusal}`
      refused(new KafkaJSSASLAuthenticationError(message), offered)
    }
    if (isClosed) return
    end()
    broker.postMessage(null)
    deliverToClient(null)
  }

  function end() {
    isClosed = true
    release()
  }

  function release() {
    login?.free()
    login = null
  }

  sendToBroker()
  return client
}
