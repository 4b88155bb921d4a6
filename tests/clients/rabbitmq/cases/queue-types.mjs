// Quorum queues and streams.
import { typed } from '../probe.mjs'

const [QUORUM, STREAM] = ['quorum', 'stream'].map((type) => ({ 'x-queue-type': type }))

export default {
  async 'what quorum queues and streams refuse'({ ch }) {
    for (const type of [QUORUM, STREAM]) {
      for (const fields of [{ durable: false }, { exclusive: true }, { autoDelete: true }, { queue: '' }])
        await ch.queue('q', type, fields)
      await ch.queue('q', { ...type, 'x-max-priority': 5 })
      await ch.queue('q', { ...type, 'x-dead-letter-strategy': 'other' })
      await ch.queue('q', type)
      await ch.do('BasicQos', { prefetchCount: 1, global: true })
      await ch.consume('q')
      await ch.reopen()
      for (const fields of [{ ifUnused: true }, { ifEmpty: true }, {}])
        await ch.ask('QueueDelete', { queue: 'q', ...fields })
    }
    await ch.queue('s', STREAM)
    await ch.consume('s')
    await ch.do('BasicQos', { prefetchCount: 1 })
    await ch.consume('s', { noAck: true })
    await ch.consume('s', { arguments: { 'x-stream-offset': 'somewhere' } })
    for (const name of ['BasicGet', 'QueuePurge']) await ch.do(name, { queue: 's' })
  },
  async 'the delivery limit'({ ch }) {
    await ch.queue('dead')
    const toDead = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
    await ch.queue('q', { ...QUORUM, ...toDead, 'x-delivery-limit': 2 })
    await ch.consume('q')
    ch.fill('q', 'a')
    for (let deliveryTag = 1; deliveryTag <= 3; deliveryTag++) {
      await ch.expect(1)
      ch.send('BasicNack', { deliveryTag, requeue: true })
    }
    await ch.has('dead', 1)
    await ch.drain('dead', true)
  },
  async 'strategies of dead letters'({ ch }) {
    await ch.queue('dead')
    const toDead = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead', 'x-overflow': 'reject-publish' }
    for (const queue of ['at-most-once', 'at-least-once']) {
      await ch.queue(queue, { ...QUORUM, ...toDead, 'x-dead-letter-strategy': queue })
      ch.fill(queue, 'a')
      await ch.has(queue, 1)
      const { fields } = await ch.do('BasicGet', { queue })
      ch.send('BasicReject', { deliveryTag: fields.deliveryTag, requeue: false })
      await ch.has('dead', 1)
      await ch.drain('dead', true)
    }
    await ch.queue('classic', { 'x-dead-letter-strategy': 'at-least-once' })
  },
  async 'the default delivery limit'({ ch, log }) {
    await ch.queue('q', QUORUM)
    await ch.do('ConfirmSelect')
    ch.fill('q', 'a')
    await ch.confirms(1)
    let count = 0
    while ((await ch.do('BasicGet', { queue: 'q' })).body)
      ch.send('BasicReject', { deliveryTag: ++count, requeue: true })
    log(`${count} deliveries`)
  },
  async 'priorities of a quorum queue'({ ch }) {
    await ch.queue('q', QUORUM)
    await ch.do('ConfirmSelect')
    ch.fill('q', 'abcd', { priority: 4 })
    ch.fill('q', 'ABCDE', { priority: 5 })
    await ch.confirms(9)
    await ch.drain('q')
  },
  async 'offsets of a stream'({ ch }) {
    await ch.queue('s', STREAM)
    await ch.bind('s', 'amq.topic', '#')
    await ch.do('ConfirmSelect')
    for (const [at, text] of ['a', 'b', 'c'].entries()) {
      ch.publish('amq.topic', `key.${text}`, text, { messageId: text, headers: { number: typed('int32', at) } })
      await ch.confirms(at + 1)
    }
    for (const [offset, count] of [
      ['first', 3],
      ['last', 1],
      [1, 2],
      ['1h', 3],
      [typed('timestamp', 1), 3],
    ]) {
      await ch.reopen()
      await ch.do('BasicQos', { prefetchCount: 10 })
      await ch.consume('s', { arguments: { 'x-stream-offset': offset } })
      await ch.expect(count)
    }
    await ch.reopen()
    await ch.do('BasicQos', { prefetchCount: 1 })
    await ch.consume('s')
    ch.fill('s', 'de')
    await ch.expect(1)
    ch.send('BasicAck', { deliveryTag: 1 })
    await ch.expect(1)
    await ch.reopen()
    await ch.do('BasicQos', { prefetchCount: 10 })
    await ch.consume('s', { arguments: { 'x-stream-offset': 3 } })
    await ch.expect(2)
    await ch.reopen()
    await ch.do('BasicQos', { prefetchCount: 10 })
    await ch.consume('s', { arguments: { 'x-stream-offset': 'next' } })
    ch.fill('s', 'f')
    await ch.expect(1)
  },
}
