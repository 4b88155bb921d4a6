// The page's STOMP connections: @stomp/stompjs as it is, over the queue server's `webSocketFactory`.
import { Client } from '@stomp/stompjs'
import { webSocketFactory } from '../../../sdk/amqp.js'
import { t } from '../../i18n/index.js'
import { server } from '../server.js'

/**
 * @typedef {object} Connection
 * @property {(write: (client: Client, receipt: string) => void) => Promise<void>} ask resolves with the frame's receipt, and rejects with its ERROR
 * @property {() => void} cut closes the socket without a word, as the end of a process does
 */

/** Stands for CONNECT, which has no receipt. */
const CONNECT = ''

/** @param {string} clientId @param {() => void} closed @returns {Promise<Connection>} */
export async function connect(clientId, closed) {
  const queues = await server.open()
  if (!server.isUp) throw new Error(t('queues.isDown'))
  /** @type {Map<string, { resolve: () => void, reject: (error: Error) => void }>} */
  const waiting = new Map()
  /** @type {(receipt: string) => Promise<void>} */
  const answer = (receipt) =>
    new Promise((resolve, reject) => waiting.set(receipt, { resolve: () => resolve(undefined), reject })).finally(() =>
      waiting.delete(receipt),
    )
  const client = new Client({
    webSocketFactory: webSocketFactory(queues),
    connectHeaders: { 'client-id': clientId },
    // A hidden tab's timers are too slow for heartbeats, and the server's state tells when to connect again.
    ...{ heartbeatIncoming: 0, heartbeatOutgoing: 0, reconnectDelay: 0 },
    onConnect: () => waiting.get(CONNECT)?.resolve(),
    onUnhandledReceipt: ({ headers }) => waiting.get(headers['receipt-id'])?.resolve(),
    onStompError: ({ headers }) =>
      waiting
        .get(headers['receipt-id'] ?? CONNECT)
        ?.reject(new Error(t('queues.refused', { reason: headers.message }))),
    onWebSocketClose: () => {
      for (const { reject } of waiting.values()) reject(new Error(t('activemq.closed')))
      closed()
    },
  })
  client.activate()
  await answer(CONNECT)
  let receipts = 0
  return {
    ask: async (write) => {
      if (!client.connected) throw new Error(t('activemq.closed'))
      write(client, String(++receipts))
      await answer(String(receipts))
    },
    cut: () => client.forceDisconnect(),
  }
}
