// Topic permissions, on the plain port and over WebSocket.
import { once } from 'node:events'
import WebSocket from 'ws'
import { until } from '../../../../support/node.mjs'
import { frameOf } from '../../../../support/queues/stomp.mjs'

const ANN = { login: 'ann', passcode: 'pw' }

export default {
  async 'topic permissions'({ api, connect, send, got, see, refused, log, stompWsUrl }) {
    await api('PUT', 'users/ann', { password: 'pw', tags: '' })
    await api('PUT', 'permissions/%2F/ann', { configure: '.*', write: '.*', read: '.*' })
    await api('PUT', 'topic-permissions/%2F/ann', { exchange: 'amq.topic', write: '^{username}\\.', read: '^ann\\.' })
    const watcher = await connect()
    await watcher.call('SUBSCRIBE', { id: 1, destination: '/topic/#' })
    const ann = await connect(ANN)
    await ann.call('SUBSCRIBE', { id: 1, destination: '/topic/ann.*' })
    await send(ann, '/topic/ann.a', 'topic')
    await send(ann, '/exchange/amq.topic/ann.b', 'exchange')
    await got(ann, 2, 'destination')

    const destinations = ['/topic/bob.a', '/exchange/amq.topic/bob.a', '/exchange/amq.topic']
    for (const command of ['SEND', 'SUBSCRIBE'])
      await refused(
        destinations.map((destination) => [command, { id: 1, destination }]),
        ANN,
      )
    await refused([['SUBSCRIBE', { id: 1, destination: '/topic/#', durable: true, 'x-queue-name': 'ann-all' }]], ANN)
    log(`its queue exists: ${Boolean(await api('GET', 'queues/%2F/ann-all'))}`)

    const sender = await connect(ANN)
    await sender.call('BEGIN', { transaction: 't' })
    sender.write('SEND', { destination: '/topic/bob.a', transaction: 't' })
    sender.write('COMMIT', { transaction: 't' })
    await see(sender, 1)

    for (const command of ['SEND', 'SUBSCRIBE']) {
      const socket = new WebSocket(stompWsUrl, 'v12.stomp')
      const messages = []
      socket.on('message', (data) => messages.push(String(data)))
      await once(socket, 'open')
      socket.send(frameOf('CONNECT', { 'accept-version': '1.2', ...ANN }))
      await until('the login is accepted', () => messages.pop()?.startsWith('CONNECTED'))
      socket.send(frameOf(command, { id: 1, destination: '/topic/bob.a' }))
      await until('the socket is closed', () => socket.readyState === WebSocket.CLOSED)
      log(`${command} over WebSocket: ${messages.map((frame) => frame.replace(/\n[^]*\n\n/, ' ')).join()}`)
    }
    await got(watcher, 2, 'destination')
    await api('DELETE', 'users/ann')
  },
}
