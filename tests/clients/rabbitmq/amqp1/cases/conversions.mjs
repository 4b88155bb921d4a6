// Messages between AMQP 1.0 and 0-9-1 or STOMP.
import { BARE, LONG_AGO, PROPERTIES, simpleValues } from '../../../amqp1/samples.mjs'
import { UUID, long, symbol, types, ulong, uuid } from '../../../../support/queues/amqp1/values.mjs'

const sorted = (_key, value) =>
  value?.type === 'Buffer'
    ? `bytes ${Buffer.from(value.data).toString('hex')}`
    : value?.constructor === Object
      ? Object.fromEntries(Object.entries(value).sort())
      : value
const json = (value) => JSON.stringify(value, sorted)
const as = (type, value) => ({ '!': type, value })

const FROM_AMQP1 = {
  plain: 'x',
  header: { header: { durable: true, priority: 7, ttl: 600_000 }, data: 'x' },
  properties: { properties: { ...PROPERTIES, userId: Buffer.from('guest'), expiresAt: LONG_AGO }, data: 'x' },
  'uuid and ulong ids': { properties: { messageId: uuid(UUID), correlationId: ulong(9) }, data: 'x' },
  'binary ids': { properties: { messageId: Buffer.from([0, 255]), correlationId: Buffer.from('text') }, data: 'x' },
  'long ids': { properties: { messageId: 'm'.repeat(256), correlationId: 'c'.repeat(256) }, data: 'x' },
  'reply-to an exchange': { properties: { replyTo: '/exchanges/x/k' }, data: 'x' },
  // A UUID here crashes RabbitMQ's channel.
  application: { application: { ...simpleValues(), uuid: null }, data: 'x' },
  annotations: {
    annotations: {
      'x-a': symbol('s'),
      'x-list': [long(1), 'a'],
      'x-map': { k: true },
      'x-array': types.wrap_array([1], 0x71),
    },
    data: 'x',
  },
  'x-basic-type': { annotations: { 'x-basic-type': 'order' }, data: 'x' },
  parts: { data: ['one', 'two'] },
  footer: { data: 'x', footer: { 'x-sum': 1 } },
  'a text value': { value: 'text' },
  'a binary value': { value: Buffer.from('x') },
  'a null value': { value: null },
}

const FROM_091 = {
  plain: {},
  properties: {
    ...{ contentType: 'text/plain', contentEncoding: 'identity', deliveryMode: 2, priority: 7, correlationId: 'c' },
    ...{
      replyTo: 'a b',
      expiration: '600000',
      messageId: 'm',
      timestamp: 1e9,
      type: 'order',
      userId: 'guest',
      appId: 'app',
    },
  },
  'a UUID': { messageId: 'urn:uuid:00112233-4455-6677-8899-aabbccddeeff', correlationId: 'urn:uuid:other' },
  'reply-to an address': { replyTo: '/queues/q' },
  headers: {
    headers: {
      ...{
        text: 'é',
        yes: true,
        void: null,
        bytes: Buffer.from([0, 255]),
        time: as('timestamp', 1e9),
        list: [1],
        table: { k: 1 },
      },
      ...Object.fromEntries(['byte', 'short', 'int', 'long', 'float', 'double'].map((type) => [type, as(type, 1)])),
    },
  },
  'x- headers': { headers: { 'x-text': 'a', 'x-list': ['a', true], 'x-table': { k: 'v' } } },
  CC: { CC: ['other'], BCC: ['hidden'] },
}

export default {
  async 'from AMQP 1.0 to 0-9-1'({ peer, ch, queue, log }) {
    const link = await peer.sender(await queue('q'))
    for (const [name, message] of Object.entries(FROM_AMQP1)) {
      await link.send(message)
      const { properties, content } = await ch.get('q', { noAck: true })
      const body = properties.type === 'amqp-1.0' ? content.toString('hex') : content
      log(`${name}: ${json(properties).replace(/(\w)\1{255}/g, '$1*256')} ${body}`)
    }
  },

  async 'from 0-9-1 to AMQP 1.0'({ peer, ch, queue, messages }) {
    const link = await peer.receiver(await queue('q'), { sendMode: 1 })
    await ch.bindQueue('q', 'amq.direct', 'k')
    for (const [name, properties] of Object.entries(FROM_091)) {
      ch.publish('amq.direct', 'k', Buffer.from('x'), properties)
      messages(name, await link.take())
    }
    ch.sendToQueue('q', Buffer.alloc(0))
    messages('empty', await link.take())
  },

  async 'an encoded body is restored on its way back'({ peer, ch, queue, messages }) {
    const sender = await peer.sender(await queue('there'))
    const receiver = await peer.receiver(await queue('back'))
    for (const name of ['value', 'sequences']) {
      await sender.send(BARE[name])
      const { properties, content } = await ch.get('there', { noAck: true })
      ch.sendToQueue('back', content, properties)
      messages(`with the type ${properties.type}`, await receiver.take(), ['data', 'sequence', 'value'])
    }
  },

  async 'between AMQP 1.0 and STOMP'({ peer, stomp, queue, vhost, log, messages }) {
    const client = await stomp({ host: vhost, login: 'guest', passcode: 'guest' })
    const link = await peer.sender(await queue('there'))
    await client.call('SUBSCRIBE', { id: 's', destination: '/amq/queue/there' })
    for (const name of ['header', 'properties', 'uuid and ulong ids', 'parts']) {
      await link.send(FROM_AMQP1[name])
      const [{ headers, body }] = await client.take(1)
      log(`${name}: ${json({ ...headers, 'message-id': undefined })} ${body}`)
    }
    const receiver = await peer.receiver(await queue('back'))
    const headers = {
      persistent: true,
      priority: 7,
      'content-type': 'text/plain',
      'correlation-id': 'c',
      own: 1,
      'x-own': 2,
    }
    client.write('SEND', { destination: '/amq/queue/back', ...headers }, 'x')
    messages('from STOMP', await receiver.take())
  },
}
