// What Play keeps in the browser about the open cluster. It is deleted with the cluster (state/clusters.js).
import { app } from '../app.js'
import { parseExact } from '../formats/exact-json.js'
import { t } from '../i18n/index.js'
import { clientsPrefix, isInIndexedDb } from './clusters.js'
import { warnOfDamage, warnOnce } from './warnings.js'

/** One JSON object. A value of a later version is neither used nor replaced. */
export class Saved {
  #isNewer = false
  #version

  /**
   * @param {string} name
   * @param {number} [version] the version that it writes; it also reads earlier ones
   */
  constructor(name, version = 1) {
    this.#version = version
    this.key = clientsPrefix(app.source.name) + name
  }

  /** True if all tabs of the cluster have this value. */
  get isShared() {
    return app.isPlayground && isInIndexedDb(app.source.name) && !this.#isNewer
  }

  /** False if the value would last only until a reload. */
  get isKept() {
    return this.isShared || !(app.isPlayground || this.#isNewer)
  }

  /** The page is never told that an app's cluster is deleted, so what belongs to one lasts only as long as the tab. */
  get #storage() {
    return this.isShared ? localStorage : this.isKept ? sessionStorage : null
  }

  /**
   * Reads the value. Returns null if it is missing, damaged or of a later version.
   * @returns {Record<string, unknown> | null}
   */
  read() {
    let json
    try {
      json = this.#storage?.getItem(this.key)
    } catch {
      // The browser allows no storage.
    }
    if (typeof json !== 'string') return null
    try {
      const value = parseExact(json)
      if (value.version >= 1 && value.version <= this.#version) return value
      this.#isNewer = value.version > this.#version
    } catch {
      // It is damaged.
    }
    if (this.#isNewer) warnOnce(t('settings.newer'))
    else warnOfDamage()
    return null
  }

  /**
   * Writes the value. Returns false if the browser refuses.
   * @param {object} value
   */
  write(value) {
    try {
      this.#storage?.setItem(this.key, JSON.stringify({ version: this.#version, ...value }))
      return true
    } catch {
      warnOnce(t('service.notSaved'))
      return false
    }
  }

  /**
   * Calls `changed` when another tab has written the value.
   * @param {() => void} changed
   */
  watch(changed) {
    addEventListener('storage', ({ key }) => key === this.key && this.isShared && changed())
  }

  /**
   * The entries of a saved list that pass a check.
   * @template Entry
   * @param {unknown} list
   * @param {(entry: Record<string, unknown>) => Entry} check
   */
  intact(list, check) {
    return (Array.isArray(list) ? list : list === undefined ? [] : [null]).flatMap((entry) => {
      try {
        return [check(entry)]
      } catch {
        warnOfDamage()
        return []
      }
    })
  }
}
