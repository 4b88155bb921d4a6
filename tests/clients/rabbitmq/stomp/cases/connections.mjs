// The handshake, logins, the syntax of frames, and the WebSocket.
import { once } from 'node:events'
import WebSocket from 'ws'
import { until } from '../../../../support/node.mjs'
import { frameOf } from '../../../../support/queues/stomp.mjs'

export default {
  async 'versions and heart-beats'({ dial, show }) {
    for (const [command, headers] of [
      ['CONNECT', {}],
      ['STOMP', { 'accept-version': '1.0,1.1', 'heart-beat': '10000,10000' }],
      ['CONNECT', { 'accept-version': '1.2,1.1,2.0', 'heart-beat': '25900,1', receipt: 'r' }],
      ['CONNECT', { login: ' guest', passcode: ' guest', 'heart-beat': '-1,0' }],
      ['CONNECT', { 'accept-version': '2.0' }],
      ['CONNECT', { 'accept-version': '1.2', 'heart-beat': 'often' }],
      ['SEND', { destination: '/queue/early' }],
    ]) {
      const client = dial()
      client.write(command, headers)
      show(...(await client.take(1)))
    }
  },

  async 'logins, virtual hosts and permissions'({ api, connect, dial, show, send, got, refused }) {
    const all = { configure: '.*', write: '.*', read: '.*' }
    await api('POST', 'definitions', {
      vhosts: [{ name: 'shop-a' }, { name: 'shop-b' }],
      permissions: ['shop-a', 'shop-b'].map((vhost) => ({ user: 'guest', vhost, ...all })),
    })
    await api('PUT', 'users/ann', { password: 'se:cret', tags: '' })
    await api('PUT', 'permissions/shop-a/ann', { configure: '^ann', write: '^amq\\.default$', read: '^ann' })
    const ann = { login: 'ann', passcode: 'se\\ccret', host: 'shop-a' }
    for (const wrong of [{ passcode: 'wrong' }, { login: 'nobody' }, { host: 'shop-b' }, { host: 'localhost' }]) {
      const client = dial()
      client.write('CONNECT', { 'accept-version': '1.2', ...ann, ...wrong })
      client.write('CONNECT', { 'accept-version': '1.2', ...ann })
      show(...(await client.take(2)))
    }
    const a = await connect(ann)
    const b = await connect({ host: 'shop-b' })
    for (const client of [a, b]) await client.call('SUBSCRIBE', { id: 1, destination: '/queue/ann' })
    await send(a, '/queue/ann', 'for-a', { 'user-id': 'ann' })
    await got(a, 1, 'user-id')
    await got(b, 0)
    const forbidden = [
      ['SEND', { destination: '/queue/other' }],
      ['SEND', { destination: '/topic/a' }],
      ['SEND', { destination: '/queue/ann', 'user-id': 'guest' }],
      ['SUBSCRIBE', { id: 1, destination: '/topic/a', 'x-queue-name': 'ann-topic' }],
    ]
    await refused(forbidden, ann)
  },

  async 'an error in a frame leaves the connection open'({ connect, see }) {
    const client = await connect()
    const frames = [
      ['JUMP', { receipt: 'r' }],
      ['SEND', {}],
      ['SUBSCRIBE', { id: 1 }],
      ['SEND', { destination: '/queue/errors', 'message-id': 1 }],
      ['SEND', { destination: '/queue/errors', transaction: 'no"ne' }],
      ['SUBSCRIBE', { destination: '/topic/errors', durable: true }],
      ['UNSUBSCRIBE', {}],
      ['UNSUBSCRIBE', { id: 'none' }],
      ['UNSUBSCRIBE', { destination: '/queue/none' }],
      ['UNSUBSCRIBE', { id: '/temp-queue/a' }],
      ['ACK', { 'message-id': 1 }],
      ['NACK', { id: 1 }],
      ['ACK', { id: 'T_none@@session@@1' }],
      ['BEGIN', {}],
      ['COMMIT', { transaction: 'none' }],
      ['ABORT', { transaction: 'none' }],
    ]
    for (const frame of frames) client.write(...frame)
    await see(client, frames.length)
  },

  async 'headers that cannot be parsed'({ connect, see }) {
    const client = await connect()
    /** @type {[string, object][]} */
    const frames = [
      ['SEND', { priority: 'high' }],
      ['SEND', { 'reply-to': '/elsewhere/a' }],
      ['SEND', { destination: '/queue/unparsed', 'x-max-length': 'ten' }],
      ['SEND', { destination: '/queue/unparsed', persistent: 'yes' }],
      ['SUBSCRIBE', { id: 1, ack: 'manual' }],
      ['SUBSCRIBE', { id: 1, 'prefetch-count': 'one' }],
      ['SUBSCRIBE', { id: '/temp-queue/a' }],
      ['ACK', { id: 'T_1@@session@@first' }],
    ]
    for (const [command, headers] of frames) client.write(command, { destination: '/queue/errors', ...headers })
    await see(client, frames.length)
  },

  async 'malformed frames close the connection'({ connect, show, log }) {
    for (const text of ['SEND\nnote:a\\tb\n\n\0', 'SEND\nnote\n\n\0', 'SEND\nnote:a\rb\n\n\0', 'CONNECT\n\n\0']) {
      const client = await connect()
      client.socket.write(text)
      await client.closed()
      show(...client.frames)
      log('closed')
    }
  },

  async 'line ends, escapes and repeated headers in each version'({ connect, see }) {
    for (const version of ['1.0', '1.1', '1.2']) {
      const client = await connect({ 'accept-version': version })
      const destination = `/queue/syntax-${version}`
      client.write('SUBSCRIBE', { destination, ack: 'client' })
      client.socket.write(`\0\r\n\nSEND\r\ndestination:${destination}\r\na\\cb: c:\\n\\r\\\\ \r\nn:1\nn:2\n\r\none\0\0`)
      client.write('SEND', { destination, 'content-length': 3 }, 'a\0b')
      client.write('SEND', { destination, 'content-length': 0 })
      await see(client, 3)
    }
  },

  async 'DISCONNECT has a receipt, and what was sent before it stays'({ connect, see, got }) {
    const leaving = await connect()
    const other = await connect()
    leaving.write('SEND', { destination: '/queue/last', persistent: true }, 'last')
    leaving.write('DISCONNECT', { receipt: 'bye' })
    await see(leaving, 1)
    await other.call('SUBSCRIBE', { id: 1, destination: '/queue/last' })
    await got(other, 1)
  },

  async 'the management API lists the connection and its consumer, and closes it'({ api, connect, log }) {
    await api('PUT', 'vhosts/listed')
    const client = await connect({ host: 'listed' })
    await client.call('SUBSCRIBE', { id: 'a', destination: '/queue/listed', ack: 'client', 'prefetch-count': 7 })
    const first = async (path) => (await api('GET', path))?.find((it) => it.protocol || it.consumer_tag)
    const connection = await until('the connection is listed', () => first('vhosts/listed/connections'))
    const consumer = await until('the consumer is listed', () => first('consumers/listed'))
    log(`${connection.protocol}, ${connection.user}`)
    log(`${consumer.consumer_tag}, ${consumer.queue.name}, ${consumer.prefetch_count}, ${consumer.ack_required}`)
    await api('DELETE', `connections/${encodeURIComponent(connection.name)}`)
    await client.closed()
    // RabbitMQ's text depends on which of its processes ends first.
    log(client.frames.map(({ command, body }) => `${command} ${body.includes('Closed via management plugin')}`).join())
  },

  async 'the WebSocket'({ stompWsUrl, log }) {
    const elsewhere = new WebSocket(new URL('/stomp', stompWsUrl)).on('error', () => {})
    log(`another path: ${(await once(elsewhere, 'unexpected-response'))[1].statusCode}`)
    elsewhere.terminate()
    const socket = new WebSocket(stompWsUrl, ['v10.stomp', 'v12.stomp', 'v11.stomp'])
    const messages = []
    socket.on('message', (data, isBinary) => messages.push(`${isBinary ? 'binary' : 'text'} ${data}`))
    await once(socket, 'open')
    log(socket.protocol)
    socket.send(String(frameOf('CONNECT', { 'accept-version': '1.2' })))
    const destination = '/queue/web'
    const frames = Buffer.concat([
      frameOf('SUBSCRIBE', { id: 1, destination }),
      frameOf('SEND', { destination }, '한글'),
    ])
    for (const piece of [frames.subarray(0, -3), frames.subarray(-3)]) socket.send(piece)
    await until('the message has come', () => messages.length >= 2)
    socket.send(frameOf('DISCONNECT', { receipt: 'bye' }))
    const [code] = await once(socket, 'close')
    for (const line of [...messages, `closed with ${code}`]) log(line)
  },
}
