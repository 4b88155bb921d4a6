// For every browser: the panel shows a record, and a lesson plays.
import { mountDevtools } from '/sdk/devtools.js'
import '/sdk/elements.js'
import { createCluster } from '/sdk/index.js'
import { untilWith } from '../until.js'

const until = untilWith({ timeoutMs: 60_000, pauseMs: 50 })
/** @param {string} tag */
const inside = (tag) => document.querySelector(tag).shadowRoot.querySelector('iframe')?.contentDocument

export async function show() {
  const cluster = await createCluster({ storage: 'memory', brokers: 1 })
  await cluster
    .kafka()
    .producer()
    .send({ topic: 'orders', messages: [{ value: 'apples' }] })
  mountDevtools(cluster, { view: 'records?topic=orders' })
  await until('the panel shows the record', () => inside('tabmq-devtools')?.body?.textContent.includes('apples'))
  await cluster.close()
  document.body.innerHTML = '<tabmq-lab lesson="acks-1"></tabmq-lab>'
  await until('the lesson plays', () => inside('tabmq-lab')?.querySelector('[data-record]'))
  return { mode: inside('tabmq-lab').compatMode }
}
