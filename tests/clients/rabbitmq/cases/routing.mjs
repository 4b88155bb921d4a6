// Exchanges, bindings, confirms, returns and transactions.
import { typed } from '../probe.mjs'

export default {
  async 'built-in exchanges'({ ch }) {
    for (const name of ['direct', 'fanout', 'topic', 'headers', 'match', 'rabbitmq.trace', 'other'])
      await ch.ask('ExchangeDeclare', { exchange: `amq.${name}`, type: '', passive: true })
    await ch.exchange('amq.direct', 'direct', { durable: true })
    await ch.exchange('amq.direct', 'direct')
    await ch.exchange('amq.new', 'direct')
    await ch.exchange('', 'direct')
    await ch.exchange('', 'direct', { passive: true })
    await ch.queue('q')
    await ch.bind('q', '', 'key')
    await ch.do('QueueUnbind', { queue: 'q', exchange: '', routingKey: 'q' })
    await ch.do('ExchangeBind', { destination: '', source: 'amq.direct' })
    for (const exchange of ['amq.direct', 'amq.missing', '']) await ch.do('ExchangeDelete', { exchange })
  },
  async 'an exchange is declared again'({ ch }) {
    await ch.exchange('x', 'direct', { arguments: { unknown: 1 } })
    for (const fields of [
      {},
      { type: 'fanout' },
      { type: 'no-such-type' },
      { durable: true },
      { autoDelete: true },
      { internal: true },
      { arguments: { 'alternate-exchange': 'y' } },
      { arguments: { 'alternate-exchange': 1 } },
    ])
      await ch.exchange('x', 'direct', fields)
  },
  async 'what is missing'({ ch }) {
    await ch.queue('q')
    await ch.bind('q', 'missing')
    await ch.bind('missing', 'amq.direct')
    await ch.bind('missing', 'missing')
    await ch.do('ExchangeBind', { destination: 'missing', source: 'amq.direct' })
    for (const name of ['BasicGet', 'BasicConsume', 'QueuePurge', 'QueueDelete'])
      await ch.ask(name, { queue: 'missing' })
    await ch.count('missing')
    await ch.ask('ExchangeDelete', { exchange: 'missing' })
    await ch.ask('QueueUnbind', { queue: 'q', exchange: 'amq.direct', routingKey: 'missing' })
    await ch.ask('QueueUnbind', { queue: 'missing', exchange: 'missing' })
    await ch.ask('ExchangeUnbind', { destination: 'missing', source: 'missing' })
    await ch.ask('BasicCancel', { consumerTag: 'missing' })
    ch.publish('', 'missing', 'a')
    ch.publish('missing', 'q', 'a')
    await ch.refused()
  },
  async 'direct and fanout give one copy'({ ch }) {
    for (const queue of ['a', 'b']) await ch.queue(queue)
    for (const exchange of ['amq.direct', 'amq.fanout']) {
      for (const [queue, key] of ['a1', 'a2', 'b1', 'b1']) await ch.bind(queue, exchange, key)
      for (const key of '123') ch.publish(exchange, key, key)
      for (const queue of ['a', 'b']) await ch.drain(queue)
    }
  },
  async 'several paths give one copy'({ ch }) {
    await ch.queue('q')
    await ch.exchange('x', 'topic')
    for (const key of ['a.*', '#']) await ch.bind('q', 'x', key)
    for (const destination of ['amq.fanout', 'amq.direct']) {
      await ch.do('ExchangeBind', { source: 'x', destination, routingKey: '#' })
      await ch.bind('q', destination, 'a.b')
    }
    ch.publish('x', 'a.b', 'm', { headers: { CC: ['a.c'] } })
    await ch.drain('q', true)
    for (const queue of ['q', 'missing']) await ch.do('QueueUnbind', { queue, exchange: 'x', routingKey: '#' })
    for (const destination of ['amq.fanout', 'amq.direct']) {
      ch.publish('x', 'other', destination)
      await ch.ask('ExchangeUnbind', { source: 'x', destination, routingKey: '#' })
    }
    await ch.drain('q')
  },
  async topic({ ch }) {
    const patterns = [
      '#',
      '*',
      '',
      'a',
      'a.*',
      'a.#',
      '#.c',
      '*.*',
      'a.#.c',
      '#.#',
      '*.#',
      '#.*.#',
      'a*',
      'a.',
      '.',
      '*.b.*',
    ]
    for (const pattern of patterns) {
      await ch.queue(`<${pattern}>`)
      await ch.bind(`<${pattern}>`, 'amq.topic', pattern)
    }
    for (const key of ['', 'a', 'a.', '.', 'a.b', 'a.c', 'a.b.c', 'a..c', 'ab', 'a*', '*', '#', 'c'])
      ch.publish('amq.topic', key, `<${key}>`)
    for (const pattern of patterns) await ch.drain(`<${pattern}>`)
  },
  async headers({ ch }) {
    const wanted = [{}, { a: 1 }, { a: 1, b: 'b' }, { a: null }, { a: 1, 'x-c': 1 }, { 'x-c': 1 }]
    const queues = []
    for (const mode of [undefined, 'all', 'any', 'all-with-x', 'any-with-x'])
      for (const fields of wanted) {
        queues.push(`${mode} ${JSON.stringify(fields)}`)
        await ch.queue(queues.at(-1))
        await ch.bind(queues.at(-1), 'amq.headers', 'unused', { 'x-match': mode, ...fields })
      }
    const sent = [
      undefined,
      { a: typed('int64', 1) },
      { a: '1', b: 'b' },
      { a: 1, b: 'b' },
      { 'x-c': 1 },
      { a: typed('double', 1) },
    ]
    sent.forEach((headers, at) => ch.publish('amq.headers', '', `${at}`, { headers }))
    for (const queue of queues) await ch.drain(queue)
    for (const mode of ['some', 1]) await ch.bind(queues[0], 'amq.headers', '', { 'x-match': mode })
  },
  async 'a binding is source, destination, key and arguments'({ ch }) {
    await ch.queue('q')
    await ch.exchange('x', 'direct', { autoDelete: true })
    await ch.bind('q', 'x', 'k', { a: 1, b: 2 })
    await ch.bind('q', 'x', 'k')
    await ch.do('ExchangeDelete', { exchange: 'x', ifUnused: true })
    for (const args of [{}, { a: 1 }, { b: 2, a: 1 }]) {
      await ch.do('QueueUnbind', { queue: 'q', exchange: 'x', routingKey: 'k', arguments: args })
      await ch.ask('ExchangeDeclare', { exchange: 'x', passive: true })
    }
    await ch.exchange('x', 'direct', { autoDelete: true })
    await ch.bind('q', 'x')
    await ch.do('QueueDelete', { queue: 'q' })
    await ch.ask('ExchangeDeclare', { exchange: 'x', passive: true })
  },
  async 'exchange to exchange, in a cycle'({ ch }) {
    await ch.queue('q')
    await ch.exchange('x', 'fanout')
    await ch.exchange('y', 'topic', { internal: true })
    await ch.do('ExchangeBind', { source: 'x', destination: 'y' })
    await ch.do('ExchangeBind', { source: 'y', destination: 'x', routingKey: '#' })
    await ch.bind('q', 'y', 'k')
    for (const key of ['k', 'other']) ch.publish('x', key, key)
    await ch.drain('q', true)
    ch.publish('y', 'k', 'internal')
    await ch.refused()
    await ch.do('ExchangeDelete', { exchange: 'y' })
    await ch.ask('ExchangeDelete', { exchange: 'x', ifUnused: true })
  },
  async 'alternate exchanges'({ ch, api, vhost }) {
    await api('PUT', `policies/${vhost}/p`, { pattern: '^z$', definition: { 'alternate-exchange': 'y' } })
    await ch.queue('q')
    await ch.exchange('x', 'direct', { arguments: { 'alternate-exchange': 'y' } })
    await ch.exchange('z', 'direct')
    ch.publish('x', 'k', 'no alternate yet', { mandatory: true })
    await ch.expect(1)
    await ch.exchange('y', 'direct', { arguments: { 'alternate-exchange': 'x' } })
    await ch.bind('q', 'y', 'k')
    for (const [exchange, key] of ['xk', 'zk', 'xl']) ch.publish(exchange, key, exchange + key, { mandatory: true })
    await ch.expect(1)
    await ch.drain('q', true)
  },
  async 'CC, BCC, user_id and expiration'({ ch }) {
    for (const queue of 'abc') await ch.queue(queue)
    ch.publish('', 'a', 'm', { headers: { CC: ['b', 'a', 1], BCC: ['c'] } })
    for (const queue of 'abc') await ch.drain(queue, true)
    const expirations = ['soon', '1.5', '-1', '', '999999999999999'].map((expiration) => ({ expiration }))
    for (const properties of [{ headers: { CC: 'b' } }, { headers: { BCC: 1 } }, { userId: 'ann' }, ...expirations]) {
      ch.publish('', 'a', 'm', properties)
      await ch.refused()
    }
  },
  async 'confirms and returns'({ ch, log }) {
    await ch.queue('q')
    await ch.queue('full', { 'x-max-length': 1, 'x-overflow': 'reject-publish' })
    for (const queue of ['q', 'full']) await ch.bind(queue, 'amq.fanout')
    ch.publish('', 'q', 'before')
    await ch.ask('ConfirmSelect')
    await ch.ask('ConfirmSelect')
    ch.publish('', 'missing', 'returned', { mandatory: true, messageId: 'id' })
    await ch.has('q', 1)
    log(ch.connection.inbox(1)[0].name)
    await ch.expect(1)
    ch.publish('', 'missing', 'dropped')
    for (const text of 'ab') ch.publish('amq.fanout', '', text, { deliveryMode: 2 })
    ch.publish('', 'q', 'c')
    await ch.confirms(5)
    for (const queue of ['q', 'full']) await ch.drain(queue)
  },
  async transactions({ ch }) {
    await ch.queue('q')
    for (const name of ['TxCommit', 'TxRollback', 'ConfirmSelect', 'TxSelect', 'TxSelect', 'ConfirmSelect', 'TxSelect'])
      await ch.ask(name)
    ch.fill('q', 'ab', { deliveryMode: 2 })
    await ch.count('q')
    await ch.do('TxCommit')
    ch.fill('q', 'c')
    await ch.do('TxRollback')
    await ch.count('q')
    for (let count = 0; count < 2; count++) await ch.ask('BasicGet', { queue: 'q' })
    ch.send('BasicAck', { deliveryTag: 2, multiple: true })
    await ch.do('TxRollback')
    await ch.count('q')
    ch.send('BasicAck', { deliveryTag: 1 })
    ch.publish('', 'missing', 'returned', { mandatory: true })
    await ch.do('TxCommit')
    await ch.expect(1)
    ch.send('BasicAck', { deliveryTag: 2 })
    await ch.reopen()
    await ch.has('q', 1)
    await ch.drain('q')
    await ch.queue('full', { 'x-max-length': 0, 'x-overflow': 'reject-publish' })
    await ch.do('TxSelect')
    ch.fill('full', 'a')
    await ch.ask('TxCommit')
  },
  async 'direct reply-to'({ ch, connect }) {
    const queue = 'amq.rabbitmq.reply-to'
    await ch.queue('rpc')
    ch.publish('', 'rpc', 'too early', { replyTo: queue })
    await ch.refused()
    await ch.consume(queue)
    await ch.count(queue)
    await ch.consume(queue, { noAck: true })
    await ch.consume(queue, { noAck: true })
    await ch.consume(queue, { noAck: true, consumerTag: 'replies' })
    const server = await (await connect()).channel()
    await server.consume('rpc', { noAck: true })
    ch.publish('', 'rpc', 'question', { replyTo: queue })
    const [{ properties }] = await server.expect(1)
    await server.count(properties.replyTo)
    server.publish('', properties.replyTo, 'answer')
    await ch.expect(1)
    await ch.ask('BasicCancel', { consumerTag: 'replies' })
    await server.do('ConfirmSelect')
    server.publish('', properties.replyTo, 'late')
    await server.confirms(1)
  },
}
