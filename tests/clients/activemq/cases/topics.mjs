// Topics over STOMP.

export default {
  async 'each subscriber gets what is sent while it is there'({ connect, send, got }) {
    const one = await connect()
    const other = await connect()
    await send(one, '/topic/news', 'early')
    await one.call('SUBSCRIBE', { id: 's', destination: '/topic/news', 'activemq.retroactive': true })
    await other.call('SUBSCRIBE', { id: 's', destination: '/topic/news', 'activemq.noLocal': true })
    await send(one, '/topic/news', 'a')
    await send(other, '/topic/news', 'b')
    await got(one, 2, 'destination')
    await got(other, 1)
  },

  async 'wildcards in topics'({ connect, send, got }) {
    for (const [pattern, count] of [
      ['t.*', 1],
      ['t.>', 3],
      ['t.*.c', 1],
      ['t.b,/topic/t', 2],
    ]) {
      const client = await connect()
      await client.call('SUBSCRIBE', { id: 's', destination: `/topic/${pattern}` })
      for (const name of ['t', 't.b', 't.b.c', 'tt.b']) await send(client, `/topic/${name}`, name)
      await got(client, count, 'destination')
    }
  },

  async 'a durable subscription'({ connect, send, got, show }) {
    const name = { 'activemq.subscriptionName': 'sub' }
    const durable = { id: 's', destination: '/topic/durable', ack: 'client', ...name }
    let client = await connect({ 'client-id': 'away' })
    await client.call('SUBSCRIBE', durable)
    show(await client.ask('SUBSCRIBE', { ...durable, id: 'twice' }))
    show(await client.ask('UNSUBSCRIBE', { id: 's', ...name }))
    await send(client, '/topic/durable', 'unacked')
    await got(client, 1)
    await client.call('DISCONNECT')
    client = await connect({ 'client-id': 'away' })
    await send(client, '/topic/durable', 'persistent', { n: 1 })
    await client.call('SUBSCRIBE', durable)
    await got(client, 2, 'redelivered', 'destination')
    await client.call('UNSUBSCRIBE', { id: 's' })
    await client.call('SUBSCRIBE', { ...durable, selector: 'n = 1' })
    await got(client, 0)
    await client.call('UNSUBSCRIBE', { id: 's' })
    await send(client, '/topic/durable', 'transient', { n: 1, persistent: false })
    await send(client, '/topic/durable', 'other', { n: 2 })
    await client.call('SUBSCRIBE', { ...durable, selector: 'n = 1' })
    await got(client, 1)
    await client.call('UNSUBSCRIBE', { id: 's' })
    show(await client.ask('UNSUBSCRIBE', { id: 's', ...name }))
    show(await client.ask('UNSUBSCRIBE', { id: 's', ...name }))
  },

  async 'a virtual topic is copied to the queues that exist'({ connect, send, got }) {
    const client = await connect()
    await send(client, '/topic/VirtualTopic.v', 'early')
    for (const id of ['A', 'B']) await client.call('SUBSCRIBE', { id, destination: `Consumer.${id}.VirtualTopic.v` })
    await client.call('UNSUBSCRIBE', { id: 'B' })
    await send(client, '/topic/VirtualTopic.v', 'a')
    await got(client, 1, 'destination', 'original-destination')
    await client.call('SUBSCRIBE', { id: 'B', destination: 'Consumer.B.VirtualTopic.v' })
    await got(client, 1, 'destination')
  },

  async 'a temporary topic'({ connect, send, got }) {
    const asker = await connect()
    const server = await connect()
    for (const id of [1, 2]) await asker.call('SUBSCRIBE', { id, destination: '/temp-topic/t' })
    await server.call('SUBSCRIBE', { id: 's', destination: 'temp-topic' })
    await send(asker, 'temp-topic', 'question', { 'reply-to': '/temp-topic/t' })
    await send(server, (await server.take(1))[0].headers['reply-to'], 'answer')
    await got(asker, 2, 'destination')
  },
}
