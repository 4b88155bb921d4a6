// Both address formats, dynamic nodes and direct reply-to.
import { until } from '../../../../support/queues/amqp1/peer.mjs'
import { fieldsOf, make, sectionsOf, show } from '../../../../support/queues/amqp1/values.mjs'

const VOLATILE = { dynamic: true, expiry: 'link-detach', capabilities: ['rabbitmq:volatile-queue'] }

async function topology({ ch, queue, channel }) {
  for (const name of ['q', 'a b/ü']) await queue(name)
  await ch.assertExchange('x', 'direct')
  await ch.assertExchange('inner', 'direct', { internal: true })
  for (const key of ['k', '', 'a/b']) await ch.bindQueue('q', 'x', key)
  await ch.bindQueue('q', 'amq.topic', 'k')
  await (await channel()).assertQueue('locked', { exclusive: true, durable: false })
}

async function describe({ api, vhost }, name) {
  const found = await api('GET', `queues/${vhost}/${encodeURIComponent(name)}`)
  return found
    ? `queue(${['durable', 'exclusive', 'auto_delete'].filter((flag) => found[flag]).join(' ')})`
    : 'no queue'
}

const ADDRESSES = `/queues/q /queues/a%20b%2F%C3%BC /queues/missing /queues/locked /queues/ /queues/q/more /queues/%zz
  /exchanges/x/k /exchanges/x /exchanges/x/ /exchanges/x/a%2Fb /exchanges/x/a/b /exchanges/x/other /exchanges/missing/k
  /exchanges/inner /exchanges/amq.default/q /exchanges//q /exchanges/`.split(/\s+/)

