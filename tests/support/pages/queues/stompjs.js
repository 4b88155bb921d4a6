// The unmodified @stomp/stompjs with promises, in Node and in a page.
import { untilWith } from '../until.js'

const until = untilWith({ timeoutMs: 60_000, pauseMs: 5 })

/**
 * Resolves when the client is connected. It connects again by itself, until `client.deactivate()`.
 * @param {typeof import('@stomp/stompjs').Client} Client
 * @param {import('@stomp/stompjs').StompConfig} config
 */
export async function connect(Client, config) {
  const seen = { connects: 0, closes: 0, errors: [] }
  const client = new Client({
    reconnectDelay: 50,
    onConnect: () => seen.connects++,
    onWebSocketClose: () => seen.closes++,
    onStompError: ({ headers }) => seen.errors.push(headers.message),
    ...config,
  })
  let receipts = 0
  /** @param {(receipt: string) => void} write */
  async function receipted(write) {
    const receipt = `r${++receipts}`
    const errors = seen.errors.length
    let hasCome = false
    client.watchForReceipt(receipt, () => (hasCome = true))
    write(receipt)
    await until('the receipt has come', () => hasCome || seen.errors.length > errors)
    if (!hasCome) throw new Error(seen.errors.at(-1))
  }
  client.activate()
  await until('stompjs is connected', () => seen.connects > 0).catch((error) => {
    client.deactivate({ force: true })
    throw error
  })
  return {
    client,
    seen,
    /**
     * Resolves when the client has connected for the nth time.
     * @param {number} nth
     */
    connected: (nth) => until(`stompjs has connected ${nth} times`, () => seen.connects >= nth && client.connected),
    /**
     * Sends a persistent message.
     * @param {string} destination
     * @param {string | Uint8Array} body
     */
    send: (destination, body, headers = {}) =>
      receipted((receipt) =>
        client.publish({
          destination,
          headers: { persistent: 'true', ...headers, receipt },
          ...(typeof body === 'string' ? { body } : { binaryBody: body }),
        }),
      ),
    /** @param {import('@stomp/stompjs').IMessage} message */
    ack: (message) => receipted((receipt) => message.ack({ receipt })),
    /**
     * Resolves with a function that takes so many messages.
     * @param {string} destination
     */
    async subscribe(destination, headers = {}) {
      /** @type {import('@stomp/stompjs').IMessage[]} */
      const messages = []
      await receipted((receipt) => client.subscribe(destination, (one) => messages.push(one), { ...headers, receipt }))
      return async (count = 1) => {
        await until(`${count} messages of ${destination}`, () => messages.length >= count)
        return messages.splice(0, count)
      }
    },
  }
}

/** @param {import('@stomp/stompjs').IMessage[]} messages */
export const bodiesOf = (messages) => messages.map(({ body }) => body)

/** What `exchange` gives. */
export const EXCHANGED = { text: 'é한😀', header: 'a:b\nc', isLargeSame: true, inOrder: 500 }

/**
 * Sends and reads a text, bytes beyond each window, and many small messages.
 * @param {Awaited<ReturnType<typeof connect>>} stomp
 */
export async function exchange({ client, send, subscribe }) {
  const destination = '/queue/exchange'
  const take = await subscribe(destination)
  const large = new Uint8Array(3 << 20).map((_, at) => at % 251)
  await send(destination, EXCHANGED.text, { note: EXCHANGED.header })
  await send(destination, large)
  for (let n = 0; n < EXCHANGED.inOrder; n++)
    client.publish({ destination, body: String(n), skipContentLengthHeader: true })
  const [text, { binaryBody }, ...small] = await take(2 + EXCHANGED.inOrder)
  return {
    text: text.body,
    header: text.headers.note,
    isLargeSame: binaryBody.length === large.length && binaryBody.every((byte, at) => byte === large[at]),
    inOrder: small.filter(({ body }, n) => body === String(n)).length,
  }
}
