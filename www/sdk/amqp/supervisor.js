// Keeps one queue server running in the host's tab.
//
//   loading -> running <-> blocked   as the server reports
//   loading <-> standby              the same, with that option
//   any     -> loading               it has crashed or was fenced, and starts again; or a reset or restore has ended it
//   loading -> loading               its files can't be used: another tab takes over, or this one tries again
//   any     -> failed                its journal can't be used, or its files at the first open; or it has ended too often
//   any     -> killed                by `kill`
//   killed, failed -> loading        by `start`; a failed one also after a reset or restore
import { loadTimer } from './load-progress.js'
import { ServerWorker } from './server-worker.js'

/** A server that ends by itself more often than this within `RESTARTS_MS` is not started again. */
const RESTARTS_MAX = 5
const RESTARTS_MS = 60000
/** The pause after a server's files could not be used, in ms. */
const RETRY_MS = 3000

/** @typedef {import('./messages.js').StateChange} StateChange */

export class Supervisor {
  /** @type {StateChange} */
  change = { state: 'loading', reason: undefined }

  /**
   * The server that loads or runs.
   * @type {ServerWorker | null}
   */
  server = null

  /**
   * Called at the next change of the state.
   * @type {(() => void)[]}
   */
  #waiting = []

  #link
  #settings
  #on

  /**
   * The times of the latest restarts.
   * @type {number[]}
   */
  #restarts = []

  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retry

  /**
   * @param {import('./messages.js').Link} link
   * @param {import('./server-worker.js').Settings} settings
   * @param {{ changed: () => void, started: (server: ServerWorker) => void, trace: (events: string) => void,
   *   damage: (damage: import('../amqp.js').JournalDamage) => void, lost: () => void }} on
   */
  constructor(link, settings, on) {
    this.#link = link
    this.#settings = settings
    this.#on = on
  }

  /** Starts a server, unless one is there. */
  start() {
    if (this.server) return
    this.#restarts = []
    this.#launch(undefined)
  }

  /**
   * Ends the server.
   * @param {StateChange} change the state from now on
   */
  async stop(change, { cleanly } = { cleanly: false }) {
    const { server } = this
    clearTimeout(this.#retry)
    this.server = null
    this.#set(change)
    await server?.end({ cleanly, hasSuccessor: change.state === 'loading' })
  }

  /**
   * Resolves when the state is another than `loading`, or with false after the `timeout`.
   * @returns {Promise<boolean>}
   */
  loaded() {
    return new Promise((resolve) => {
      const timer = loadTimer(this.#settings.timeout, () => resolve(false))
      const look = () => {
        timer.changed(this.change.reason)
        if (this.change.state === 'loading') return void this.#waiting.push(look)
        timer.stop()
        resolve(true)
      }
      look()
    })
  }

  /** @param {StateChange} change */
  #set(change) {
    if (change.state === this.change.state && change.reason === this.change.reason) return
    this.change = change
    this.#on.changed()
    for (const look of this.#waiting.splice(0)) look()
  }

  /** @param {string | undefined} reason why the last server has ended */
  #launch(reason) {
    clearTimeout(this.#retry)
    const { trace, damage, lost } = this.#on
    const state = (/** @type {StateChange} */ change) => {
      // `loading` keeps the reason, unless it has one of its own.
      if (this.server === server && (change.state !== 'loading' || change.reason)) this.#set(change)
    }
    const server = (this.server = new ServerWorker(this.#link, this.#settings, { state, trace, damage, lost }))
    server.ended.then((ending) => this.server === server && this.#ended(ending))
    this.#set({ state: 'loading', reason })
    this.#on.started(server)
  }

  /** @param {string} reason */
  #retryLater(reason) {
    this.#retry = setTimeout(() => {
      // This puts the tab last in the router's order, so any other tab becomes the host.
      this.#link.post({ type: 'leave' })
      this.#link.post({ type: 'join' })
      this.#launch(reason)
    }, RETRY_MS)
    this.#set({ state: 'loading', reason })
  }

  /** @param {import('./messages.js').Ending} ending */
  #ended({ cause, reason }) {
    this.server = null
    const fail = (/** @type {string | undefined} */ why) => this.#set({ state: 'failed', reason: why })
    if (cause === 'notStarted' && this.#settings.files.isRetried) return this.#retryLater(String(reason))
    if (cause === 'failed' || cause === 'notStarted') return fail(reason)
    if (cause === 'unreachable') return fail(`the journal's cluster can't be reached: ${reason}`)
    const why =
      cause === 'crashed' ? `it has crashed: ${reason}` : 'another queue server has the journal, or it was deleted'
    if (cause === 'fenced' && this.#link.sharing?.isStandby) return this.#launch(why)
    // Two processes with one journal would fence each other in turn.
    if (cause === 'fenced' && this.#link.journal().tcp) return fail(why)
    const now = performance.now()
    this.#restarts = [...this.#restarts.filter((at) => now - at < RESTARTS_MS), now]
    if (this.#restarts.length <= RESTARTS_MAX) this.#launch(why)
    else fail(`it has ended ${this.#restarts.length} times within ${RESTARTS_MS / 1000} s; the last time, ${why}`)
  }
}
