// STOMP's headers and AMQP's properties.
import { until } from '../../../../support/node.mjs'

const HEADERS = {
  'content-type': 'text/plain;charset=utf-8',
  'content-encoding': 'identity',
  persistent: true,
  priority: 3,
  'correlation-id': 'c',
  'reply-to': '/queue/answers',
  expiration: 600000,
  'amqp-message-id': 'm',
  timestamp: 1700000000,
  type: 't',
  'user-id': 'guest',
  'app-id': 'a',
  city: '서울',
  empty: '',
  'content-length': 2,
}

const sorted = (object) => Object.entries(object).sort(([one], [other]) => (one < other ? -1 : 1))

export default {
  async 'from STOMP to STOMP'({ connect, send, see }) {
    const client = await connect()
    await client.call('SUBSCRIBE', { id: 'a\\cb', destination: '/queue/headers', ack: 'client' })
    await send(client, '/queue/headers', 'hi', HEADERS)
    client.write('SEND', { destination: '/queue/headers', persistent: false, subscription: 'other', redelivered: true })
    await see(client, 2)
  },

  async 'from STOMP to AMQP'({ connect, channel, send, log }) {
    const client = await connect()
    const amqp = await channel()
    await send(client, '/queue/to-amqp', 'hi', HEADERS)
    client.write('SEND', { destination: '/queue/to-amqp' })
    for (let count = 0; count < 2; count++) {
      const { fields, properties, content } = await until('a message', () => amqp.get('to-amqp', { noAck: true }))
      const { headers, ...others } = properties
      const given = sorted(others).filter(([, value]) => value !== undefined)
      log(JSON.stringify([fields.exchange, fields.routingKey, given, sorted(headers), String(content)]))
    }
  },

  async 'from AMQP to STOMP'({ connect, channel, see }) {
    const client = await connect()
    const amqp = await channel()
    await client.call('SUBSCRIBE', { id: 1, destination: '/topic/#.amqp' })
    const typed = (type, value) => ({ '!': type, value })
    const headers = {
      text: 'a:b\n',
      int: typed('int', -5),
      long: typed('long', 2 ** 40),
      byte: typed('byte', 1),
      short: typed('short', 2),
      float: 1.5,
      bool: true,
      bytes: Buffer.from('b'),
      list: ['a'],
      table: { a: 'b' },
      'content-length': '99',
    }
    const properties = { contentType: 'a/b', contentEncoding: 'gzip', priority: 0, correlationId: 'c', messageId: 'm' }
    amqp.publish('amq.topic', 'a/b%.amqp', Buffer.from('a\0b'), { ...properties, headers, deliveryMode: 1 })
    amqp.publish('amq.topic', 'amqp', Buffer.alloc(0), { replyTo: 'a/b', persistent: true, timestamp: 5, appId: 'a' })
    await see(client, 2)
  },

  async "a quorum queue counts a message's deliveries"({ connect, send, got }) {
    const client = await connect()
    await client.call('SUBSCRIBE', { id: 1, destination: '/queue/counted', ack: 'client', 'x-queue-type': 'quorum' })
    await send(client, '/queue/counted', 'a')
    const [{ headers }] = await got(client, 1, 'redelivered', 'x-delivery-count')
    client.write('NACK', { id: headers.ack })
    await got(client, 1, 'redelivered', 'x-delivery-count')
  },
}
