// Undoes what AlterUserScramCredentials has changed. Kafka's protocol has no request that brings a deleted user of
// `listen` back, so this goes through the brokers' workers.
import { KafkaJSTimeout, coded } from '../base/index.js'
import { within } from '../platform/index.js'
import { askUntil } from '../kafka/index.js'

const PAUSE_MS = 1
/** The wait for an answer is limited, because a worker that ends meanwhile never answers. */
const ANSWER_WAIT_MS = 1000

/**
 * Resolves when none of these brokers knows of a stored credential.
 * @param {import('./workers.js').Workers} workers
 * @param {number[]} ids
 */
export async function resetCredentials(workers, ids) {
  const waits = ids.map(async (id) => {
    const isDone = await askUntil(async () => !workers.isUp(id) || (await requestReset(workers.running(id))), PAUSE_MS)
    const what = 'reset its credentials'
    if (!isDone) throw new KafkaJSTimeout(coded('unanswered', `Broker {id} has not ${what} in time`, { id }))
  })
  await Promise.all(waits)
}

/**
 * @param {import('./workers.js').BrokerWorker} worker
 * @returns {Promise<boolean>}
 */
function requestReset(worker) {
  const { port1, port2 } = new MessageChannel()
  const answer = new Promise((resolve) => (port1.onmessage = ({ data }) => resolve(data)))
  worker.postMessage({ type: 'resetCredentials' }, [port2])
  return within(ANSWER_WAIT_MS, answer, () => new Error('The worker does not answer'))
    .catch(() => false)
    .finally(() => port1.close())
}
