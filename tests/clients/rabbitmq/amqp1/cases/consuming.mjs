// A receiver's credit and outcomes, on classic and on quorum queues.
import { until } from '../../../../support/queues/amqp1/peer.mjs'
import { int, long } from '../../../../support/queues/amqp1/values.mjs'

const TO_DEAD = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
const shownFlow = ({ count, credit, available, drain }, { reply }) =>
  `flow(count ${(count - reply.initialCount) >>> 0}, credit ${credit}, available ${available}, drain ${Boolean(drain)})`

const casesOf = (type) => ({
  async [`credit, echo and drain on a ${type} queue`]({ peer, queue, fill, log, bodies }) {
    const address = await queue('q', type)
    await fill(peer, address, 'a b c d e')
    const link = await peer.receiver(address)
    async function ask(label, credit, fields) {
      const flow = await link.ask(credit, fields)
      log(`${label}: ${shownFlow(flow, link)}`)
      bodies('  before it', link.deliveries.splice(0))
    }
    await ask('echo', 0, { echo: true })
    link.settle(bodies('credit 2', await link.take(2)))
    await ask('settling returns no credit', 0, { echo: true })
    await ask('a flow from before those two', 2, { echo: true, count: link.reply.initialCount })
    await ask('drain 1', 1, { drain: true })
    await ask('drain 5', 5, { drain: true })
    await ask('drain 5 of nothing', 5, { drain: true })
    await ask('credit 3', 3, { echo: true })
    await ask('taken back', 0, { echo: true })
    await fill(peer, address, 'f')
    await ask('paused', 0, { echo: true })
    bodies('resumed', await link.take())
  },

  async [`outcomes on a ${type} queue`]({ peer, queue, fill, log, bodies, messages }) {
    const address = await queue('q', type, TO_DEAD)
    const dead = await queue('dead')
    const link = await peer.receiver(address)
    const letters = await peer.receiver(dead, { sendMode: 1 })
    await fill(peer, address, 'a', { annotations: { 'x-opt-kept': 'old', 'x-opt-why': 'old' } })
    let got = messages('first', await link.take())
    for (const [outcome, fields] of [
      ['released'],
      ['modified', {}],
      ['modified', { failed: true }],
      ['modified', { failed: true, annotations: { 'x-opt-why': 'busy', 'x-opt-tries': long(2) } }],
      ['released'],
    ]) {
      link.settle(got, outcome, fields)
      got = messages(`${outcome}(${Object.keys(fields ?? {})})`, await link.take())
    }
    link.settle(got, 'rejected')
    messages('rejected', await letters.take())
    for (const failed of [false, true]) {
      await fill(peer, address, 'b')
      link.settle(await link.take(), 'modified', {
        failed,
        undeliverableHere: true,
        annotations: { 'x-opt-why': 'bad' },
      })
      messages(`undeliverable, failed ${failed}`, await letters.take())
    }
    await fill(peer, address, 'c')
    link.settle(await link.take())
    log(await link.detach())
    bodies('after accepted', await (await peer.receiver(address)).drain())
  },

  async [`what returns to a ${type} queue`]({ peer, connect, ch, queue, fill, log, messages }) {
    const address = await queue('q', type)
    await fill(peer, address, 'a')
    for (const [name, leave] of Object.entries({
      'a detach': (link) => link.detach(),
      'an end': (link) => link.session.end(),
      'a close': (link) => link.session.peer.close(),
      'a lost connection': (link) => link.session.peer.socket.destroy(),
      nothing: (link) => link.detach(),
    })) {
      const link = await (await connect()).receiver(address)
      messages(`before ${name}`, await link.take(), ['header'])
      await leave(link)
    }
    const { fields, properties } = await until('the message', () => ch.get('q'))
    log(`over 0-9-1: redelivered ${fields.redelivered}, ${JSON.stringify(properties.headers)}`)
    ch.nackAll()
    messages('after its nack', await (await peer.receiver(address)).take(), ['header'])
  },
})

