// The outcomes of publishing, a sender's credit, and what arrives.
import { until } from '../../../../support/queues/amqp1/peer.mjs'
import { bodyOf, long, types } from '../../../../support/queues/amqp1/values.mjs'
import { BARE, isIntact } from '../../../amqp1/samples.mjs'

export default {
  async 'outcomes of publishing'({ peer, ch, queue, log }) {
    await ch.assertExchange('x', 'fanout')
    const link = await peer.sender('/exchanges/x')
    log(`without a route: ${await link.send('x')}`)
    await queue('open')
    await queue('full', 'classic', { 'x-max-length': 1, 'x-overflow': 'reject-publish' })
    for (const name of ['open', 'full']) await ch.bindQueue(name, 'x', '')
    log(`to two queues: ${await link.send('x')}`)
    log(`one of them is full: ${await link.send('x')}`)
    for (const user of ['guest', 'other'])
      log(
        `user-id ${user}: ${await (await peer.sender('/queues/open')).send({ properties: { userId: Buffer.from(user) }, data: 'x' })}`,
      )
    const orphan = await peer.sender('/exchanges/x')
    await ch.deleteExchange('x')
    log(`the exchange is deleted: ${await orphan.send('x')}, then ${await orphan.ended()}`)
  },

  async "a sender's credit is renewed, and counters wrap"({ peer, ch, queue, log }) {
    const address = await queue('q')
    await peer.begin({ nextOut: 2 ** 32 - 5 })
    const link = await peer.sender(address, { initialCount: 2 ** 32 - 9 })
    log(`credit: ${await until('credit', () => link.credit)}`)
    const ids = Array.from({ length: 20 }, () => link.transfer('x'))
    log(`20 at once: ${[...new Set(await Promise.all(ids.map((id) => link.outcome(id))))]}`)
    for (let count = 0; count < 400; count++) await link.send('x', { settled: true })
    log(`after 400 settled: ${await link.send('x')}, ${(await ch.checkQueue('q')).messageCount} messages`)
  },

  async 'transfers are split, joined and aborted'({ peer, connect, queue, log, bodies }) {
    const address = await queue('q')
    const link = await peer.sender(address)
    const text = '0123456789'.repeat(30_000)
    log(`in parts: ${await link.send(text)}, ${await link.send('tiny', { size: 1 })}`)
    const { session, handle } = link
    link.transfer('aborted', { more: true })
    session.write('transfer', { handle, aborted: true })
    session.nextOut++
    await link.send('last')
    const small = await connect({ maxFrame: 1024 })
    const [large, ...others] = await (await small.receiver(address)).drain()
    log(`whole: ${bodyOf(large) === text}, frames fit: ${small.largestFrame <= 1024}`)
    bodies('then', others)
  },

  async 'x-cc, priority and expiry'({ peer, ch, queue, fill, log, bodies, messages }) {
    for (const name of ['a', 'b']) await ch.bindQueue((await queue(name)).slice(8), 'amq.direct', name)
    const link = await peer.sender('/exchanges/amq.direct/a')
    log(`x-cc: ${await link.send({ annotations: { 'x-cc': ['b'] }, data: 'x' })}`)
    for (const name of ['a', 'b']) messages(name, await (await peer.receiver(`/queues/${name}`)).take())
    log(`x-cc as a string: ${await link.send({ annotations: { 'x-cc': 'b' }, data: 'x' })}`)

    const ranked = await queue('ranked', 'classic', { 'x-max-priority': 9 })
    for (const priority of [1, null, 9, 3]) await fill(peer, ranked, `${priority}`, { header: { priority } })
    bodies('by priority', await (await peer.receiver(ranked)).drain())

    const brief = await queue('brief')
    await fill(peer, brief, 'ttl', { header: { ttl: 0 } })
    await fill(peer, brief, 'absolute', { properties: { expiresAt: 1000 } })
    bodies('not expired', await (await peer.receiver(brief)).drain())
  },

  async 'the sections before the bare message'({ peer, queue, messages }) {
    const annotations = { 'x-own': long(1), 'x-exchange': 'forged', 'x-list': types.wrap_array(['a'], 0xa3) }
    for (const type of ['classic', 'quorum', 'stream']) {
      const address = await queue(type, type)
      const receiver = await peer.receiver(address)
      await receiver.drain()
      const link = await peer.sender(address)
      await link.send('no header')
      await link.send({ header: {}, data: 'empty header' })
      const header = { durable: true, priority: 7, ttl: 600_000, firstAcquirer: false, deliveryCount: 5 }
      await link.send({ header, delivery: { 'x-hop': 1 }, annotations, data: 'all' })
      messages(type, await receiver.take(3))
    }
  },

  async 'the bare message arrives byte for byte'({ peer, queue, api, vhost, log }) {
    const dead = await queue('dead')
    const toDead = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
    const check = (label, got) =>
      log(`${label}: ${Object.keys(BARE).map((name, at) => `${name} ${isIntact(got[at], name)}`)}`)
    const count = Object.keys(BARE).length
    async function sendAll(address) {
      const link = await peer.sender(address)
      for (const bytes of Object.values(BARE)) await link.send(bytes)
    }
    const letters = await peer.receiver(dead, { sendMode: 1 })
    for (const type of ['classic', 'quorum', 'stream']) {
      const address = await queue(type, type, type === 'stream' ? {} : toDead)
      const link = await peer.receiver(address)
      await link.drain()
      await sendAll(address)
      const got = await link.take(count)
      check(type, got)
      if (type === 'stream') continue
      for (const delivery of got) link.settle([delivery], 'rejected')
      check('  as dead letters', await letters.take(count))
    }
    await sendAll(await queue('from'))
    const uri = `amqp:///${vhost}`
    const ends = { 'src-queue': 'from', 'dest-queue': 'dead', 'src-protocol': 'local', 'dest-protocol': 'local' }
    await api('PUT', `parameters/shovel/${vhost}/s`, { value: { 'src-uri': uri, 'dest-uri': uri, ...ends } })
    check('through a local shovel', await letters.take(count))
    await api('DELETE', `parameters/shovel/${vhost}/s`)
  },

  async 'what a crash keeps'({ peer, connect, queue, crash, log, messages }) {
    const address = await queue('q', 'quorum')
    const sender = await peer.sender(address)
    for (const message of ['returned', BARE.typed]) await sender.send(message)
    const link = await peer.receiver(address)
    link.settle(await link.take(), 'modified', { failed: true, annotations: { 'x-opt-why': 'busy' } })
    await link.detach()
    await sender.send('last')
    await crash()
    const [returned, typed] = await (await (await connect()).receiver(address)).take(2)
    messages('modified', [returned])
    log(`intact: ${isIntact(typed, 'typed')}`)
  },
}
