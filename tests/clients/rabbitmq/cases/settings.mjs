// Policies by queue type, at-least-once dead-lettering and stream filters.
import { untilWith } from '../../../support/pages/until.js'

const until = untilWith({ timeoutMs: 30_000, pauseMs: 100 })
const TYPES = ['classic', 'quorum', 'stream']
const POLICY_KEYS = {
  'alternate-exchange': 'x',
  'consumer-timeout': 600_000,
  'dead-letter-exchange': 'x',
  'dead-letter-routing-key': 'k',
  'dead-letter-strategy': 'at-most-once',
  'delivery-limit': 5,
  expires: 600_000,
  'initial-cluster-size': 1,
  'max-age': '7D',
  'max-in-memory-bytes': 5,
  'max-in-memory-length': 5,
  'max-length': 5,
  'max-length-bytes': 5,
  'message-ttl': 5,
  overflow: 'drop-head',
  'queue-leader-locator': 'balanced',
  'queue-master-locator': 'client-local',
  'queue-mode': 'lazy',
  'queue-version': 2,
  'stream-filter-size-bytes': 32,
  'stream-max-segment-size-bytes': 5_000_000,
  'target-group-size': 1,
}

export default {
  async 'the queue types that take each policy key'({ ch, api, vhost, log }) {
    for (const type of TYPES) await ch.queue(type, { 'x-queue-type': type })
    for (const [at, [key, value]] of Object.entries(POLICY_KEYS).entries()) {
      const put = (name, priority, definition) =>
        api('PUT', `policies/${vhost}/${name}`, { pattern: '', priority, definition })
      // Both policies outrank the earlier ones. RabbitMQ's statistics lag, so the names tell when they are current.
      const { status } = await put(`${at}-takes`, 2 * at + 1, { [key]: value })
      await put(`${at}-skips`, 2 * at, { 'max-length-bytes': 9 })
      const answers = []
      for (const type of TYPES)
        await until(`${type} has a policy for ${key}`, async () => {
          const [number, answer] = String((await api('GET', `queues/${vhost}/${type}`)).body.policy).split('-')
          return number === `${at}` && answers.push(`${type} ${answer}`)
        })
      log(`${key}: ${status} ${answers.join(', ')}`)
    }
  },
  async 'at-least-once holds dead letters, and a purge leaves them'({ ch, api, vhost, log }) {
    const definition = { 'dead-letter-strategy': 'at-least-once', overflow: 'reject-publish' }
    await api('PUT', `policies/${vhost}/p`, { pattern: '', definition })
    await ch.queue('free')
    await ch.queue('full', { 'x-max-length': 0, 'x-overflow': 'reject-publish' })
    for (const queue of ['free', 'full']) await ch.bind(queue, 'amq.fanout')
    const exchanges = { missing: 'none', unroutable: 'amq.direct', cycle: '', refused: 'amq.fanout' }
    for (const [queue, exchange] of Object.entries(exchanges)) {
      // The policy's overflow wins.
      const args = { 'x-queue-type': 'quorum', 'x-overflow': 'drop-head', 'x-message-ttl': 1 }
      await ch.queue(queue, { ...args, 'x-dead-letter-exchange': exchange })
      ch.fill(queue, ['one', 'two'])
      const state = async () => (await api('GET', `queues/${vhost}/${queue}`)).body
      await until(`${queue} holds both`, async () => (await state()).messages_dlx === 2)
      await ch.ask('QueuePurge', { queue })
      const counts = ['messages', 'messages_ready', 'messages_dlx', 'message_bytes', 'message_bytes_dlx']
      log(`${queue}: ${JSON.stringify(await state(), counts)}`)
    }
    await ch.drain('free')
  },
  async 'filters of a stream'({ ch, log }) {
    await ch.queue('s', { 'x-queue-type': 'stream' })
    await ch.do('ConfirmSelect')
    // One at a time, because RabbitMQ filters whole chunks.
    for (const [at, value] of ['us', 'eu', undefined, 'asia', 'eu'].entries()) {
      ch.publish('', 's', `${at}`, { deliveryMode: 2, headers: value ? { 'x-stream-filter-value': value } : {} })
      await ch.confirms(at + 1)
    }
    for (const [count, filter] of /** @type {[number, object][]} */ ([
      [2, { 'x-stream-filter': 'eu' }],
      [3, { 'x-stream-filter': ['asia', 'eu'] }],
      [3, { 'x-stream-filter': 'eu', 'x-stream-match-unfiltered': true }],
    ])) {
      log(JSON.stringify(filter))
      await ch.reopen()
      await ch.do('BasicQos', { prefetchCount: count })
      await ch.consume('s', { arguments: { 'x-stream-offset': 'first', ...filter } })
      await ch.expect(count)
    }
  },
}
