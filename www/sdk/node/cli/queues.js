// The queue server of `npx tabmq` on the command's own cluster.
import { DEFINE_QUEUES, JOURNAL_TOPIC } from '../../base/index.js'
import { importAmqp } from '../../platform/index.js'
import { CommandError, refuse } from '../../tools/index.js'
import { keepChangedUsers } from './file-users.js'
import { decodeText } from '../../text.js'
import { needsUser } from '../config/services/rabbitmq-definitions.js'
import { readLimited } from '../config/text-files.js'

/** The largest request that the queue server takes. */
const DEFINITIONS_BYTES_MAX = 32 << 20

/** @typedef {import('../../amqp.js').Queues} Queues */
/**
 * A definitions file, with the flag that led to it. Error messages name that flag.
 * @typedef {{ flag: string } & import('../config/services/queue-service.js').Definitions} Definitions
 */

/**
 * Reads the file of `--definitions`.
 * @param {string} path
 * @returns {Definitions}
 */
export function readDefinitions(path) {
  try {
    return { flag: '--definitions', path, text: decodeText(readLimited(path, DEFINITIONS_BYTES_MAX)) }
  } catch (error) {
    refuse(`--definitions: ${error.message.includes(path) ? '' : `${path}: `}${error.message}`, 2)
  }
}

/**
 * Starts the queue server, and loads the definitions. If they are wrong, it rejects with a `CommandError`.
 * @param {import('../../index.js').Cluster} cluster
 * @param {Definitions[]} definitions
 * @param {{ services: import('../access.js').QueueService[], folder?: string }} file lists only the services that start
 */
export async function startQueues(cluster, definitions, { services, folder }) {
  const isNew = services.length > 0 && !(await hasJournal(cluster))
  const queues = await (await importAmqp()).openQueues(cluster)
  queues.on('state', ({ state, reason }) => {
    // The process does not exit, because the cluster still serves Kafka's clients.
    if (state === 'failed') console.error(`tabmq: the queue server has failed: ${reason}`)
  })

  const restoreUsers = await keepChangedUsers(
    queues,
    services.flatMap(({ created = [] }) => created),
    folder,
    isNew,
  )
  try {
    for (const file of definitions)
      for (const sentence of await load(queues, file))
        console.error(`tabmq: warning: ${file.path}: ignored ${sentence}`)
  } finally {
    await restoreUsers()
  }

  const afterReset = async () => omitsGuest(services, definitions) && queues.api('DELETE', '/api/users/guest')
  if (isNew) await afterReset()
  return { queues, afterReset }
}

/**
 * Imports a file. Resolves with a sentence for each part that was left out, unless its `ignore` has got them.
 * @param {Queues} queues
 * @param {Definitions} definitions
 * @returns {Promise<string[]>}
 */
export async function load(queues, { flag, path, text, ignore }) {
  /**
   * @param {unknown} reason
   * @param {number} exitCode
   */
  const failure = (reason, exitCode) => new CommandError(`${flag}: ${path}: ${reason}`, exitCode)
  const inner = /** @type {import('../../amqp/queues.js').Queues} */ (/** @type {unknown} */ (queues))
  const { status, body } = await inner[DEFINE_QUEUES](text).catch((error) => Promise.reject(failure(error.message, 2)))
  const { reason, ignored = [] } = /** @type {{ reason?: string, ignored?: string[] }} */ (JSON.parse(body || '{}'))
  if (status === 400 && ignore) ignore(String(reason))
  else if (status >= 300) throw failure(reason, status === 400 ? 2 : 1)
  else if (ignore && ignored.length > 0) ignore(ignored.join('; '))
  return ignore ? [] : ignored
}

/**
 * True if a new server must not have guest, which RabbitMQ creates only as its default user.
 * @param {import('../config/services/queue-service.js').QueueService[]} services
 * @param {Definitions[]} definitions
 */
const omitsGuest = (services, definitions) =>
  services.some(({ admitsGuest }) => admitsGuest === false) &&
  !services.some(({ admitsGuest }) => admitsGuest) &&
  !definitions.some(({ text }) => needsUser(text, 'guest'))

/**
 * True if ActiveMQ's clients reach only a virtual host of their own.
 * @param {Queues} queues
 */
export const isJmsSeparate = async (queues) =>
  Object((await queues.api('GET', '/api/tabmq/jms/vhost')).body).is_separate === true

/**
 * True if a queue server has run on the cluster, or a snapshot has brought its data.
 * @param {import('../../index.js').Cluster} cluster
 */
export async function hasJournal(cluster) {
  const admin = cluster.kafka({ clientId: 'tabmq-topics' }).admin()
  const { topics } = await admin.describeTopics().finally(() => admin.disconnect())
  return topics.some(({ name }) => name === JOURNAL_TOPIC)
}
