// What tabmq promises over AMQP 1.0 beyond ActiveMQ's recorded answers.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Peer, until } from '../../../support/queues/amqp1/peer.mjs'
import {
  UUID,
  bodyOf,
  encodeMessage,
  fieldsOf,
  long,
  make,
  showMessage,
  types,
  uuid,
} from '../../../support/queues/amqp1/values.mjs'
import { BARE, isIntact, simpleValues } from '../../amqp1/samples.mjs'
import { warningsOf } from '../../../support/options.mjs'
import { defer } from '../../../support/node.mjs'
import { Stomp } from '../../../support/queues/stomp.mjs'
import { startTabmq } from '../tabmq.mjs'

const RESERVED = 'x-tabmq-amqp-1.0'
const header = { durable: true }
const bodies = (deliveries) => deliveries.map(bodyOf).join(' ')

test("ActiveMQ's dialect of AMQP 1.0", async (t) => {
  const { cluster, queues, activemqAmqpUrl, amqpUrl, stompUrl, crash } = await startTabmq(t, { activemqAmqpPort: 0 })
  async function connect(url = activemqAmqpUrl) {
    const peer = new Peer(url)
    defer(t, () => peer.socket.destroy())
    await peer.logIn()
    await peer.open({ container: '' })
    return peer
  }
  async function send(peer, address, ...messages) {
    const link = await peer.sender(address)
    for (const message of messages) assert.equal(await link.send(message), 'accepted')
  }

  await t.test('the bare message survives dead letters, copies, schedules and a crash', async () => {
    const samples = (sections) => Object.values(BARE).map((bare) => Buffer.concat([encodeMessage(sections), bare]))
    const names = Object.keys(BARE)
    let peer = await connect()
    await peer.receiver('Consumer.A.VirtualTopic.bare')
    await send(peer, 'queue://copy,rejected,topic://VirtualTopic.bare', ...samples({ header }))
    await send(peer, 'late', ...samples({ header, annotations: { 'x-opt-delivery-delay': long(1) } }))
    const rejecting = await peer.receiver('rejected')
    const error = make('error', { condition: 'amqp:decode-error', description: 'unreadable' })
    rejecting.settle(await rejecting.take(names.length), 'rejected', { error })
    await peer.close()
    await crash()

    peer = await connect()
    for (const [queue, added] of Object.entries({
      copy: /^header\(durable deliveryCount=1\)$/,
      'Consumer.A.VirtualTopic.bare': /^header\(durable deliveryCount=1\)$/,
      late: /:x-opt-scheduledJobId="ID:/,
      'ActiveMQ.DLQ': /:x-opt-dlqDeliveryFailureCause="unreadable"/,
    })) {
      const deliveries = await (await peer.receiver(queue, { sendMode: 1 })).take(names.length)
      const intact = names.filter((name, at) => isIntact(deliveries[at], name))
      assert.deepEqual(intact, names, queue)
      assert.match(showMessage(deliveries[0].bytes, ['header', 'annotations']), added)
    }
  })

  await t.test('a message that is due has lost the properties that would delay it again', async () => {
    const peer = await connect()
    const rest = { properties: { subject: 's' }, application: { own: 'kept' }, data: 'x' }
    await send(peer, 'due', { ...rest, application: { AMQ_SCHEDULED_DELAY: long(1), own: 'kept' } })
    const [{ bytes }] = await (await peer.receiver('due')).take()
    assert.equal(showMessage(bytes, Object.keys(rest)), showMessage(encodeMessage(rest)))
  })

  await t.test('a receiver with the settle mode second is served, with a warning', async (t) => {
    const warnings = warningsOf(t)
    const peer = await connect()
    await send(peer, 'second', 'x')
    await (await peer.receiver('second', { receiveMode: 1 })).take()
    await until('a warning', () => warnings.some((text) => text.includes("settle mode 'second'")))
  })

  await t.test("the bare message crosses to and from RabbitMQ's dialect", async () => {
    const activemq = await connect()
    const rabbitmq = await connect(amqpUrl)
    for (const [from, target, to, source] of /** @type {const} */ ([
      [activemq, 'crossing', rabbitmq, '/queues/crossing'],
      [rabbitmq, '/queues/crossing', activemq, 'crossing'],
    ])) {
      await send(from, target, ...Object.values(BARE))
      const names = Object.keys(BARE)
      const link = await to.receiver(source, { sendMode: 1 })
      const deliveries = await link.take(names.length)
      const intact = names.filter((name, at) => isIntact(deliveries[at], name))
      assert.deepEqual(intact, names, source)
      await link.detach()
    }
  })

  await t.test('a dead letter loses an expiry time that has passed', async () => {
    const peer = await connect()
    await send(peer, 'expiring', { header, properties: { subject: 's', expiresAt: 1000 }, data: 'x' })
    const [{ bytes }] = await (await peer.receiver('ActiveMQ.DLQ', { sendMode: 1 })).take()
    assert.equal(showMessage(bytes, ['properties', 'data']), 'properties(subject="s") data:b"x"')
    assert.match(showMessage(bytes), /:x-opt-originalExpiration=long\(1000\)/)
  })

  await t.test("a listing of schedules shows that maps, lists and ids keep their types in JMS's form", async () => {
    const peer = await connect()
    const { byte, float, long: wide, binary, string } = simpleValues()
    const values = { byte, float, wide, binary, string, char: types.CharUTF32(0xd55c), list: [true, null] }
    const annotations = { 'x-opt-delivery-delay': long(3_600_000) }
    const sent = [
      { properties: { correlationId: uuid(UUID) }, value: values },
      { properties: { correlationId: UUID }, value: Object.values(values) },
      { properties: { correlationId: 'AMQP_ULONG:1' }, value: 'é' },
    ]
    await send(peer, 'never', ...sent.map((message) => ({ annotations, ...message })))
    const request = { properties: { replyTo: 'listed' }, application: { AMQ_SCHEDULER_ACTION: 'BROWSE' } }
    await send(peer, 'topic://ActiveMQ.Scheduler.Management', request)
    const shown = (bytes) => [/correlationId=\S+?\b[)"]/.exec(showMessage(bytes))[0], showMessage(bytes, ['value'])]
    assert.deepEqual(
      (await (await peer.receiver('listed')).take(3)).map(({ bytes }) => shown(bytes)),
      sent.map((message) => shown(encodeMessage(message))),
    )
  })

  await t.test('STOMP neither sees nor sets the reserved header', async () => {
    const peer = await connect()
    const stomp = await Stomp.open(stompUrl)
    defer(t, () => stomp.socket.destroy())
    await send(peer, 'hidden', 'x')
    await stomp.call('SUBSCRIBE', { id: 1, destination: '/queue/hidden' })
    assert.equal((await stomp.take(1))[0].headers[RESERVED], undefined)
    await stomp.call('SEND', { destination: '/queue/dropped', [RESERVED]: 'x', own: 'y' }, 'x')
    const [{ bytes }] = await (await peer.receiver('dropped')).take()
    assert.equal(showMessage(bytes, ['application']), 'application:{"own"="y"}')
  })

  await t.test('a link gets only its credit, and the rest stays unseen and in order', async () => {
    const peer = await connect()
    const sender = await peer.sender('shrinking')
    const link = await peer.receiver('shrinking')
    await until('there is credit', () => sender.credit > 0)
    // In one piece, so that the credit ends while the messages wait for their commit.
    peer.socket.cork()
    link.flow(10)
    const ids = [...'abcde'].map((data) => sender.transfer({ header, data }))
    link.flow(2)
    peer.socket.uncork()
    await sender.outcome(ids.at(-1))
    assert.equal(bodies(await link.take(2, 0)), 'a b')

    const narrow = await connect()
    const session = await narrow.begin({ inWindow: 1 })
    const stalled = await narrow.receiver('shrinking')
    assert.equal(bodies(await stalled.take(1, 10)), 'c')
    const small = await peer.receiver('shrinking', { maxMessage: 1, sendMode: 1 })
    await assert.rejects(small.take(), /message-size-exceeded/)
    const rest = await (await peer.receiver('shrinking')).take(2)
    assert.deepEqual(
      rest.map(({ bytes }) => showMessage(bytes)),
      ['header(durable) data:b"d"', 'header(durable) data:b"e"'],
    )
    assert.deepEqual([link.deliveries.length, session.transfers], [0, 1])
  })

  await t.test('a large map arrives, and a larger one is refused with the limit', async () => {
    const peer = await connect()
    const map = (mib) => encodeMessage({ value: { bytes: Buffer.alloc(mib << 20, 'x') } })
    const link = await peer.sender('maps')
    const fitting = map(1)
    assert.match(await link.send(map(9)), /^rejected.* at most 17039360 bytes/)
    assert.equal(await link.send(fitting), 'accepted')
    assert.ok((await (await peer.receiver('maps')).take())[0].bytes.equals(fitting))
  })

  await t.test('XA and unknown transactions are refused', async () => {
    const peer = await connect()
    const coordinator = (capability) => peer.sender(make('coordinator', { capabilities: [capability] }))
    assert.match((await coordinator('amqp:distributed-transactions')).refusal, /not-implemented «XA transactions/)
    const link = await coordinator('amqp:local-transactions')
    assert.match(await link.send({ value: make('declare', { globalId: 'g' }) }), /^rejected.*XA transactions/)
    const transaction = Buffer.from('none')
    assert.match(await link.send({ value: make('discharge', { transaction }) }), /^rejected.*no transaction/)
    const state = make('transactional', { transaction })
    assert.match(await (await peer.sender('none')).send('x', { state }), /^rejected.*Invalid transaction id/)
  })

  await t.test('a transaction is rolled back if one of its sends was refused', async () => {
    const peer = await connect()
    const coordinator = await peer.sender(make('coordinator', {}))
    for (const [message, refusal] of /** @type {const} */ ([
      [{ properties: { replyTo: 'a,'.repeat(1 << 16) }, data: 'x' }, /^rejected.*An address has at most/],
      [{ data: Buffer.alloc(17 << 20) }, /message-size-exceeded/],
    ])) {
      await coordinator.send({ value: make('declare') })
      const { transaction } = fieldsOf([...coordinator.session.outcomes.values()].at(-1))
      const link = await peer.sender('whole')
      const state = make('transactional', { transaction })
      assert.match(await link.send('a part', { state }), /accepted/)
      assert.match(await link.send(message, { state }), refusal)
      assert.match(await coordinator.send({ value: make('discharge', { transaction }) }), /transaction:rollback/)
    }
    await send(peer, 'whole', 'first')
    assert.equal(bodies(await (await peer.receiver('whole')).take()), 'first')
  })

  await t.test('until the journal commits, nothing is accepted, and a publisher gets no new credit', async () => {
    const peer = await connect()
    const link = await peer.sender('blocked')
    await until('there is credit', () => link.credit > 0)
    const brokers = cluster.brokers().map(({ id }) => id)
    await Promise.all(brokers.map((id) => cluster.pause(id)))
    const sizes = Array.from({ length: link.credit }, (_, at) => (at < 3 ? 3 << 20 : 1))
    const ids = []
    for (const size of sizes) {
      ids.push(link.transfer({ header, data: Buffer.alloc(size) }))
      // The answer shows that the connection is still read.
      if (size > 1) await link.ask(undefined, { echo: true })
    }
    await link.ask(undefined, { echo: true })
    assert.deepEqual([link.credit, link.session.outcomes.size], [0, 0])
    await Promise.all(brokers.map((id) => cluster.resume(id)))
    assert.equal(await link.outcome(ids.at(-1)), 'accepted')
    assert.equal(await link.send('x'), 'accepted')
  })

  await t.test(
    'during an alarm, a publisher is listed as blocked, and its credit brings in a limited size',
    async () => {
      const blocked = async () =>
        (await queues.api('GET', '/api/connections')).body.filter(({ state }) => state === 'blocked').length
      const large = await connect()
      const other = await connect()
      const link = await large.sender('large')
      const small = await other.sender('small')
      await until('there is credit', () => link.credit > 0 && small.credit > 0)
      cluster.injectFault({ api: 'Produce', topic: '__queues', error: 'KAFKA_STORAGE_ERROR', count: 'always' })
      link.transfer({ header, data: 'x' })
      await until('the alarm is on', () => queues.state === 'blocked')
      assert.equal(await blocked(), 0)

      const ids = Array.from({ length: 6 }, () => link.transfer({ data: Buffer.alloc(9 << 20) }))
      await until('the connection is not read', async () => (await blocked()) === 1)
      while (small.credit > 0) small.transfer('x')
      await until('the other one waits for credit', async () => (await blocked()) === 2)
      cluster.clearFaults()
      assert.equal(await link.outcome(ids.at(-1)), 'accepted')
      assert.equal(await blocked(), 0)
    },
  )
})
