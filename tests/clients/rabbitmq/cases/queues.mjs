// Queues, consumers and acknowledgements.
import { until } from '../../../support/node.mjs'
import { typed } from '../probe.mjs'

const gone = (api, vhost, queue) =>
  until(`${queue} is deleted`, async () => (await api('GET', `queues/${vhost}/${queue}`)).status === 404)

export default {
  async names({ ch }) {
    await ch.ask('BasicGet', { queue: '' })
    for (const queue of ['a b/ü'.repeat(42), 'n'.repeat(255), 'line\nbreak', 'amq.mine', ''])
      await ch.ask('QueueDeclare', { queue })
    await ch.do('QueueBind', { queue: '', exchange: 'amq.fanout' })
    ch.publish('amq.fanout', '', 'a')
    await ch.ask('BasicConsume', { queue: '', noLocal: true })
    await ch.expect(1)
    await ch.ask('QueueDelete', { queue: '' })
    await ch.queue('q')
    await ch.do('QueueBind', { queue: '', exchange: 'amq.direct' })
    ch.publish('amq.direct', 'q', 'the name is the key')
    await ch.drain('q')
  },
  async nowait({ ch }) {
    const nowait = true
    ch.send('QueueDeclare', { queue: 'q', nowait })
    ch.send('ExchangeDeclare', { exchange: 'x', nowait })
    ch.send('QueueBind', { queue: 'q', exchange: 'x', nowait })
    ch.send('ExchangeBind', { source: 'amq.fanout', destination: 'x', nowait })
    ch.send('QueuePurge', { queue: 'q', nowait })
    ch.send('BasicConsume', { queue: 'q', consumerTag: 'c', nowait })
    ch.publish('amq.fanout', '', 'a')
    await ch.expect(1)
    ch.send('BasicCancel', { consumerTag: 'c', nowait })
    ch.send('ConfirmSelect', { nowait })
    ch.send('ExchangeDelete', { exchange: 'x', nowait })
    ch.send('QueueDelete', { queue: 'q', nowait })
    await ch.count('q')
  },
  async 'a queue is declared again'({ ch }) {
    const ttl = { 'x-message-ttl': 1000 }
    await ch.queue('q', { ...ttl, unknown: 1 })
    for (const fields of [{ durable: false }, { autoDelete: true }, { exclusive: true }])
      await ch.queue('q', ttl, fields)
    for (const args of [
      { 'x-message-ttl': typed('int64', 1000), 'x-queue-type': 'classic' },
      {},
      { 'x-message-ttl': 2000 },
      { 'x-message-ttl': 'text' },
      { ...ttl, 'x-max-length': 1 },
      { ...ttl, 'x-dead-letter-exchange': 'x' },
      { ...ttl, 'x-queue-type': 'quorum' },
    ])
      await ch.queue('q', args)
    await ch.queue('quorum', { 'x-queue-type': 'quorum' })
    await ch.queue('quorum')
  },
  async 'wrong arguments'({ ch }) {
    for (const [name, ...values] of [
      ['x-message-ttl', -1, 1.5, '1', 1e15],
      ['x-expires', 0, -1],
      ['x-max-length', -1, 'a'],
      ['x-max-length-bytes', -1],
      ['x-max-priority', 256, -1],
      ['x-overflow', 'other', 1],
      ['x-dead-letter-exchange', 1],
      ['x-dead-letter-routing-key', 'k'],
      ['x-single-active-consumer', 1],
      ['x-queue-type', 'other', 1],
      ['x-queue-mode', 'other'],
      ['x-delivery-limit', 1],
      ['x-max-age', '1h'],
    ])
      for (const value of values) await ch.queue('q', { [name]: value })
    await ch.queue('q')
    await ch.consume('q', { arguments: { 'x-priority': 'high' } })
    await ch.consume('q', { arguments: { 'x-stream-offset': 'first' } })
  },
  async 'counts, purge and delete concern ready messages'({ ch }) {
    await ch.queue('q')
    ch.fill('q', 'abc')
    await ch.do('QueueDelete', { queue: 'q', ifEmpty: true })
    await ch.ask('BasicGet', { queue: 'q' })
    await ch.count('q')
    await ch.ask('QueuePurge', { queue: 'q' })
    await ch.ask('BasicGet', { queue: 'q' })
    ch.send('BasicNack', { deliveryTag: 1, requeue: true })
    await ch.ask('BasicGet', { queue: 'q' })
    ch.fill('q', 'de')
    await ch.ask('QueueDelete', { queue: 'q' })
    ch.send('BasicAck', { deliveryTag: 2 })
    await ch.sync()
  },
  async 'length limits concern ready messages'({ ch }) {
    for (const limit of ['x-max-length', 'x-max-length-bytes']) {
      await ch.queue(limit, { [limit]: 2 })
      ch.fill(limit, 'ab')
      const { fields } = await ch.do('BasicGet', { queue: limit })
      ch.fill(limit, 'c')
      await ch.has(limit, 2)
      ch.send('BasicReject', { deliveryTag: fields.deliveryTag, requeue: true })
      await ch.drain(limit)
    }
  },
  async 'what RabbitMQ 4.3 changes is as in 4.2'({ ch }) {
    await ch.ask('QueueDeclare', { queue: 'transient' })
    for (const mode of ['lazy', 'lazy', 'default']) await ch.queue('lazy', { 'x-queue-mode': mode })
    const retry = { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 60000, 'x-delayed-retry-max': 60000 }
    await ch.queue('q', { 'x-queue-type': 'quorum', ...retry })
    await ch.consume('q')
    ch.fill('q', 'a')
    await ch.expect(1)
    ch.send('BasicNack', { deliveryTag: 1, requeue: true })
    await ch.expect(1)
  },
  async 'consume-ok precedes deliveries'({ ch, log }) {
    for (const queue of ['classic', 'quorum']) {
      await ch.queue(queue, { 'x-queue-type': queue })
      ch.fill(queue, 'ab')
      await ch.has(queue, 2)
      ch.send('BasicConsume', { queue })
      for (let count = 0; count < 3; count++) log((await ch.connection.reply(1, () => true)).name)
    }
  },
  async 'exclusive queues'({ ch, connect }) {
    const owner = await (await connect()).channel()
    await owner.queue('q', {}, { exclusive: true })
    await owner.queue('q', {}, { exclusive: true, durable: false })
    await owner.queue('q', {}, { exclusive: false })
    await ch.queue('q', {}, { exclusive: true })
    await ch.count('q')
    await ch.bind('q', 'amq.direct')
    await ch.do('QueueUnbind', { queue: 'q', exchange: 'amq.direct' })
    for (const name of ['BasicGet', 'BasicConsume', 'QueuePurge', 'QueueDelete']) await ch.do(name, { queue: 'q' })
    ch.fill('q', 'a')
    await owner.has('q', 1)
    await owner.connection.close()
    await ch.count('q')
  },
  async 'auto-delete and x-expires'({ ch, api, vhost }) {
    await ch.queue('auto', {}, { autoDelete: true })
    await ch.queue('used', { 'x-expires': 300 })
    await ch.consume('used')
    await ch.queue('unused', { 'x-expires': 600 })
    for (const consumerTag of 'ab') await ch.consume('auto', { consumerTag })
    await ch.do('BasicCancel', { consumerTag: 'a' })
    await gone(api, vhost, 'unused')
    for (const queue of ['auto', 'used']) await ch.count(queue)
    await ch.reopen()
    for (const queue of ['auto', 'used']) await gone(api, vhost, queue)
  },
  async 'consumers in conflict'({ ch, connect }) {
    const other = await (await connect()).channel()
    for (const queue of 'ab') await ch.queue(queue)
    await ch.consume('a', { exclusive: true })
    await ch.consume('b', { consumerTag: 'c' })
    await other.consume('a')
    await other.consume('b', { exclusive: true })
    await other.do('QueueDelete', { queue: 'b', ifUnused: true })
    await other.do('QueueDelete', { queue: 'a' })
    await ch.expect(1)
    await ch.consume('b', { consumerTag: 'c' })
  },
  async 'delivery tags'({ ch }) {
    await ch.queue('q')
    ch.fill('q', 'abcde')
    await ch.ask('BasicGet', { queue: 'q', noAck: true })
    await ch.ask('BasicGet', { queue: 'q' })
    await ch.consume('q')
    await ch.expect(3)
    ch.send('BasicAck', { deliveryTag: 3, multiple: true })
    ch.send('BasicAck', { deliveryTag: 3 })
    await ch.refused()
    await ch.has('q', 2, 0)
    for (const [name, fields] of [
      ['BasicAck', { deliveryTag: 0 }],
      ['BasicAck', { deliveryTag: 7, multiple: true }],
      ['BasicNack', { deliveryTag: 7 }],
      ['BasicReject', { deliveryTag: 7 }],
    ]) {
      ch.send(name, fields)
      await ch.sync()
    }
    await ch.consume('q')
    await ch.expect(2)
    ch.send('BasicAck', { deliveryTag: 0, multiple: true })
    await ch.reopen()
    await ch.count('q')
  },
  async 'prefetch is fixed when a consumer starts'({ ch }) {
    await ch.queue('q')
    ch.fill('q', 'abcdefghij')
    await ch.do('BasicQos', { prefetchCount: 2 })
    await ch.consume('q')
    await ch.expect(2)
    await ch.do('BasicQos', { prefetchCount: 3 })
    await ch.count('q')
    await ch.consume('q')
    await ch.expect(3)
    await ch.ask('BasicGet', { queue: 'q' })
    ch.send('BasicAck', { deliveryTag: 1 })
    await ch.expect(1)
    await ch.consume('q', { noAck: true })
    await ch.expect(3)
  },
  async 'global prefetch acts at once'({ ch }) {
    for (const queue of 'qr') await ch.queue(queue)
    ch.fill('q', 'abcde')
    await ch.do('BasicQos', { prefetchCount: 2, global: true })
    await ch.consume('q')
    await ch.expect(2)
    ch.fill('r', 'z')
    await ch.consume('r', { consumerTag: 'r' })
    await ch.count('r')
    await ch.do('BasicCancel', { consumerTag: 'r' })
    await ch.do('BasicQos', { prefetchCount: 3, global: true })
    await ch.expect(1)
    await ch.count('q')
    await ch.do('BasicQos', { prefetchCount: 0, global: true })
    await ch.expect(2)
  },
  async 'global prefetch with get and no-ack'({ ch }) {
    await ch.queue('q')
    ch.fill('q', 'abcd')
    await ch.do('BasicQos', { prefetchCount: 1, global: true })
    await ch.consume('q')
    await ch.expect(1)
    await ch.ask('BasicGet', { queue: 'q' })
    await ch.consume('q', { noAck: true })
    await ch.ask('BasicGet', { queue: 'q' })
  },
  async 'round robin, and priorities of consumers'({ ch }) {
    await ch.queue('q')
    await ch.do('BasicQos', { prefetchCount: 2 })
    for (const priority of [-1, 0, 0, 5]) await ch.consume('q', { arguments: { 'x-priority': priority } })
    ch.fill('q', 'abcdefghi')
    await ch.expect(8)
    await ch.count('q')
  },
  async 'single active consumer'({ ch }) {
    await ch.queue('q', { 'x-single-active-consumer': true })
    await ch.do('BasicQos', { prefetchCount: 2 })
    for (const consumerTag of 'ABC') await ch.consume('q', { consumerTag })
    ch.fill('q', 'abc')
    await ch.expect(2)
    await ch.count('q')
    await ch.do('BasicCancel', { consumerTag: 'A' })
    await ch.expect(1)
    await ch.consume('q', { exclusive: true })
  },
  async 'a requeue restores the position'({ ch, connect }) {
    await ch.queue('q')
    for (const [end, ready] of /** @type {[(worker: typeof ch) => unknown, number][]} */ ([
      [(worker) => worker.send('BasicNack', { deliveryTag: 2, multiple: true, requeue: true }), 3],
      [(worker) => [3, 1].forEach((deliveryTag) => worker.send('BasicReject', { deliveryTag, requeue: true })), 3],
      [(worker) => worker.send('BasicReject', { deliveryTag: 2, requeue: false }), 1],
      [(worker) => worker.do('BasicRecover', { requeue: true }), 4],
      [(worker) => worker.send('BasicRecoverAsync', { requeue: true }), 4],
      [(worker) => worker.reopen(), 4],
      [(worker) => worker.connection.close(), 4],
      [(worker) => worker.connection.socket.destroy(), 4],
    ])) {
      const worker = await (await connect()).channel()
      worker.fill('q', 'abcd')
      for (let count = 0; count < 3; count++) await worker.do('BasicGet', { queue: 'q' })
      await end(worker)
      await ch.has('q', ready)
      await ch.drain('q')
    }
  },
  async 'a channel that deletes the queue of its own consumer gets the reply first'({ ch, log }) {
    await ch.queue('q')
    await ch.consume('q')
    ch.send('QueueDelete', { queue: 'q' })
    await until('both have arrived', () => ch.connection.inbox(1).length === 2)
    for (const { name } of ch.connection.inbox(1)) log(name)
  },
  async 'a cancel does not requeue'({ ch }) {
    await ch.queue('q')
    ch.fill('q', 'a')
    await ch.consume('q', { consumerTag: 'c' })
    await ch.expect(1)
    await ch.ask('BasicCancel', { consumerTag: 'c' })
    await ch.count('q')
    ch.send('BasicReject', { deliveryTag: 1, requeue: true })
    await ch.drain('q')
  },
  async 'length limits'({ ch }) {
    await ch.queue('dead')
    await ch.bind('dead', 'amq.fanout')
    await ch.do('ConfirmSelect')
    let published = 0
    for (const limit of [{ 'x-max-length': 2 }, { 'x-max-length-bytes': 3 }, { 'x-max-length': 0 }])
      for (const overflow of ['drop-head', 'reject-publish', 'reject-publish-dlx']) {
        await ch.queue('q', { ...limit, 'x-overflow': overflow, 'x-dead-letter-exchange': 'amq.fanout' })
        ch.fill('q', ['a', 'b', 'cc', 'd'])
        await ch.confirms((published += 4))
        for (const queue of ['q', 'dead']) await ch.drain(queue)
        await ch.do('QueueDelete', { queue: 'q' })
      }
  },
  async priorities({ ch }) {
    await ch.queue('q', { 'x-max-priority': 5 })
    await ch.queue('most', { 'x-max-priority': 255 })
    await ch.queue('plain')
    for (const queue of ['q', 'most', 'plain']) {
      for (const priority of [0, undefined, 5, 1, 200, 4]) ch.publish('', queue, `${priority}`, { priority })
      await ch.drain(queue)
    }
  },
  async 'what a crash leaves'({ ch, connect, crash }) {
    await ch.exchange('durable', 'fanout', { durable: true })
    await ch.exchange('transient', 'fanout')
    await ch.queue('classic')
    await ch.queue('quorum', { 'x-queue-type': 'quorum' })
    await ch.queue('transient', {}, { durable: false })
    await ch.queue('exclusive', {}, { exclusive: true })
    for (const queue of ['classic', 'quorum']) await ch.bind(queue, 'durable')
    await ch.do('ConfirmSelect')
    for (const deliveryMode of [2, 1, 2]) ch.publish('durable', '', `mode-${deliveryMode}`, { deliveryMode })
    await ch.confirms(3)
    await crash()
    const after = await (await connect()).channel()
    await after.has('quorum', 3)
    await after.do('ConfirmSelect')
    after.publish('durable', '', 'new')
    await after.confirms(1)
    for (const queue of ['classic', 'quorum', 'transient', 'exclusive']) await after.drain(queue)
    await after.ask('ExchangeDeclare', { exchange: 'transient', passive: true })
  },
  async policies({ ch, api, vhost }) {
    await ch.queue('q-1')
    await ch.queue('q-2', { 'x-max-length': 1 })
    await ch.queue('q-3', { 'x-max-length': 3 })
    ch.fill('q-1', 'abcd')
    await ch.has('q-1', 4)
    const put = (name, priority, length) =>
      api('PUT', `policies/${vhost}/${name}`, {
        pattern: '^(?!amq\\.)q-',
        priority,
        definition: { 'max-length': length },
      })
    await put('high', 2, 2)
    await put('low', 1, 3)
    await ch.has('q-1', 2)
    for (const queue of ['q-1', 'q-2', 'q-3']) {
      ch.fill(queue, 'efgh')
      await ch.drain(queue)
    }
    ch.fill('q-1', 'a')
    await api('PUT', `policies/${vhost}/ttl`, { pattern: '', priority: 3, definition: { 'message-ttl': 0 } })
    ch.fill('q-3', 'a')
    await ch.has('q-3', 0)
  },
}
