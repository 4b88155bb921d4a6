// What Play shows first: a café with a queue of orders and a topic of news.
import { server } from '../server.js'
import { StompConsumer, stompConsumers } from './clients.js'

/** @typedef {{ label: string, properties: string, group?: string }} Sample a message that the form offers */

const [ORDERS, NEWS] = ['cafe.orders', 'cafe.news']
const MANAGER = { clientId: 'manager', name: 'urgent-news' }

/** @type {[name: string, source: import('./clients.js').Source, isManual?: boolean][]} */
const CONSUMERS = [
  ['barista-1', { from: { kind: 'queue', name: ORDERS }, selector: "kind = 'drink'" }],
  ['barista-2', { from: { kind: 'queue', name: ORDERS }, selector: "kind = 'drink'" }],
  ['cook', { from: { kind: 'queue', name: ORDERS }, selector: "kind = 'food'" }, true],
  ['screen', { from: { kind: 'topic', name: NEWS }, selector: '' }],
  ['manager', { from: { kind: 'topic', name: NEWS }, selector: 'level > 2', durable: MANAGER }],
]

/** By the destination's name in STOMP. Food has no group: a barista who owned it would keep it from the cook. @type {Map<string, Sample[]>} */
export const SAMPLES = new Map([
  [
    `/queue/${ORDERS}`,
    [
      { label: 'tea', properties: 'kind=drink', group: 'Ann' },
      { label: 'latte', properties: 'kind=drink', group: 'Bo' },
      { label: 'cake', properties: 'kind=food' },
    ],
  ],
  [
    `/topic/${NEWS}`,
    [
      { label: 'no milk', properties: 'level=3' },
      { label: 'sunny', properties: 'level=1' },
    ],
  ],
])

/** @param {import('./destination.js').Scene} scene */
export const hasExample = ({ queues }) => queues.some(({ name }) => name === ORDERS)

/** Creates what is missing of the example. The manager subscribes once, and is then offline. */
export async function createExample() {
  await server.api('PUT', `tabmq/jms/queues/${ORDERS}`)
  const [name, source] = CONSUMERS[CONSUMERS.length - 1]
  if (stompConsumers().some((one) => one.name === name)) return
  const manager = new StompConsumer(name, source, { prefetch: 1, isManual: false })
  await manager.connect().finally(() => manager.remove())
}

/** Adds the example's consumers. The durable one waits for the user. @param {import('./destination.js').Scene} scene */
export function addConsumers({ queues }) {
  for (const [name, source, isManual = false] of CONSUMERS) {
    if (stompConsumers().some((one) => one.name === name)) continue
    const kept = queues.find(({ subscription: one }) => one?.client_id === name && one.name === source.durable?.name)
    if (source.durable && !kept) continue
    // Another selector would empty the subscription.
    const selector = kept ? (kept.subscription?.selector ?? '') : source.selector
    const consumer = new StompConsumer(name, { ...source, selector }, { prefetch: 1, isManual })
    if (!source.durable) consumer.start()
  }
}
