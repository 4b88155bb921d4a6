// Logins, virtual hosts, sessions, permissions, limits, and what is refused.
import { once } from 'node:events'
import rhea from 'rhea'
import { AMQP_HEADER, ending, until } from '../../../../support/queues/amqp1/peer.mjs'
import { anyRefusal } from '../../../amqp1/program.mjs'
import { make, show, types } from '../../../../support/queues/amqp1/values.mjs'

/** Says whether a connection can begin a session. */
async function usable(peer) {
  const frame = peer.opened.kind === 'open' ? (await peer.begin()).begun : peer.opened
  return frame.kind === 'begin' ? 'open' : `${peer.opened.kind === 'open' ? 'open, ' : ''}${ending(frame)}`
}

export default {
  async 'SASL is required'({ dial, log }) {
    const bare = dial()
    bare.socket.write(AMQP_HEADER)
    log(`without SASL: AMQP ${(await bare.next('protocol')).version}, ${ending(await bare.next('open'))}`)
    for (const [login, mechanism] of [
      ['guest:guest'],
      [],
      ['guest:wrong'],
      ['nobody:guest'],
      ['guest:guest', 'OTHER'],
    ]) {
      const peer = dial()
      log(`${mechanism ?? login ?? 'ANONYMOUS'}: ${ending(await peer.logIn(login, mechanism))}`)
      if (!login) log(show(peer.mechanisms.composite))
    }
  },

  async 'what a connection offers'({ peer, connect, log }) {
    const { maxFrame, channelMax, idle, typed } = peer.opened
    log(show(make('open', { maxFrame, channelMax, idle, offered: types.unwrap(typed.offered) })))
    const { product, version, node } = types.unwrap(typed.properties)
    log(`${product} ${version} ${node}`)
    log(`handle-max ${(await peer.begin()).begun.handleMax}`)
    const idler = await connect({ idle: 1000 })
    await until('an empty frame', () => idler.emptyFrames)
    idler.write('close', {})
    log(`after an empty frame: ${ending(await idler.next('close'))}`)
  },

  async 'the hostname selects the virtual host'({ connect, queue, vhost, log }) {
    const address = await queue('only-here')
    for (const hostname of [`vhost:${vhost}`, vhost, 'localhost', null, 'vhost:/']) {
      const link = await (await connect({ hostname })).sender(address)
      log(`${hostname}: ${link.refusal ?? 'attached'}`)
    }
    log(`vhost:missing: ${await usable(await connect({ hostname: 'vhost:missing' }))}`)
  },

  async permissions({ connect, queue, ch, manager, api, vhost, log }) {
    await api('PUT', 'users/limited', { password: 'secret', tags: '' })
    const login = { login: 'limited:secret' }
    log(`without any: ${await usable(await connect(login))}`)
    await api('PUT', `permissions/${vhost}/limited`, { configure: '^mine', write: '^(mine|amq.topic)', read: '^mine' })
    await api('PUT', `topic-permissions/${vhost}/limited`, { exchange: 'amq.topic', write: '^mine', read: '^mine' })
    for (const name of ['mine', 'theirs']) await queue(name)
    await ch.assertExchange('mine', 'fanout')
    const peer = await connect(login)
    for (const address of ['/queues/mine', '/queues/theirs', '/queue/new', '/topic/mine'])
      log(`from ${address}: ${(await peer.receiver(address)).refusal ?? 'attached'}`)
    const targets = ['/exchanges/mine', '/exchanges/amq.direct', '/queues/mine']
    for (const to of [...targets, '/exchanges/amq.topic/mine.1', '/exchanges/amq.topic/theirs']) {
      log(`to ${to}: ${await (await peer.sender(to)).send('x')}`)
      log(`  by its to: ${await (await peer.sender(null)).send({ properties: { to }, data: 'x' })}`)
    }
    for (const [method, path, body] of [
      ['PUT', '/queues/mine-2', {}],
      ['PUT', '/queues/theirs-2', {}],
      ['GET', '/queues/theirs'],
      ['DELETE', '/queues/theirs/messages'],
      ['PUT', '/exchanges/theirs', { type: 'direct' }],
      ['POST', '/bindings', { source: 'mine', destination_queue: 'theirs', binding_key: '', arguments: {} }],
    ]) {
      const ask = await manager(await connect(login))
      log(`${method} ${path}: ${await ask(method, path, body).then(({ status }) => status, String)}`)
    }
    await api('DELETE', 'users/limited')
  },

  async 'limits and policies'({ peer, connect, queue, manager, api, vhost, log }) {
    const definition = { 'max-length': 1, overflow: 'reject-publish' }
    await api('PUT', `policies/${vhost}/short`, { pattern: '^short', definition })
    const link = await peer.sender(await queue('short'))
    log(`policy: ${await link.send('1')}, ${await link.send('2')}`)
    await api('PUT', `vhost-limits/${vhost}/max-queues`, { value: 1 })
    log(`max-queues: ${(await (await manager(peer))('PUT', '/queues/second', {})).status}`)
    await api('PUT', `vhost-limits/${vhost}/max-connections`, { value: 0 })
    log(`max-connections: ${await usable(await connect())}`)
  },

  async 'what is refused'({ connect, queue, log }) {
    const address = await queue('q')
    const CASES = {
      'a coordinator': async (peer) => (await peer.sender(make('coordinator'))).refusal,
      'a sender with the receiver settle mode second': async (peer) => {
        const link = await peer.sender(address, { receiveMode: 1 })
        return link.refusal ?? `mode ${link.reply.receiveMode ?? 0}`
      },
      'a transfer with the mode second': async (peer) => (await peer.sender(address)).send('x', { receiveMode: 1 }),
      'a transfer on an unknown handle': async (peer) => (await peer.sender(address)).send('x', { handle: 9 }),
      'a channel above the maximum': async (peer) => {
        peer.write('begin', { nextOut: 0, inWindow: 1, outWindow: 1 }, 64)
        return ending(await peer.next('begin'))
      },
      'a frame that is too large': async (peer) =>
        (await peer.sender(address)).send('x'.repeat(140_000), { size: 150_000 }),
      'a message without a body': async (peer) => (await peer.sender(address)).send({ properties: { subject: 's' } }),
      'bytes that are no message': async (peer) =>
        anyRefusal(await (await peer.sender(address)).send(Buffer.from('nonsense'))),
      'an unsettled transfer on a settled link': async (peer) =>
        (await peer.sender(address, { sendMode: 1 })).send('x'),
    }
    for (const [name, attempt] of Object.entries(CASES)) log(`${name}: ${await attempt(await connect())}`)
  },

  async "rhea's own client sends and receives"({ peer, queue, vhost, cleanUps, log }) {
    const address = await queue('q')
    const login = { username: 'guest', password: 'guest', hostname: `vhost:${vhost}`, reconnect: false }
    const connection = rhea.create_container().connect({ host: '127.0.0.1', port: peer.socket.remotePort, ...login })
    cleanUps.push(() => connection.on('disconnected', () => {}).close())
    const sender = connection.open_sender(address)
    const bodies = []
    connection.open_receiver(address).on('message', ({ message }) => bodies.push(message.body))
    let accepted = 0
    sender.on('accepted', () => accepted++)
    await once(sender, 'sendable', { signal: AbortSignal.timeout(20_000) })
    for (let body = 0; body < 1200; body++) sender.send({ body })
    await until('all messages', () => accepted === 1200 && bodies.length === 1200)
    log(`in order: ${bodies.every((body, at) => body === at)}`)
  },
}
