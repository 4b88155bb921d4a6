// Keeps an answer of the queue server current while its view is seen. It rests while the page is hidden or paused.
import { app } from '../app.js'
import { resumePlay } from './resume.js'
import { server } from './server.js'

const EVERY_MS = 1000
/**
 * The shortest rest between two requests, in ms. After a slow answer, the rest is several times as long as the answer
 * took.
 */
const REST_MS = 100
const REST_FACTOR = 4
/** A value whose successor takes longer than this, in ms, is only the last known. */
const PATIENCE_MS = 2500

/** @template Value */
export class Poll {
  #host
  #load
  #beforeResume
  /** When the request under way began; 0 without one. */
  #askedAt = 0
  #restsUntil = 0
  #timer = 0
  #isWanted = false
  /** Counts the calls of `restart`, so that an answer about the earlier subject is dropped. */
  #subject = 0
  #json = ''
  #loadedAt = 0
  /** @type {Value | null} */
  value = null

  /**
   * Of the last request.
   * @type {(Error & { status?: number }) | null}
   */
  error = null

  /**
   * @param {import('../kit/view.js').View} host
   * @param {() => Promise<Value>} load
   * @param {() => Promise<unknown>} [beforeResume] the saved clients start when it has settled
   */
  constructor(host, load, beforeResume = async () => {}) {
    this.#beforeResume = beforeResume
    this.#host = host
    this.#load = load
    host.addController({ hostConnected: () => this.#begin() })
  }

  #begin() {
    const changed = () => {
      this.#host.requestUpdate()
      this.refresh()
    }
    const opened = () => {
      changed()
      this.#beforeResume().finally(resumePlay)
    }
    this.#host.own(server.onChange(changed))
    // The server's state shows a failure.
    const open = () => server.waitsForUser || server.open().then(opened, () => {})
    const tick = () => (server.state === 'loading' ? open() : this.silence ? changed() : this.refresh())
    this.#host.own(app.store.every(EVERY_MS, tick))
    document.addEventListener('visibilitychange', changed)
    this.#host.own(() => document.removeEventListener('visibilitychange', changed))
    open()
  }

  /**
   * For `lastKnown`; null while the value is current.
   * @returns {import('../state/sources.js').Silence | null}
   */
  get silence() {
    const isLate = this.#askedAt && performance.now() - this.#askedAt > PATIENCE_MS
    const isSilent = this.value && (!server.isUp || this.error || isLate)
    return isSilent ? { since: this.#loadedAt, why: 'queues', params: {} } : null
  }

  /** `load` asks for something else now. With `keepsValue`, the old value stays until the new one is there. */
  restart({ keepsValue = false } = {}) {
    this.#subject++
    this.value = keepsValue ? this.value : null
    this.error = null
    this.#json = ''
    this.refresh()
  }

  /** Asks again, as soon as the rest is over. */
  refresh() {
    this.#isWanted = true
    if (!this.#askedAt && !this.#timer)
      this.#timer = window.setTimeout(() => this.#ask(), Math.max(0, this.#restsUntil - performance.now()))
  }

  async #ask() {
    this.#timer = 0
    this.#isWanted = false
    if (!server.isUp || document.hidden || !this.#host.isConnected || (app.store.paused && this.value)) return
    const subject = this.#subject
    const askedAt = (this.#askedAt = performance.now())
    const { value = this.value, error = null } = await this.#load().then(
      (value) => ({ value, error: null }),
      (error) => ({ value: undefined, error }),
    )
    const wasSilent = this.silence
    this.#askedAt = 0
    const now = performance.now()
    this.#restsUntil = now + Math.min(PATIENCE_MS, Math.max(REST_MS, (now - askedAt) * REST_FACTOR))
    if (subject === this.#subject) {
      const json = JSON.stringify([value, error?.message])
      if (json !== this.#json || wasSilent) this.#host.requestUpdate()
      this.value = value
      this.error = error
      this.#json = json
      if (!error) this.#loadedAt = Date.now()
    }
    if (this.#isWanted) this.refresh()
  }
}
