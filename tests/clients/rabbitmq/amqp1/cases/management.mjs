// Management over a pair of links. Clients cast the answers' values, so their types show.
import { anyRefusal } from '../../../amqp1/program.mjs'
import { UUID, long, showMessage, ulong, uuid } from '../../../../support/queues/amqp1/values.mjs'

/** Makes each request, and logs it with its answer. */
async function table({ peer, manager, log }, rows) {
  const ask = (peer.ask ??= await manager(peer))
  for (const [request, body] of rows) {
    const { text } = await ask(...request.split(' '), body)
    log(`${request}${body ? ` ${JSON.stringify(body)}` : ''}: ${text}`)
  }
}

const typed = (type, more = {}) => ({ arguments: { 'x-queue-type': type, ...more } })
const binding = (more = {}) => ({ source: 'x', binding_key: 'k', arguments: {}, ...more })

export default {
  async 'a management answer names its request'({ peer, manager, log }) {
    const ask = await manager(peer)
    for (const id of ['text', ulong(7), uuid(UUID), Buffer.from('bytes')])
      log(showMessage((await ask('DELETE', '/exchanges/x', null, id)).bytes))
    await peer.begin()
    log(`not paired: ${(await peer.sender('/management', { sendMode: 1 })).refusal}`)
  },

  async 'queues are managed'(tools) {
    await table(tools, [
      ['PUT /queues/q', {}],
      ['PUT /queues/q', { durable: true }],
      ['PUT /queues/q', { auto_delete: true }],
      ['PUT /queues/q', { arguments: { 'x-max-length': long(5) } }],
      ['PUT /queues/a%20b%2F', { durable: false, exclusive: true, auto_delete: true }],
      ['PUT /queues/quorum', typed('quorum', { 'x-max-length': long(5), 'x-single-active-consumer': true })],
      ['PUT /queues/stream', typed('stream', { 'x-max-age': '1h' })],
      ['PUT /queues/bad', typed('other')],
      ['PUT /queues/bad', { arguments: { 'x-message-ttl': long(-1) } }],
      ['PUT /queues/bad', typed('quorum', { 'x-max-priority': long(5) })],
      ['PUT /queues/bad', { ...typed('quorum'), exclusive: true }],
      ['PUT /queues/amq.mine', {}],
      ['PUT /queues/', { exclusive: true }],
      ['GET /queues/missing'],
      ['DELETE /queues/missing'],
      ['DELETE /queues/missing/messages'],
      ['DELETE /queues/stream/messages'],
    ])
    await tools.fill(tools.peer, '/queues/q', 'a b c')
    await (await tools.peer.receiver('/queues/q')).take()
    await table(tools, [['GET /queues/q'], ['DELETE /queues/q/messages']])
    await tools.fill(tools.peer, '/queues/q', 'd')
    await table(tools, [['DELETE /queues/q']])
    const locked = '/queues/a%20b%2F'
    const rows = [[`GET ${locked}`], [`PUT ${locked}`, {}], [`DELETE ${locked}/messages`], [`DELETE ${locked}`]]
    tools.log('from another connection:')
    await table({ ...tools, peer: await tools.connect() }, rows)
  },

  'exchanges are managed': (tools) =>
    table(tools, [
      ['PUT /exchanges/x', { type: 'topic' }],
      ['PUT /exchanges/x', { type: 'topic', durable: true, auto_delete: false, internal: false, arguments: {} }],
      ['PUT /exchanges/x', { type: 'direct' }],
      ['PUT /exchanges/x', { type: 'topic', arguments: { 'alternate-exchange': 'y' } }],
      ['PUT /exchanges/plain', {}],
      ['PUT /exchanges/plain', { type: 'direct' }],
      ['PUT /exchanges/y', { type: 'other' }],
      ['PUT /exchanges/amq.mine', { type: 'direct' }],
      ['PUT /exchanges/amq.direct', { type: 'direct' }],
      ['PUT /exchanges/', { type: 'direct' }],
      ['DELETE /exchanges/amq.direct'],
      ['DELETE /exchanges/x'],
      ['DELETE /exchanges/x'],
    ]),

  async 'bindings are managed'(tools) {
    const { peer, ch, queue, log } = tools
    await queue('q')
    for (const name of ['x', 'y']) await ch.assertExchange(name, 'direct')
    const list = 'GET /bindings?src=x&dstq=q&key=k'
    await table(tools, [
      ['POST /bindings', binding({ destination_queue: 'q' })],
      ['POST /bindings', binding({ destination_queue: 'q' })],
      ['POST /bindings', binding({ destination_exchange: 'y', binding_key: 'a b;c' })],
      ['POST /bindings', binding({ destination_queue: 'missing' })],
      ['POST /bindings', binding({ destination_queue: 'q', source: 'missing' })],
      ['POST /bindings', binding({ destination_queue: 'q', source: '' })],
      [list],
      ['GET /bindings?src=x&dste=y&key=a+b%3Bc'],
      ['GET /bindings?src=missing&dstq=q&key=k'],
      ['DELETE /bindings/src=x;dste=y;key=a%20b%3Bc;args='],
      ['GET /bindings?src=x&dste=y&key=a%20b%3Bc'],
      ['DELETE /bindings/src=x;dstq=q;key=k;args='],
      ['DELETE /bindings/src=x;dstq=q;key=k;args='],
      ['POST /bindings', binding({ destination_queue: 'q', arguments: { n: long(1) } })],
    ])
    const { text, body } = await peer.ask(...list.split(' '))
    log(text.replace(/args=[^"]+/, 'args=HASH'))
    log(`DELETE its location: ${(await peer.ask('DELETE', body[0].location)).text}`)
    await table(tools, [[list]])
  },

  async 'a wrong management request'({ connect, manager, log }) {
    for (const [method, path, body] of [
      ['GET', '/other'],
      ['GET', '/exchanges/amq.direct'],
      ['PUT', '/queues/q', 'no map'],
      ['POST', '/bindings', {}],
      ['DELETE', '/bindings/nonsense'],
    ]) {
      const ask = await manager(await connect())
      log(`${method} ${path}: ${anyRefusal(await ask(method, path, body).then(({ text }) => text, String))}`)
    }
  },
}
