// The forms of a destination, and the queues that they declare.
import { until } from '../../../../support/node.mjs'

const DURABLE = { durable: true, 'auto-delete': false }

export default {
  async 'invalid destinations'({ connect, see }) {
    const client = await connect()
    const invalid = [
      ...['', '/', 'a/b', '/something/else', '/queues/a', '/amq/a', '/reply-queue', '/reply-queue/', '/temp-queue/a'],
      ...['/queue', '/queue/', '/queue/a/b', '/topic', '/topic/a/', '/amq/queue', '/amq/queue/a/b', '/temp-queue'],
      ...['/exchange', '/exchange/', '/exchange//key', '/exchange/a/b/c'],
    ]
    for (const destination of invalid) client.write('SEND', { destination })
    client.write('SUBSCRIBE', { id: 1, destination: '/temp-queue/a' })
    await see(client, invalid.length + 1)
  },

  async 'what the queues refuse closes the connection'({ connect, refused }) {
    const owner = await connect()
    await owner.call('SUBSCRIBE', { id: 1, destination: '/queue/owned', exclusive: true })
    await owner.call('SUBSCRIBE', { id: 2, destination: '/queue/limited', 'x-max-length': 1 })
    await refused([
      ['SEND', { destination: '/exchange/missing/key', receipt: 'r' }],
      ['SUBSCRIBE', { id: 1, destination: '/exchange/missing/key' }],
      ['SUBSCRIBE', { id: 1, destination: '/amq/queue/missing' }],
      ['SUBSCRIBE', { id: 1, destination: '/amq/queue/owned' }],
      ['SUBSCRIBE', { id: 1, destination: '/queue/amq.mine' }],
      ['SEND', { destination: '/queue/limited', 'x-max-length': 2 }],
      ['SEND', { destination: '/topic/a', expiration: 'soon' }],
    ])
  },

  async 'an id is used once'({ connect, see }) {
    const client = await connect()
    await client.call('SUBSCRIBE', { id: 1, destination: '/topic/twice' })
    client.write('SUBSCRIBE', { id: 1, destination: '/topic/twice', receipt: 'second' })
    // `see` writes, and a write to a closing socket can discard the frames that follow the ERROR.
    await client.closed()
    await see(client, 1)
  },

  async 'exchanges, topics and escapes'({ connect, channel, send, got }) {
    await (await channel()).assertExchange('chat/eu', 'topic')
    const client = await connect()
    const from = ['/exchange/chat%2Feu/room.*', '/exchange/amq.fanout', '/topic/news.#', '/exchange/amq.topic/*.a%2Fb']
    for (const [id, destination] of from.entries()) await client.call('SUBSCRIBE', { id, destination })
    for (const destination of [
      ...['/exchange/chat%2Feu/room.2', '/exchange/chat%2Feu/hall', '/exchange/amq.fanout/', '/exchange/amq.fanout/k'],
      ...['/topic/news', '/topic/news.a%2Fb', '/exchange/amq.topic/news.50% é?a,b', '/topic/other'],
    ])
      await send(client, destination, 'm')
    await got(client, 7, 'subscription', 'destination')
  },

  async 'queues are declared by their first use'({ connect, channel, send, got, describe, log }) {
    const client = await connect()
    const args = { 'x-max-length': ' 2', 'x-message-ttl': 600000, 'x-expires': 600000, 'x-max-priority': 5 }
    await send(client, '/queue/first', 'a', { ...args, 'x-max-length-bytes': 1000, 'x-overflow': 'reject-publish' })
    await send(client, 'first', 'b c')
    await send(client, '/queue/a%2Fb', 'd', { persistent: true, 'x-queue-type': 'quorum' })
    await send(client, '/queue/transient', 'e', { persistent: false })
    await send(client, '/queue/shared', 'f', { 'auto-delete': true })
    for (const queue of ['first', 'a/b', 'transient', 'shared']) await describe(queue)
    await client.call('SUBSCRIBE', { id: 1, destination: '/queue/first' })
    await client.call('SUBSCRIBE', { id: 2, destination: '/amq/queue/a%2Fb' })
    await got(client, 3, 'destination')

    const amqp = await channel()
    await amqp.assertQueue('jobs', { arguments: { 'x-max-length': 9 } })
    await send(client, '/amq/queue/jobs', 'g')
    await send(client, '/amq/queue/no-jobs', 'dropped')
    log(String((await amqp.get('jobs', { noAck: true })).content))
  },

  async 'the queue of a subscription'({ connect, describe, api, log }) {
    const client = await connect()
    /** @type {[string, string, object][]} */
    const subscriptions = [
      ['of-topic', '/topic/named', { 'x-max-length': 3 }],
      ['of-exchange', '/exchange/amq.direct/named', {}],
      ['durable-topic', '/topic/named', { durable: true }],
      ['durable-exchange', '/exchange/amq.direct/named', { ...DURABLE, exclusive: false }],
    ]
    for (const [id, destination, headers] of subscriptions) {
      await client.call('SUBSCRIBE', { id, destination, 'x-queue-name': id, ...headers })
      await describe(id)
    }
    await client.call('SUBSCRIBE', { id: 'é', destination: '/exchange/amq.headers', persistent: true })
    log((await api('GET', 'exchanges/%2F/amq.headers/bindings/source'))[0].destination)
    await client.call('UNSUBSCRIBE', { id: 'of-topic' })
    await until('its queue is deleted', async () => !(await api('GET', 'queues/%2F/of-topic')))
  },

  async 'a durable subscription outlasts its client and a crash'({ connect, send, got, api, log, crash }) {
    const subscription = { id: 'weather', destination: '/topic/durable.*', ...DURABLE }
    const queues = async () =>
      (await api('GET', 'exchanges/%2F/amq.topic/bindings/source'))
        .filter((binding) => binding.routing_key === 'durable.*')
        .map((binding) => binding.destination)
    const first = await connect()
    await first.call('SUBSCRIBE', subscription)
    await first.call('UNSUBSCRIBE', { id: 'weather' })
    await send(first, '/topic/durable.seoul', 'rain', { persistent: true })
    await first.call('DISCONNECT')
    log(`queues: ${await queues()}`)
    await crash()
    const second = await connect()
    await second.call('SUBSCRIBE', subscription)
    await got(second, 1, 'destination', 'persistent')
    await second.call('UNSUBSCRIBE', subscription)
    log(`queues: ${await queues()}`)
  },

  async 'reply queues'({ connect, channel, see, send }) {
    const asking = await connect()
    const answering = await connect()
    await answering.call('SUBSCRIBE', { id: 1, destination: '/queue/questions' })
    for (const replyTo of ['/temp-queue/a', '/temp-queue/a', '/temp-queue/b', '/topic/answers', 'plain'])
      asking.write('SEND', { destination: '/queue/questions', 'reply-to': replyTo })
    const questions = (await see(answering, 5)).map(({ headers }) => headers['reply-to'])
    await send(answering, questions[0], `${new Set(questions).size}`)
    await see(asking, 1)
    const amqp = await channel()
    amqp.sendToQueue(questions[2].replace('/reply-queue/', ''), Buffer.from('by AMQP'))
    await see(asking, 1)
  },

  async "a reply to AMQP's direct reply-to"({ connect, channel, log }) {
    const client = await connect()
    const amqp = await channel()
    const replies = []
    await client.call('SUBSCRIBE', { id: 1, destination: '/queue/direct' })
    await amqp.consume('amq.rabbitmq.reply-to', (reply) => replies.push(reply), { noAck: true })
    amqp.sendToQueue('direct', Buffer.from('ping'), { replyTo: 'amq.rabbitmq.reply-to' })
    const [{ headers }] = await client.take(1)
    await client.call('SEND', { destination: headers['reply-to'] }, 'pong')
    log(String((await until('the reply has come', () => replies[0])).content))
  },

  async 'a deleted queue cancels its subscriptions'({ connect, channel, see }) {
    const client = await connect()
    await client.call('SUBSCRIBE', { id: 'a', destination: '/queue/deleted' })
    await client.call('SUBSCRIBE', { destination: '/queue/deleted' })
    await (await channel()).deleteQueue('deleted')
    await see(client, 2)
    client.write('SUBSCRIBE', { id: 'a', destination: '/queue/deleted' })
    await see(client, 1)
  },

  async streams({ connect, send, got, refused }) {
    const client = await connect()
    const stream = { 'x-queue-type': 'stream', 'x-max-age': '1D' }
    for (const [body, region] of [['a', 'eu'], ['b', 'us'], ['c', 'asia'], ['d']])
      await send(client, '/queue/log', body, { ...stream, ...(region && { 'x-stream-filter-value': region }) })
    const from = { destination: '/amq/queue/log', ack: 'client', 'prefetch-count': 10 }
    /** @type {[number, object][]} */
    const subscriptions = [
      [4, { 'x-stream-offset': 'first' }],
      [2, { 'x-stream-offset': 'offset=2' }],
      [4, { 'x-stream-offset': 'timestamp=1' }],
      [0, { 'x-stream-offset': 'next' }],
      [2, { 'x-stream-offset': 'first', 'x-stream-filter': 'eu,asia' }],
      [2, { 'x-stream-offset': 'first', 'x-stream-filter': 'us', 'x-stream-match-unfiltered': true }],
    ]
    for (const [id, [count, headers]] of subscriptions.entries()) {
      await client.call('SUBSCRIBE', { id, ...from, ...headers })
      await got(client, count, 'x-stream-offset')
    }
    await refused([['SUBSCRIBE', { id: 1, destination: '/amq/queue/log', ack: 'client' }]])
  },
}
