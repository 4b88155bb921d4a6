// The page's AMQP connections: @cloudamqp/amqp-client as it is, over the queue server's `WebSocket`.
import { AMQPWebSocketClient } from '@cloudamqp/amqp-client'
import { t } from '../i18n/index.js'
import { path, server } from './server.js'

/** The page has a user of its own, so that it depends on nobody's password and changes nobody's permissions. */
export const USER = 'tabmq-page'
const PASSWORD = crypto.getRandomValues(new Uint32Array(4)).join('')

/**
 * @typedef {object} Connection
 * @property {import('@cloudamqp/amqp-client').AMQPChannel} channel
 * @property {() => void} cut closes the socket without a word, as the end of a process does
 */

/** @param {string} vhost @param {string} name @param {() => void} closed @returns {Promise<Connection>} */
export async function connect(vhost, name, closed) {
  try {
    return await logIn(vhost, name, closed)
  } catch {
    // The user is missing, or another tab has given it another password.
    await server.api('PUT', path`users/${USER}`, { password: PASSWORD, tags: '' })
    await server.api('PUT', path`permissions/${vhost}/${USER}`, { configure: '.*', write: '.*', read: '.*' })
    return logIn(vhost, name, closed)
  }
}

/** @param {string} vhost @param {string} name @param {() => void} closed @returns {Promise<Connection>} */
async function logIn(vhost, name, closed) {
  const queues = await server.open()
  if (!server.isUp) throw new Error(t('queues.isDown'))
  const socket = new queues.WebSocket('ws://tabmq')
  const client = new AMQPWebSocketClient({ url: 'ws://tabmq', vhost, username: USER, password: PASSWORD, name })
  // The client takes the global class, and only within `connect`.
  const { WebSocket } = globalThis
  Object.assign(globalThis, {
    WebSocket: function () {
      return socket
    },
  })
  const connecting = client.connect()
  Object.assign(globalThis, { WebSocket })
  try {
    await connecting
    const channel = await client.channel()
    socket.addEventListener('close', closed)
    // The call that has caused an error of the channel rejects with it.
    channel.onerror = () => socket.close()
    return { channel, cut: () => socket.close() }
  } catch (error) {
    socket.close()
    throw error instanceof Error ? error : new Error(t('queues.isDown'))
  }
}
