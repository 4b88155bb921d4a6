// The exchange types of RabbitMQ's plugins.
import { typed } from '../probe.mjs'

const KEYS = ['', ...'abcdefghijklmnopqrstuvw', 'order-1234567890', 'a rather long key of more than 24 bytes', 'ключ']

/** Declares a queue for each of these binding keys, by name, and binds them in this order. */
async function bindAll(ch, exchange, keys) {
  for (const [queue, key] of Object.entries(keys)) {
    await ch.queue(queue)
    await ch.bind(queue, exchange, key)
  }
}

async function drainAll(ch, queues) {
  for (const queue of queues) await ch.drain(queue)
}

async function spread(ch, exchange, queues) {
  for (const key of KEYS) ch.publish(exchange, key, key.slice(0, 5) || '-')
  await drainAll(ch, queues)
}

export default {
  async 'the exchange types of plugins are declared and bound'({ ch }) {
    for (const args of [{ 'hash-property': 'type' }, { 'hash-header': 'h', 'hash-property': 'timestamp' }, {}])
      await ch.exchange('ring', 'x-consistent-hash', { arguments: args })
    await ch.exchange('ring', 'x-random')
    await ch.queue('q')
    for (const key of ['', 'one', '1.5', '0', '-1', '+2', '03']) await ch.bind('q', 'ring', key)
    for (const length of [0, -1, '5', 1])
      await ch.exchange('history', 'x-recent-history', { arguments: { 'x-recent-history-length': length } })
    await ch.exchange('local', 'x-local-random')
    await ch.queue('quorum', { 'x-queue-type': 'quorum' })
    await ch.bind('q', 'local', 'key')
    await ch.bind('quorum', 'local')
    await ch.do('ExchangeBind', { source: 'local', destination: 'ring' })
    await ch.exchange('x', 'x-no-such-type')
  },
  async 'a consistent hash gives each key its queue'({ ch }) {
    await ch.exchange('x', 'x-consistent-hash')
    await bindAll(ch, 'x', { c: '1', a: '3', b: '2' })
    await ch.bind('c', 'x', '20')
    await spread(ch, 'x', 'abc')
    await ch.do('QueueUnbind', { queue: 'a', exchange: 'x', routingKey: '3' })
    await ch.queue('d')
    await ch.bind('d', 'amq.fanout')
    await ch.do('ExchangeBind', { source: 'x', destination: 'amq.fanout', routingKey: '2' })
    await spread(ch, 'x', 'abcd')
  },
  async 'a consistent hash of a header or a property'({ ch }) {
    const queues = { a: '10', b: '10', c: '10', d: '10', e: '10' }
    await ch.exchange('header', 'x-consistent-hash', { arguments: { 'hash-header': 'h' } })
    await bindAll(ch, 'header', queues)
    const values = [...'stuvw', 1, 2, 300, -4, 2 ** 40, 1.5, -2.25, true, false, null, Buffer.from('s'), undefined]
    for (const h of [...values, typed('timestamp', 7), typed('float', 1.5)])
      ch.publish('header', 'key', JSON.stringify(h) ?? 'none', { headers: { h } })
    await drainAll(ch, 'abcde')
    const properties = { correlation_id: 'correlationId', message_id: 'messageId', timestamp: 'timestamp' }
    for (const [property, field] of Object.entries(properties)) {
      await ch.exchange(property, 'x-consistent-hash', { arguments: { 'hash-property': property } })
      await bindAll(ch, property, queues)
      for (const n of [1, 2, 3, 4, 5, 6, 7, 8])
        ch.publish(property, 'key', `${n}`, { [field]: field === 'timestamp' ? n : `id-${n}` })
      ch.publish(property, 'key', 'none')
      await drainAll(ch, 'abcde')
    }
  },
  async 'a modulus hash gives each key its queue'({ ch }) {
    await ch.exchange('x', 'x-modulus-hash')
    await bindAll(ch, 'x', { a: '', b: '', c: '' })
    for (const key of 'stuv') ch.publish('x', 'k', `cc-${key}`, { headers: { CC: [key] } })
    await spread(ch, 'x', 'abc')
  },
  async 'a random exchange gives each message to one queue'({ ch, log }) {
    for (const type of ['x-random', 'x-local-random']) {
      await ch.exchange(type, type)
      ch.publish(type, '', 'unbound', { mandatory: true })
      await ch.expect(1)
      await bindAll(ch, type, { a: '', b: '' })
      for (let count = 0; count < 60; count++) ch.publish(type, 'any', '')
      const counts = []
      for (const queue of 'ab') counts.push((await ch.do('QueuePurge', { queue })).fields.messageCount)
      log(`${counts[0] + counts[1]} messages in ${counts.filter(Boolean).length} queues`)
    }
  },
  async 'a new binding gets the recent history'({ ch }) {
    await ch.exchange('x', 'x-recent-history', { arguments: { 'x-recent-history-length': 3 } })
    await bindAll(ch, 'x', { early: 'k' })
    for (const body of 'abcd') ch.publish('x', body, body, { contentType: 'text/plain' })
    ch.publish('x', '', 'e', { headers: { 'x-recent-history-no-store': true } })
    await bindAll(ch, 'x', { late: '' })
    await ch.bind('late', 'x', '')
    await bindAll(ch, 'amq.fanout', { behind: '' })
    await ch.do('ExchangeBind', { source: 'x', destination: 'amq.fanout' })
    // RabbitMQ confirms a binding before the history has arrived.
    for (const queue of ['late', 'behind']) await ch.has(queue, 3)
    await drainAll(ch, ['early', 'late'])
    await ch.drain('behind', true)
    await ch.exchange('default', 'x-recent-history')
    for (const key of KEYS) ch.publish('default', '', key)
    await bindAll(ch, 'default', { last: '' })
    await ch.has('last', 20)
    await ch.count('last')
  },
  async "a JMS topic exchange routes by the selectors of RabbitMQ's JMS client"({ ch, log }) {
    await ch.exchange('x', 'x-jms-topic')
    const [n, s] = ['n', 'the-s'].map((name) => `{'ident',<<"${name}">>}`)
    const selectors = [
      "'true'",
      `{'>',${n},2}`,
      `{'and',{'<>',${n},1},{'not',{'=',${s},<<"it's">>}}}`,
      `{'or',{'is_null',${n}},{'=',{'*',{'-',${n}},2},-2.0}}`,
      `{'between',${n},2,3.5}`,
      `{'not_between',${n},{range,2,3}}`,
      `{'in',${s},[<<"a_c">>,<<"it's">>]}`,
      `{'like',${s},<<"a_%">>,'no_escape'}`,
      `{'not_like',${s},<<"a!_%">>,<<"!">>}`,
      `{'ident',<<"flag">>}`,
    ]
    for (const [at, selector] of selectors.entries()) {
      await ch.queue(`q${at}`)
      await ch.bind(`q${at}`, 'x', 'topic', { rjms_erlang_selector: `${selector}.` })
    }
    const headers = [{ n: 1, 'the-s': 'abc' }, { n: 2, 'the-s': 'a_c', flag: true }, { n: 3, 'the-s': "it's" }, {}]
    for (const [at, one] of headers.entries()) ch.publish('x', 'any', `${at}`, { headers: one })
    for (const [at, selector] of selectors.entries()) {
      log(selector)
      await ch.drain(`q${at}`)
    }
  },
  async 'a policy and a permission with lookaround'({ ch, api, connect, vhost, log }) {
    const queues = ['orders.eu', 'orders.dlq', 'undead', 'ab-ab']
    for (const pattern of ['.*(?<!\\.dlq)$', '^orders\\.(?!dlq)', '^((?!dead).)*$', '^(\\w+)-\\1$', '(?<!a']) {
      const { status } = await api('PUT', `policies/${vhost}/p`, { pattern, definition: { 'max-length': 1 } })
      log(`${pattern} ${status}`)
      for (const queue of status < 400 ? queues : []) {
        await ch.queue(queue)
        ch.fill(queue, 'ab')
        await ch.drain(queue)
        await ch.do('QueueDelete', { queue })
      }
    }
    await api('PUT', 'users/looks', { password: 'p', tags: '' })
    await api('PUT', `permissions/${vhost}/looks`, { configure: '(?<!\\.dlq)$', write: '', read: '' })
    const own = await (await connect({ user: 'looks', password: 'p' })).channel()
    for (const queue of queues) await own.queue(queue)
    await api('DELETE', 'users/looks')
  },
}
