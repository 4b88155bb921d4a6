// The management API. RabbitMQ's counts lag, so a case waits for them.
import { createHash } from 'node:crypto'
import { until } from '../../../support/node.mjs'

const pick = (object, names) => JSON.stringify(names.split(' ').map((name) => object[name]))

export default {
  async statuses({ api, vhost: v, log }) {
    const all = { configure: '.*', write: '.*', read: '.*' }
    const policy = { pattern: '^q', definition: { 'max-length': 5 } }
    for (const [method, path, body] of [
      ...['PUT', 'PUT', 'GET', 'DELETE', 'DELETE', 'GET'].map((method) => [method, 'vhosts/other']),
      ['PUT', `permissions/${v}/guest`, all],
      ['PUT', `permissions/${v}/nobody`, all],
      ['PUT', `permissions/missing/guest`, all],
      ['PUT', `queues/${v}/q`, { durable: true }],
      ['PUT', `queues/${v}/q`, { durable: true }],
      ['PUT', `queues/${v}/q`, { durable: false }],
      ['PUT', `exchanges/${v}/x`, { type: 'topic' }],
      ['PUT', `exchanges/${v}/y`, { type: 'other' }],
      ['POST', `bindings/${v}/e/x/q/q`, { routing_key: 'k' }],
      ['DELETE', `bindings/${v}/e/x/q/q/k`],
      ['PUT', `policies/${v}/p`, policy],
      ['PUT', `policies/${v}/p`, policy],
      ['PUT', `policies/${v}/p`, { ...policy, definition: { other: 1 } }],
      ['PUT', `policies/${v}/p`, { ...policy, pattern: '(' }],
      ['DELETE', `policies/${v}/p`],
      ['DELETE', `queues/${v}/q/contents`],
      ['DELETE', `queues/${v}/q`],
      ['DELETE', `queues/${v}/q`],
      ['GET', `queues/${v}/q`],
      ['GET', 'queues/missing'],
      ['DELETE', `exchanges/${v}/x`],
      ['DELETE', 'connections/missing'],
      ['GET', 'nothing'],
      ['GET', 'vhosts/%2F'],
      ...['PUT', 'GET', 'DELETE'].map((method) => [method, 'queues/%2F/q', method === 'PUT' ? {} : undefined]),
    ]) {
      const { status, body: reply } = await api(method, path, body)
      log(`${method} ${path}: ${status} ${reply?.error ?? ''}`.trim())
    }
    log(`a wrong password: ${(await api('GET', 'overview', undefined, 'guest:wrong')).status}`)
  },
  async 'the server'({ api, vhost, log }) {
    log(pick((await api('GET', 'overview')).body, 'rabbitmq_version'))
    log((await api('GET', 'feature-flags')).body.find(({ name }) => name === 'stream_queue').state)
    log(JSON.stringify((await api('GET', `aliveness-test/${vhost}`)).body))
    log(pick((await api('GET', 'whoami')).body, 'name tags'))
  },
  async 'queues, exchanges and bindings'({ ch, api, vhost, log }) {
    await ch.queue('q', { 'x-max-length': 10 })
    await ch.queue('quorum', { 'x-queue-type': 'quorum', 'x-delivery-limit': 3 })
    await ch.bind('q', 'amq.topic', 'a.#')
    ch.fill('q', 'abc')
    await ch.do('BasicQos', { prefetchCount: 1 })
    await ch.consume('q')
    const queues = await until('the counts are there', async () => {
      const { body } = await api('GET', `queues/${vhost}`)
      return body[0].messages_unacknowledged === 1 && body[0].consumers === 1 && body[1].consumers === 0 && body
    })
    const fields =
      'name vhost type durable auto_delete exclusive messages messages_ready messages_unacknowledged consumers'
    for (const queue of queues) log(`${pick(queue, fields)} ${JSON.stringify(Object.entries(queue.arguments).sort())}`)
    log(pick((await api('GET', `queues/${vhost}/quorum`)).body, 'delivery_limit'))
    for (const one of (await api('GET', `exchanges/${vhost}`)).body)
      log(pick(one, 'name type durable internal arguments'))
    for (const one of (await api('GET', `queues/${vhost}/q/bindings`)).body)
      log(pick(one, 'source destination destination_type routing_key arguments properties_key'))
  },
  async 'the counts and fields that tools read'({ ch, api, vhost, log }) {
    await ch.queue('q')
    await ch.do('ConfirmSelect')
    await ch.do('BasicQos', { prefetchCount: 1 })
    for (const key of ['q', 'q', 'missing']) ch.publish('', key, 'a')
    await ch.consume('q')
    const statsOf = (path, isDone) =>
      until(`the counts of ${path} are there`, async () => {
        const found = [(await api('GET', path)).body].flat()[0]
        return found?.message_stats && isDone(found.message_stats, found) && found
      })
    const queue = await statsOf(
      `queues/${vhost}/q`,
      (stats, it) => stats.publish === 2 && stats.deliver === 1 && it.messages === 2 && it.consumer_details.length,
    )
    log(pick(queue.message_stats, 'publish deliver deliver_no_ack get deliver_get ack redeliver'))
    log(`${[queue.memory, queue.messages_details.rate, queue.message_stats.ack_details.rate].map((it) => typeof it)}`)
    log(pick(queue.consumer_details[0], 'consumer_timeout prefetch_count ack_required'))
    const channel = await statsOf(
      `vhosts/${vhost}/channels`,
      (stats, it) => stats.confirm === 3 && stats.drop_unroutable === 1 && stats.deliver === 1 && it.prefetch_count,
    )
    log(pick(channel, 'confirm transactional prefetch_count'))
    log(pick(channel.message_stats, 'publish confirm drop_unroutable return_unroutable'))
    const exchange = await statsOf(
      `exchanges/${vhost}/amq.default`,
      (stats) => stats.publish_in === 3 && stats.publish_out === 2,
    )
    log(pick(exchange.message_stats, 'publish_in publish_out'))
    log(
      Object.keys((await api('GET', 'overview')).body.churn_rates)
        .sort()
        .join(' '),
    )
  },
  async 'global parameters'({ api, log }) {
    for (const [method, body] of [
      ['PUT', { value: { a: [1] } }],
      ['PUT', { value: 'b' }],
      ['PUT', {}],
      ['GET'],
      ['DELETE'],
      ['DELETE'],
    ]) {
      const { status, body: reply } = await api(method, 'global-parameters/compared', body)
      log(`${method}: ${status} ${pick(reply ?? {}, 'error value')}`)
    }
  },
  async 'publish and get'({ ch, api, vhost, log }) {
    await ch.queue('q')
    const properties = { delivery_mode: 2, headers: { n: 1 }, message_id: 'id' }
    for (const [key, payload, encoding] of [
      ['q', 'text', 'string'],
      ['q', '/w==', 'base64'],
      ['missing', '', 'string'],
    ]) {
      const message = { routing_key: key, payload, payload_encoding: encoding, properties }
      log(JSON.stringify((await api('POST', `exchanges/${vhost}/amq.default/publish`, message)).body))
    }
    for (const ackmode of ['ack_requeue_true', 'ack_requeue_false', 'ack_requeue_false'])
      for (const one of (await api('POST', `queues/${vhost}/q/get`, { count: 5, ackmode, encoding: 'auto' })).body)
        log(
          pick(one, 'payload payload_encoding payload_bytes redelivered exchange routing_key message_count') +
            pick(one.properties, 'delivery_mode headers message_id'),
        )
  },
  async 'a connection is listed and closed'({ api, connect, log }) {
    const connection = await connect({ properties: { connection_name: 'listed' } })
    const listed = await until('the connection is listed', async () =>
      (await api('GET', 'connections')).body.find((one) => one.client_properties?.connection_name === 'listed'),
    )
    log(`${pick(listed, 'user vhost protocol')} ${listed.name.replace(/:\d+/g, '')}`)
    log(`${(await api('DELETE', `connections/${encodeURIComponent(listed.name)}`)).status}`)
    await connection.reply(0)
  },
  async 'definitions of virtual hosts, users and permissions'({ api, connect, log }) {
    const salt = Buffer.from('salt')
    const hash = Buffer.concat([salt, createHash('sha256').update(salt).update('secret').digest()]).toString('base64')
    const definitions = {
      vhosts: [{ name: 'imported' }],
      users: [
        { name: 'bob', password_hash: hash, hashing_algorithm: 'rabbit_password_hashing_sha256', tags: ['management'] },
      ],
      permissions: [{ user: 'bob', vhost: 'imported', configure: '^bob', write: '', read: '.*' }],
    }
    log(`${(await api('POST', 'definitions', definitions)).status}`)
    const bob = await (await connect({ user: 'bob', password: 'secret', vhost: 'imported' })).channel()
    for (const queue of ['bob', 'other']) await bob.ask('QueueDeclare', { queue })
    const { body } = await api('GET', 'definitions')
    for (const [list, [one]] of Object.entries(definitions)) {
      const [[key, value]] = Object.entries(one)
      log(
        pick(
          body[list].find((it) => it[key] === value),
          Object.keys(one).join(' '),
        ),
      )
    }
    for (const path of ['vhosts/imported', 'users/bob']) log(`${(await api('DELETE', path)).status}`)
  },
  async definitions({ ch, api, vhost, log }) {
    const queue = { name: 'q', vhost, durable: true, auto_delete: false, arguments: { 'x-message-ttl': 60000 } }
    const exchange = { ...queue, name: 'x', type: 'topic', internal: false, arguments: {} }
    const binding = { vhost, source: 'x', destination: 'q', destination_type: 'queue', routing_key: '#', arguments: {} }
    const policy = {
      vhost,
      name: 'p',
      pattern: '.*',
      'apply-to': 'queues',
      priority: 1,
      definition: { 'max-length': 1 },
    }
    const definitions = { queues: [queue], exchanges: [exchange], bindings: [binding], policies: [policy] }
    for (let round = 0; round < 2; round++) log(`${(await api('POST', 'definitions', definitions)).status}`)
    for (const text of 'ab') ch.publish('x', 'k', text)
    await ch.drain('q')
    const { body } = await api('GET', 'definitions')
    for (const [list, [one]] of Object.entries(definitions))
      log(
        pick(
          body[list].find((it) => it.vhost === vhost),
          Object.keys(one).join(' '),
        ),
      )
    log(`${(await api('POST', 'definitions', { queues: [{ ...queue, vhost: 'missing' }] })).status}`)
  },
}