export default {
  async 'target addresses'(tools) {
    await topology(tools)
    for (const address of ADDRESSES) {
      const peer = await tools.connect()
      tools.log(`${address}: ${await (await peer.sender(address)).send('x')}`)
    }
  },

  async 'source addresses'(tools) {
    await topology(tools)
    for (const address of [...ADDRESSES.slice(0, 9), null]) {
      const peer = await tools.connect()
      tools.log(`${address}: ${(await peer.receiver(address)).refusal ?? 'attached'}`)
    }
  },

  async 'without a target address, each message has its own'(tools) {
    await topology(tools)
    for (const to of [...ADDRESSES, 'q', '/queue/q', null]) {
      const link = await (await tools.connect()).sender(null)
      tools.log(`${to}: ${await link.send({ properties: { to }, data: 'x' })}`)
    }
    const link = await tools.peer.sender(null)
    await link.send({ properties: { to: '/exchanges/missing' }, data: 'x' }, { settled: true })
    tools.log(`settled, to a missing exchange: ${await link.ended()}`)
  },

  async 'what an attach echoes'({ peer, queue, log }) {
    const address = await queue('q')
    const terminus = { address, durable: 1, expiry: 'never', capabilities: ['queue'] }
    for (const sendMode of [0, 1, 2])
      for (const link of [await peer.sender(terminus, { sendMode }), await peer.receiver(terminus, { sendMode })]) {
        const { sendMode: mode, maxMessage } = link.reply
        log(`mode ${sendMode}: mode ${mode ?? 2}, max-message-size ${maxMessage}, ${show(link.terminus.composite)}`)
      }
  },

  async 'old target addresses'(tools) {
    const { peer, log } = tools
    await topology(tools)
    const ROWS = `q /queue/q /amq/queue/q /amq/queue/missing /queue:q /exchange/x/k /exchange/x:k /exchange/x:other
      /exchange/x/k:other /exchange/x /exchange/missing/k /topic/k /topic/other /other/q`
    for (const [address, subject] of ROWS.split(/\s+/).map((row) => row.split(':'))) {
      const outcome = await (await peer.sender(address)).send({ properties: { subject }, data: 'x' })
      log(`${address}${subject ? ` with the subject ${subject}` : ''}: ${outcome}`)
    }
    for (const [address, durable, name] of [
      ['bare', 0, 'bare'],
      ['/queue/one', 1, 'one'],
      ['/queue/two', 2, 'two'],
      ['/queue/a%20b', 0, 'a%20b'],
    ]) {
      const link = await peer.sender({ address, durable })
      log(`${address}, durable ${durable}: ${link.refusal ?? (await describe(tools, name))}`)
    }
  },

  async 'old source addresses'(tools) {
    const { peer, ch, api, vhost, log, bodies } = tools
    await topology(tools)
    for (const address of 'q new /queue/newer /amq/queue/q /amq/queue/missing /exchange/x /exchange/missing/k'.split(
      ' ',
    ))
      log(`${address}: ${(await peer.receiver(address)).refusal ?? 'attached'}`)
    log(`new: ${await describe(tools, 'new')}`)
    for (const [address, exchange, key] of [
      ['/exchange/x/own', 'x', 'own'],
      ['/topic/own.*', 'amq.topic', 'own.1'],
    ]) {
      const link = await peer.receiver(address)
      ch.publish(exchange, key, Buffer.from('hello'))
      bodies(link.terminus.address, await link.take())
      const bindings = await api('GET', `exchanges/${vhost}/${exchange}/bindings/source`)
      const { destination } = bindings.find(({ routing_key }) => routing_key.startsWith('own'))
      log(`${destination}: ${await describe(tools, destination)}`)
    }
  },

  async 'a dynamic terminus is a temporary queue'(tools) {
    const { peer, connect, fill, log, bodies } = tools
    const terminus = { dynamic: true, expiry: 'link-detach', capabilities: ['temporary-queue'] }
    for (const role of ['receiver', 'sender']) {
      const link = await peer[role](terminus)
      const { address, composite } = link.terminus
      const name = decodeURIComponent(address.replace('/queues/', ''))
      log(`${show(composite)}: ${await describe(tools, name)}`)
      await fill(await connect(), address, 'hello')
      bodies('got', await (role === 'receiver' ? link : await peer.receiver(address)).take())
      await link.detach()
      await until('the queue is deleted', async () => (await describe(tools, name)) === 'no queue')
      log(`without the capability: ${(await peer[role]({ dynamic: true })).refusal}`)
    }
  },

  async 'deleting a queue detaches its links'({ peer, ch, queue, log }) {
    for (const type of ['classic', 'quorum']) {
      const address = await queue(type, type)
      const sender = await peer.sender(address)
      const receiver = await peer.receiver(address)
      await sender.send('x')
      await receiver.take()
      await ch.deleteQueue(type)
      log(`${type}: receiver ${await receiver.ended()}, sender ${await sender.ended()}`)
    }
  },

  async 'direct reply-to'({ peer, connect, manager, log, messages }) {
    const replies = await peer.receiver(VOLATILE, { sendMode: 1 })
    const { address, composite } = replies.terminus
    log(show(composite))
    await replies.ask(5, { echo: true })
    const server = await connect()
    const ask = await manager(server)
    log(`GET: ${(await ask('GET', address)).text}`)
    log(`by a link: ${await (await server.sender(address)).send('1')}`)
    const anonymous = await server.sender(null)
    log(`by its to: ${await anonymous.send({ properties: { to: address }, data: '2' })}`)
    const got = messages('reply', await replies.take(2, 0))
    log(`settled: ${got[0].settled}`)
    await replies.detach()
    log(`GET after the detach: ${(await ask('GET', address)).status}`)
    log(`unsettled: ${(await peer.receiver(VOLATILE)).refusal}`)
    const lasting = make('source', { ...VOLATILE, expiry: null })
    log(`another expiry policy: ${(await peer.receiver(null, { sendMode: 1, source: lasting })).refusal}`)
  },

  async 'direct reply-to, to and from 0-9-1'({ peer, ch, queue, fill, log, bodies }) {
    const address = await queue('requests')
    const replies = await peer.receiver(VOLATILE, { sendMode: 1 })
    await replies.ask(1, { echo: true })
    await fill(peer, address, 'ping', { properties: { replyTo: replies.terminus.address } })
    const { replyTo } = (await ch.get('requests', { noAck: true })).properties
    ch.sendToQueue(replyTo, Buffer.from('pong'))
    bodies(`through ${replyTo}`, await replies.take(1, 0))

    let reply
    await ch.consume('amq.rabbitmq.reply-to', (message) => (reply = message), { noAck: true })
    ch.sendToQueue('requests', Buffer.from('ping'), { replyTo: 'amq.rabbitmq.reply-to' })
    const [{ bytes }] = await (await peer.receiver(address)).take()
    const back = fieldsOf(sectionsOf(bytes).find(({ name }) => name === 'properties').typed).replyTo
    await fill(peer, back, 'pong')
    log(`through ${back}: ${(await until('the reply', () => reply)).content}`)
  },
}
