// STOMP itself: the handshake, headers, bodies and errors.
import { until } from '../../../support/node.mjs'

export default {
  async 'the highest common version'({ dial, show }) {
    for (const [at, accepted] of [undefined, '1.0,1.1', '1.2,1.1,1.0', '1.1,2.0', '2.0'].entries()) {
      const client = dial()
      client.write(at % 2 ? 'STOMP' : 'CONNECT', {
        'client-id': `v${at}`,
        ...(accepted && { 'accept-version': accepted }),
      })
      show(...(await client.take(1)))
    }
  },

  async 'heartbeats are swapped, and a silent client is closed'({ dial, show, log }) {
    const listening = dial()
    const silent = dial()
    listening.write('CONNECT', { 'accept-version': '1.2', 'heart-beat': '0,200' })
    silent.write('CONNECT', { 'accept-version': '1.2', 'heart-beat': '300,0' })
    show(...(await listening.take(1)), ...(await silent.take(1)))
    await silent.closed()
    await until('heartbeats have come', () => listening.heartbeats >= 3)
    log(`the other is closed: ${listening.isClosed}`)
  },

  async 'a client id connects once'({ connect, dial, show, log }) {
    const first = await connect({ 'client-id': 'once' })
    const second = dial()
    second.write('CONNECT', { 'accept-version': '1.2', 'client-id': 'once' })
    show(...(await second.take(1)))
    await second.closed()
    await first.call('DISCONNECT')
    await connect({ 'client-id': 'once' })
    log('free again')
  },

  async 'the headers of a message'({ connect, show }) {
    const client = await connect()
    await client.call('SUBSCRIBE', { id: 's', destination: '/queue/headers', ack: 'client' })
    client.write('SEND', { destination: 'headers' }, 'text: 한글 😀')
    show(...(await client.take(1)))
    const known = { persistent: true, priority: 7, expires: Date.now() + 60_000, type: 't', 'correlation-id': 'c' }
    const more = { 'reply-to': '/topic/back', own: 'x', 'content-type': 'a/b', 'message-id': 'mine', redelivered: true }
    client.write('SEND', { destination: '/queue/headers', ...known, ...more, 'content-length': 3 }, 'a\0b')
    show(...(await client.take(1)))
    const odd = { 'reply-to': 'elsewhere', 'correlation-id': 'c'.repeat(300), priority: 12, 'amq-msg-type': 'text' }
    client.write('SEND', { destination: '/queue/headers', ...odd }, '')
    show(...(await client.take(1)))
  },

  async 'escapes, trimming and repeated headers'({ connect, show }) {
    for (const version of ['1.0', '1.1', '1.2']) {
      const client = await connect({ 'accept-version': version })
      await client.call('SUBSCRIBE', { id: 's', destination: `/queue/escapes-${version}` })
      const escapes = version === '1.0' ? '' : 'b:\\c\\n\\\\\\r\\t:\n'
      client.socket.write(`\n\nSEND\ndestination:/queue/escapes-${version}\na: x \na:y\n${escapes}\nbody\0\n`)
      show(...(await client.take(1)))
    }
    const client = await connect()
    await client.call('SUBSCRIBE', { id: 's', destination: '/queue/crlf' })
    client.socket.write('SEND\r\ndestination:/queue/crlf\r\na:x\r\n\r\nbody\0')
    show(...(await client.take(1)))
  },

  async 'an error leaves the connection open'({ connect, show }) {
    const client = await connect()
    await client.call('BEGIN', { transaction: 'open' })
    for (const [command, headers] of [
      ['SEND', {}],
      ['SEND', { destination: '/queue/errors', transaction: 'none' }],
      ['SEND', { destination: '/queue/errors', 'amq-msg-type': 'map' }],
      ['SUBSCRIBE', { destination: '/queue/errors' }],
      ['SUBSCRIBE', { id: 's' }],
      ['SUBSCRIBE', { id: 's', destination: '/queue/errors', 'activemq.subscriptionName': 'd' }],
      ['UNSUBSCRIBE', { id: 'none' }],
      ['UNSUBSCRIBE', {}],
      ['ACK', {}],
      ['ACK', { id: 'none' }],
      ['NACK', {}],
      ['BEGIN', {}],
      ['BEGIN', { transaction: 'open' }],
      ['COMMIT', { transaction: 'none' }],
      ['ABORT', {}],
      ['ABORT', { transaction: 'open' }],
    ])
      show(await client.ask(command, headers))
  },

  async 'these errors close it'({ connect, dial, log }) {
    for (const [client, bytes] of [
      [dial(), 'SEND\ndestination:/queue/fatal\n\n\0'],
      [dial(), 'CONNECT\nheart-beat:soon\n\n\0'],
      [await connect(), 'CONNECT\n\n\0'],
      [await connect(), 'HELLO\n\n\0'],
      [await connect(), 'SEND\ndestination:/queue/fatal\ncontent-length:1\n\nab\0'],
      [await connect(), 'SEND\ndestination:/queue/fatal\ncontent-length:x\n\n\0'],
      [await connect(), 'SEND\ndestination:/queue/fatal\ncontent-length:-1\n\n\0'],
      [await connect(), 'SEND\ndestination:/queue/fatal\ncontent-length:2000000000\n\n\0'],
    ]) {
      client.socket.write(bytes)
      await client.closed()
      log(`${bytes} gets ${client.frames[0]?.command}`)
    }
  },

  async 'each version names a message in its own way'({ connect, send, got, show }) {
    for (const version of ['1.0', '1.1']) {
      const client = await connect({ 'accept-version': version })
      const destination = `/queue/acks-${version}`
      await send(client, destination, 'a b c')
      const id = version === '1.0' ? {} : { id: 's' }
      await client.call('SUBSCRIBE', { ...id, destination, ack: 'client-individual' })
      const [a, b] = await got(client, 3, 'ack', 'subscription')
      show(await client.ask('ACK', { 'message-id': a.headers['message-id'] }))
      show(await client.ask('ACK', { 'message-id': b.headers['message-id'], subscription: id.id ?? 'none' }))
      await client.call('UNSUBSCRIBE', { ...id, destination })
      await client.call('SUBSCRIBE', { ...id, destination })
      await got(client, 2)
    }
  },
}
