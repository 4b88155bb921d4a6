// Acks, prefetch, transactions and receipts.

export default {
  async 'a prefetch, and NACK with and without requeue'({ connect, send, got }) {
    const client = await connect()
    const destination = '/queue/nacked'
    await client.call('SUBSCRIBE', { id: 'dead', destination: '/queue/nacked.dead' })
    await send(client, destination, 'a b', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'nacked.dead' })
    await client.call('SUBSCRIBE', { id: 'live', destination, ack: 'client-individual', 'prefetch-count': 1 })
    let [message] = await got(client, 1, 'redelivered')
    for (const headers of [{}, { requeue: true }]) {
      client.write('NACK', { id: message.headers.ack, ...headers })
      ;[message] = await got(client, 1, 'redelivered')
    }
    client.write('NACK', { id: message.headers.ack, requeue: false })
    await got(client, 2, 'subscription', 'redelivered', 'x-first-death-reason', 'x-death')
  },

  async 'ack modes in each version'({ connect, send, got }) {
    for (const [version, ack, left] of [
      ['1.0', 'client', 1],
      ['1.1', 'client-individual', 2],
      ['1.2', 'client', 1],
      ['1.2', 'auto', 0],
    ]) {
      const first = await connect({ 'accept-version': version })
      const second = await connect()
      const destination = `/queue/${ack}-${version}`
      await send(first, destination, 'a b c')
      await first.call('SUBSCRIBE', { id: 1, destination, ack })
      const [, { headers }] = await got(first, 3, 'ack')
      if (ack !== 'auto') await first.call('ACK', { [version === '1.2' ? 'id' : 'message-id']: headers['message-id'] })
      await first.call('DISCONNECT')
      await second.call('SUBSCRIBE', { id: 1, destination })
      await got(second, left, 'redelivered')
    }
  },

  async 'a prefetch and a cumulative ack reach other subscriptions'({ connect, send, got, see }) {
    const client = await connect()
    await client.call('SUBSCRIBE', { id: 1, destination: '/queue/one', ack: 'client', 'prefetch-count': 1 })
    await client.call('SUBSCRIBE', { id: 2, destination: '/queue/two', ack: 'client' })
    await send(client, '/queue/one', 'a b')
    const [a] = await got(client, 1)
    await send(client, '/queue/two', 'c d')
    const [c] = await got(client, 1)
    client.write('ACK', { id: c.headers.ack })
    await got(client, 2)
    client.write('ACK', { id: a.headers.ack })
    await see(client, 1)
  },

  async 'UNSUBSCRIBE keeps the unacknowledged messages'({ connect, send, got, see }) {
    const first = await connect()
    const second = await connect()
    await first.call('SUBSCRIBE', { id: 1, destination: '/queue/kept', ack: 'client' })
    await send(first, '/queue/kept', 'a')
    const [{ headers }] = await got(first, 1)
    await first.call('UNSUBSCRIBE', { id: 1 })
    first.write('ACK', { id: headers.ack })
    await see(first, 1)
    await second.call('SUBSCRIBE', { id: 1, destination: '/queue/kept' })
    await got(second, 0)
    first.socket.destroy()
    await got(second, 1, 'redelivered')
  },

  async 'consumer priorities'({ connect, send, got }) {
    const client = await connect()
    for (const id of [1, 5, -1]) await client.call('SUBSCRIBE', { id, destination: '/queue/ranked', 'x-priority': id })
    await send(client, '/queue/ranked', 'a b')
    await got(client, 2, 'subscription')
  },

  async 'sends in transactions have their receipts after the commit'({ connect, see }) {
    const client = await connect()
    const destination = '/queue/transacted'
    await client.call('SUBSCRIBE', { id: 1, destination })
    for (const transaction of ['aborted', 'restarted', 'committed']) {
      client.write('BEGIN', { transaction })
      client.write('SEND', { destination, transaction, receipt: transaction }, transaction)
    }
    await see(client, 0)
    await client.call('ABORT', { transaction: 'aborted' })
    await client.call('BEGIN', { transaction: 'restarted' })
    for (const transaction of ['restarted', 'committed']) await client.call('COMMIT', { transaction })
    await see(client, 2)
  },

  async 'acks in transactions'({ connect, send, got }) {
    const client = await connect()
    const destination = '/queue/acked'
    await send(client, destination, 'a b')
    await client.call('SUBSCRIBE', { id: 1, destination, ack: 'client-individual', 'prefetch-count': 1 })
    let [message] = await got(client, 1)
    for (const [command, end, count] of [
      ['ACK', 'ABORT', 0],
      ['NACK', 'COMMIT', 1],
      ['ACK', 'COMMIT', 1],
    ]) {
      await client.call('BEGIN', { transaction: 't' })
      await client.call(command, { id: message.headers.ack, transaction: 't' })
      await got(client, 0)
      await client.call(end, { transaction: 't' })
      message = (await got(client, count, 'redelivered'))[0] ?? message
    }
  },

  async 'a message that a full queue rejects has no receipt'({ connect, channel, send, show, log }) {
    await (await channel()).assertQueue('full', { arguments: { 'x-max-length': 1, 'x-overflow': 'reject-publish' } })
    const client = await connect()
    await send(client, '/amq/queue/full', 'a')
    client.write('SEND', { destination: '/amq/queue/full', receipt: 'second' })
    await client.closed()
    show(...client.frames)
    log('closed')
  },
}
