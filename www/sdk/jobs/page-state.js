// What a worker needs to know of its page, and what other tabs need to know of it.
import { busyLockOf } from '../base/index.js'

const WINDOW_EVENTS = ['online', 'offline', 'beforeunload', 'pagehide', 'pageshow']
const DOCUMENT_EVENTS = ['freeze', 'resume']
/** The lock outlasts the last job by so many ms, so that quick jobs don't each take it. */
const LINGER_MS = 1000
/** The seconds in which a page that may be leaving shows whether it is. */
const UNDECIDED_S = 5

export class PageState {
  /** The page is closing, frozen, or in the back/forward cache. */
  isLeaving = false

  /**
   * Browsers fail a page's requests before its `pagehide`. `beforeunload` comes earlier, but also if the page stays, as
   * for a download. So it decides nothing, and only lets a failure wait for this.
   * @type {Promise<void> | undefined}
   */
  undecided

  #lock
  #isBusy = false
  /** @type {((value?: unknown) => void) | undefined} */
  #release
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer
  #listener

  /**
   * @param {string | undefined} cluster its name, if tabs may share it
   * @param {() => void} changed
   */
  constructor(cluster, changed) {
    this.#lock = cluster && globalThis.document ? busyLockOf(cluster) : undefined
    this.#listener = (/** @type {Event} */ { type }) => {
      if (type === 'beforeunload') return void (this.undecided = waitAndSee())
      if (!type.endsWith('line')) this.isLeaving = type === 'pagehide' || type === 'freeze'
      this.#follow()
      changed()
    }
    this.#listen('addEventListener')
  }

  /**
   * While a handler runs, other tabs take this one's silence for computing, and wait longer.
   * @param {boolean} isBusy
   */
  setBusy(isBusy) {
    this.#isBusy = isBusy
    if (isBusy) this.#follow()
    else if (this.#release) this.#timer ??= setTimeout(() => this.#follow(), LINGER_MS)
  }

  close() {
    this.#listen('removeEventListener')
    this.#isBusy = false
    this.#follow()
  }

  #follow() {
    this.#timer = void clearTimeout(this.#timer)
    if (!this.#isBusy || this.isLeaving) this.#release = void this.#release?.()
    else if (this.#lock && !this.#release) {
      const released = new Promise((resolve) => (this.#release = resolve))
      navigator.locks.request(this.#lock, { mode: 'shared' }, () => released).catch(() => {})
    }
  }

  /** @param {'addEventListener' | 'removeEventListener'} method */
  #listen(method) {
    for (const type of WINDOW_EVENTS) globalThis[method]?.(type, this.#listener)
    for (const type of DOCUMENT_EVENTS) globalThis.document?.[method]?.(type, this.#listener)
  }
}

/** In steps, because "Leave this page?" stops the page for as long as it is shown. */
async function waitAndSee() {
  for (let second = 0; second < UNDECIDED_S; second++) await new Promise((resolve) => setTimeout(resolve, 1000))
}
