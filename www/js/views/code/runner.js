// Runs the user's code as a module in its own worker, made from a blob (no `eval`). So the code can't block the page,
// and can always be stopped. One program runs at a time, and continues while another view is shown.
import { app, atRewind } from '../../app.js'
import { host } from '../../host.js'
import { explain, t } from '../../i18n/index.js'
import { SOURCE_CHANGES } from '../../source/capabilities.js'
import { Notifier } from '../../notifier.js'

const MODULES = (await host?.loadSandbox()) ?? {
  sandbox: new URL('./sandbox.js', import.meta.url).href,
  clients: new URL('./queues/clients.js', import.meta.url).href,
}
const LINES_MAX = 500
/** The time in which the code must disconnect its clients before its worker is terminated, in ms. */
const STOP_WAIT_MS = 4000
const CALLS = [...SOURCE_CHANGES, 'brokers']
/** The sandbox has kafkajs's names as globals. */
const IMPORT = /^import\s*(\{[^}]*\}|\w+)\s*from\s*['"]kafkajs['"]/m
/** One module stands for all clients of the queue server. */
const QUEUES_IMPORT = /(from\s*)['"](amqplib|@stomp\/stompjs|@cloudamqp\/amqp-client[\w/-]*)['"]/g
/** That module's default export is amqplib's. */
const RHEA_IMPORT = /^import\s+(\w+)\s+from\s*['"]rhea['"]/m
/** Of a package, or of a module of Node. */
const OTHER_IMPORT = /^import\b[^'"(]*['"]((?:node:)?[\w@][\w./-]*)['"]/gm

/**
 * @typedef {{ at: number, level: 'log'|'info'|'warn'|'error'|'debug'|'page', text: string, line?: number | null }} Line
 */

class Runner extends Notifier {
  /** @type {Worker | null} */ #worker = null
  #endLoan = () => {}
  #ended = new AbortController()
  #timer = 0
  /**
   * `idle`: no code runs.
   * @type {'idle'|'starting'|'running'|'waiting'|'stopping'} waiting: the last line was reached, but clients or timers
   *   still run
   */
  state = 'idle'
  /** @type {Line[]} */ lines = []
  /** Kinds of the clients that are open. @type {string[]} */ open = []
  /** The line that failed last. @type {number | null} */ failedAt = null
  /** The number of earlier lines that the page no longer keeps. */
  dropped = 0
  /** The topic that a program has begun to use last, for the picture. */
  topic = ''
  /** The virtual host that a program has opened last, for the picture. */
  vhost = '/'
  /** The number of programs that were started. */
  runs = 0

  get busy() {
    return this.state !== 'idle'
  }

  /** Ends the program at once, and removes its output. */
  forget() {
    if (this.#worker) this.#over()
    this.clear()
  }

  clear() {
    this.lines = []
    this.dropped = 0
    this.failedAt = null
    this.changed()
  }

  /**
   * @param {string} code
   * @param {() => { line: number, column: number } | null} syntaxError returns the position of a syntax error, which a
   *   worker does not report
   */
  run(code, syntaxError) {
    if (this.busy) return
    this.clear()
    this.runs++
    this.state = 'starting'
    this.open = []
    code = code.replace(IMPORT, (_, names) => `const ${names.replace(/\bas\b/g, ':')} = globalThis`)
    code = code.replace(QUEUES_IMPORT, `$1"${MODULES.clients}"`)
    code = code.replace(RHEA_IMPORT, `import { rhea as $1 } from "${MODULES.clients}"`)
    this.#ended = new AbortController()
    // The user's code begins in the second line. `finished` gets its own line, because the code may end with a comment.
    const url = URL.createObjectURL(
      new Blob([`import ${JSON.stringify(MODULES.sandbox)}\n${code}\nfinished()`], { type: 'text/javascript' }),
    )
    const worker = new Worker(host?.policy?.createScriptURL(url) ?? url, { type: 'module', name: 'tabmq code' })
    const { port, end } = app.source.lend()
    this.#worker = worker
    this.#endLoan = end
    worker.onerror = (event) => {
      event.preventDefault()
      const place = syntaxError()
      const names = [...code.matchAll(OTHER_IMPORT)].map(([, name]) => name).join(', ')
      const said = names
        ? t('code.needsNode', { names })
        : event.message || (place ? t('code.syntax', { column: place.column }) : t('code.notLoaded'))
      this.#say('error', said, place?.line ?? null)
      this.failedAt = place?.line ?? null
      this.#over()
    }
    worker.onmessage = ({ data }) => {
      if (data.type === 'hello') {
        URL.revokeObjectURL(url)
        return worker.postMessage({ type: 'start', port }, [port])
      }
      this.#heard(worker, data)
    }
    this.changed()
  }

  /**
   * Lets the code disconnect its clients. If it does not respond, its worker is terminated and its connections are
   * closed.
   */
  stop() {
    if (!this.#worker || this.state === 'stopping') return
    this.state = 'stopping'
    this.#worker.postMessage({ type: 'stop' })
    this.#timer = window.setTimeout(() => {
      this.#say('page', t('code.byForce'))
      this.#over()
    }, STOP_WAIT_MS)
    this.changed()
  }

  /** @param {Worker} worker @param {any} message */
  #heard(worker, message) {
    const stopping = this.state === 'stopping'
    switch (message.type) {
      case 'ready':
        if (this.state === 'starting') this.state = 'running'
        break
      case 'lines':
        for (const { level, text } of message.lines) this.#push({ at: Date.now(), level, text })
        this.dropped += message.dropped
        break
      case 'failed':
        this.failedAt = message.line
        this.#push({ at: Date.now(), level: 'error', text: message.message, line: message.line })
        break
      case 'otherBrokers':
        this.#say('page', t('code.otherBrokers', { brokers: message.brokers }))
        break
      case 'clients':
        this.open = message.open
        break
      case 'finished':
        if (this.state === 'running') this.state = 'waiting'
        break
      case 'call':
        this.#call(worker, message)
        return
      case 'uses':
        this.topic = message.topic
        break
      case 'connect': {
        const { signal } = this.#ended
        const opened = (/** @type {string} */ vhost) => {
          this.vhost = vhost
          this.changed()
        }
        import('./queues/relay.js')
          .then(({ relay }) => relay(message, signal, opened))
          .catch((error) => this.#say('error', explain(error)))
        return
      }
      case 'ended':
        this.#say('page', stopping ? t('code.stopped') : t('code.done'))
        this.#over()
    }
    this.changed()
  }

  /** @param {Worker} worker @param {{ id: number, name: string, given: any[] }} call */
  async #call(worker, { id, name, given }) {
    try {
      if (!CALLS.includes(name)) throw new TypeError(name)
      const target = name === 'brokers' ? app.source.cluster : app.source
      const value = await Reflect.get(target, name).apply(target, given)
      worker.postMessage({ type: 'answer', id, value })
    } catch (error) {
      worker.postMessage({ type: 'answer', id, error: { name: error.name, message: explain(error) } })
    }
  }

  #over() {
    clearTimeout(this.#timer)
    this.#worker?.terminate()
    this.#worker = null
    this.#endLoan()
    this.#ended.abort()
    this.state = 'idle'
    this.open = []
    this.changed()
  }

  /** @param {Line['level']} level @param {string} text @param {number | null} [line] */
  #say(level, text, line = null) {
    this.#push({ at: Date.now(), level, text, line })
  }

  /** @param {Line} line */
  #push(line) {
    this.lines.push(line)
    if (this.lines.length <= LINES_MAX) return
    this.lines.shift()
    this.dropped++
  }
}

/** The runner of this page. */
export const runner = new Runner()
atRewind.add(() => runner.forget())
