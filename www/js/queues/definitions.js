// Reads and writes RabbitMQ's definitions.json. Reading one starts no queue server.
import { app } from '../app.js'
import { parseExact } from '../formats/exact-json.js'
import { addTexts, t } from '../i18n/index.js'
import { fileText } from '../kit/file-text.js'
import { clipped } from '../kit/parts.js'
import { navigate } from '../kit/router.js'
import { toast } from '../kit/toasts.js'
import { Notifier } from '../notifier.js'
import { SETUP_FILE } from '../state/visits.js'

await addTexts('queues-views')

/**
 * @typedef {Record<string, Record<string, unknown>[]>} Definitions
 * @typedef {{ name: string, definitions: Definitions, vhost: string }} DefinitionsFile vhost: the one with the most
 *   queues
 */

const BYTES_MAX = 10_000_000
const OF_VHOSTS = /** @type {const} */ (['exchanges', 'queues', 'bindings', 'policies'])
/** The users that the page and the snippets of Code log in as. A file changes neither them nor their permissions. */
const KEPT_USERS = ['guest', 'tabmq-page']

/** The file that Play has not imported yet. */
export const dropped = Object.assign(new Notifier(), { file: /** @type {DefinitionsFile | null} */ (null) })

/**
 * Like `openJson`, but shows a failure as a toast.
 * @param {File} file
 */
export const openDefinitions = (file) => openJson(file).catch((error) => toast(error.message, 'bad'))

/**
 * Hands a definitions.json to Play, or opens a setup that Share has saved.
 * @param {File} file
 */
export async function openJson(file) {
  const name = clipped(file.name, 60)
  try {
    if (app.source?.whyNoQueues) throw new Error(app.source.whyNoQueues)
    if (file.size > BYTES_MAX) throw new Error(t('queues.file.large', { max: { bytes: BYTES_MAX } }))
    const given = await jsonOf(file)
    if (given?.format === SETUP_FILE.format) return await openSetupFile(given)
    dropped.file = { name, ...parseDefinitions(given) }
  } catch (error) {
    throw new Error(t('queues.file.wrong', { name, reason: error.message }), { cause: error })
  }
  navigate('#/rabbitmq')
  dropped.changed()
}

/**
 * Opens a setup's file in the same way as a link, which also checks it.
 * @param {object} setup
 */
async function openSetupFile(setup) {
  const text = JSON.stringify(setup)
  // The browser would refuse a much larger one with an error of its own.
  if (new Blob([text]).size > SETUP_FILE.bytesMax)
    throw new Error(t('share.scenario.largeFile', { size: { bytes: SETUP_FILE.bytesMax } }))
  sessionStorage.setItem(SETUP_FILE.key, text)
  navigate(`#/play?scenario=${SETUP_FILE.text}`)
}

/**
 * The text of a definitions.json, without users and permissions.
 * @param {import('./types.js').RabbitSetup[]} setups
 */
export function definitionsFile(setups) {
  const listOf = (/** @type {(typeof OF_VHOSTS)[number]} */ list) =>
    setups.flatMap(({ vhost, definitions }) => definitions[list].map((entry) => ({ vhost, ...entry })))
  const lists = Object.fromEntries(OF_VHOSTS.map((list) => [list, listOf(list)]))
  return `${JSON.stringify({ vhosts: setups.map(({ vhost }) => ({ name: vhost })), ...lists }, null, 2)}\n`
}

/**
 * Parses a JSON file in UTF-8 or UTF-16, because PowerShell redirects the output of `rabbitmqctl` into UTF-16.
 * @param {Blob} file
 */
export async function jsonOf(file) {
  const text = await fileText(file)
  try {
    return parseExact(text)
  } catch (error) {
    throw new Error(t('queues.file.noJson', { reason: error.message }), { cause: error })
  }
}

/**
 * Checks only the shape of definitions, as the queue server checks each entry, and chooses the virtual host to show.
 * @param {Definitions} given
 */
export function parseDefinitions(given) {
  if (![...OF_VHOSTS, 'vhosts'].some((list) => given?.[list])) throw new Error(t('queues.file.other'))
  const listOf = (/** @type {string} */ list) => {
    const entries = given[list] ?? []
    if (Array.isArray(entries) && entries.every((entry) => entry?.constructor === Object)) return entries
    throw new Error(t('queues.file.noList', { list }))
  }

  /** @type {Definitions} */
  const definitions = { ...given }
  // The export of one virtual host does not name it.
  for (const list of OF_VHOSTS) definitions[list] = listOf(list).map((entry) => ({ vhost: '/', ...entry }))
  definitions.users = listOf('users').filter(({ name }) => !KEPT_USERS.includes(String(name)))
  for (const list of ['permissions', 'topic_permissions'])
    definitions[list] = listOf(list).filter(({ user }) => !KEPT_USERS.includes(String(user)))

  /** @type {Map<unknown, number>} */
  const counts = new Map(listOf('vhosts').map(({ name }) => [name, 0]))
  for (const { vhost } of definitions.exchanges) counts.set(vhost, 0.5)
  for (const { vhost } of definitions.queues) counts.set(vhost, (counts.get(vhost) ?? 0) + 1)
  const [[vhost] = ['/']] = [...counts].sort((a, b) => b[1] - a[1])
  return { definitions, vhost: String(vhost) }
}
