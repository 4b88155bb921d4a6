// The queue server of `npx tabmq` on the command's own cluster.
import { readFileSync } from 'node:fs'
import { DEFINE_QUEUES, JOURNAL_TOPIC } from '../../base/index.js'
import { importAmqp } from '../../platform/index.js'
import { refuse } from './arguments.js'
import { jsonText } from '../config/json-text.js'
import { needsUser } from '../config/services/rabbitmq-definitions.js'

/** @typedef {import('../../amqp.js').Queues} Queues */
/** @typedef {{ flag: string } & import('../config/services/queue-service.js').Definitions} Definitions flag: that led to the file */

/** Reads the file of `--definitions`, or ends the process. @param {string} path @returns {Definitions} */
export function readDefinitions(path) {
  try {
    return { flag: '--definitions', path, text: jsonText(readFileSync(path)) }
  } catch (error) {
    refuse(`--definitions: ${error.code ? '' : `${path}: `}${error.message}`, 2)
  }
}

/**
 * Starts the queue server, and loads the definitions. The process ends if they are wrong.
 * @param {import('../../index.js').Cluster} cluster @param {Definitions[]} definitions
 */
export async function startQueues(cluster, definitions) {
  const queues = await (await importAmqp()).openQueues(cluster)
  queues.on('state', ({ state, reason }) => {
    // A cluster goes on for Kafka's clients.
    if (state === 'failed') console.error(`tabmq: the queue server has failed: ${reason}`)
  })
  for (const file of definitions) await load(queues, file)
  return queues
}

/** @param {Queues} queues @param {Definitions} definitions */
async function load(queues, { flag, path, text, ignore }) {
  const inner = /** @type {import('../../amqp/queues.js').Queues} */ (/** @type {unknown} */ (queues))
  const { status, body } = await inner[DEFINE_QUEUES](text).catch((error) =>
    refuse(`${flag}: ${path}: ${error.message}`, 2),
  )
  const { reason, ignored = [] } = /** @type {{ reason?: string, ignored?: string[] }} */ (JSON.parse(body || '{}'))
  if (status === 400 && ignore) return ignore(String(reason))
  if (status >= 300) refuse(`${flag}: ${path}: ${reason}`, status === 400 ? 2 : 1)
  if (ignore && ignored.length > 0) return ignore(ignored.join('; '))
  for (const sentence of ignored) console.error(`tabmq: warning: ${path}: ignored ${sentence}`)
}

/**
 * True if a new server must not have guest, which RabbitMQ creates only as its default user.
 * @param {import('../config/services/queue-service.js').QueueService[]} services @param {Definitions[]} definitions
 */
export const omitsGuest = (services, definitions) =>
  services.some(({ hasGuest }) => hasGuest === false) &&
  !services.some(({ hasGuest }) => hasGuest) &&
  !definitions.some(({ text }) => needsUser(text, 'guest'))

/** True if a queue server has run on the cluster, or a snapshot has brought its data. @param {import('../../index.js').Cluster} cluster */
export async function hasJournal(cluster) {
  const admin = cluster.kafka({ clientId: 'tabmq-topics' }).admin()
  const { topics } = await admin.describeTopics().finally(() => admin.disconnect())
  return topics.some(({ name }) => name === JOURNAL_TOPIC)
}

/** @param {Queues} queues */
export const deleteGuest = (queues) => queues.api('DELETE', '/api/users/guest')
