// Runs workers and keeps their state, by id. Generators and group members both use it.
import { app, atRewind } from '../app.js'
import { host } from '../host.js'
import { Notifier } from '../notifier.js'

/** The time in which a worker must stop before it is terminated, in ms. */
const STOP_WAIT_MS = 8000
/** The minimum time between two updates of the views with the workers' figures, in ms. */
const FIGURES_EVERY_MS = 250

/**
 * @template S, E
 * @typedef {{ id: string, spec: S, state: 'starting' | 'running' | 'stopping' | 'stopped' | 'crashed' | 'failed',
 *   error: any, figures: any } & E} Worker
 */

/** @template S */
export class Crew extends Notifier {
  /** @type {Map<string, any>} The public state and the worker of each entry, by id. */
  #entries = new Map()
  #role
  #heard
  #next = 0
  #soon = 0

  /** @param {string} role @param {(entry: any, message: any) => void} heard handles the worker's other messages */
  constructor(role, heard = () => {}) {
    super()
    atRewind.add(() => this.#dismiss())
    this.#role = role
    this.#heard = heard
  }

  list() {
    return [...this.#entries.values()]
  }

  /** @param {string} id */
  get(id) {
    return this.#entries.get(id)
  }

  /**
   * Starts a worker.
   * @param {S} spec @param {any} extra further public state @param {string} [id] of a worker that is started again
   * @returns {string} its id
   */
  launch(spec, extra, id = `${this.#role}-${++this.#next}`) {
    const entry = { id, spec, state: 'starting', error: null, figures: null, startedAt: Date.now(), ...extra }
    this.#entries.set(id, entry)
    const name = `tabmq ${this.#role}`
    const worker =
      host?.startWorker('work', name) ?? new Worker(new URL('./worker.js', import.meta.url), { type: 'module', name })
    const { port, end } = app.source.lend()
    Object.assign(entry, {
      post: (/** @type {any} */ message) => worker.postMessage(message),
      /**
       * Ends the worker and closes its connections. A member that crashed stays in its group until its session times
       * out.
       */
      terminate: () => {
        worker.terminate()
        end({ leaveGroups: entry.state !== 'crashed' })
        entry.gone()
      },
    })
    entry.ended = new Promise((resolve) => {
      entry.gone = resolve
    })
    worker.onmessage = ({ data }) => this.#told(entry, data)
    worker.onerror = (event) => {
      event.preventDefault()
      this.#told(entry, { type: 'failed', error: { message: event.message ?? 'its script could not be loaded' } })
    }
    worker.postMessage({ type: 'start', role: this.#role, spec, port }, [port])
    this.changed()
    return id
  }

  /** Lists a worker as stopped, without starting it. @param {S} spec @param {object} extra further public state */
  park(spec, extra) {
    const id = `${this.#role}-${++this.#next}`
    this.#entries.set(id, { id, spec, state: 'stopped', error: null, figures: null, post() {}, ...extra })
    this.changed()
  }

  /** Asks a worker to stop, and terminates it after eight seconds. @param {string} id */
  async stop(id) {
    const entry = this.#entries.get(id)
    if (!entry || !['starting', 'running'].includes(entry.state)) return entry?.ended
    entry.state = 'stopping'
    this.changed()
    entry.post({ type: 'stop' })
    const timer = setTimeout(() => this.#end(entry, 'stopped'), STOP_WAIT_MS)
    await entry.ended
    clearTimeout(timer)
  }

  /** Terminates a worker at once, like a crashed process. @param {string} id */
  crash(id) {
    const entry = this.#entries.get(id)
    if (entry && ['starting', 'running', 'stopping'].includes(entry.state)) this.#end(entry, 'crashed')
  }

  #dismiss() {
    for (const { id } of this.list()) {
      this.crash(id)
      this.remove(id)
    }
  }

  /** Removes a worker that has ended from the list. @param {string} id */
  remove(id) {
    this.#entries.delete(id)
    this.changed()
  }

  /** @param {any} entry @param {'stopped' | 'crashed' | 'failed'} state */
  #end(entry, state) {
    if (entry.state === 'failed') state = 'failed'
    entry.state = state
    entry.terminate()
    this.changed()
  }

  /** @param {any} entry @param {any} message */
  #told(entry, message) {
    switch (message.type) {
      case 'started':
        if (entry.state === 'starting') entry.state = 'running'
        break
      case 'figures':
        this.#heard(entry, message)
        // A pause holds figures back, like all other changes of the cluster.
        if (app.store.paused && entry.figures) return
        entry.figures = message.figures
        if (this.#soon) return
        this.#soon = window.setTimeout(() => {
          this.#soon = 0
          this.changed()
        }, FIGURES_EVERY_MS)
        return
      case 'receipts':
        // Generators share one client id.
        for (const receipt of message.receipts)
          app.ledger?.note(this.#role === 'generator' ? entry.id : entry.spec.clientId, receipt)
        return this.#heard(entry, message)
      case 'failed':
        Object.assign(entry, { state: 'failed', error: message.error })
        return this.#end(entry, 'failed')
      case 'ended':
        return this.#end(entry, 'stopped')
      default:
        this.#heard(entry, message)
    }
    this.changed()
  }
}
