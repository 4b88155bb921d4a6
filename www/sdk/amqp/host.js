// The tab that runs the queue server. It serves the messages of all tabs that have opened the queues, its own too, and
// holds the server for the cluster's snapshot, restore and reset.
import { importing, reasonOf, unavailable } from './protocol.js'
import { refuse } from './server-worker.js'
import { Supervisor } from './supervisor.js'

/** @typedef {import('./server-worker.js').ServerWorker} ServerWorker */
/** @typedef {import('./messages.js').HoldMode} HoldMode */
/** @typedef {import('./messages.js').HoldResult} HoldResult */
/** `parts`: of the next body. @typedef {{ traces: boolean, parts: string[], definitions: Set<string> }} Tab */

export class Host {
  #link
  #supervisor
  /** By name. @type {Map<string, Tab>} */ #tabs = new Map()
  /** @type {HoldMode | undefined} */ #mode
  /** What waits for the first start, or for the end of a reset or restore; else null. @type {(() => void)[] | null} */
  #waiting = []
  /** The definitions of the server that a restore has ended. @type {string[]} */ #kept = []
  /** The last change of the server. The next one waits for it. @type {Promise<unknown>} */
  #changing = Promise.resolve()
  /** Of the last hold or release. @type {HoldResult} */ #result = {}
  #isFirst = true
  #isEnded = false

  /** @param {import('./messages.js').Link} link @param {import('./server-worker.js').Settings} settings */
  constructor(link, settings) {
    this.#link = link
    this.#supervisor = new Supervisor(link, settings, {
      changed: () => this.#tellAll({ type: 'state', ...this.#supervisor.change }),
      started: () => this.#switchTrace(),
      trace: (events) => {
        for (const [to, { traces }] of this.#tabs) if (traces) link.post({ to, type: 'trace', events })
      },
      lost: () => this.#tellAll({ type: 'lost' }),
    })
  }

  /** Follows the router: the first call starts the server, unless it is held. @param {HoldMode | undefined} mode @param {number} step */
  route(mode, step) {
    this.#inTurn(async () => {
      const isChange = mode !== this.#mode || this.#isFirst
      if (isChange) this.#result = await (mode ? this.#hold(mode) : this.#release())
      this.#isFirst = false
      this.#mode = mode
      if (!this.#isEnded) this.#link.post({ type: 'done', step, result: this.#result })
    })
  }

  /** @param {import('./messages.js').ToHost & { from: string }} message @param {MessagePort} [port] */
  heard(message, port) {
    const { from } = message
    const tab = this.#tabs.get(from) ?? { traces: false, parts: [], definitions: new Set() }
    this.#tabs.set(from, tab)
    /** @type {(id: number, response?: import('./messages.js').ApiResponse) => void} */
    const respond = (id, response = { status: 204, body: '' }) =>
      this.#link.post({ to: from, type: 'response', id, response })
    switch (message.type) {
      case 'hello':
        tab.traces = message.traces
        this.#switchTrace()
        return this.#link.post({ to: from, type: 'state', ...this.#supervisor.change })
      case 'connect':
        return this.#withServer((server) => {
          if (server && port && this.#tabs.has(from))
            server.post({ type: 'accept', tab: from, name: message.name }, [port])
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

  /** A tab has ended, or has closed the queues. @param {string} tab */
  left(tab) {
    this.#tabs.delete(tab)
    this.#supervisor.server?.post({ type: 'hangUp', tab })
    this.#switchTrace()
  }

  /** Ends the server for good. @param {{ cleanly: boolean }} how */
  async end({ cleanly }) {
    this.#isEnded = true
    this.#tabs.clear()
    const stopping = this.#supervisor.stop({ state: 'closed', reason: undefined }, cleanly)
    this.#admit()
    await stopping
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
    for (const work of waiting) work()
  }

  /** @param {HoldMode} mode @returns {Promise<HoldResult>} */
  async #hold(mode) {
    const { server } = this.#supervisor
    if (mode === 'pause') return server?.pause(true).then(() => ({})) ?? {}
    if (mode === 'replace' && !(server && (await isEmpty(server)))) return {}
    this.#waiting ??= []
    if (mode === 'replace' && server) {
      // A client may have published since the first look.
      server.post({ type: 'hangUp' })
      if (!(await isEmpty(server))) return {}
      const { status, body } = await server.request({ method: 'GET', path: '/api/definitions', body: '' })
      if (status !== 200) return {}
      this.#kept = [body]
    }
    if (!this.#isEnded) await this.#supervisor.stop({ state: 'loading', reason: undefined })
    return { isEmpty: true }
  }

  /** Resolves when the server runs again, and has its definitions. @returns {Promise<HoldResult>} */
  async #release() {
    const supervisor = this.#supervisor
    if (this.#isEnded) return {}
    const given = this.#mode === 'stop' ? [...this.#tabs.values()].flatMap(({ definitions }) => [...definitions]) : []
    const definitions = [...new Set([...this.#kept.splice(0), ...given])]
    const wasHeld = this.#waiting && (this.#mode === 'stop' || this.#mode === 'replace')
    if (this.#mode === 'pause') await supervisor.server?.pause(false)
    // Like a paused broker, a server that a failed test has left killed must not fail the next test.
    if (this.#waiting) this.#start()
    const { server } = supervisor
    const requests = wasHeld ? [{ method: 'GET', path: '/api/vhosts', body: '' }, ...definitions.map(importing)] : []
    const responses = requests.map((request) => server?.request(request) ?? this.#absent)
    this.#admit()
    const refusal = (await Promise.all(responses)).find(({ status }) => status >= 300)
    if (!refusal) return {}
    return { error: { name: 'TabmqStartError', message: `The queue server did not start again: ${reasonOf(refusal)}` } }
  }

  #start() {
    if (!this.#isEnded) this.#supervisor.start()
  }

  /** @param {() => Promise<void>} change */
  #inTurn(change) {
    this.#changing = this.#changing.then(change)
  }

  #switchTrace() {
    this.#supervisor.server?.post({ type: 'trace', isOn: [...this.#tabs.values()].some(({ traces }) => traces) })
  }

  /** @param {import('./messages.js').FromHost} message */
  #tellAll(message) {
    for (const to of this.#tabs.keys()) this.#link.post({ to, ...message })
  }
}

/** True if no queue has a message. A stream's are in its topic. @param {ServerWorker} server */
async function isEmpty(server) {
  const { status, body } = await server.request({ method: 'GET', path: '/api/queues', body: '' })
  /** @type {{ type: string, messages: number }[]} */ const queues = status === 200 ? JSON.parse(body) : []
  return status === 200 && queues.every(({ type, messages }) => type === 'stream' || messages === 0)
}
