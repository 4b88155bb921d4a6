// Times to live, and dead letters.
import { until } from '../../../support/node.mjs'
import { typed } from '../probe.mjs'

const TO_DEAD = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }

async function reject(ch, queue) {
  const { fields } = await ch.do('BasicGet', { queue })
  ch.send('BasicReject', { deliveryTag: fields.deliveryTag, requeue: false })
}

export default {
  async 'rejected, expired and maxlen'({ ch }) {
    await ch.queue('dead')
    await ch.queue('q', { ...TO_DEAD, 'x-max-length': 1 })
    const properties = { deliveryMode: 2, messageId: 'id', headers: { own: typed('int16', 1) } }
    ch.fill('q', 'ab', { ...properties, expiration: '60000' })
    await reject(ch, 'q')
    ch.publish('', 'q', 'c', { expiration: '50' })
    await ch.has('dead', 3)
    await ch.drain('dead', true)
  },
  async 'the lower time to live counts, and only at the head'({ ch }) {
    await ch.queue('dead')
    await ch.queue('q', { ...TO_DEAD, 'x-message-ttl': 60000 })
    await ch.queue('clock', { ...TO_DEAD, 'x-message-ttl': 200 })
    ch.publish('', 'q', 'head')
    ch.publish('', 'q', 'behind', { expiration: '10' })
    ch.publish('', 'clock', 'clock', { expiration: '60000' })
    await ch.has('dead', 1)
    await ch.count('q')
    await ch.drain('q')
    await ch.has('dead', 2)
    await ch.drain('dead')
  },
  async 'a time to live counts from the publish, and 0 is now or never'({ ch }) {
    await ch.queue('dead')
    await ch.queue('q', TO_DEAD)
    await ch.queue('clock', { ...TO_DEAD, 'x-message-ttl': 600 })
    await ch.do('BasicQos', { prefetchCount: 2 })
    await ch.consume('q')
    ch.publish('', 'q', 'held', { expiration: '300' })
    ch.fill('q', ['now', 'never'], { expiration: '0' })
    ch.fill('clock', ['clock'])
    await ch.expect(2)
    await ch.has('dead', 2)
    ch.send('BasicReject', { deliveryTag: 1, requeue: true })
    await ch.has('dead', 3)
    await ch.drain('dead')
  },
  async 'a dead letter keeps its keys, unless the queue has one'({ ch }) {
    await ch.queue('q', { 'x-dead-letter-exchange': 'amq.direct' })
    await ch.queue('keyed', TO_DEAD)
    for (const queue of ['dead', 'copy', 'blind']) await ch.queue(queue)
    for (const [queue, key] of [
      ['dead', 'q'],
      ['copy', 'cc'],
      ['blind', 'bcc'],
    ])
      await ch.bind(queue, 'amq.direct', key)
    for (const queue of ['q', 'keyed']) {
      ch.publish('', queue, queue, { headers: { CC: ['cc'], BCC: ['bcc'] } })
      await reject(ch, queue)
    }
    await ch.has('dead', 2)
    for (const queue of ['dead', 'copy', 'blind']) await ch.drain(queue, true)
  },
  async 'a retry through a waiting queue is counted'({ ch }) {
    await ch.queue('work', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'wait' })
    await ch.queue('wait', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'work', 'x-message-ttl': 20 })
    ch.fill('work', 'a')
    for (let round = 0; round < 3; round++) {
      await reject(ch, 'work')
      await ch.has('work', 1)
    }
    await ch.drain('work', true)
  },
  async "a client's x-death is not counted on"({ ch }) {
    await ch.queue('dead')
    await ch.queue('q', TO_DEAD)
    const headers = { 'x-death': [{ queue: 'q', reason: 'rejected', count: 5 }], 'x-first-death-queue': 'mine' }
    ch.publish('', 'dead', 'as published', { headers })
    ch.publish('', 'q', 'rejected', { headers })
    await reject(ch, 'q')
    await ch.has('dead', 2)
    await ch.drain('dead', true)
  },
  async 'a cycle without a rejection ends'({ ch }) {
    await ch.queue('seen')
    await ch.queue('q', { 'x-dead-letter-exchange': 'amq.fanout', 'x-message-ttl': 10 })
    for (const queue of ['q', 'seen']) await ch.bind(queue, 'amq.fanout')
    ch.fill('q', 'a')
    await ch.has('seen', 1)
    await ch.count('q')
  },
  async "Celery's delays: 28 queues in a chain, and keys of 29 words"({ ch }) {
    // Each level waits if its bit of the key is set. Celery's times are 2 ** level seconds.
    await ch.queue('work')
    await ch.exchange('level-1', 'topic')
    await ch.bind('work', 'level-1', '#.work')
    for (let level = 0; level < 28; level++) {
      const name = `level${level}`
      const next = `level${level - 1}`
      const above = '*.'.repeat(27 - level)
      await ch.exchange(name, 'topic')
      await ch.queue(name, { 'x-message-ttl': 10, 'x-dead-letter-exchange': next })
      await ch.bind(name, name, `${above}1.#`)
      await ch.do('ExchangeBind', { source: name, destination: next, routingKey: `${above}0.#` })
    }
    ch.publish('level27', `${[...(2 ** 27 + 5).toString(2)].join('.')}.work`, 'task')
    await ch.has('work', 1)
    await ch.drain('work', true)
  },
  async 'no dead letters'({ ch, api, vhost }) {
    await ch.queue('dead')
    await ch.queue('unused', { ...TO_DEAD, 'x-expires': 200 })
    ch.fill('unused', 'a')
    await until('it has expired', async () => (await api('GET', `queues/${vhost}/unused`)).status === 404)
    await ch.queue('lost', { 'x-dead-letter-exchange': 'missing' })
    await ch.queue('q', TO_DEAD)
    ch.fill('lost', 'a')
    await reject(ch, 'lost')
    for (const name of ['QueuePurge', 'QueueDelete']) {
      ch.fill('q', 'a')
      await ch.ask(name, { queue: 'q' })
    }
    for (const queue of ['lost', 'dead']) await ch.count(queue)
  },
}
