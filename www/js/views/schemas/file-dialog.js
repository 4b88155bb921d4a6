// The dialog that gives a topic or a queue a schema file, with the files that it imports.
import { html } from 'lit'
import { app } from '../../app.js'
import { explain, t } from '../../i18n/index.js'
import { chooser } from '../../kit/chooser.js'
import { openDialog } from '../../kit/dialog.js'
import { dropZone } from '../../kit/drop.js'
import { broker } from '../../shell/broker.js'
import { fileOf, keyOf, scopesOfTopic, setFile } from '../../state/schemas.js'
import { ACCEPTED, parseAll, readFiles } from './files.js'
import { openCodec } from './registry.js'

/** @typedef {import('../../state/schemas.js').Scope} Scope */

/**
 * All topics or queues of the chosen broker that can get a schema file.
 * @returns {Promise<Scope[]>}
 */
async function allScopes() {
  const isShown = (/** @type {string} */ topic) => Number(topic === app.store.selectedTopic)
  const topics = app.store.userTopics().sort((a, b) => isShown(b) - isShown(a))
  if (broker() === 'kafka') return topics.flatMap(scopesOfTopic)
  const { server } = await import('../../queues/server.js')
  /** @type {{ name: string, vhost: string }[]} */
  const queues = server.isUp ? await server.api('GET', 'queues') : []
  return queues.map(({ name, vhost }) => ({ part: 'body', name, vhost }))
}

/** @param {Scope} scope */
const nameOf = ({ part, name, vhost = '/' }) =>
  t(`schemas.scope.${part}`, { name: vhost === '/' ? name : `${name} (${vhost})` })

/**
 * @param {Scope[]} offered the scopes to choose from; all if it is empty
 * @param {File[]} dropped
 * @param {AbortSignal} signal
 */
export async function openFiles(offered, dropped, signal) {
  const scopes = offered.length || !app.store ? offered : await allScopes()
  if (!scopes.length) throw new Error(t('schemas.noScope'))
  const codec = await openCodec()
  signal.throwIfAborted()
  const byKey = new Map(scopes.map((one) => [keyOf(one), one]))
  let scope = (!dropped.length && scopes.find((one) => fileOf([one]))) || scopes[0]
  let { texts = [], name = '', message = '' } = fileOf([scope]) ?? {}
  let parsed = parseAll(codec, texts)
  let failure = ''

  /** @param {File[]} files */
  async function add(files) {
    try {
      const earlierError = parsed.get(name)?.error
      texts = await readFiles(files, texts)
      parsed = parseAll(codec, texts)
      // A file comes after those that it imports. New files may be the missing imports of the chosen one.
      const text = texts.find((one) => one.name === name)?.text
      const isIncomplete =
        earlierError && (parsed.get(name)?.error !== earlierError || files.some((file) => text?.includes(file.name)))
      const isWanted = (/** @type {string} */ one) =>
        files.some((file) => file.name === one) || (one === name && isIncomplete)
      name = [...parsed.keys()].findLast(isWanted) ?? ''
      failure = ''
    } catch (error) {
      failure = explain(error)
    }
    dialog.update()
  }

  /**
   * @type {(id: string, options: string[], value: string, set: (value: string) => void, textOf?: (value: string) =>
   *   string) => unknown}
   */
  const choice = (id, options, value, set, textOf) => {
    const choose = (/** @type {string} */ one) => {
      set(one)
      dialog.update()
    }
    return options.length ? chooser({ name: id, label: t(`schemas.choose.${id}`), options, value, choose, textOf }) : ''
  }

  function body() {
    const { schema, error } = parsed.get(name) ?? {}
    const messages = schema?.messages() ?? []
    if (!messages.includes(message)) message = messages[0] ?? ''
    const use = (/** @type {typeof schema} */ chosen) => {
      setFile(scope, chosen && { name, texts, schema: chosen, message: message || undefined })
      dialog.close()
    }
    const scopeAt = (/** @type {string} */ key) => byKey.get(key) ?? scope
    const setScope = (/** @type {string} */ key) => (scope = scopeAt(key))
    return html`<p class="hint">${t('schemas.fileHint')}</p>
      ${dropZone({ label: t('schemas.drop'), name: 'schemas', accept: ACCEPTED, disabled: false, multiple: true, take: (_, all) => add(all) })}
      <div class="row">
        ${choice('scope', [...byKey.keys()], keyOf(scope), setScope, (key) => nameOf(scopeAt(key)))}
        ${choice('file', [...parsed.keys()], name, (one) => (name = one))}
        ${choice('message', messages, message, (one) => (message = one))}
      </div>
      <p class="note bad" role="alert">${failure || (error ? t('schemas.wrongFile', { name, reason: error }) : '')}</p>
      <div class="row end">
        ${fileOf([scope]) ? html`<button type="button" data-do="forget" @click=${() => use(undefined)}>${t('schemas.forget')}</button>` : ''}
        <button type="button" @click=${() => dialog.close()}>${t('dialog.cancel')}</button>
        <button type="button" class="primary" data-do="use" ?disabled=${!schema} @click=${() => use(schema)}>
          ${t('schemas.use')}
        </button>
      </div>`
  }

  const dialog = openDialog({ title: () => t('schemas.fileTitle'), body })
  if (dropped.length) await add(dropped)
}