export default {
  ...casesOf('classic'),
  ...casesOf('quorum'),

  async 'the delivery limit counts each return'({ peer, queue, fill, messages }) {
    const address = await queue('q', 'quorum', { ...TO_DEAD, 'x-delivery-limit': 2 })
    const dead = await queue('dead')
    await fill(peer, address, 'a')
    const link = await peer.receiver(address)
    for (let count = 0; count < 3; count++)
      link.settle(messages('delivered', await link.take(), ['header']), 'released')
    messages('dead', await (await peer.receiver(dead)).take())
  },

  async 'dead letters that expire, overflow and die again'({ peer, ch, queue, fill, log, messages }) {
    const dead = await queue('dead', 'classic', { ...TO_DEAD, 'x-dead-letter-routing-key': 'last' })
    await queue('last')
    const link = await peer.receiver(dead)
    await fill(peer, await queue('brief', 'classic', TO_DEAD), 'expired', { header: { ttl: 1 } })
    link.settle(messages('dead', await link.take()), 'rejected')
    messages('again', await (await peer.receiver('/queues/last')).take())
    await fill(peer, await queue('short', 'classic', { ...TO_DEAD, 'x-max-length': 0 }), 'overflow')
    const { headers } = (await until('the dead letter', () => ch.get('dead'))).properties
    log(`over 0-9-1: ${Object.keys(headers).sort()} ${Object.keys(headers['x-death'][0]).sort()}`)
  },

  async 'annotations stay in the queue where they were modified'({ peer, ch, queue, fill, messages }) {
    for (const name of ['a', 'b']) await ch.bindQueue((await queue(name, 'quorum')).slice(8), 'amq.fanout', '')
    await fill(peer, '/exchanges/amq.fanout', 'x')
    const link = await peer.receiver('/queues/a')
    link.settle(await link.take(), 'modified', { annotations: { 'x-opt-seen': true } })
    messages('a', await link.take())
    messages('b', await (await peer.receiver('/queues/b')).take())
  },

  async 'one disposition settles across links, and a settled link needs none'({ peer, queue, fill, log, bodies }) {
    const addresses = [await queue('a'), await queue('b')]
    for (const address of addresses) await fill(peer, address, '1 2 3')
    const one = await peer.receiver(addresses[0])
    const two = await peer.receiver(addresses[1])
    one.settle([...(await one.take(2)), ...(await two.take(1))])
    await one.session.end()
    for (const address of addresses) {
      const link = await peer.receiver(address, { sendMode: 1 })
      log(`settled: ${bodies(address, await link.drain())[0].settled}`)
      await link.detach()
      bodies('left', await (await peer.receiver(address)).drain())
    }
  },

  async "a session's window holds transfers back"({ peer, connect, queue, fill, log, bodies }) {
    const address = await queue('q')
    await fill(peer, address, 'a b c d e')
    const slow = await connect()
    const session = await slow.begin({ inWindow: 2 })
    const link = await slow.receiver(address)
    bodies('window 2', await link.take(2, 5))
    await fill(peer, address, 'f')
    log(`transfers: ${session.transfers}`)
    session.write('flow', { ...session.state(), inWindow: 100 })
    bodies('window 100', await link.take(3, 0))
  },

  async 'consumer priority, and a single active consumer'({ peer, queue, fill, bodies }) {
    const address = await queue('q')
    const low = await peer.receiver(address)
    const high = await peer.receiver(address, { properties: { 'rabbitmq:priority': int(5) } })
    for (const link of [low, high]) await link.ask(2, { echo: true })
    await fill(peer, address, 'a b c')
    bodies('high', await high.take(2, 0))
    bodies('low', await low.take(1, 0))

    const single = await queue('single', 'classic', { 'x-single-active-consumer': true })
    const active = await peer.receiver(single)
    const waiting = await peer.receiver(single)
    waiting.flow(5)
    await fill(peer, single, 'a b')
    active.settle(bodies('active', await active.take()))
    await active.detach()
    bodies('its successor', await waiting.take(1, 0))
  },
}
