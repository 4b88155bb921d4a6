// Connections, destinations, credit, outcomes, selectors, browsing, subscriptions and schedules.
import { AMQP_HEADER, ending } from '../../../../support/queues/amqp1/peer.mjs'
import { described, int, long, make, show, types } from '../../../../support/queues/amqp1/values.mjs'

const selector = (text) => ({ 'jms-selector': described(0x468c00000004, text) })
const NO_LOCAL = { 'no-local': described(0x468c00000003, 'NoLocalFilter{}') }
const DURABLE = { durable: 2, expiry: 'never', capabilities: ['topic'] }

export default {
  async 'what a connection offers'({ peer, dial, log }) {
    const bare = dial()
    bare.socket.write(AMQP_HEADER)
    log(`without SASL: AMQP ${(await bare.next('protocol')).version}`)
    log(`${show(peer.mechanisms.composite)}, PLAIN: ${ending(await dial().logIn('admin:admin'))}`)
    const { maxFrame, channelMax, idle, typed } = peer.opened
    log(show(make('open', { offered: types.unwrap(typed.offered) })))
    log(`limits: «max-frame-size ${maxFrame}, channel-max ${channelMax}, idle-time-out ${idle}»`)
    const properties = types.unwrap(typed.properties)
    log(['product', 'queue-prefix', 'topic-prefix'].map((name) => properties[name]).join(' '))
  },

  async 'the container id is the client id'({ connect, log }) {
    const first = await connect({ container: 'taken' })
    const second = await connect({ container: 'taken' })
    log(`failed: ${types.unwrap(second.opened.typed.properties)['amqp:connection-establishment-failed']}`)
    log(ending(await second.next('close')))
    await first.close()
    log(`after the first has closed: ${(await (await connect({ container: 'taken' })).begin()).begun.kind}`)
  },

  async 'prefixes choose the kind of destination'({ peer, fill, log, bodies }) {
    const topic = await peer.receiver('topic://kinds')
    const wildcard = await peer.receiver('topic://kinds.>')
    for (const address of ['kinds', 'queue://kinds', 'topic://kinds', 'topic://kinds.a'])
      await fill(peer, address, address)
    await fill(peer, { address: 'kinds', capabilities: ['topic'] }, 'capability')
    const anonymous = await peer.sender(null)
    for (const to of ['kinds', 'queue://kinds', 'topic://kinds'])
      log(`to ${to}: ${await anonymous.send({ header: { durable: true }, properties: { to }, data: `to:${to}` })}`)
    log(`without to: ${await anonymous.send('x')}`)
    bodies('queue', await (await peer.receiver('kinds')).take(5))
    bodies('topic', await topic.take(2))
    bodies('wildcard', await wildcard.take(3))
  },

  async 'credit and drain'({ peer, fill, log, bodies }) {
    await fill(peer, 'credit', 'a b c d e')
    const link = await peer.receiver('credit')
    link.settle(bodies('credit 2', await link.take(2)))
    link.settle(bodies('credit 3', await link.take(3)))
    const { count, credit } = await link.ask(5, { drain: true })
    log(`drain 5 of nothing: count ${count - link.reply.initialCount}, credit ${credit}`)
    await fill(peer, 'credit', 'f')
    bodies('drain', await link.drain())
    await fill(peer, 'presettled', 'a')
    const settled = await peer.receiver('presettled', { sendMode: 1 })
    log(`a settled link: ${(await settled.take())[0].settled}`)
  },

  async outcomes({ peer, fill, log, bodies, messages }) {
    await fill(peer, 'outcomes', 'a')
    const link = await peer.receiver('outcomes')
    let got = messages('first', await link.take(), ['header'])
    for (const [outcome, fields] of [['released'], ['modified', {}], ['modified', { failed: true }], ['released']]) {
      link.settle(got, outcome, fields)
      got = messages(`${outcome}(${Object.keys(fields ?? {})})`, await link.take(), ['header'])
    }
    link.settle(got, 'rejected')
    const letters = await peer.receiver('ActiveMQ.DLQ')
    letters.settle(bodies('rejected', await letters.take()))
    await fill(peer, 'outcomes', 'b')
    link.settle(await link.take(), 'modified', { failed: true, undeliverableHere: true })
    letters.settle(bodies('undeliverable', await letters.take()))
    log(await letters.detach())
  },

  async 'what returns to a queue'({ peer, connect, fill, messages }) {
    await fill(peer, 'returns', 'a')
    for (const [name, leave] of Object.entries({
      'a detach': (link) => link.detach(),
      'a close': (link) => link.session.peer.close(),
      'a lost connection': (link) => link.session.peer.socket.destroy(),
      nothing: () => {},
    })) {
      const link = await (await connect()).receiver('returns')
      messages(`before ${name}`, await link.take(), ['header'])
      await leave(link)
    }
  },

  async 'selectors and no-local'({ peer, connect, fill, log, bodies }) {
    await fill(peer, 'selected', 'cheap', { application: { price: int(5) } })
    await fill(peer, 'selected', 'dear', { application: { price: long(500) } })
    await fill(peer, 'selected', 'typed', { properties: { subject: 'order' } })
    await fill(peer, 'selected', 'urgent', { header: { durable: true, priority: 9 } })
    for (const filter of [
      selector('price > 100'),
      selector("JMSType = 'order'"),
      selector('JMSPriority = 9'),
      { own: described('apache.org:selector-filter:string', 'price < 9') },
    ]) {
      const link = await peer.receiver({ address: 'selected', filter })
      link.settle(bodies(show(link.terminus.typed.filter), await link.take()))
    }
    log(`a wrong one: ${(await peer.receiver({ address: 'selected', filter: selector('price >') })).refusal}`)
    const unknown = await peer.receiver({ address: 'selected', filter: { other: described('other', 'x') } })
    log(`an unknown filter is echoed: ${Boolean(unknown.terminus.filter?.length)}`)

    const link = await peer.receiver({ address: 'topic://local', filter: NO_LOCAL })
    await fill(peer, 'topic://local', 'own')
    await fill(await connect(), 'topic://local', 'foreign')
    bodies('no-local', await link.take())
  },

  async browsing({ peer, fill, log, bodies }) {
    await fill(peer, 'browsed', 'a b c')
    const browser = await peer.receiver({ address: 'browsed', distribution: 'copy' }, { sendMode: 1 })
    log(`mode: ${browser.terminus.distribution}`)
    bodies('browsed', await browser.take(3))
    bodies('then', await browser.drain())
    await browser.detach()
    bodies('consumed', await (await peer.receiver('browsed')).take(3))
  },

  async 'durable subscriptions'({ connect, crash, fill, log, bodies }) {
    const subscriber = () => connect({ container: 'subscriber' })
    const source = { address: 'topic://news', ...DURABLE, filter: selector('skip IS NULL') }
    let peer = await subscriber()
    let link = await peer.receiver(source, { name: 'mine' })
    log(`detach: ${await link.detach(false)}`)
    await fill(peer, 'topic://news', 'skipped', { application: { skip: true } })
    await fill(peer, 'topic://news', 'a b')
    await crash()
    peer = await subscriber()
    link = await peer.receiver(source, { name: 'mine' })
    link.settle(bodies('after a crash', await link.take(2)))
    await link.detach(false)
    await peer.close()

    peer = await subscriber()
    const lookUp = () => peer.receiver(null, { name: 'mine', source: null })
    link = await lookUp()
    log(`looked up: ${show(link.terminus.composite)}`)
    log(`closing detach: ${await link.detach()}`)
    log(`looked up again: ${(await lookUp()).refusal}`)
  },

  async 'temporary destinations'({ peer, connect, fill, log, bodies }) {
    const other = await connect()
    for (const kind of ['temporary-queue', 'temporary-topic']) {
      const owner = await peer.sender({ dynamic: true, expiry: 'link-detach', capabilities: [kind] })
      const { address, dynamic } = owner.terminus
      log(`${kind}: ${address.replace(/(?<=\/\/).*/, '*')}, dynamic ${dynamic}`)
      const link = await peer.receiver(address)
      await fill(other, address, 'reply')
      link.settle(bodies('got', await link.take()))
      log(`another connection receives: ${(await other.receiver(address)).refusal ?? 'attached'}`)
      await link.detach()
      await owner.detach()
      log(`after its link: ${await (await other.sender(address)).send({ header: { durable: true }, data: 'x' })}`)
    }
    const link = await peer.receiver({ dynamic: true, expiry: 'link-detach' })
    await fill(other, link.terminus.address, 'reply')
    bodies(`a dynamic source ${link.terminus.address.replace(/(?<=\/\/).*/, '*')}`, await link.take())
  },

  async 'schedules and expiry'({ peer, fill, log, bodies }) {
    const link = await peer.receiver('scheduled')
    const due = Date.now() + 400
    await fill(peer, 'scheduled', 'never', { annotations: { 'x-opt-delivery-time': long(due + 3_600_000) } })
    await fill(peer, 'scheduled', 'time', { annotations: { 'x-opt-delivery-time': long(due) } })
    bodies('due', await link.take())
    log(`not early: ${Date.now() >= due - 50}`)
    await fill(peer, 'scheduled', 'delay', { annotations: { 'x-opt-delivery-delay': long(10) } })
    bodies('due', await link.take())
    await fill(peer, 'expiring', 'expired', { header: {}, properties: { expiresAt: 1000 } })
    await fill(peer, 'expiring', 'fresh', { header: { ttl: 600_000 } })
    bodies('not expired', await (await peer.receiver('expiring')).take())
  },

  async 'a group stays with its consumer'({ peer, fill, bodies }) {
    const first = await peer.receiver('groups')
    await fill(peer, 'groups', 'a1', { properties: { groupId: 'a' } })
    first.settle(bodies('first', await first.take()))
    const second = await peer.receiver('groups')
    second.flow(5)
    await fill(peer, 'groups', 'a2', { properties: { groupId: 'a' } })
    await fill(peer, 'groups', 'free')
    bodies('second', await second.take(1, 0))
    bodies('first', await first.take())
  },
}
