// A migration succeeds only if the target matches the source, whatever has happened since the last run.
import assert from 'node:assert/strict'
import { connectKafka } from '../../../../dist/sdk/node.js'
import { defer, until } from '../../node.mjs'
import { seeded } from '../../seeded.mjs'
import { assertListed, bodies, named, numbers, setUp } from './setup.mjs'

/**
 * @typedef {object} Side
 * @property {import('./setup.mjs').Client} client
 * @property {ReturnType<typeof import('./setup.mjs').apiOf>} api
 * @property {string} vhost
 */

const BLIND = { managementUrl: 'none' }

/** @type {Record<string, import('./cases.mjs').Case>} */
export const RERUNS = {
  async 'a deleted queue is copied again, and one that differs is named'(t, target) {
    const { source, move, connect } = await setUp(t, target, 'trial')
    await source.client.assertQueue('emails')
    await source.client.bindQueue('emails', 'amq.direct', 'old')
    await source.client.send('', 'emails', numbers(0, 100))
    await source.api('PUT', 'users/tabmq-page', { password: 'secret', tags: 'administrator' })
    assertListed((await move()).leftOut, 'tabmq-page', /neither created nor changed/)
    const moved = await connect()
    await moved.deleteQueue('emails')
    await source.client.send('', 'emails', numbers(100, 105))
    assert.equal((await move(BLIND)).copied.messages, 105)

    await source.client.unbindQueue('emails', 'amq.direct', 'old')
    await move(BLIND)
    await moved.send('amq.direct', 'old', ['unroutable'])
    await source.client.take('emails', 2)
    await assert.rejects(move(), /2 messages on the target that the source does not have.*To start over/)
    assert.deepEqual(bodies(await moved.take('emails', 3)), numbers(0, 3))
    await assert.rejects(move(), /lacks 1 message.*To start over/)
    await moved.send('', 'emails', ['theirs'])
    await assert.rejects(move(), /begins with another message/)
    await source.client.deleteQueue('emails')
    await assert.rejects(move(BLIND), /emails': was migrated earlier, but the source no longer has it/)
  },

  async 'two sources share a virtual host, and a queue that one has deleted is a conflict only for it'(t, target) {
    const one = await setUp(t, target, 'shared')
    const two = await setUp(t, target, 'shared')
    for (const [name, { source }] of Object.entries({ kept: one, dropped: one, other: two })) {
      await source.client.assertQueue(name)
      await source.client.send('', name, ['one'])
    }
    await one.source.api('PUT', 'policies/%2F/old', { pattern: '^kept$', definition: { 'max-length': 9 } })
    await one.move({ from: await one.source.cluster.snapshot() })
    assert.match((await two.move()).warnings.join(), /another source or snapshot: .*queue 'dropped'/)
    await one.source.client.send('', 'kept', ['two'])
    assert.equal((await one.move()).copied.messages, 1)
    await one.source.client.deleteQueue('dropped')
    await one.source.api('DELETE', 'policies/%2F/old')
    const { conflicts } = await one.move({ from: await one.source.cluster.snapshot(), dryRun: true })
    assert.deepEqual(named(conflicts), ['policy old', 'queue dropped'])
    assert.equal((await two.move()).copied.messages, 0)
  },

  async 'only as many messages may be missing as can have expired'(t, target) {
    const { source, api, move, createVhost } = await setUp(t, target, 'expiry')
    const moved = await createVhost()
    await source.client.assertQueue('jobs')
    await source.client.send('', 'jobs', numbers(0, 20))
    await source.client.send('', 'jobs', ['ping'], { expiration: 1 })
    await api('PUT', 'policies/expiry/limit', { pattern: '^jobs$', definition: { 'max-length': 10 } })
    await assert.rejects(move(BLIND), /10 messages on the target instead of 20/)
    await moved.deleteQueue('jobs')
    await api('PUT', 'policies/expiry/limit', { pattern: '^jobs$', definition: { 'message-ttl': 0 } })
    await assert.rejects(move(), /0 messages on the target instead of 20/)
  },

  async "a rerun accepts the dead letters that the target has made of the source's messages"(t, target) {
    const { source, move, connect } = await setUp(t, target, 'dead')
    await source.client.assertQueue('dead')
    await source.client.assertQueue('brief', { deadLetterExchange: '', deadLetterRoutingKey: 'dead' })
    await source.client.send('', 'brief', ['one'], { expiration: 1500 })
    const from = await source.cluster.snapshot()
    await move({ from })
    const moved = await connect()
    await until('it has expired', async () => (await moved.count('dead')) === 1)
    assert.equal((await move({ from })).copied.messages, 0)
  },

  async "the plan chooses the target's policies as the broker does"(t, target) {
    const { source, api, move, createVhost } = await setUp(t, target, 'chosen')
    await createVhost()
    for (const name of ['jobs', 'LOGS']) {
      await source.client.assertQueue(name)
      await source.client.send('', name, numbers(0, 20))
    }
    for (const [priority, pattern, definition] of [
      [1, '^jobs', { 'max-length': 5 }],
      [2, '^jobs', { 'delivery-limit': 3, 'message-ttl': 5000 }],
      [3, '(?i)^logs', { 'max-length': 18 }],
    ])
      await api('PUT', `policies/chosen/p${priority}`, { priority, pattern, definition })
    const { leftOut } = await move({ dryRun: true })
    assertListed(leftOut, 'jobs', /has 15 messages beyond/)
    assertListed(leftOut, 'LOGS', /has 2 messages beyond/)
  },

  async 'a source that changes during the run needs another one'(t, target) {
    const { source, move, connect } = await setUp(t, target, 'busy')
    await source.client.assertQueue('work')
    const from = await connectKafka({ brokers: source.listening })
    defer(t, () => from.close())
    const sending = (/** @type {boolean} */ persistent) => () =>
      source.client.send('', 'work', [`${persistent}`], { persistent })
    assert.ok((await move({ from, allowLoss: true, onPlan: sending(true) })).needsAnotherRun)
    assert.ok((await move({ onPlan: sending(false) })).needsAnotherRun)
    assert.ok(!(await move()).needsAnotherRun)
    const moved = await connect()
    await assert.rejects(move({ onPlan: () => moved.purgeQueue('work') }), /0 messages on the target instead of 2/)
  },

  async 'a run that was interrupted with version 1 of the progress resumes'(t, target) {
    const { source, move, connect } = await setUp(t, target, 'older')
    await source.client.assertQueue('work')
    await source.client.send('', 'work', numbers(0, 3))
    await move()
    const moved = await connect()
    const { queues } = JSON.parse(bodies(await moved.take('tabmq.migrate.progress', 1))[0])
    const [[key, { cursors }]] = Object.entries(queues)
    const state = { cursors, copied: 3, bytes: 3, held: 4 }
    const record = { version: 1, number: 9, isFull: true, queues: { [key]: state }, done: [] }
    await moved.send('', 'tabmq.migrate.progress', [JSON.stringify(record)])
    await moved.send('', 'work', ['2'])
    await source.client.send('', 'work', ['3'])
    assert.match((await move()).warnings.join(), /may have 1 message twice/)
    assert.deepEqual(bodies(await moved.take('work')), ['0', '1', '2', '2', '3'])
  },
}

/**
 * @param {Side} side
 * @param {string} kind
 * @returns {Promise<Record<string, string>[]>}
 */
async function listOf({ api, vhost }, kind) {
  /** @type {Record<string, string>[]} */
  const all = await api('GET', `${kind}/${vhost}`)
  return all.filter(({ name, source = name }) => !/^(tabmq\.migrate|amq\.|$)/.test(source))
}

/**
 * All definitions and messages. Closing the reader's channel puts the messages back.
 * @param {Side} side
 */
async function contentsOf(side) {
  const lines = []
  for (const kind of ['exchanges', 'bindings', 'policies'])
    for (const { name, source, destination, routing_key: key, definition } of await listOf(side, kind))
      lines.push(JSON.stringify({ kind, name, source, destination, key, definition }))
  for (const { name } of await listOf(side, 'queues')) {
    const messages = await side.client.peek(name)
    await until('they are back', async () => (await side.client.count(name)) === messages.length)
    lines.push(`${name}: ${messages.map(({ fields, content }) => `${fields.routingKey} ${content}`)}`)
  }
  return lines.sort()
}

/**
 * A target may have queues, exchanges and policies of its own, so only the source gets new ones. Only the length of a
 * quorum queue is compared, so the target's never gets messages that could make up for consumed ones.
 * @param {Side} side
 * @param {boolean} isSource
 * @param {(bound: number) => number} below
 */
async function change(side, isSource, below) {
  const { client, api, vhost } = side
  const queue = ['a', 'b', 'quorum'][below(3)]
  const exchange = `x${below(2)}`
  const policy = `policies/${vhost}/p${below(2)}`
  const pattern = ['#', 'k.*', 'k.1'][below(3)]
  const key = `k.${below(2)}`
  const args = queue === 'quorum' ? { 'x-queue-type': 'quorum', 'x-delivery-limit': 1000 } : {}
  if (isSource) {
    await client.assertQueue(queue, { arguments: args })
    await client.assertExchange(exchange, 'topic')
  } else if (!(await api('GET', `queues/${vhost}/${queue}`)) || !(await api('GET', `exchanges/${vhost}/${exchange}`)))
    return
  const texts = numbers(0, 1 + below(3)).map(() => `${below(1e9)}`)
  const publish = () => (isSource || queue !== 'quorum') && client.send('', queue, texts, { persistent: below(3) > 0 })
  const consume = async () => client.take(queue, Math.min(texts.length, await client.count(queue)))
  const bind = () => client.bindQueue(queue, exchange, pattern)
  const changes = [
    ...(isSource ? [publish, publish, bind, () => bind().then(() => client.send(exchange, key, texts))] : []),
    publish,
    consume,
    () => consume().then(publish),
    bind,
    () => client.unbindQueue(queue, exchange, pattern),
    () => client.purgeQueue(queue),
    () => client.deleteQueue(queue),
    () => client.deleteExchange(exchange),
    () => api('DELETE', policy),
    async () =>
      (isSource || (await api('GET', policy))) &&
      api('PUT', policy, { pattern: `^${queue}$`, definition: { 'max-length': 500 + below(9) } }),
  ]
  await changes[below(changes.length)]()
}

/**
 * Changes both sides between runs. A run that is refused must succeed once the target is rid of what it names.
 * @param {import('node:test').TestContext} t
 * @param {import('./setup.mjs').Target} target
 * @param {number} seed
 * @param {number} rounds
 */
export async function matchesAfterChanges(t, target, seed, rounds) {
  const vhost = `changes-${seed}`
  const { source, api, move, createVhost } = await setUp(t, target, vhost)
  const from = { ...source, vhost: '%2F' }
  const to = { client: await createVhost(), api, vhost }
  await source.client.assertQueue('kept')
  const below = seeded(seed)
  let refused = 0
  for (let round = 0; round < rounds; round++) {
    for (let left = below(7); left > 0; left--) await change(from, true, below)
    for (let left = below(3); left > 0; left--) await change(to, false, below)
    await move().catch(
      async (/** @type {Error & { plan?: import('../../../../dist/sdk/node.js').MigrationPlan }} */ error) => {
        if (!error.plan) throw error
        refused++
        const { conflicts, leftOut } = error.plan
        for (const finding of named([...conflicts, ...leftOut.filter(({ losesMessages }) => losesMessages)])) {
          const [kind, name] = finding.split(' ')
          await api('DELETE', `${{ queue: 'queues', policy: 'policies' }[kind] ?? 'exchanges'}/${vhost}/${name}`)
        }
        await move()
      },
    )
    assert.deepEqual(await contentsOf(to), await contentsOf(from), `seed ${seed}, round ${round}`)
  }
  t.diagnostic(`${refused} of ${rounds} runs were refused`)
  assert.ok(refused > 0 && refused < rounds)
}
