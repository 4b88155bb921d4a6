// A message of AMQP 1.0 that a receiver has failed and modified. `fillAmqp1` runs with a release, `checkAmqp1` with
// this build.
import assert from 'node:assert/strict'
import { Peer } from '../support/queues/amqp1/peer.mjs'
import { showMessage, symbol, ulong } from '../support/queues/amqp1/values.mjs'
import { client } from '../support/queues/queue-ports.mjs'
import { defer } from '../support/node.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const ADDRESS = '/queues/parcels'
/** AMQP 0-9-1 has no place for the types and the two parts, so only the stored sections keep them. */
const MESSAGE = {
  header: { durable: true },
  properties: { messageId: ulong(7), subject: 'books' },
  application: { size: symbol('small') },
  data: ['first', 'second'],
  footer: { 'x-sum': 'ok' },
}

/**
 * @param {TestContext} t
 * @param {string} amqpUrl
 */
async function connect(t, amqpUrl) {
  const peer = new Peer(amqpUrl)
  defer(t, () => peer.socket.destroy())
  await peer.logIn()
  await peer.open({ container: 'test' })
  return peer
}

/**
 * @param {TestContext} t
 * @param {string} amqpUrl
 */
export async function fillAmqp1(t, amqpUrl) {
  const { channel } = await client(t, amqpUrl)
  await channel.assertQueue('parcels', { arguments: { 'x-queue-type': 'quorum' } })
  const peer = await connect(t, amqpUrl)
  const sender = await peer.sender(ADDRESS)
  const receiver = await peer.receiver(ADDRESS)
  assert.equal(await sender.send(MESSAGE), 'accepted')
  // A header has no type for a symbol, so a second one keeps it.
  const annotations = { 'x-opt-why': 'busy', 'x-opt-zone': symbol('north') }
  receiver.settle(await receiver.take(), 'modified', { failed: true, annotations })
  // The journal keeps its order, so the change is stored once this one is.
  assert.equal(await sender.send({ header: { durable: true }, value: 'last' }), 'accepted')
  await peer.close()
}

/**
 * @param {TestContext} t
 * @param {string} amqpUrl
 * @param {boolean} hasSymbol false for a release that did not keep the types of annotations
 */
export async function checkAmqp1(t, amqpUrl, hasSymbol) {
  const peer = await connect(t, amqpUrl)
  const deliveries = await (await peer.receiver(ADDRESS)).take(2)
  const [modified, last] = deliveries.map(({ bytes }) => showMessage(bytes))
  const zone = hasSymbol ? ' :x-opt-zone=:north' : ''
  const expected = [
    'header(durable deliveryCount=1)',
    `annotations:{:x-delivery-count=long(1) :x-exchange="" :x-opt-why="busy"${zone} :x-routing-key="parcels"}`,
    'properties(messageId=ulong(7) subject="books")',
    'application:{"size"=:small}',
    'data:b"first" data:b"second"',
    'footer:{:x-sum="ok"}',
  ]
  assert.equal(modified, expected.join(' '))
  assert.match(last, / value:"last"$/)
}
