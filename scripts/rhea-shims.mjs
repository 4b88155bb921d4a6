// What rhea needs of Node, for the Code view (bundle-amqplib.mjs). The rest it only uses to listen, or to read a config
// file.
import { modules as forAmqplib } from '../www/sdk/amqp/shims/index.js'

export { globals } from '../www/sdk/amqp/shims/index.js'

const net = {
  /**
   * @param {number} _port
   * @param {string} _host
   * @param {object} _options
   * @param {() => void} connected
   */
  connect: (_port, _host, _options, connected) => forAmqplib.net.connect({}, connected),
}

export const modules = { events: forAmqplib.events, util: forAmqplib.util, net, tls: net }
