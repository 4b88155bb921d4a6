// Messages between AMQP 1.0 and STOMP. Qpid.java has those for OpenWire.
import { BARE, isIntact, LONG_AGO, PROPERTIES, simpleValues } from '../../../amqp1/samples.mjs'
import { UUID, fieldsOf, sectionsOf, show, types, ulong, uuid } from '../../../../support/queues/amqp1/values.mjs'

const marked = (type, body) => ({ annotations: { 'x-opt-jms-msg-type': types.Byte(type) }, ...body })
/** ActiveMQ keeps what it needs to restore a message in properties with this prefix. */
const HIDDEN = /^(JMS_AMQP_.*|message-id|subscription|destination)$/

function toStomp() {
  const { boolean, byte, short, int, long, float, double, string, symbol, uint } = simpleValues()
  const { messageId, correlationId, subject, groupSequence } = PROPERTIES
  const properties = {
    messageId,
    correlationId,
    subject,
    groupSequence,
    replyTo: 'topic://replies',
    createdAt: LONG_AGO,
  }
  return {
    'a text value': { value: 'é' },
    'a binary value': { value: Buffer.from('x') },
    'a null value': { value: null },
    data: 'x',
    'data with text/plain': { properties: { contentType: 'text/plain' }, data: 'x' },
    'data with application/json': { properties: { contentType: 'application/json' }, data: '{}' },
    'marked as text': marked(5, { value: 'x' }),
    'marked as bytes': marked(3, { data: 'x' }),
    properties: { header: { durable: true, priority: 7 }, properties, value: 'x' },
    'a UUID': { properties: { correlationId: uuid(UUID) }, value: 'x' },
    'a ulong': { properties: { correlationId: ulong(9) }, value: 'x' },
    application: { application: { boolean, byte, short, int, long, float, double, string, symbol, uint }, value: 'x' },
  }
}

export default {
  async 'from AMQP 1.0 to STOMP'({ peer, stomp, log }) {
    const client = await stomp()
    const link = await peer.sender('to-stomp')
    await client.call('SUBSCRIBE', { id: 's', destination: '/queue/to-stomp' })
    for (const [name, message] of Object.entries(toStomp())) {
      await link.send(message)
      const [{ headers, body }] = await client.take(1)
      const shown = Object.entries(headers).filter(([name]) => !HIDDEN.test(name))
      const text = shown
        .map((pair) => pair.join(':'))
        .sort()
        .join(' ')
      log(`${name}: ${text.replace(/timestamp:(?!1000000)\d+/, 'timestamp:*')} ${body}`)
    }
  },

  async 'from STOMP to AMQP 1.0'({ peer, stomp, messages }) {
    const client = await stomp()
    const link = await peer.receiver('from-stomp', { sendMode: 1 })
    for (const [name, headers] of Object.entries({
      text: {},
      bytes: { 'content-length': 1 },
      headers: {
        persistent: true,
        priority: 7,
        type: 'order',
        'correlation-id': 'c',
        'reply-to': '/topic/replies',
        own: 1,
      },
      group: { JMSXGroupID: 'g' },
    })) {
      await client.call('SEND', { destination: '/queue/from-stomp', ...headers }, 'x')
      messages(name, await link.take())
    }
  },

  async 'the bare message'({ peer, log }) {
    const sender = await peer.sender('bare')
    const receiver = await peer.receiver('bare', { sendMode: 1 })
    for (const name of ['wide', 'empty']) {
      await sender.send(BARE[name])
      log(`${name}: ${isIntact((await receiver.take())[0], name)}`)
    }
    for (const messageId of ['text', ulong(7), uuid(UUID)]) {
      await sender.send({ properties: { messageId }, value: 'x' })
      const [{ bytes }] = await receiver.take()
      log(
        `message-id: ${show(fieldsOf(sectionsOf(bytes).find(({ name }) => name === 'properties').typed).typed.messageId)}`,
      )
    }
  },
}
