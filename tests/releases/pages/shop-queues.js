// A durable queue in the cluster of shop.js, for releases that have a queue server.
import { openQueues } from '/sdk/amqp.js'
import { open } from './shop.js'

const JOBS = ['pack', 'ship', 'bill']

/** Takes messages from the queue. Returns their bodies. */
export async function take(count) {
  const queues = await openQueues(globalThis.cluster)
  const { body } = await queues.api('POST', '/api/queues/%2F/jobs/get', {
    count,
    ackmode: 'ack_requeue_false',
    encoding: 'auto',
  })
  return body.map(({ payload }) => payload)
}

/** The patterns of the keys that users may publish. */
export async function writableKeys() {
  const { body } = await (await openQueues(globalThis.cluster)).api('GET', '/api/topic-permissions')
  return body.map(({ write }) => write)
}

/** Returns the bodies that the queue is left with. The cluster stays open, so that it ends with its page. */
export async function fill() {
  const definitions = {
    queues: [{ name: 'jobs', vhost: '/', durable: true, arguments: {} }],
    topic_permissions: [{ user: 'guest', vhost: '/', exchange: 'amq.topic', write: '^shop', read: '' }],
  }
  const queues = await openQueues(await open(), { definitions })
  for (const payload of JOBS) {
    const message = { routing_key: 'jobs', payload, payload_encoding: 'string', properties: { delivery_mode: 2 } }
    await queues.api('POST', '/api/exchanges/%2F/amq.default/publish', message)
    if (payload === JOBS[0]) await take(1)
  }
  return JOBS.slice(1)
}
