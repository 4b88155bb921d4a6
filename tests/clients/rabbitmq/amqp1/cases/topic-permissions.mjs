// Topic permissions, for each way in which a message or a binding gets its key.

export default {
  async 'topic permissions'({ connect, queue, ch, manager, api, vhost, log }) {
    await api('PUT', 'users/ann', { password: 'pw', tags: '' })
    await api('PUT', `permissions/${vhost}/ann`, { configure: '.*', write: '.*', read: '.*' })
    await api('PUT', `topic-permissions/${vhost}/ann`, { exchange: 'amq.topic', write: '^{username}', read: '^ann' })
    await queue('all')
    await queue('q')
    await ch.bindQueue('all', 'amq.topic', '#')
    const login = { login: 'ann:pw' }
    const peer = await connect(login)

    for (const key of ['ann', 'bob']) {
      for (const [address, message] of [
        [`/exchanges/amq.topic/${key}`, {}],
        [`/topic/${key}`, {}],
        ['/exchange/amq.topic', { properties: { subject: key } }],
        [null, { properties: { to: `/exchanges/amq.topic/${key}` } }],
        ['/exchanges/amq.topic/ann', { annotations: { 'x-cc': ['ann.2', key] } }],
      ]) {
        const link = await peer.sender(address)
        const outcome = link.refusal
          ? `not attached: ${link.refusal}`
          : await link.send({ ...Object(message), data: key })
        log(`to ${address} ${JSON.stringify(message)}: ${outcome}`)
      }
      log(`from /topic/${key}: ${(await peer.receiver(`/topic/${key}`)).refusal ?? 'attached'}`)

      for (const [method, path, body] of [
        ['POST', '/bindings', { source: 'amq.topic', destination_queue: 'q', binding_key: key, arguments: {} }],
        [
          'POST',
          '/bindings',
          { source: 'amq.topic', destination_exchange: 'amq.fanout', binding_key: key, arguments: {} },
        ],
        ['DELETE', `/bindings/src=amq.topic;dstq=q;key=${key};args=`],
      ]) {
        const ask = await manager(await connect(login))
        log(`${method} ${path} ${key}: ${await ask(method, path, body).then(({ status }) => status, String)}`)
      }
    }
    log(`published: ${(await ch.checkQueue('all')).messageCount}`)
    await api('DELETE', 'users/ann')
  },
}
