// A tab of an app that sends its orders to its server through an outbox.
import { createCluster } from '/sdk/index.js'

const here = /** @type {any} */ (globalThis)

/**
 * @param {string} tab
 * @param {object} [options] of the outbox
 */
export async function open(tab, options = {}) {
  const cluster = here.cluster ?? (await createCluster({ name: 'shop' }))
  const outbox = await cluster.upstream({
    topic: 'orders',
    retry: { initialRetryTime: 20, maxRetryTime: 200 },
    send: (records, { signal }) =>
      fetch(`/ingest?tab=${tab}`, { method: 'POST', body: JSON.stringify(records), signal }),
    ...options,
  })
  Object.assign(here, { cluster, outbox })
}

/** @param {[key: string | null, value: string][]} orders */
export async function put(orders) {
  const messages = orders.map(([key, value]) => ({ key, value, headers: { source: 'form' } }))
  await here.cluster.kafka().producer().send({ topic: 'orders', messages })
}

export const state = () => ({ ...here.outbox.getSnapshot(), error: here.outbox.getSnapshot().error?.message })

/** The number of records that the topic still has. */
export async function left() {
  const partitions = await here.cluster.kafka().admin().fetchTopicOffsets('orders')
  return partitions.reduce((sum, { high, low }) => sum + Number(high) - Number(low), 0)
}

/** The committed tries of the first record that waits. */
export async function savedTries() {
  const [found] = await here.cluster.kafka().admin().fetchOffsets({ groupId: 'upstream.orders' })
  return JSON.parse(found?.partitions[0].metadata ?? '{}').tries?.[0] ?? 0
}

export async function retention() {
  const resources = [{ type: 2, name: 'orders', configNames: ['retention.ms', 'retention.bytes', 'cleanup.policy'] }]
  const found = await here.cluster.kafka().admin().describeConfigs({ resources })
  return Object.fromEntries(found.resources[0].configEntries.map((one) => [one.configName, one.configValue]))
}

/**
 * Reads dead letters.
 * @param {number} count
 */
export async function deadLetters(count) {
  const letters = []
  for await (const { message } of here.cluster.kafka().consumer({ topic: 'dlq.orders', from: 'beginning' })) {
    letters.push(JSON.parse(JSON.stringify(message)))
    if (letters.length === count) return letters
  }
}

/**
 * The error of an outbox for each request.
 * @param {[url: string, init: RequestInit][]} requests
 */
export async function failures(requests) {
  const cluster = await createCluster({ name: 'shop' })
  const errors = requests.map(async ([url, init], at) => {
    const topic = `orders${at}`
    const outbox = await cluster.upstream({ topic, send: () => fetch(url, { method: 'POST', body: '[]', ...init }) })
    await cluster
      .kafka()
      .producer()
      .send({ topic, messages: [{ value: 'x' }] })
    return new Promise((resolve) =>
      outbox.subscribe(({ error, delivered }) => (error || delivered) && resolve(error?.message ?? 'delivered')),
    )
  })
  return Promise.all(errors)
}
