// Topic permissions: what a restricted user may publish and bind, and the management API's routes for them.

const ALL = { configure: '.*', write: '.*', read: '.*' }

/** Adds a user who has all ordinary permissions, and these topic permissions. */
async function addUser({ api, vhost, connect }, user, ...rules) {
  const name = encodeURIComponent(user)
  await api('PUT', `users/${name}`, { password: 'pw', tags: 'management' })
  await api('PUT', `permissions/${vhost}/${name}`, ALL)
  for (const [exchange, write, read] of rules)
    await api('PUT', `topic-permissions/${vhost}/${name}`, { exchange, write, read })
  return (await connect({ user, password: 'pw' })).channel()
}

/** Publishes each key as its own body, and waits for a refusal if there is one. */
async function publishEach(ch, exchange, keys, properties = {}) {
  for (const key of keys) {
    ch.publish(exchange, key, `<${key}>`, properties)
    await ch.sync()
  }
}

/** Writes down a request's status, and the reason or the topic permissions that its response has. */
async function ask({ api, log }, method, path, body = undefined, login = undefined) {
  const { status, body: reply } = await api(method, path, body, login)
  const fields = (item) => JSON.stringify(Object.entries(item).sort())
  const shown = Array.isArray(reply) ? reply.map(fields).sort().join(' ') : (reply?.reason ?? '')
  log(`${method} ${path}: ${status} ${shown}`)
}

