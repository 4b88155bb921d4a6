// The registry keeps its schemas in a topic, so Kafka's authorizer decides who may read and change them.
import { MessageChannel } from 'node:worker_threads'
import { AclOperationTypes, AclResourceTypes, SCHEMAS_TOPIC } from '../../../base/index.js'

/** The time that the brokers get to answer, in ms. */
const ANSWER_MS = 5000
/** The requests with POST that only look a schema up, or test it. */
const POST_THAT_READS = /^\/(compatibility\/|subjects\/[^/?]+\/?(\?|$))/

/**
 * Resolves with the operation that the user lacks, or with '' if none. Undefined if no broker can tell.
 * @typedef {(user: string, address: string, method: string, url: string) => Promise<string | undefined>} MissingRight
 */

/**
 * @param {Map<number, MessagePort | null>} acceptors of the brokers, kept up to date (acceptors.js)
 * @returns {MissingRight}
 */
export const schemaRights = (acceptors) => async (user, address, method, url) => {
  const reads = method === 'GET' || method === 'HEAD' || (method === 'POST' && POST_THAT_READS.test(url))
  const operation = reads ? AclOperationTypes.READ : AclOperationTypes.WRITE
  const question = { user, address, operation, resourceType: AclResourceTypes.TOPIC, resourceName: SCHEMAS_TOPIC }
  const isAllowed = await askBrokers(
    [...acceptors.values()].filter((one) => one !== null),
    question,
  )
  return isAllowed === undefined ? undefined : isAllowed ? '' : reads ? 'Read' : 'Write'
}

/**
 * Asks all brokers, and takes any yes. A paused broker does not answer, and one that lacks the current ACLs
 * answers undefined.
 * @param {MessagePort[]} acceptors
 * @param {import('../../../messages.js').AccessQuestion['question']} question
 * @returns {Promise<boolean | undefined>}
 */
async function askBrokers(acceptors, question) {
  if (acceptors.length === 0) return undefined
  const channels = acceptors.map(() => new MessageChannel())
  let answers = 0
  /** @type {false | undefined} */
  let refusal
  /** @type {NodeJS.Timeout | undefined} */
  let timer

  const answer = await new Promise((resolve) => {
    timer = setTimeout(() => resolve(refusal), ANSWER_MS)
    for (const [at, { port1, port2 }] of channels.entries()) {
      const end = /** @type {MessagePort} */ (/** @type {unknown} */ (port2))
      port1.once('message', (isAllowed) => {
        if (isAllowed === false) refusal = false
        if (isAllowed) resolve(true)
        else if (++answers === channels.length) resolve(refusal)
      })
      acceptors[at].postMessage({ end, question }, [end])
    }
  })
  clearTimeout(timer)
  for (const { port1 } of channels) port1.close()
  return answer
}
