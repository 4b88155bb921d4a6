// A page that writes and reads all the time, for tests of the back/forward cache.
import { open } from '../scenario.js'
import { untilWith } from '../until.js'

const until = untilWith({ timeoutMs: 60_000, pauseMs: 20 })
const WRITERS = 3

/** Sets `exchange`, which resolves with the tab's role once a new record has reached the page's consumer. */
export async function keepWriting({ tabs, group }) {
  const topics = [{ topic: 'load' }, { topic: 'probes' }]
  const cluster = await open({ brokers: 1, config: {}, tabs, topics })
  const producer = cluster.kafka().producer()
  await producer.connect()
  const send = (topic, value) => producer.send({ topic, messages: [{ value }] })
  await send('load', 'first')
  const write = async () => {
    while (!cluster.closed.aborted) await send('load', 'x'.repeat(200)).catch(() => {})
  }
  for (let writer = 0; writer < WRITERS; writer++) write()
  const received = new Set()
  if (group) {
    const consumer = cluster.kafka().consumer({ groupId: group })
    await consumer.connect()
    await consumer.subscribe({ topic: 'probes', fromBeginning: true })
    await consumer.run({
      eachMessage: async ({ message }) => void received.add(new TextDecoder().decode(message.value)),
    })
  }
  globalThis.exchange = async () => {
    const value = crypto.randomUUID()
    await send('probes', value)
    await until('the consumer has the record', () => received.has(value))
    const { held } = await navigator.locks.query()
    return { role: cluster.role, isLocked: held.some(({ name }) => name === 'tabmq/test') }
  }
  return { role: cluster.role }
}
