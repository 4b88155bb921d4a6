// Keeps one queue server running in the tab or process that hosts it, and restarts it after a crash. The states are:
//
//   loading -> running <-> blocked   as the server reports
//   loading <-> standby              as the server reports, with the option `standby`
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

/** Starts, stops and restarts the queue server, and tracks its state. */
export class Supervisor {
  /**
   * The current state, with its reason.
   * @type {StateChange}
   */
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
  #stateListeners = []

  #link
  #settings
  #on

  /**
   * The times of the latest restarts.
   * @type {number[]}
   */
  #restarts = []

  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retryTimer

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

  /** Starts a server, unless one is already loading or running. */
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
    clearTimeout(this.#retryTimer)
    this.server = null
    this.#setState(change)
    await server?.end({ cleanly, hasSuccessor: change.state === 'loading' })
  }

  /**
   * Resolves with true when the state is no longer `loading`, or with false after the `timeout`.
   * @returns {Promise<boolean>}
   */
  loaded() {
    return new Promise((resolve) => {
      const timer = loadTimer(this.#settings.timeout, () => resolve(false))
      const check = () => {
        timer.changed(this.change.reason)
        if (this.change.state === 'loading') return void this.#stateListeners.push(check)
        timer.stop()
        resolve(true)
      }
      check()
    })
  }

  /** @param {StateChange} change */
  #setState(change) {
    if (change.state === this.change.state && change.reason === this.change.reason) return
    this.change = change
    this.#on.changed()
    for (const check of this.#stateListeners.splice(0)) check()
  }

  /** @param {string | undefined} reason why the last server has ended */
  #launch(reason) {
    clearTimeout(this.#retryTimer)
    const { trace, damage, lost } = this.#on
    const state = (/** @type {StateChange} */ change) => {
      // A `loading` without a reason is ignored, so that the state still says why the last server has ended.
      if (this.server === server && (change.state !== 'loading' || change.reason)) this.#setState(change)
    }

    const server = (this.server = new ServerWorker(this.#link, this.#settings, { state, trace, damage, lost }))
    server.ended.then((exit) => this.server === server && this.#onExit(exit))
    this.#setState({ state: 'loading', reason })
    this.#on.started(server)
  }

  /** @param {string} reason */
  #retryLater(reason) {
    this.#retryTimer = setTimeout(() => {
      // This puts the tab last in the router's order, so any other tab becomes the host.
      this.#link.post({ type: 'leave' })
      this.#link.post({ type: 'join' })
      this.#launch(reason)
    }, RETRY_MS)
    this.#setState({ state: 'loading', reason })
  }

  /**
   * Decides whether a server that has ended by itself is started again.
   * @param {import('./messages.js').ServerExit} exit
   */
  #onExit({ cause, reason }) {
    this.server = null
    const fail = (/** @type {string | undefined} */ why) => this.#setState({ state: 'failed', reason: why })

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
