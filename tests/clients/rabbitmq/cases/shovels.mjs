// Dynamic shovels within one server.
import { untilWith } from '../../../support/pages/until.js'

const until = untilWith({ timeoutMs: 25_000, pauseMs: 20 })

/** Defines the shovel `s`. Both ends are in the case's virtual host, unless `value` has other URIs. */
function put({ api, vhost }, value) {
  const uri = `amqp:///${vhost}`
  return api('PUT', `parameters/shovel/${vhost}/s`, { value: { 'src-uri': uri, 'dest-uri': uri, ...value } })
}

/** Defines the shovel, and returns its status once it runs. */
async function start(context, value) {
  const { api, vhost } = context
  context.log(`${(await put(context, value)).status}`)
  return until('the shovel runs', async () =>
    (await api('GET', `shovels/${vhost}`)).body.find(({ state }) => state === 'running'),
  )
}

const isDeleted = ({ api, vhost }) =>
  until('the shovel is deleted', async () => (await api('GET', `parameters/shovel/${vhost}/s`)).status === 404)

export default {
  async 'a shovel moves messages between queues, in each ack mode'(context) {
    const { ch, api, vhost, log } = context
    for (const mode of ['on-confirm', 'on-publish', 'no-ack']) {
      const status = await start(context, { 'src-queue': 'a', 'dest-queue': 'b', 'ack-mode': mode })
      log(
        ['name', 'vhost', 'type', 'src_uri', 'src_protocol', 'src_queue', 'dest_queue']
          .map((key) => status[key])
          .join(),
      )
      ch.fill('a', '12', { deliveryMode: 2, headers: { kept: 1 } })
      await ch.has('b', 2)
      await ch.drain('b', true)
      log(`${(await api('DELETE', `parameters/shovel/${vhost}/s`)).status}`)
      await ch.has('a', 0, 0)
    }
  },
  async 'a shovel between exchanges of two virtual hosts sets properties and headers'(context) {
    const { ch, api, connect, vhost } = context
    await api('PUT', 'vhosts/shovelled')
    const other = await (await connect({ vhost: 'shovelled' })).channel()
    await other.queue('q')
    await other.bind('q', 'amq.topic', '#')
    await start(context, {
      'src-exchange': 'amq.topic',
      'src-exchange-key': 'a.*',
      'dest-uri': ['amqp://guest:guest@/shovelled'],
      'dest-add-forward-headers': true,
      'dest-publish-properties': { delivery_mode: 2, app_id: 'set' },
    })
    for (const key of ['b.a', 'a.b']) ch.publish('amq.topic', key, key, { appId: 'own', type: 'kept' })
    await other.has('q', 1)
    other.log = (line) => context.log(line.replace(/shovelled-by=S:[^ }]+/, 'shovelled-by=…'))
    await other.drain('q', true)
    await api('DELETE', `parameters/shovel/${vhost}/s`)
    await api('DELETE', 'vhosts/shovelled')
  },
  async 'a shovel deletes itself after a number of messages, or those of its queue'(context) {
    const { ch } = context
    for (const queue of 'ab') await ch.queue(queue)
    await ch.bind('b', 'amq.direct', 'k')
    ch.fill('a', '12345')
    await ch.has('a', 5)
    for (const [after, left] of [
      [2, 3],
      ['queue-length', 0],
      ['queue-length', 0],
    ]) {
      await put(context, {
        'src-queue': 'a',
        'dest-exchange': 'amq.direct',
        'dest-exchange-key': 'k',
        'src-delete-after': after,
      })
      await isDeleted(context)
      await ch.has('a', left, 0)
      await ch.drain('b')
    }
  },
  async 'a shovel keeps what its destination rejects'(context) {
    const { ch } = context
    const full = { 'x-max-length': 1, 'x-overflow': 'reject-publish' }
    await start(context, { 'src-queue': 'a', 'dest-queue': 'b', 'dest-queue-args': full, 'src-prefetch-count': 1 })
    ch.fill('a', '123')
    for (const left of [1, 0, 0]) {
      await ch.has('b', 1)
      await ch.has('a', left)
      context.log(`${(await ch.do('BasicGet', { queue: 'b', noAck: true })).body}`)
    }
  },
  async 'wrong shovels are refused'(context) {
    const queue = { 'src-queue': 'a' }
    for (const value of [
      {},
      { ...queue, 'src-exchange': 'x' },
      { ...queue, 'dest-queue': 'b', 'dest-exchange': 'x' },
      { ...queue, 'dest-uri': undefined },
      { ...queue, 'dest-uri': 'amqp:///missing' },
      { ...queue, 'ack-mode': 'no-ack', 'src-delete-after': 1 },
      { ...queue, 'src-delete-after': 'soon' },
      { ...queue, 'src-prefetch-count': 'many' },
      { ...queue, 'dest-add-forward-headers': 1 },
    ]) {
      const { status, body } = await put(context, value)
      context.log(`${status} ${body.reason}`)
    }
    for (const value of [
      { 'src-uri': 'ftp://' },
      { 'ack-mode': 'late' },
      { unknown: 1 },
      { 'publish-properties': { a: 1 } },
    ])
      context.log(`${(await put(context, { ...queue, ...value })).status}`)
  },
}
