// The tab that runs the queue server. It serves the messages of all tabs that have opened the queues, its own too, and
// holds the server for the cluster's snapshot, restore and reset.
import { importing, reasonOf, unavailable } from './protocol.js'
import { refuse } from './server-worker.js'
import { Supervisor } from './supervisor.js'

/** @typedef {import('./server-worker.js').ServerWorker} ServerWorker */
/** @typedef {import('./messages.js').HoldMode} HoldMode */
/** @typedef {import('./messages.js').HoldResult} HoldResult */
/**
 * `parts`: of the next body.
 * @typedef {object} Tab
 * @property {boolean} traces
 * @property {boolean} records
 * @property {string[]} parts
 * @property {Set<string>} definitions
 */

/** Passes the tabs' connections and requests to the server that its `Supervisor` keeps running. */
export class Host {
  #link
  #supervisor

  /**
   * By name.
   * @type {Map<string, Tab>}
   */
  #tabs = new Map()

  /** @type {HoldMode | undefined} */
  #mode

  /**
   * What waits for the first start, or for the end of a reset or restore; else null.
   * @type {(() => void)[] | null}
   */
  #waiting = []

  /**
   * The definitions of the server that a restore has ended.
   * @type {string[]}
   */
  #kept = []

  /**
   * The last change of the server. The next one waits for it.
   * @type {Promise<unknown>}
   */
  #changing = Promise.resolve()

  /**
   * Of the last hold or release.
   * @type {HoldResult}
   */
  #result = {}

  /**
   * What the current server has reported.
   * @type {import('../amqp.js').JournalDamage[]}
   */
  #damage = []

  #isFirst = true
  #isEnded = false
  #isEndAbrupt = false

