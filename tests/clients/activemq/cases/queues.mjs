// Queues over STOMP.

const DLQ = { id: 'dlq', destination: '/queue/ActiveMQ.DLQ' }
const ack = (client, { headers }, more) => client.call('ACK', { id: headers.ack, ...more })

/** A new connection that reads a queue. */
async function reader(connect, destination, headers = {}) {
  const client = await connect()
  // After a SUBSCRIBE with a receipt, ActiveMQ does not wake the queues behind a wildcard or a composite.
  client.write('SUBSCRIBE', { id: 's', destination, ack: 'client-individual', ...headers })
  await client.call('BEGIN', { transaction: 'subscribed' })
  return client
}

export default {
  async 'destination options are not part of the name'({ connect, send, got }) {
    const client = await connect()
    await client.call('SUBSCRIBE', { id: 1, destination: '/queue/options.a?consumer.dispatchAsync=false' })
    await client.call('SUBSCRIBE', { id: 2, destination: '/queue/options.b,/queue/options.c?consumer.priority=1' })
    await client.call('SUBSCRIBE', { id: 3, destination: '/topic/options.t?consumer.priority=1' })
    for (const to of [
      '/queue/options.a',
      '/queue/options.b?consumer.exclusive=true',
      '/queue/options.c',
      '/queue/options.unread,/queue/options.a?consumer.priority=1',
      '/topic/options.t?consumer.priority=2',
    ]) {
      await send(client, to, 'm')
      await got(client, 1, 'subscription', 'destination')
    }
  },

  async 'a destination option sets the prefetch'({ connect, send, got }) {
    const client = await connect()
    await send(client, '/queue/options.d', 'a b')
    await client.call('SUBSCRIBE', { id: 1, destination: '/queue/options.d?consumer.prefetchSize=1', ack: 'client' })
    await got(client, 1)
  },

  async 'consumers take turns, and a full one is passed over'({ connect, send, got }) {
    const one = await reader(connect, 'turns', { 'activemq.prefetchSize': 2 })
    const other = await reader(connect, 'turns')
    await send(one, 'turns', 'a b c d e f')
    await got(one, 2)
    await got(other, 4)
  },

  async 'an ack makes room, and a priority does not reorder'({ connect, send, got }) {
    const client = await connect()
    for (const priority of [1, 9, 4]) await send(client, 'prefetch', `p${priority}`, { priority })
    await client.call('SUBSCRIBE', { id: 's', destination: 'prefetch', ack: 'client', 'activemq.prefetchSize': 2 })
    await ack(client, (await got(client, 2))[0])
    await got(client, 1)
  },

  async 'client acks are cumulative, and the rest comes back first'({ connect, send, got }) {
    const first = await reader(connect, 'back', { ack: 'client', 'activemq.prefetchSize': 4 })
    await send(first, 'back', 'a b c d')
    await ack(first, (await got(first, 4))[1])
    await first.call('DISCONNECT')
    await send(await connect(), 'back', 'e')
    await got(await reader(connect, 'back'), 3, 'redelivered')
  },

  async 'a nack is one dead letter, if the message is persistent'({ connect, send, got, show }) {
    const client = await reader(connect, 'nack', { ack: 'client-individual' })
    await send(client, 'nack', 'transient', { persistent: false })
    await send(client, 'nack', 'kept dead', { own: 'x', expires: Date.now() + 60_000 })
    const [transient, , dead] = await got(client, 3)
    for (const { headers } of [transient, dead]) await client.call('NACK', { id: headers.ack })
    await client.call('UNSUBSCRIBE', { id: 's' })
    await client.call('SUBSCRIBE', DLQ)
    show(...(await client.take(1)))
    await client.call('SUBSCRIBE', { id: 's', destination: 'nack' })
    await got(client, 1, 'redelivered')
    await client.call('DISCONNECT')
  },

  async 'an expired message is a dead letter'({ connect, send, got, show }) {
    const client = await connect()
    await send(client, 'expiry', 'old', { expires: 1000 })
    await send(client, 'expiry', 'fresh')
    await client.call('SUBSCRIBE', { id: 's', destination: 'expiry' })
    await got(client, 1)
    await client.call('SUBSCRIBE', DLQ)
    show(...(await client.take(1)))
    await client.call('DISCONNECT')
  },

  async 'a higher priority is served until it is full'({ connect, send, got }) {
    const low = await reader(connect, 'ranks')
    const high = await reader(connect, 'ranks', { 'activemq.priority': 5, 'activemq.prefetchSize': 2 })
    await send(low, 'ranks', 'a b c')
    await got(high, 2)
    await got(low, 1)
  },

  async 'the oldest exclusive consumer gets all'({ connect, send, got }) {
    const exclusive = { 'activemq.exclusive': true }
    const plain = await reader(connect, 'sole')
    const first = await reader(connect, 'sole', exclusive)
    const second = await reader(connect, 'sole', exclusive)
    await send(plain, 'sole', 'a b')
    await got(first, 2)
    await first.call('DISCONNECT')
    await got(second, 2, 'redelivered')
    await got(plain, 0)
    await second.call('DISCONNECT')
    await got(plain, 2)
  },

  async 'a group stays with its consumer'({ connect, send, got }) {
    const one = await reader(connect, 'groups')
    const other = await reader(connect, 'groups')
    for (const word of 'a1 b1 a2 a3 b2'.split(' ')) await send(one, 'groups', word, { JMSXGroupID: word[0] })
    await got(one, 3, 'JMSXGroupID')
    await got(other, 2)
    await send(one, 'groups', 'a4', { JMSXGroupID: 'a', JMSXGroupSeq: -1 })
    await send(one, 'groups', 'a5', { JMSXGroupID: 'a' })
    await got(one, 2)
    await other.call('DISCONNECT')
    await got(one, 2, 'JMSXGroupFirstForConsumer')
  },

  async 'selectors convert strings'({ connect, send, got, log }) {
    const client = await connect()
    await send(client, 'select', 'ten', { n: '10.0', type: 'x', priority: 8, 'my-key': 'v' })
    await send(client, 'select', 'five', { n: 5, flag: 'true', 'correlation-id': 'c', persistent: false })
    const selectors = [
      'n > 3.0',
      'n > 3',
      "n = '5'",
      'flag = TRUE',
      'flag',
      'N IS NULL and JMSPriority > 4',
      "JMSType = 'x'",
    ]
    selectors.push("type = 'x'", "JMSCorrelationID LIKE '_'", "JMSDeliveryMode = 'PERSISTENT'", "my-key = 'v'")
    selectors.push('n == 5', 'n != 5', 'n = "x"', "n > 'a'", 'n = NULL', 'n IN (5)')
    for (const [id, selector] of selectors.entries()) {
      const { command } = await client.ask('SUBSCRIBE', { id, destination: 'select', selector, browser: true })
      const bodies = []
      while (command === 'RECEIPT' && bodies.at(-1) !== '') bodies.push(String((await client.take(1))[0].body))
      log(`${selector}: ${command} ${bodies.sort().join(' ')}`)
    }
    await got(await reader(connect, 'select', { selector: 'n = 5' }), 1)
    await got(await reader(connect, 'select'), 1)
  },

  async 'a browser takes nothing'({ connect, send, got, show }) {
    const holder = await reader(connect, 'browse', { 'activemq.prefetchSize': 1 })
    await send(holder, 'browse', 'a b')
    await got(holder, 1)
    const client = await connect()
    await client.call('SUBSCRIBE', { id: 'b', destination: '/queue/browse', browser: true })
    show(...(await client.take(3)))
    await got(await reader(connect, 'browse'), 1, 'redelivered')
  },

  async 'wildcards and composites'({ connect, send, got }) {
    const client = await connect()
    await send(client, 'w.old', 'old')
    const all = await reader(connect, '/queue/w.*')
    await got(all, 1, 'destination')
    await send(client, 'w.new', 'new')
    await send(client, 'w.too.deep', 'deep')
    await got(all, 1, 'destination')
    await got(await reader(connect, '/queue/w.too.>'), 1, 'destination')
    const topic = await reader(connect, '/topic/both')
    await send(client, '/queue/both-1,/queue/both-2,/topic/both', 'twice')
    await got(await reader(connect, '/queue/both-1'), 1, 'destination', 'original-destination')
    await got(await reader(connect, '/queue/both-2,/queue/both-3'), 1, 'destination')
    await got(topic, 1, 'destination')
  },

  async 'a transaction holds sends and acks'({ connect, send, got }) {
    const client = await reader(connect, 'tx-in')
    const out = await reader(connect, 'tx-out')
    await send(client, 'tx-in', 'a b')
    const [a] = await got(client, 2)
    for (const end of ['ABORT', 'COMMIT']) {
      await client.call('BEGIN', { transaction: 't' })
      await ack(client, a, { transaction: 't' })
      await send(client, 'tx-out', end, { transaction: 't' })
      await got(out, 0)
      await client.call(end, { transaction: 't' })
    }
    await got(out, 1)
    await client.call('BEGIN', { transaction: 't' })
    await send(client, 'tx-out', 'lost', { transaction: 't' })
    await client.call('DISCONNECT')
    await got(await reader(connect, 'tx-in'), 1, 'redelivered')
    await got(out, 0)
  },

  async 'a temporary queue is private, and ends with its connection'({ connect, send, got, show }) {
    const asker = await reader(connect, '/temp-queue/answers')
    const server = await reader(connect, 'requests')
    await send(asker, 'requests', 'question', { 'reply-to': '/temp-queue/answers' })
    const [request] = await server.take(1)
    show(request)
    const destination = request.headers['reply-to']
    await send(server, destination, 'answer')
    await got(asker, 1, 'destination')
    show(await server.ask('SUBSCRIBE', { id: 't', destination }))
    await asker.call('DISCONNECT')
    show(await server.ask('SEND', { destination }))
  },

  async 'scheduled and repeated messages'({ connect, send, got, show, log }) {
    const client = await reader(connect, 'later')
    const sentAt = Date.now()
    await send(client, 'later', 'late', { AMQ_SCHEDULED_DELAY: 700 })
    await send(client, 'later', 'now')
    await client.take(1)
    show(...(await client.take(1)))
    log(`has waited: ${Date.now() - sentAt >= 690}`)
    await send(client, 'later', 'again', { AMQ_SCHEDULED_PERIOD: 100, AMQ_SCHEDULED_REPEAT: 2 })
    const all = await got(client, 3)
    log(['message-id', 'scheduledJobId'].map((name) => new Set(all.map(({ headers }) => headers[name])).size).join(' '))
    show(await client.ask('SEND', { destination: 'later', AMQ_SCHEDULED_PERIOD: 1, AMQ_SCHEDULED_REPEAT: 1001 }))
  },

  async 'what a crash keeps'({ connect, send, got, crash }) {
    const durable = { id: 'd', destination: '/topic/crash', 'activemq.subscriptionName': 'd', selector: 'n = 1' }
    let client = await connect({ 'client-id': 'crash' })
    await client.call('SUBSCRIBE', durable)
    await client.call('UNSUBSCRIBE', { id: 'd' })
    for (const destination of ['/queue/crash', '/topic/crash']) {
      await send(client, destination, 'transient', { persistent: false, n: 1 })
      await send(client, destination, 'persistent', { n: 1 })
    }
    await send(client, 'crash-later', 'scheduled', { persistent: false, AMQ_SCHEDULED_DELAY: 2000 })
    await crash()
    client = await connect({ 'client-id': 'crash' })
    await send(client, '/topic/crash', 'other', { n: 2 })
    await client.call('SUBSCRIBE', durable)
    await got(client, 1)
    await got(await reader(connect, 'crash'), 1, 'redelivered')
    await got(await reader(connect, 'crash-later'), 1)
  },
}
