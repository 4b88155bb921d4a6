// Runs in the worker of the user's code: the AMQP and STOMP clients, whose connections the page relays to the queue
// server (relay.js).
import { kept } from '../sandbox.js'

// Bundled separately, with shims for the modules of Node (scripts/bundle-amqplib.mjs).
const url = new URL('../../../../vendor/amqp-clients.js', import.meta.url)
/** @type {typeof import('../../../../../scripts/amqp-clients.mjs')} */
const { amqplib, cloudamqp, rhea, stompjs, Buffer, useQueues, webSocketClass } = await import(url.href)

/** @param {'amqp' | 'stomp'} protocol */
function openPort(protocol) {
  const { port1, port2 } = new MessageChannel()
  self.postMessage({ type: 'connect', protocol, port: port2 }, { transfer: [port2] })
  // An open connection keeps the code running. At Stop, the page closes it.
  const connection = kept({ disconnect() {} }, protocol.toUpperCase())
  // The client must hear of the end before the program ends.
  const heard = (/** @type {unknown} */ data) => data === null && setTimeout(() => connection.disconnect(), 50)
  const send = port1.postMessage.bind(port1)
  port1.addEventListener('message', ({ data }) => heard(data))
  return Object.assign(port1, {
    /**
     * @param {unknown} data
     * @param {Transferable[]} [transfer]
     */
    postMessage(data, transfer = []) {
      send(data, transfer)
      heard(data)
    },
  })
}

const AmqpSocket = webSocketClass(() => openPort('amqp'))
const StompSocket = webSocketClass(() => openPort('stomp'))
/** Every address leads to the queue server, so the subprotocol (`v12.stomp`) tells what the client speaks. */
const WebSocket = new Proxy(AmqpSocket, {
  construct(_, [url, offered]) {
    const socket = new (/stomp/.test(String(offered)) ? StompSocket : AmqpSocket)(url, offered)
    // The socket opens its port in a later task. Until then, a timer keeps the code running.
    const timer = setInterval(() => {}, 1000)
    for (const type of ['open', 'close']) socket.addEventListener(type, () => clearInterval(timer))
    return socket
  },
})

useQueues({ connect: () => openPort('amqp') })
Object.assign(globalThis, { Buffer, WebSocket })

// These are the exports of the packages, so that this module can stand for each.
export default amqplib
export { rhea }
export const { connect, credentials } = amqplib
export const { AMQPWebSocketClient, AMQPSession, AMQPChannel, AMQPConsumer, AMQPError, AMQPMessage } = cloudamqp
export const { Client, Stomp, ActivationState, ReconnectionTimeMode, StompSocketState, TickerStrategy, Versions } =
  stompjs
