// The *host* is the tab that runs the queue server. It serves all tabs that have opened the queues, including itself.
// During a snapshot, a restore or a reset it *holds* the server: it pauses or stops it until the hold is released.
import { importing, reasonOf, unavailable } from './protocol.js'
import { refuse } from './server-worker.js'
import { Supervisor } from './supervisor.js'

/** @typedef {import('./server-worker.js').ServerWorker} ServerWorker */
/** @typedef {import('./messages.js').HoldMode} HoldMode */
/** @typedef {import('./messages.js').HoldResult} HoldResult */
/**
 * What the host knows of a tab that has opened the queues.
 * @typedef {object} Tab
 * @property {boolean} traces
 * @property {boolean} records
 * @property {string[]} parts the pieces of a long body whose request has not arrived yet
 * @property {Set<string>} definitions the definitions that the tab has given, which are imported again after a reset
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
   * The work that waits for the first start, or for the end of a reset or restore. It is null at other times.
   * @type {(() => void)[] | null}
   */
  #deferred = []

  /**
   * The definitions of the server that a restore has ended.
   * @type {string[]}
   */
  #savedDefinitions = []

  /**
   * The last change of the server. The next one waits for it.
   * @type {Promise<unknown>}
   */
  #lastChange = Promise.resolve()

  /**
   * The result of the last hold or release.
   * @type {HoldResult}
   */
  #holdResult = {}

  /**
   * The damage to the journal that the current server has reported.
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
        this.#broadcast({ type: 'state', ...this.#supervisor.change })
      },
      started: () => {
        this.#damage = []
        this.#setAccess()
        this.#updateTracing()
      },
      trace: (events) => {
        for (const [to, { traces }] of this.#tabs) if (traces) link.post({ to, type: 'trace', events })
      },
      damage: (damage) => {
        this.#damage.push(damage)
        this.#broadcast({ type: 'damage', damage })
      },
      lost: () => {
        this.#isEndAbrupt = this.#isEnded
        this.#broadcast({ type: 'lost' })
      },
    })
  }

  /**
   * Applies the hold that the router names, or releases it. The first call starts the server, unless it is held.
   * @param {HoldMode | undefined} mode
   * @param {number} step
   */
  route(mode, step) {
    this.#serialize(async () => {
      const isChange = mode !== this.#mode || this.#isFirst
      if (isChange) this.#holdResult = await (mode ? this.#hold(mode) : this.#release())
      this.#isFirst = false
      this.#mode = mode
      if (!this.#isEnded) this.#link.post({ type: 'done', step, result: this.#holdResult })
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
        this.#updateTracing()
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
        return this.#withServer(async (server) =>
          respond(message.id, (await server?.request(request)) ?? this.#unavailableResponse),
        )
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
   * Closes the connections of a tab that has ended, or has closed the queues.
   * @param {string} tab
   */
  left(tab) {
    this.#tabs.delete(tab)
    this.#supervisor.server?.post({ type: 'hangUp', tab })
    this.#updateTracing()
  }

  /**
   * Ends the server for good. Returns false if it could not close its connections.
   * @param {{ cleanly: boolean }} how
   */
  async end({ cleanly }) {
    this.#isEnded = true
    this.#tabs.clear()
    const stopping = this.#supervisor.stop({ state: 'closed', reason: undefined }, { cleanly })
    this.#runDeferred()
    this.#link.access = this.#unavailableResponse
    this.#link.accessChanged?.()
    await stopping
    return !this.#isEndAbrupt
  }

  /** The response while there is no server. */
  get #unavailableResponse() {
    const { state, reason } = this.#supervisor.change
    return unavailable(state === 'failed' ? `the queue server has failed: ${reason}` : `the queue server is ${state}`)
  }

  /** @param {(server: ServerWorker | null) => void} work runs at once, or after a reset or restore */
  #withServer(work) {
    if (this.#deferred) this.#deferred.push(() => work(this.#supervisor.server))
    else work(this.#supervisor.server)
  }

  #runDeferred() {
    const waiting = this.#deferred ?? []
    this.#deferred = null
    this.#setAccess()
    for (const work of waiting) work()
  }

  #setAccess() {
    // The link may have another host by now.
    if (this.#isEnded) return
    this.#link.access = this.#deferred ? undefined : (this.#supervisor.server ?? this.#unavailableResponse)
    this.#link.accessChanged?.()
  }

  /**
   * Holds the server. `pause` pauses it, and `stop` ends it. `replace` ends it only if it has no messages, and saves
   * its definitions for the next server.
   * @param {HoldMode} mode
   * @returns {Promise<HoldResult>}
   */
  async #hold(mode) {
    const { server } = this.#supervisor
    if (mode === 'pause') return server?.pause(true).then(() => ({})) ?? {}
    if (mode === 'replace' && !(server && (await isEmpty(server)))) return {}

    this.#deferred ??= []
    this.#setAccess()

    if (mode === 'replace' && server) {
      // A client may have published since the first check.
      server.post({ type: 'hangUp' })
      if (!(await isEmpty(server))) return {}
      const { status, body } = await server.request({ method: 'GET', path: '/api/definitions', body: '' })
      if (status !== 200) return {}
      this.#savedDefinitions = [body]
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
    if (!this.#deferred) return {}

    // This also starts a server that a failed test has left killed, just as a reset resumes a paused broker.
    this.#start()
    const reason = this.#mode === 'stop' || this.#mode === 'replace' ? await this.#importDefinitions() : undefined
    this.#runDeferred()

    if (reason === undefined) return {}
    return { error: { name: 'TabmqStartError', message: `The queue server did not start again: ${reason}` } }
  }

  /** Waits for the server, and imports the definitions that it must have. Returns the reason of a failure. */
  async #importDefinitions() {
    const given = this.#mode === 'stop' ? [...this.#tabs.values()].flatMap(({ definitions }) => [...definitions]) : []
    const definitions = new Set([...this.#savedDefinitions.splice(0), ...given])

    if (!(await this.#supervisor.loaded())) return 'its journal was not loaded in time'
    const { server } = this.#supervisor
    if (!server) return reasonOf(this.#unavailableResponse)

    for (const body of definitions) {
      const response = await server.request(importing(body))
      if (response.status >= 300) return reasonOf(response)
    }
  }

  #start() {
    if (!this.#isEnded) this.#supervisor.start()
  }

  /**
   * Runs a change of the server after the previous one has finished.
   * @param {() => Promise<void>} change
   */
  #serialize(change) {
    this.#lastChange = this.#lastChange.then(change)
  }

  #updateTracing() {
    const tabs = [...this.#tabs.values()]
    const isOn = tabs.some((tab) => tab.traces)
    const records = tabs.some((tab) => tab.records)
    this.#supervisor.server?.post({ type: 'trace', isOn, records })
  }

  /** @param {import('./messages.js').FromHost} message */
  #broadcast(message) {
    for (const to of this.#tabs.keys()) this.#link.post({ to, ...message })
  }
}

/**
 * True if no message waits in a queue or is delayed. Streams don't count, because their messages are in their topics.
 * @param {ServerWorker} server
 */
async function isEmpty(server) {
  // The exchanges are read first, because delayed messages move from there to the queues.
  for (const path of ['/api/exchanges', '/api/queues']) {
    const { status, body } = await server.request({ method: 'GET', path, body: '' })
    if (status !== 200) return false
    /** @type {{ type: string, messages?: number, messages_delayed?: number }[]} */
    const items = JSON.parse(body)
    if (items.some((item) => item.type !== 'stream' && (item.messages || item.messages_delayed))) return false
  }
  return true
}
