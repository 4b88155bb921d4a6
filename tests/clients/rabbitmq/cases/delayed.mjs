// The exchange type `x-delayed-message`, which RabbitMQ has as a plugin.
import { typed } from '../probe.mjs'

const TYPES = ['direct', 'topic', 'headers', 'fanout']

const declare = (ch, exchange, type, args = {}, fields = {}) =>
  ch.exchange(exchange, 'x-delayed-message', { arguments: { 'x-delayed-type': type, ...args }, ...fields })
const after = (delay, headers = {}) => ({ headers: { 'x-delay': delay, ...headers } })

export default {
  async 'a delayed exchange is declared'({ ch }) {
    for (const type of [undefined, 1, 'no-such-type', 'x-delayed-message', 'direct', 'direct', 'topic', undefined])
      await declare(ch, 'x', type)
    await ch.exchange('x', 'direct')
    await declare(ch, 'headers', 'headers')
    await ch.queue('q')
    await ch.bind('q', 'headers', '', { 'x-match': 'some' })
  },
  async 'a delayed exchange routes as its type'({ ch }) {
    for (const type of TYPES) {
      await declare(ch, type, type)
      await ch.queue(type)
      for (const key of ['a.*', 'a.b']) await ch.bind(type, type, key, { key })
      for (const delay of [0, 200])
        for (const key of ['c', 'a.c', 'a.b']) ch.publish(type, key, `${key}+${delay}`, after(delay, { key }))
    }
    await ch.has('fanout', 6)
    for (const type of TYPES) await ch.drain(type)
  },
  async 'delayed messages come in the order of their times, and are delayed once'({ ch }) {
    for (const exchange of 'xy') await declare(ch, exchange, 'fanout')
    await ch.do('ExchangeBind', { source: 'x', destination: 'y' })
    await ch.queue('q')
    await ch.bind('q', 'y')
    for (const delay of [600, 300, 0]) ch.publish('x', 'k', `${delay}`, after(delay))
    await ch.has('q', 3)
    await ch.drain('q', true)
  },
  async 'the values of x-delay'({ ch }) {
    await declare(ch, 'x', 'fanout')
    await ch.queue('q')
    await ch.bind('q', 'x')
    const types = ['int8', 'uint8', 'int16', 'uint16', 'int32', 'uint32', 'int64', 'timestamp']
    const numbers = [...types.map((type) => typed(type, 5)), typed('float', 5.5), typed('double', 5.5)]
    for (const delay of [...numbers, '5', Buffer.from('5'), -5, '-5', 0.5, 2 ** 32, true, [5]]) {
      ch.publish('x', '', JSON.stringify(delay), after(delay))
      await ch.has('q', 1)
      await ch.drain('q', true)
    }
  },
  async 'a delayed message is confirmed and counted at once, and routed when it is due'({ ch, api, vhost, log }) {
    await declare(ch, 'x', 'direct')
    await ch.queue('q')
    await ch.do('ConfirmSelect')
    ch.publish('x', 'k', 'far', { ...after(2 ** 32 - 1), mandatory: true })
    await ch.confirms(1)
    await ch.count('q')
    log(`${(await api('GET', `exchanges/${vhost}/x`)).body.messages_delayed} delayed`)
    ch.publish('x', 'k', 'bound later', after(1000))
    await ch.bind('q', 'x', 'k')
    await ch.confirms(2)
    await ch.has('q', 1)
    await ch.drain('q')
  },
  async 'a delayed exchange with an alternate exchange'({ ch }) {
    await declare(ch, 'x', 'direct', { 'alternate-exchange': 'amq.fanout' })
    for (const queue of ['q', 'other']) await ch.queue(queue)
    await ch.bind('q', 'x', 'k')
    await ch.bind('other', 'amq.fanout')
    ch.publish('x', 'unbound', 'unbound', after(200))
    ch.publish('x', 'k', 'bound', after(300))
    await ch.has('q', 1)
    for (const queue of ['q', 'other']) await ch.drain(queue)
  },
}
