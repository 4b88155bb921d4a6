// What each client does in each format: it writes orders whose schema refers to that of a customer, and evolves.
import assert from 'node:assert/strict'
import { open } from '../../support/node.mjs'

/**
 * @typedef {'AVRO' | 'PROTOBUF' | 'JSON'} Type
 * @typedef {ReturnType<typeof plansOf>[number]} Plan
 * @typedef {object} Server
 * @property {string} broker
 * @property {string} url
 *
 * @typedef {object} Client
 * @property {(plans: Plan[]) => Promise<unknown[]>} write registers each version and sends its value. The result of a
 *   plan is the HTTP status with which its schema `refused` was answered.
 * @property {(plans: Plan[]) => Promise<unknown[]>} read the result of a plan is the values of its topic
 */

/**
 * @param {string} name
 * @param {object[]} fields
 */
const avro = (name, ...fields) => JSON.stringify({ type: 'record', namespace: 'shop', name, fields })
/** @param {object[]} fields */
const avroOrder = (...fields) => avro('Order', { name: 'customer', type: 'shop.Customer' }, ...fields)
const PROTO = 'syntax = "proto3"; package shop;'
/** @param {string} fields */
const protoOrder = (fields) => `${PROTO} import "customer.proto"; message Order { Customer customer = 1; ${fields} }`
/**
 * @param {object} properties
 * @param {object} more
 */
const json = (properties, more) => JSON.stringify({ ...more, type: 'object', properties, additionalProperties: false })
/** @param {object} properties */
const jsonOrder = (properties) => json({ customer: { $ref: 'customer.json' }, ...properties }, { title: 'Order' })

const FORMATS = {
  AVRO: {
    name: 'shop.Customer',
    customer: avro('Customer', { name: 'name', type: 'string' }),
    versions: [
      avroOrder({ name: 'price', type: 'double' }),
      avroOrder({ name: 'price', type: 'double' }, { name: 'note', type: 'string', default: '' }),
    ],
    refused: avroOrder({ name: 'price', type: 'string' }),
  },
  PROTOBUF: {
    name: 'customer.proto',
    customer: `${PROTO} message Customer { string name = 1; }`,
    versions: [protoOrder('double price = 2;'), protoOrder('double price = 2; string note = 3;')],
    refused: protoOrder('string price = 2;'),
  },
  JSON: {
    name: 'customer.json',
    customer: json({ name: { type: 'string' } }, { $id: 'customer.json' }),
    versions: [
      jsonOrder({ price: { type: 'number' } }),
      jsonOrder({ price: { type: 'number' }, note: { type: 'string' } }),
    ],
    refused: jsonOrder({ price: { type: 'string' }, note: { type: 'string' } }),
  },
}

/** @param {string} writer */
export const plansOf = (writer) =>
  Object.entries(FORMATS).map(([type, { name, ...schemas }]) => ({
    ...schemas,
    type: /** @type {Type} */ (type),
    topic: `${writer}-${type}`,
    reference: { name, subject: name, version: 1 },
    values: [
      { customer: { name: writer }, price: 2.5 },
      { customer: { name: '지우' }, price: -0.1, note: 'a "ripe" 🍐' },
    ],
  }))

/**
 * @param {import('node:test').TestContext} t
 * @param {Plan[]} plans whose topics to create
 * @returns {Promise<Server>}
 */
export async function startServer(t, plans) {
  const cluster = await open(t, { brokers: 1, config: {}, topics: plans.map(({ topic }) => `${topic}:1`) })
  const addresses = await cluster.listen({ registryPort: 0 })
  return { broker: addresses[0], url: addresses.registryUrl }
}

/**
 * @param {Client} client
 * @param {Plan[]} plans
 */
export async function assertWrites(client, plans) {
  assert.deepEqual(await client.write(plans), Array(plans.length).fill(409))
}

/**
 * @param {Client} client
 * @param {Plan[]} plans
 */
export async function assertReads(client, plans) {
  const results = await client.read(plans)
  for (const [at, { topic, values }] of plans.entries())
    assert.deepEqual({ topic, values: results[at] }, { topic, values })
}
