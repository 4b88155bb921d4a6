// Runs in the worker of the user's code: RabbitMQ's clients, whose connections the page relays to the queue server (relay.js).
import { kept } from '../sandbox.js'

// Bundled separately, with shims for the modules of Node (scripts/bundle-amqplib.mjs).
const url = new URL('../../../../vendor/amqp-clients.js', import.meta.url)
/** @type {typeof import('../../../../../scripts/amqp-clients.mjs')} */
const { amqplib, cloudamqp, Buffer, useQueues, webSocketClass } = await import(url.href)

function openPort() {
  const { port1, port2 } = new MessageChannel()
  self.postMessage({ type: 'amqp', port: port2 }, { transfer: [port2] })
  // An open connection keeps the code running. At Stop, the page closes it.
  const connection = kept({ disconnect() {} }, 'AMQP')
  // The client must hear of the end before the program ends.
  const heard = (/** @type {unknown} */ data) => data === null && setTimeout(() => connection.disconnect(), 50)
  const send = port1.postMessage.bind(port1)
  port1.addEventListener('message', ({ data }) => heard(data))
  return Object.assign(port1, {
    /** @param {unknown} data @param {Transferable[]} [transfer] */
    postMessage(data, transfer = []) {
      send(data, transfer)
      heard(data)
    },
  })
}

useQueues({ connect: openPort })
Object.assign(globalThis, { Buffer, WebSocket: webSocketClass(openPort) })

// What both packages export, so that this module can stand for either.
export default amqplib
export const { connect, credentials } = amqplib
export const { AMQPWebSocketClient, AMQPSession, AMQPChannel, AMQPConsumer, AMQPError, AMQPMessage } = cloudamqp
