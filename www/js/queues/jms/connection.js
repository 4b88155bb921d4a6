// The page's STOMP connections: @stomp/stompjs as it is, over the queue server's `webSocketFactory`.
import { Client } from '@stomp/stompjs'
import { webSocketFactory } from '../../../sdk/amqp.js'
import { t } from '../../i18n/index.js'
import { TAB, server } from '../server.js'
import { stompName } from './destination.js'

/**
 * @typedef {import('../types.js').Connection<import('../types.js').JmsSubscription, import('../types.js').JmsMessage>}
 *   Connection
 * @typedef {(write: (client: Client, receipt: string) => void) => Promise<void>} RequestWithReceipt
 *   resolves with the frame's receipt,
 *   and rejects with its ERROR
 */

/** The key under which CONNECT waits for its answer, since it has no receipt. */
const CONNECT = ''
const REPLIES = '/temp-queue/replies'

let connections = 0

/**
 * @param {import('../types.js').ConnectOptions} options
 * @returns {Promise<Connection>}
 */
export async function connect({ name, closed, ...options }) {
  // The server may not have noticed yet that an earlier connection has closed, so each one has a new id.
  const clientId = options.clientId ?? `${name.endsWith(`-${TAB}`) ? name : `${name}-${TAB}`}.${++connections}`
  const queues = await server.open()
  if (!server.isUp) throw new Error(t('queues.isDown'))

  /** @type {Map<string, { resolve: () => void, reject: (error: Error) => void }>} */
  const pendingReceipts = new Map()
  /** @type {(receipt: string) => Promise<void>} */
  const waitForReceipt = (receipt) =>
    new Promise((resolve, reject) =>
      pendingReceipts.set(receipt, { resolve: () => resolve(undefined), reject }),
    ).finally(() => pendingReceipts.delete(receipt))

  const client = new Client({
    webSocketFactory: webSocketFactory(queues),
    connectHeaders: { 'client-id': clientId },
    // A hidden tab's timers are too slow for heartbeats, and the server's state tells when to connect again.
    ...{ heartbeatIncoming: 0, heartbeatOutgoing: 0, reconnectDelay: 0 },
    onConnect: () => pendingReceipts.get(CONNECT)?.resolve(),
    onUnhandledReceipt: ({ headers }) => pendingReceipts.get(headers['receipt-id'])?.resolve(),
    onStompError: ({ headers }) =>
      pendingReceipts
        .get(headers['receipt-id'] ?? CONNECT)
        ?.reject(new Error(t('queues.refused', { reason: headers.message }))),
    onWebSocketClose: () => {
      if (!pendingReceipts.has(CONNECT)) closed()
      for (const { reject } of pendingReceipts.values()) reject(new Error(t('activemq.closed')))
    },
  })

  client.activate()
  await waitForReceipt(CONNECT).catch((error) => {
    client.deactivate({ force: true })
    throw error
  })

  let receipts = 0
  /** @type {RequestWithReceipt} */
  const request = async (write) => {
    if (!client.connected) throw new Error(t('activemq.closed'))
    write(client, String(++receipts))
    await waitForReceipt(String(receipts))
  }
  return { label: clientId, cut: () => client.forceDisconnect(), ...callsOf(request) }
}

/**
 * Sends a string as a TextMessage.
 * @param {Client} client
 * @param {string} destination
 * @param {string | Uint8Array} body
 * @param {Record<string, string>} headers
 */
const publish = (client, destination, body, headers) =>
  client.publish({
    destination,
    headers: { ...headers, destination },
    // With a length it would be a BytesMessage, and without one a NUL would end the frame.
    ...(typeof body === 'string' ? { body, skipContentLengthHeader: !body.includes('\0') } : { binaryBody: body }),
  })

/**
 * @param {Client} client
 * @param {import('@stomp/stompjs').IMessage} message
 * @returns {import('../types.js').Received}
 */
function receivedOf(client, message) {
  const { headers } = message
  const { 'reply-to': replyTo, 'correlation-id': correlationId = '' } = headers
  const reply = (/** @type {string} */ text) =>
    client.connected && publish(client, replyTo, text, correlationId ? { 'correlation-id': correlationId } : {})
  return {
    id: Number(headers['x-tabmq-id'] ?? -1),
    body: message.binaryBody,
    headers,
    routingKey: undefined,
    redelivered: headers.redelivered === 'true',
    group: headers.JMSXGroupID ?? null,
    endsGroup: Number(headers.JMSXGroupSeq) < 0,
    correlationId,
    timestamp: Number(headers.timestamp) || 0,
    messageId: headers['message-id'] ?? '',
    reply: replyTo ? reply : null,
    settle: (outcome) => client.connected && message[outcome === 'ack' ? 'ack' : 'nack'](),
  }
}

/**
 * @param {RequestWithReceipt} request
 * @returns {Omit<Connection, 'label' | 'cut'>}
 */
function callsOf(request) {
  /**
   * @type {(from: string, headers: Record<string, string>, received: (message: import('../types.js').Received) =>
   *   void) => Promise<void>}
   */
  const subscribe = (from, headers, received) =>
    request((client, receipt) =>
      client.subscribe(from, (message) => received(receivedOf(client, message)), { ...headers, receipt }),
    )
  return {
    async consume({ from, selector, durable, ack, prefetch }, id, received) {
      const headers = {
        id,
        ack: ack === 'auto' ? 'auto' : 'client-individual',
        ...(prefetch > 0 && { 'activemq.prefetchSize': String(prefetch) }),
        ...(selector && { selector }),
        ...(durable && { 'activemq.subscriptionName': durable.name }),
      }
      await subscribe(stompName(from), headers, received)
      return ''
    },
    async listenForReplies(id, received) {
      await subscribe(REPLIES, { id, ack: 'auto' }, received)
      return REPLIES
    },
    send({ to, text, bytes, properties, persistent, group, delayMs, correlationId, replyTo: queue }, replyTo) {
      replyTo ??= queue && stompName({ kind: 'queue', name: queue })
      const headers = {
        persistent: String(persistent),
        ...properties,
        ...(group && { JMSXGroupID: group }),
        ...(delayMs > 0 && { AMQ_SCHEDULED_DELAY: String(delayMs) }),
        ...(replyTo && { 'reply-to': replyTo }),
        ...(correlationId && { 'correlation-id': correlationId }),
      }
      return request((client, receipt) => publish(client, stompName(to), bytes ?? text, { ...headers, receipt }))
    },
  }
}
