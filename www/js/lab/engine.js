// The page's end of the Lab's worker. The worker and its wasm are loaded at the first call.

/** The worker is ended if it gives no answer for this long, in ms. The first answer includes the download. */
const ANSWER_WAIT_MS = 60000
import { reasonOf } from '../i18n/index.js'
import { host } from '../host.js'
import { RULES } from './commands.js'

/** A mistake in a script, a lesson, a link or a command. No part of it was carried out. */
export class ScriptError extends Error {
  /** @param {{ place: string, what: string, coded?: import('../../sdk/index.js').Coded }} mistake */
  constructor({ place, what, coded }) {
    super((place ? `${place}: ` : '') + reasonOf({ reason: what, coded }))
    this.place = place
  }
}

/** The Lab's wasm could not be built while the page was served (scripts/pending-lab.js). */
export class LabNotBuiltError extends Error {}

/** Calls the Lab's worker, and matches its answers to the calls. */
export class Engine {
  /** @type {import('../../sdk/embed/types.js').PageWorker | null} */
  #worker = null
  /** @type {Map<number, (answer: any) => void>} */
  #pendingCalls = new Map()
  #lastCallId = 0
  /** @type {Promise<unknown> | undefined} */
  #rules

  /**
   * Set when the worker has ended, with all its runs.
   * @type {Error | null}
   */
  failure = null

  /** True while the worker waits for the Lab's wasm to be built. */
  isBuilding = false
  #onBuilding

  /** @param {() => void} onBuilding called when `isBuilding` becomes true */
  constructor(onBuilding) {
    this.#onBuilding = onBuilding
  }

  /** Fills `RULES`. */
  loadRules() {
    return (this.#rules ??= this.#request('rules').then((json) => Object.assign(RULES, JSON.parse(json))))
  }

  /**
   * @param {string} script its JSON
   * @returns {Promise<number>} the new run
   */
  async open(script) {
    await this.loadRules()
    return this.#request('open', script)
  }

  /**
   * @param {number} run
   * @returns {Promise<number>}
   */
  fork(run) {
    return this.#request('fork', run)
  }

  /** @param {number} run */
  close(run) {
    return this.#request('close', run)
  }

  /**
   * Makes calls of lab/src/calls.rs, in order. Each answer has the name of its call.
   * @param {number} run
   * @param {Record<string, object>} calls
   * @returns {Promise<Record<string, any>>}
   */
  async call(run, calls) {
    const answers = await this.#request('call', run, Object.values(calls))
    return Object.fromEntries(Object.keys(calls).map((name, index) => [name, JSON.parse(answers[index])]))
  }

  /**
   * @param {string} lesson its JSON
   * @returns {Promise<import('./types.js').Outcome[]>}
   */
  async playLesson(lesson) {
    await this.loadRules()
    return JSON.parse(await this.#request('playLesson', lesson))
  }

  /**
   * @param {string} name
   * @param {unknown[]} args
   * @returns {Promise<any>}
   */
  async #request(name, ...args) {
    if (this.failure) throw this.failure
    const id = ++this.#lastCallId
    this.#worker ??= this.#start()
    this.#worker.postMessage({ id, name, args })

    const onTimeout = () => this.isBuilding || this.#end(new Error(`no answer within ${ANSWER_WAIT_MS / 1000} s`))
    const deadline = setInterval(onTimeout, ANSWER_WAIT_MS)
    const { value, mistake } = await new Promise((resolve) => this.#pendingCalls.set(id, resolve))
    clearInterval(deadline)
    this.#pendingCalls.delete(id)

    if (this.failure) throw this.failure
    if (mistake) throw new ScriptError(mistake)
    return value
  }

  #start() {
    const worker =
      host?.startWorker('lab', 'tabmq lab') ??
      new Worker(new URL('./worker.js', import.meta.url), { type: 'module', name: 'tabmq lab' })
    worker.onmessage = ({ data }) => {
      this.isBuilding = data.build === 'building'
      if (this.isBuilding) this.#onBuilding()
      else if (data.build) this.#end(new LabNotBuiltError())
      else if (data.failure) this.#end(new Error(data.failure))
      else this.#pendingCalls.get(data.id)?.(data)
    }
    worker.onerror = (event) => {
      event.preventDefault()
      this.#end(new Error(event.message ?? 'its script could not be loaded'))
    }
    return worker
  }

  /** @param {Error} failure */
  #end(failure) {
    this.failure = failure
    this.#worker?.terminate()
    for (const resolve of this.#pendingCalls.values()) resolve({})
  }
}
