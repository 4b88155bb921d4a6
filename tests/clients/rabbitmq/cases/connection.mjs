// The handshake, frames, and what closes a connection.
import { until } from '../../../support/node.mjs'
import { HEADER, frame, header, method, typed } from '../probe.mjs'

const publish = method(1, 'BasicPublish', { exchange: '', routingKey: 'q' })

export default {
  async 'start and tune'({ ch, log }) {
    const { start, tune } = ch.connection
    const { product, version, capabilities } = start.serverProperties
    log(`${start.versionMajor}-${start.versionMinor} ${product} ${version} ${start.locales}`)
    log(`${start.mechanisms}`.split(' ').sort().join(' '))
    log(JSON.stringify(Object.entries(capabilities).sort()))
    log(JSON.stringify(tune.fields))
  },
  async logins({ connect, log }) {
    const amqplain = (password) => Buffer.from(`\x05LOGINS\0\0\0\x05guest\x08PASSWORDS\0\0\0\x05${password}`)
    for (const options of [
      { login: { mechanism: 'AMQPLAIN', response: amqplain('guest') } },
      { login: { mechanism: 'AMQPLAIN', response: amqplain('wrong') } },
      { password: 'wrong' },
      { user: 'nobody' },
      { password: 'wrong', properties: { capabilities: {} } },
      { login: { mechanism: 'OTHER' } },
      { vhost: 'missing' },
      { vhost: '/' },
    ])
      log(`open: ${(await connect(options)).isOpen}`)
  },
  async 'limits of tune'({ connect, log }) {
    for (const tune of [{ frameMax: 8192 }, { frameMax: 4096 }, { frameMax: 131073 }, { channelMax: 2048 }])
      log(`${JSON.stringify(tune)} open: ${(await connect({ tune })).isOpen}`)
    const few = await connect({ tune: { channelMax: 1 } })
    few.send(method(2, 'ChannelOpen'))
    log((await few.reply(2)).name)
  },
  async 'another protocol gets the header of this one'({ connect, log }) {
    for (const hello of ['GET / HTTP/1.1\r\n\r\n', 'AMQP\0\0\x08\x05']) {
      const connection = await (await connect()).dial()
      connection.send(Buffer.from(hello, 'latin1'))
      await connection.reply(0)
      log(`${connection.received.equals(HEADER) || JSON.stringify(connection.received.toString('latin1'))}`)
    }
  },
  async 'heartbeats go out, and a silent client is dropped'({ connect, log }) {
    const without = await connect({ tune: { heartbeat: 0 } })
    const beating = await connect({ tune: { heartbeat: 1 } })
    beating.socket.on('data', () => beating.send(frame(8, 0, '')))
    const begun = performance.now()
    const connection = await connect({ tune: { heartbeat: 1 } })
    await connection.reply(0)
    log(`beats: ${connection.heartbeats >= 2}, after two intervals: ${performance.now() - begun > 1900}`)
    for (const other of [without, beating]) await other.channel()
    log(`beats without an interval: ${without.heartbeats}`)
  },
  async 'frames that are wrong or out of place'({ ch, log }) {
    const wrongEnd = Buffer.concat([method(1, 'BasicQos').subarray(0, -1), Buffer.of(0)])
    for (const [what, ...frames] of /** @type {[string, ...Buffer[]][]} */ ([
      ['a channel that is not open', method(7, 'BasicQos')],
      ['a channel that is open', method(1, 'ChannelOpen')],
      ['a header without a method', header(1, 1)],
      ['a body without a header', publish, frame(3, 1, 'a')],
      ['a method for a header', publish, method(1, 'BasicQos')],
      ['a method for a body', publish, header(1, 1), method(1, 'BasicQos')],
      ['a frame that is too large', publish, header(1, 140000), frame(3, 1, Buffer.alloc(140000))],
      ['a wrong last byte', wrongEnd],
      ['an unknown type of frame', frame(9, 1, 'a')],
      ['a heartbeat on a channel', frame(8, 1, '')],
      ['an unknown method', frame(1, 1, [0, 60, 0, 99])],
      ['a cut method', frame(1, 1, [0, 50, 0, 10, 0])],
      ['a method of channels on channel 0', method(0, 'BasicQos')],
      ['a method of connections on a channel', method(1, 'ConnectionOpen')],
      ['a second open', method(0, 'ConnectionOpen')],
      ['a method of servers', method(1, 'BasicQosOk')],
    ])) {
      log(`- ${what}`)
      ch.connection.send(...frames)
      await ch.refused()
    }
  },
  async 'what is not implemented'({ ch }) {
    ch.publish('', 'q', 'a', { immediate: true })
    await ch.sync()
    await ch.ask('BasicQos', { prefetchSize: 1 })
    await ch.ask('ChannelFlow', { active: true })
    await ch.ask('ChannelFlow', { active: false })
    await ch.ask('BasicRecover', { requeue: false })
    await ch.ask('AccessRequest')
  },
  async 'update-secret'({ ch, log }) {
    ch.connection.send(method(0, 'ConnectionUpdateSecret', { newSecret: Buffer.from('new'), reason: 'test' }))
    log((await ch.connection.reply(0)).name)
  },
  async 'channels interleave, and bodies have 0 bytes to 16 MiB'({ ch, connect }) {
    await ch.queue('q')
    const other = await ch.connection.channel()
    ch.connection.send(publish, header(1, 2), frame(3, 1, 'a'))
    other.publish('', 'q', '')
    await other.has('q', 1)
    ch.connection.send(frame(3, 1, 'b'))
    ch.publish('', 'q', Buffer.alloc(16 * 2 ** 20), { deliveryMode: 2 })
    await ch.drain('q', true)
    ch.publish('', 'q', Buffer.alloc(16 * 2 ** 20 + 1))
    await ch.refused()
    const small = await (await connect({ tune: { frameMax: 8192 } })).channel()
    small.publish('', 'q', Buffer.alloc(20000))
    await small.drain('q', true)
  },
  async 'frame_max counts the 8 bytes of a frame, and an empty body has no frame'({ connect, log }) {
    const ch = await (await connect({ tune: { frameMax: 8192 } })).channel()
    await ch.queue('q')
    for (const size of [0, 8184, 8185, 20000]) {
      ch.publish('', 'q', Buffer.alloc(size))
      await ch.do('BasicGet', { queue: 'q', noAck: true })
      log(`${size}: ${ch.connection.bodyFrames.splice(0).join(' ')}`)
    }
    for (const size of [8184, 8185, 8192, 8193]) {
      ch.connection.send(publish, header(1, size), frame(3, 1, Buffer.alloc(size)))
      await ch.drain('q', true)
    }
  },
  async 'integers have signs, and a text need not be UTF-8'({ ch }) {
    for (const type of ['int8', 'int16', 'int32', 'int64']) await ch.queue('q', { 'x-max-length': typed(type, -2) })
    for (const type of ['uint8', 'int16', 'uint16', 'int32', 'uint32', 'int64'])
      await ch.queue('q', { 'x-max-length': typed(type, 200) })
    const properties = header(1, 0, { headers: { text: '??', short: typed('int16', -2), long: typed('int64', -2) } })
    properties.set([0xff, 0xfe], properties.indexOf('??'))
    ch.connection.send(publish, properties)
    await ch.drain('q', true)
  },
  async 'an alarm blocks publishers, and no consumer'({ ch, connect, alarm, log }) {
    const told = async ({ connection }) => {
      const { name, fields } = await connection.reply(0)
      log(`${name} ${fields.reason ?? ''}`)
    }
    await ch.queue('q')
    await ch.do('ConfirmSelect')
    ch.fill('q', ['before'])
    await ch.confirms(1)
    const consumer = await connect()
    const untold = await connect({ properties: { capabilities: {} } })
    const worker = await consumer.channel()
    const old = await untold.channel()
    await old.queue('old')
    const clear = await alarm()
    try {
      await ch.count('q')
      log(`before a publish: ${ch.connection.inbox(0).length} notices`)
      const late = await (await connect()).channel()
      old.fill('old', ['held'])
      for (const publisher of [ch, late]) {
        publisher.fill('q', ['held'])
        await told(publisher)
      }
      await worker.ask('BasicGet', { queue: 'q' })
      worker.send('BasicAck', { deliveryTag: 1 })
      for (const queue of ['q', 'old']) await worker.count(queue)
      log(`confirms while blocked: ${ch.connection.inbox(1).length}`)
    } finally {
      await clear()
    }
    await told(ch)
    await ch.confirms(2)
    await ch.has('q', 2)
    await old.drain('old')
    log(`notices to a consumer: ${consumer.inbox(0).length}, without the capability: ${untold.inbox(0).length}`)
  },
  async 'properties and headers keep their values and types'({ ch }) {
    await ch.queue('q')
    const types = ['int8', 'uint8', 'int16', 'uint16', 'int32', 'uint32', 'int64', 'float', 'double', 'timestamp']
    const headers = {
      ...Object.fromEntries(types.map((type) => [type, typed(type, 7)])),
      ...{ yes: true, text: 'text', bytes: Buffer.of(65), nothing: null, list: [1, 'a', [{}]], table: { in: -1 } },
      decimal: typed('decimal', { places: 2, digits: 1234 }),
    }
    const texts = ['contentType', 'contentEncoding', 'correlationId', 'replyTo', 'messageId', 'type', 'appId']
    const properties = { deliveryMode: 2, priority: 3, expiration: '60000', timestamp: 12345, userId: 'guest' }
    ch.publish('', 'q', 'a', { ...Object.fromEntries(texts.map((name) => [name, name])), ...properties, headers })
    ch.publish('', 'q', 'b', { headers: {} })
    await ch.drain('q', true)
  },
  async 'a closed channel drops its frames until close-ok'({ ch }) {
    await ch.queue('q')
    ch.connection.send(method(1, 'QueuePurge', { queue: 'missing' }), publish, header(1, 1), frame(3, 1, 'a'))
    await ch.ask('QueueDelete', { queue: 'q' })
    await ch.count('q')
  },
  async permissions({ ch, api, connect, vhost, log }) {
    await api('PUT', 'users/ann', { password: 'pw', tags: '' })
    log(`open: ${(await connect({ user: 'ann', password: 'pw' })).isOpen}`)
    await api('PUT', `permissions/${vhost}/ann`, { configure: '^ann', write: '^ann', read: '^ann' })
    await ch.queue('q')
    const ann = await (await connect({ user: 'ann', password: 'pw' })).channel()
    await ann.queue('ann')
    await ann.queue('other')
    await ann.queue('ann-2', { 'x-dead-letter-exchange': 'other' })
    await ann.exchange('other', 'direct')
    await ann.bind('ann', 'amq.direct')
    await ann.bind('q', 'amq.direct')
    for (const name of ['BasicGet', 'BasicConsume', 'QueuePurge', 'QueueDelete']) await ann.do(name, { queue: 'q' })
    await ann.count('q')
    ann.publish('', 'ann', 'a')
    await ann.refused()
    await api('DELETE', 'users/ann')
    await until('the connection is closed', () => ann.connection.inbox(0).length > 0)
    await ann.connection.reply(0)
  },
}
