// Runs a handler in a worker of its own, made from a blob, so that it can't block the page and can always be ended.
import { host } from '../host.js'
import { addTexts, t } from '../i18n/index.js'
import { LIMITS } from './checks.js'
import { HANDLER_HEAD, RUNAWAY } from './model.js'

await addTexts('services')

/**
 * @typedef {import('./types.js').Call} Call
 * @typedef {import('./types.js').HandlerError} HandlerError
 * @typedef {{ sends: import('./types.js').Send[], changes: [string, string | null][], error: HandlerError | null }} Answer
 * @typedef {{ call: Call | null, known: [string, string][], forgotten: string[] }} Question
 * @typedef {{ kind: 'thrown' | 'output' | 'key' | 'state' | 'async' | 'sends', detail: string, stack: string }} Fault
 */

/** A call may take so many ticks of so many ms. Counting ticks keeps a busy or sleeping page from blaming the handler. */
const PATIENCE = { ticks: 20, ms: 100 }
const MESSAGE_CHARS = 300
const MAX = { key: LIMITS.nameBytes, state: LIMITS.stateChars, sends: RUNAWAY.descendants }

/**
 * The worker's script. It is turned into text, so it must use nothing from outside.
 * @param {{ onmessage: (event: { data: Question }) => void, postMessage: (message: unknown) => void }} scope
 * @param {(...given: unknown[]) => unknown} handle @param {typeof MAX} max
 */
function serve(scope, handle, max) {
  /** @type {Record<string, unknown>} */ const values = Object.create(null)
  /** The JSON that the page has. @type {Map<string, string>} */ const stored = new Map()
  /** A value that was read may have been changed in place. @type {Set<string | symbol>} */ const touched = new Set()
  const state = new Proxy(values, {
    get: (all, key) => touched.add(key) && Reflect.get(all, key),
    set: (all, key, value) => touched.add(key) && Reflect.set(all, key, value),
    deleteProperty: (all, key) => touched.add(key) && Reflect.deleteProperty(all, key),
  })
  /** @param {Fault['kind']} fault @param {string} detail */
  const refusal = (fault, detail = '') => Object.assign(new Error(detail), { fault })
  /** @param {Error & { fault?: Fault['kind'] }} error @returns {Fault} */
  const faultOf = (error) => ({
    kind: error?.fault ?? 'thrown',
    detail: error?.fault ? error.message : String(error),
    stack: String(error?.stack),
  })
  /** @param {string} key @param {string | undefined} json */
  function keep(key, json) {
    if (json === undefined) {
      stored.delete(key)
      delete values[key]
    } else {
      stored.set(key, json)
      values[key] = JSON.parse(json)
    }
  }

  /** @param {Call} call @param {import('./types.js').Send[]} sends */
  function decide({ id, key, text, input, outputs }, sends) {
    let json = null
    try {
      json = JSON.parse(text)
    } catch {
      // It is plain text.
    }
    /** @param {string} output @param {unknown} body @param {{ key?: string | null, routingKey?: string | null }} options */
    function send(output, body = text, options = {}) {
      if (!outputs.includes(output)) throw refusal('output', String(output))
      const [key, routingKey] = [options.key, options.routingKey].map((one) =>
        one === undefined ? one : String(one ?? ''),
      )
      if ([key, routingKey].some((one) => new TextEncoder().encode(one).length > max.key)) throw refusal('key')
      const value = typeof body === 'string' ? body : String(JSON.stringify(body))
      if (sends.push({ output, value, key, routingKey }) > max.sends) throw refusal('sends')
    }
    if (handle({ id, key, text, json }, input, state, send) instanceof Promise) throw refusal('async')
  }

  scope.onmessage = ({ data: { call, known, forgotten } }) => {
    for (const key of forgotten) keep(key, undefined)
    for (const [key, json] of known) keep(key, json)
    /** @type {Pick<Answer, 'sends' | 'changes'> & { fault?: Fault }} */ const answer = { sends: [], changes: [] }
    try {
      if (call) decide(call, answer.sends)
    } catch (error) {
      answer.fault = faultOf(error)
    }
    for (const key of [...touched].filter((one) => typeof one === 'string'))
      try {
        const json = JSON.stringify(values[key])
        if (key.length + json?.length > max.state) throw refusal('state', key)
        if (json !== stored.get(key)) answer.changes.push([key, json ?? null])
        keep(key, json)
      } catch (error) {
        answer.fault ??= faultOf(error)
        keep(key, stored.get(key))
      }
    touched.clear()
    scope.postMessage(answer)
  }
}

export class Sandbox {
  #url
  #worker
  #lines
  #known
  #hasStarted = false
  /** @type {(answer: Answer | null) => void} */ #answer = () => {}
  isEnded = false

  /** @param {string} text @param {[string, string][]} state */
  constructor(text, state) {
    this.#lines = text.split('\n').length
    this.#known = state
    // The text begins in the second line.
    const script = `'use strict'; postMessage('started'); ${HANDLER_HEAD}\n${text}\n}\n;(${serve})(self, handle, ${JSON.stringify(MAX)})`
    this.#url = URL.createObjectURL(new Blob([script], { type: 'text/javascript' }))
    this.#worker = new Worker(host?.policy?.createScriptURL(this.#url) ?? this.#url, { name: 'tabmq handler' })
    this.#worker.onmessage = ({ data }) => {
      if (data === 'started') this.#hasStarted = true
      else if (data?.sends) this.#answer({ ...data, error: data.fault ? this.#errorOf(data.fault) : null })
    }
    this.#worker.onerror = (event) => {
      event.preventDefault()
      // An error in a handler's timer belongs to no message.
      if (this.#hasStarted) return
      const message = event.message?.replace(/^Uncaught /, '') ?? t('handler.error.notLoaded')
      this.end({ kind: 'syntax', message, line: Math.min(event.lineno - 1, this.#lines) || null })
    }
  }

  /** Resolves with null if it is ended first. @param {Call | null} call @param {string[]} forgotten @returns {Promise<Answer | null>} */
  ask(call, forgotten) {
    let ticks = 0
    const timer = setInterval(() => {
      if (!this.#hasStarted || ++ticks < PATIENCE.ticks) return
      const message = t('handler.error.endless', { seconds: (PATIENCE.ticks * PATIENCE.ms) / 1000 })
      this.end({ kind: 'endless', message, line: null })
    }, PATIENCE.ms)
    this.#worker.postMessage({ call, forgotten, known: this.#known.splice(0) })
    return new Promise((resolve) => (this.#answer = resolve)).finally(() => clearInterval(timer))
  }

  /** @param {HandlerError} [error] */
  end(error) {
    this.isEnded = true
    this.#worker.terminate()
    URL.revokeObjectURL(this.#url)
    this.#answer(error ? { sends: [], changes: [], error } : null)
  }

  /** @param {Fault} fault @returns {HandlerError} */
  #errorOf({ kind, detail, stack }) {
    // Chromium, Firefox and Safari all have `blob:…:line:column` in a stack.
    const lines = stack.split(`${this.#url}:`).map((rest) => parseInt(rest) - 1)
    const name = detail.slice(0, MESSAGE_CHARS)
    return {
      kind: kind === 'thrown' ? kind : 'refused',
      message: kind === 'thrown' ? name : t(`handler.error.${kind}`, { name, max: Reflect.get(MAX, kind) }),
      line: lines.slice(1).find((line) => line >= 1 && line <= this.#lines) ?? null,
    }
  }
}
