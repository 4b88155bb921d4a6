// A definitions.json of RabbitMQ that the user drops on the page, or chooses. Reading it starts no queue server.
import { app } from '../app.js'
import { addTexts, t } from '../i18n/index.js'
import { clipped } from '../kit/parts.js'
import { navigate } from '../kit/router.js'
import { toast } from '../kit/toasts.js'
import { Notifier } from '../notifier.js'

await addTexts('queues-views')

/**
 * @typedef {Record<string, Record<string, unknown>[]>} Definitions
 * @typedef {{ name: string, definitions: Definitions, vhost: string }} DefinitionsFile vhost: the one with the most queues
 */

const BYTES_MAX = 10_000_000
const OF_VHOSTS = ['queues', 'exchanges', 'bindings', 'policies']
/** The users that the page and the snippets of Code log in as. A file changes neither them nor their permissions. */
const KEPT_USERS = ['guest', 'tabmq-page']

/** The file that Play has not imported yet. */
export const dropped = Object.assign(new Notifier(), { file: /** @type {DefinitionsFile | null} */ (null) })

/** Hands a file to Play, or says what is wrong with it. @param {File} file */
export async function openDefinitions(file) {
  const name = clipped(file.name, 60)
  try {
    if (app.source?.isKafka || app.source?.isLab)
      throw new Error(t(app.source.isLab ? 'queues.notInLab' : 'queues.notInKafka'))
    if (file.size > BYTES_MAX) throw new Error(t('queues.file.large', { max: { bytes: BYTES_MAX } }))
    dropped.file = { name, ...parse(await file.text()) }
  } catch (error) {
    return toast(t('queues.file.wrong', { name, reason: error.message }), 'bad')
  }
  navigate('#/rabbitmq')
  dropped.changed()
}

/** The queue server checks each entry. @param {string} text */
function parse(text) {
  /** @type {Definitions} */
  let given
  try {
    given = JSON.parse(text)
  } catch (error) {
    throw new Error(t('queues.file.noJson', { reason: error.message }), { cause: error })
  }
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