export default {
  async 'topic permissions limit the keys of a publish'(tools) {
    const { ch, api } = tools
    for (const [name, type] of Object.entries({ free: 'topic', direct: 'direct' })) await ch.exchange(name, type)
    await ch.queue('q')
    for (const exchange of ['amq.topic', 'free']) await ch.bind('q', exchange, '#')
    await ch.bind('q', 'direct', 'bob.a')
    const ann = await addUser(tools, 'ann', ['amq.topic', '^ann\\.', ''], ['direct', '^ann\\.', ''])

    await publishEach(ann, 'amq.topic', ['ann.a', 'bob.a', '', 'ann.b'])
    for (const header of ['CC', 'BCC'])
      for (const more of [['ann.d'], ['ann.d', 'bob.d']])
        await publishEach(ann, 'amq.topic', ['ann.c'], { headers: { [header]: more } })
    await publishEach(ann, 'amq.topic', ['bob.e'], { userId: 'guest' })
    await ch.drain('q')

    for (const exchange of ['free', 'direct']) await publishEach(ann, exchange, ['bob.a'])
    await ch.drain('q')

    await ann.do('TxSelect')
    ann.publish('amq.topic', 'ann.a', 'in a transaction')
    ann.publish('amq.topic', 'bob.a', 'in a transaction')
    await ann.refused()
    await ch.count('q')
    await api('DELETE', 'users/ann')
  },

  async 'topic permissions limit the keys of bindings'(tools) {
    const { ch, api } = tools
    await ch.exchange('x', 'fanout')
    await ch.queue('q')
    await ch.bind('q', 'amq.topic', 'bob.old')
    const ann = await addUser(tools, 'ann', ['amq.topic', '', '^ann\\.'])

    for (const routingKey of ['ann.#', 'bob.#', '#', '']) {
      await ann.ask('QueueBind', { queue: 'q', exchange: 'amq.topic', routingKey })
      for (const name of ['ExchangeBind', 'ExchangeUnbind'])
        await ann.ask(name, { destination: 'x', source: 'amq.topic', routingKey })
    }
    await ann.bind('missing', 'amq.topic', 'bob.#')
    await ann.ask('QueueUnbind', { queue: 'q', exchange: 'amq.topic', routingKey: 'bob.old' })
    await publishEach(ch, 'amq.topic', ['ann.a', 'bob.a', 'bob.old'])
    await ann.drain('q')
    await api('DELETE', 'users/ann')
  },

  async 'topic permissions apply only to the first exchange of a message'(tools) {
    const { ch, api } = tools
    await ch.queue('q')
    await ch.bind('q', 'amq.topic', '#')
    const ann = await addUser(tools, 'ann', ['amq.topic', '^ann\\.', '^ann\\.'])

    await ann.exchange('bound', 'fanout')
    await ann.do('ExchangeBind', { destination: 'amq.topic', source: 'bound' })
    await ann.exchange('alternate', 'direct', { arguments: { 'alternate-exchange': 'amq.topic' } })
    for (const exchange of ['bound', 'alternate']) await publishEach(ann, exchange, [`bob.${exchange}`])
    const deadLetters = { 'x-dead-letter-exchange': 'amq.topic', 'x-dead-letter-routing-key': 'bob.dead' }
    await ann.queue('dying', { 'x-message-ttl': 0, ...deadLetters })
    ann.fill('dying', ['dead'])
    await ch.has('q', 3)
    await ch.drain('q')
    await api('DELETE', 'users/ann')
  },

  async 'the patterns of topic permissions'(tools) {
    const { ch, api, vhost } = tools
    await ch.queue('q')
    await ch.bind('q', 'amq.topic', '#')
    for (const [user, write, keys] of [
      ['ann', '', ['', 'a']],
      ['ann', 'nn', ['anna', 'bob']],
      ['ann', '^{vhost}\\.{username}\\.{username}$', [`${vhost}.ann.ann`, `${vhost}.bob.bob`]],
      ['a.n+', '^{username}$', ['a.n+', 'ann']],
      ['ann', '^{client_id}$', ['{client_id}', 'ann']],
    ]) {
      const own = await addUser(tools, user, ['amq.topic', write, ''])
      await publishEach(own, 'amq.topic', keys)
      await ch.drain('q')
      await api('DELETE', `users/${encodeURIComponent(String(user))}`)
    }
  },

  async 'topic permissions change and end'(tools) {
    const { ch, api, vhost, connect, crash } = tools
    const path = `topic-permissions/${vhost}/ann`
    const rule = { exchange: 'amq.topic', write: '^ann\\.', read: '' }
    const ann = await addUser(tools, 'ann')
    // Each key is new, because RabbitMQ remembers for a while which ones a channel may use.
    await publishEach(ann, 'amq.topic', ['bob.before'])
    await api('PUT', path, rule)
    await publishEach(ann, 'amq.topic', ['bob.restricted'])
    await api('DELETE', path)
    await publishEach(ann, 'amq.topic', ['bob.after'])

    await api('PUT', path, { ...rule, exchange: 'x' })
    await ch.exchange('x', 'topic')
    await publishEach(ann, 'x', ['bob.declared'])
    await ch.do('ExchangeDelete', { exchange: 'x' })
    await ask(tools, 'GET', path)
    await api('DELETE', path)

    await api('PUT', path, rule)
    await api('DELETE', `permissions/${vhost}/ann`)
    await api('PUT', `permissions/${vhost}/ann`, ALL)
    await crash()
    await publishEach(await (await connect({ user: 'ann', password: 'pw' })).channel(), 'amq.topic', ['bob.restarted'])

    await api('DELETE', `vhosts/${vhost}`)
    await api('PUT', `vhosts/${vhost}`)
    await ask(tools, 'GET', path)
    await api('PUT', path, rule)
    await api('DELETE', 'users/ann')
    await api('PUT', 'users/ann', { password: 'pw', tags: '' })
    await ask(tools, 'GET', path)
    await api('DELETE', 'users/ann')
  },

  async 'the routes of topic permissions'(tools) {
    const { api, vhost: v, log } = tools
    await addUser(tools, 'ann')
    const path = `topic-permissions/${v}/ann`
    const rule = { exchange: 'amq.topic', write: '^{username}', read: '' }
    const lists = ['topic-permissions', `vhosts/${v}/topic-permissions`, 'users/ann/topic-permissions', path]
    for (const [method, to, body, login] of [
      ...lists.map((list) => ['GET', list]),
      ['DELETE', path],
      ['PUT', path, rule],
      ['PUT', path, rule],
      ['PUT', path, { ...rule, exchange: 'second' }],
      ['PUT', `${path}/ignored`, { ...rule, exchange: '' }],
      ['PUT', path, { write: '', read: '' }],
      ['PUT', path, { exchange: 'x' }],
      ['PUT', `topic-permissions/${v}/nobody`, rule],
      ['PUT', 'topic-permissions/missing/ann', rule],
      ...[...lists, `${path}/second`, `${path}/missing`].map((list) => ['GET', list]),
      ...['vhosts/missing', 'users/nobody'].map((owner) => ['GET', `${owner}/topic-permissions`]),
      ...[`${v}/nobody`, 'missing/ann'].flatMap((end) =>
        ['GET', 'DELETE'].map((it) => [it, `topic-permissions/${end}`]),
      ),
      ...lists.map((list) => ['GET', list, undefined, 'ann:pw']),
      ['PUT', path, rule, 'ann:pw'],
      ['DELETE', path, undefined, 'ann:pw'],
      ['DELETE', `${path}/missing`],
      ['DELETE', `${path}/second`],
      ['GET', path],
      ['DELETE', path],
      ['GET', path],
      ['POST', 'definitions', { topic_permissions: [{ user: 'ann', vhost: v, ...rule }] }],
    ])
      await ask(tools, method, to, body, login)

    const { topic_permissions: exported } = (await api('GET', 'definitions')).body
    log(JSON.stringify(exported.map((item) => Object.entries(item).sort())))
    log(`a wrong pattern: ${(await api('PUT', path, { ...rule, read: '(' })).status}`)
    for (const wrong of [{ user: 'nobody' }, { vhost: 'missing' }, { write: '(' }]) {
      const definitions = { topic_permissions: [{ user: 'ann', vhost: v, ...rule, ...wrong }] }
      log(`definitions with ${JSON.stringify(wrong)}: ${(await api('POST', 'definitions', definitions)).status}`)
    }
    await api('DELETE', 'users/ann')
  },

  async 'topic permissions limit requests and shovels'(tools) {
    const { ch, api, vhost: v } = tools
    await addUser(tools, 'ann', ['amq.topic', '^ann\\.', '^ann\\.'])
    await ch.queue('q')
    await ch.bind('q', 'amq.topic', 'bob.a')
    const bindings = `bindings/${v}/e/amq.topic`
    for (const key of ['ann.a', 'bob.a']) {
      for (const to of ['q/q', 'e/amq.fanout'])
        await ask(tools, 'POST', `${bindings}/${to}`, { routing_key: key }, 'ann:pw')
      for (const fields of [{ routing_key: key }, { routing_key: 'ann.b', properties: { headers: { CC: [key] } } }]) {
        const message = { payload: key, payload_encoding: 'string', properties: {}, ...fields }
        await ask(tools, 'POST', `exchanges/${v}/amq.topic/publish`, message, 'ann:pw')
      }
      await ask(tools, 'DELETE', `${bindings}/q/q/${key}`, undefined, 'ann:pw')
    }
    await ch.drain('q')

    // A refused shovel starts again and again, so an allowed one shows that enough time has passed.
    await ch.bind('q', 'amq.topic', 'ann.a')
    const uri = `amqp://ann:pw@/${v}`
    for (const key of ['bob.a', 'ann.a']) {
      await ch.queue(key)
      ch.fill(key, [key])
      const to = { 'dest-uri': uri, 'dest-exchange': 'amq.topic', 'dest-exchange-key': key }
      await api('PUT', `parameters/shovel/${v}/${key}`, { value: { 'src-uri': uri, 'src-queue': key, ...to } })
    }
    await ch.has('q', 1)
    for (const key of ['bob.a', 'ann.a']) await api('DELETE', `parameters/shovel/${v}/${key}`)
    await ch.has('bob.a', 1)
    await ch.drain('q')
    await api('DELETE', 'users/ann')
  },
}
