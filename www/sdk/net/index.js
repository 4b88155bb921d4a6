// The transports for Kafka's protocol: MessagePorts, sockets, and the WebSocket between a page and `npx tabmq`.
export { BroadcastPort } from './broadcast-port.js'
export { clientPort } from './client-port.js'
export { PortSocket } from './kafkajs-socket.js'
export { ListenerPorts, isDown } from './listeners.js'
export { queuesOver, serveAttached } from './queue-tunnel.js'
export {
  AHEAD_BYTES,
  COMMAND_ENDED,
  MESSAGE_BYTES_MAX,
  PIPE_VERSION,
  REFUSED,
  REFUSED_BY_PAGE,
  Tunnel,
  dial,
  relay,
  shortened,
} from './tunnel.js'
export { WebSocketPort } from './websocket-port.js'
