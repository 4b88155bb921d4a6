// Checks a field's text against its JSON Schema. The check runs in a worker, which can be ended if it takes too long.
import { host } from '../../host.js'
import { t } from '../../i18n/index.js'

/** @typedef {import('../../../sdk/registry/types.js').Schema} Schema */

const CHECK_MS_MAX = 2000
/** The pause in typing after which the text is checked. */
const PAUSE_MS = 200

/**
 * @param {Schema} schema
 * @param {string} json
 * @returns {Promise<import('../../../sdk/json-schema.js').Verdict>}
 */
function check({ text, imports }, json) {
  const name = 'tabmq JSON Schema'
  const worker =
    host?.startWorker('check', name) ??
    new Worker(new URL('./check-worker.js', import.meta.url), { type: 'module', name })
  return new Promise((resolve) => {
    const giveUp = () => resolve({ unchecked: t('schemas.slowCheck') })
    worker.onmessage = ({ data }) => (data ? resolve(data) : setTimeout(giveUp, CHECK_MS_MAX))
    worker.onerror = (event) => {
      event.preventDefault()
      resolve({ unchecked: t('start.files') })
    }
    worker.postMessage({ schema: { text, imports }, json })
  }).finally(() => worker.terminate())
}

/** The warning for one field. */
export class JsonCheck {
  /** @type {{ schema?: Schema, json?: string }} */
  #latest = {}
  #warning = ''

  /**
   * Returns the last warning, or '', and checks the text if it has changed.
   * @param {Schema | undefined} schema
   * @param {string} json
   * @param {() => void} onChecked
   */
  warning(schema, json, onChecked) {
    if (schema !== this.#latest.schema) this.#warning = ''
    if (schema === this.#latest.schema && json === this.#latest.json) return this.#warning

    const latest = (this.#latest = { schema, json })
    if (schema?.type !== 'JSON') return ''
    setTimeout(async () => {
      const { problem, unchecked } = latest === this.#latest && isJson(json) ? await check(schema, json) : {}
      if (latest !== this.#latest) return
      this.#warning = problem
        ? t('schemas.breaksJson', { reason: problem })
        : unchecked
          ? t('schemas.unchecked', { reason: unchecked })
          : ''
      onChecked()
    }, PAUSE_MS)
    return this.#warning
  }
}

/**
 * The field itself reports text that is not JSON.
 * @param {string} text
 */
function isJson(text) {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}