  /**
   * @param {import('./messages.js').Link} link
   * @param {import('./server-worker.js').Settings} settings
   */
  constructor(link, settings) {
    this.#link = link
    this.#supervisor = new Supervisor(link, settings, {
      changed: () => {
        this.#setAccess()
        this.#tellAll({ type: 'state', ...this.#supervisor.change })
      },
      started: () => {
        this.#damage = []
        this.#setAccess()
        this.#switchTrace()
      },
      trace: (events) => {
        for (const [to, { traces }] of this.#tabs) if (traces) link.post({ to, type: 'trace', events })
      },
      damage: (damage) => {
        this.#damage.push(damage)
        this.#tellAll({ type: 'damage', damage })
      },
      lost: () => {
        this.#isEndAbrupt = this.#isEnded
        this.#tellAll({ type: 'lost' })
      },
    })
  }

  /**
   * Follows the router: the first call starts the server, unless it is held.
   * @param {HoldMode | undefined} mode
   * @param {number} step
   */
  route(mode, step) {
    this.#inTurn(async () => {
      const isChange = mode !== this.#mode || this.#isFirst
      if (isChange) this.#result = await (mode ? this.#hold(mode) : this.#release())
      this.#isFirst = false
      this.#mode = mode
      if (!this.#isEnded) this.#link.post({ type: 'done', step, result: this.#result })
    })
  }

  /**
   * @param {import('./messages.js').ToHost & { from: string }} message
   * @param {MessagePort} [port]
   */
  handleMessage(message, port) {
    const { from } = message
    const tab = this.#tabs.get(from) ?? { traces: false, records: false, parts: [], definitions: new Set() }
    this.#tabs.set(from, tab)
    /** @type {(id: number, response?: import('./messages.js').ApiResponse) => void} */
    const respond = (id, response = { status: 204, body: '' }) =>
      this.#link.post({ to: from, type: 'response', id, response })
    switch (message.type) {
      case 'hello':
        tab.traces = message.traces
        tab.records = message.records ?? false
        this.#switchTrace()
        for (const damage of this.#damage) this.#link.post({ to: from, type: 'damage', damage })
        return this.#link.post({ to: from, type: 'state', ...this.#supervisor.change })
      case 'connect':
        return this.#withServer((server) => {
          const { name, protocol, isInProcess } = message
          if (server && port && this.#tabs.has(from))
            server.post({ type: 'accept', tab: from, name, protocol, isInProcess }, [port])
          else if (port) refuse(port)
        })
      case 'part':
        return void tab.parts.push(message.text)
      case 'definitions':
        return void tab.definitions.add(tab.parts.splice(0).join('') + message.body)
      case 'request': {
        const request = { ...message, body: tab.parts.splice(0).join('') + message.body }
        return this.#withServer(async (server) => respond(message.id, (await server?.request(request)) ?? this.#absent))
      }
      case 'kill':
        return void this.#supervisor.stop({ state: 'killed', reason: undefined }).then(() => respond(message.id))
      case 'start':
        return this.#withServer(() => {
          this.#start()
          respond(message.id)
        })
    }
  }

  /**
   * A tab has ended, or has closed the queues.
   * @param {string} tab
   */
  left(tab) {
    this.#tabs.delete(tab)
    this.#supervisor.server?.post({ type: 'hangUp', tab })
    this.#switchTrace()
  }

  /**
   * Ends the server for good. Returns false if it could not close its connections.
   * @param {{ cleanly: boolean }} how
   */
  async end({ cleanly }) {
    this.#isEnded = true
    this.#tabs.clear()
    const stopping = this.#supervisor.stop({ state: 'closed', reason: undefined }, { cleanly })
    this.#admit()
    this.#link.access = this.#absent
    this.#link.accessChanged?.()
    await stopping
    return !this.#isEndAbrupt
  }

  /** The response while there is no server. */
  get #absent() {
    const { state, reason } = this.#supervisor.change
    return unavailable(state === 'failed' ? `the queue server has failed: ${reason}` : `the queue server is ${state}`)
  }

  /** @param {(server: ServerWorker | null) => void} work runs at once, or after a reset or restore */
  #withServer(work) {
    if (this.#waiting) this.#waiting.push(() => work(this.#supervisor.server))
    else work(this.#supervisor.server)
  }

  #admit() {
    const waiting = this.#waiting ?? []
    this.#waiting = null
    this.#setAccess()
    for (const work of waiting) work()
  }

  #setAccess() {
    // The link may have another host by now.
    if (this.#isEnded) return
    this.#link.access = this.#waiting ? undefined : (this.#supervisor.server ?? this.#absent)
    this.#link.accessChanged?.()
  }

  /**
   * @param {HoldMode} mode
   * @returns {Promise<HoldResult>}
   */
  async #hold(mode) {
    const { server } = this.#supervisor
    if (mode === 'pause') return server?.pause(true).then(() => ({})) ?? {}
    if (mode === 'replace' && !(server && (await isEmpty(server)))) return {}
    this.#waiting ??= []
    this.#setAccess()
    if (mode === 'replace' && server) {
      // A client may have published since the first check.
      server.post({ type: 'hangUp' })
      if (!(await isEmpty(server))) return {}
      const { status, body } = await server.request({ method: 'GET', path: '/api/definitions', body: '' })
      if (status !== 200) return {}
      this.#kept = [body]
    }
    if (!this.#isEnded) await this.#supervisor.stop({ state: 'loading', reason: undefined })
    return { isEmpty: true }
  }

  /**
   * After a reset or restore, resolves when the server runs again with its definitions.
   * @returns {Promise<HoldResult>}
   */
  async #release() {
    if (this.#mode === 'pause') await this.#supervisor.server?.pause(false)
    if (!this.#waiting) return {}
    // Also a server that a failed test has left killed, as a reset resumes a paused broker.
    this.#start()
    const reason = this.#mode === 'stop' || this.#mode === 'replace' ? await this.#define() : undefined
    this.#admit()
    if (reason === undefined) return {}
    return { error: { name: 'TabmqStartError', message: `The queue server did not start again: ${reason}` } }
  }

  /** Waits for the server, and imports the definitions that it must have. Returns the reason of a failure. */
  async #define() {
    const given = this.#mode === 'stop' ? [...this.#tabs.values()].flatMap(({ definitions }) => [...definitions]) : []
    const definitions = new Set([...this.#kept.splice(0), ...given])
    if (!(await this.#supervisor.loaded())) return 'its journal was not loaded in time'
    const { server } = this.#supervisor
    if (!server) return reasonOf(this.#absent)
    for (const body of definitions) {
      const response = await server.request(importing(body))
      if (response.status >= 300) return reasonOf(response)
    }
  }

  #start() {
    if (!this.#isEnded) this.#supervisor.start()
  }

  /** @param {() => Promise<void>} change */
  #inTurn(change) {
    this.#changing = this.#changing.then(change)
  }

  #switchTrace() {
    const tabs = [...this.#tabs.values()]
    const isOn = tabs.some((tab) => tab.traces)
    const records = tabs.some((tab) => tab.records)
    this.#supervisor.server?.post({ type: 'trace', isOn, records })
  }

  /** @param {import('./messages.js').FromHost} message */
  #tellAll(message) {
    for (const to of this.#tabs.keys()) this.#link.post({ to, ...message })
  }
}

/**
 * True if no message waits in a queue or is delayed. A stream's are in its topic.
 * @param {ServerWorker} server
 */
async function isEmpty(server) {
  // The exchanges first, because delayed messages move from there to the queues.
  for (const path of ['/api/exchanges', '/api/queues']) {
    const { status, body } = await server.request({ method: 'GET', path, body: '' })
    if (status !== 200) return false
    /** @type {{ type: string, messages?: number, messages_delayed?: number }[]} */
    const items = JSON.parse(body)
    if (items.some((item) => item.type !== 'stream' && (item.messages || item.messages_delayed))) return false
  }
  return true
}
