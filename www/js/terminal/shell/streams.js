// The input of commands, and the pipes between them. Both carry text in chunks of any length.
import { TEXT_MAX, checkLength, giveWay } from './limits.js'

/** A writer waits while its pipe holds this many characters. It is also the longest chunk that a reader gets. */
const CHUNK_MAX = 1 << 16

/**
 * Rejects as soon as the signal is aborted.
 * @template T
 * @param {Promise<T>} promise
 * @param {AbortSignal} signal
 * @returns {Promise<T>}
 */
export const unlessAborted = (promise, signal) =>
  new Promise((resolve, reject) => {
    const giveUp = () => reject(signal.reason)
    if (signal.aborted) giveUp()
    signal.addEventListener('abort', giveUp)
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', giveUp))
  })

/**
 * @param {number} ms
 * @param {AbortSignal} signal
 */
export function pause(ms, signal) {
  /** @type {ReturnType<typeof setTimeout>} */
  let timer
  const over = new Promise((resolve) => (timer = setTimeout(resolve, ms)))
  return unlessAborted(over, signal).finally(() => clearTimeout(timer))
}

/**
 * Runs something that has its own way to be aborted, besides the signal.
 * @template T
 * @param {AbortSignal} signal
 * @param {(own: AbortController) => Promise<T>} run
 */
export async function within(signal, run) {
  signal.throwIfAborted()
  const own = new AbortController()
  const abort = () => own.abort(signal.reason)
  signal.addEventListener('abort', abort)
  try {
    return await run(own)
  } finally {
    signal.removeEventListener('abort', abort)
  }
}

/** Commands share an input, so what one of them leaves is there for the next. */
export class Input {
  #text
  #next

  /**
   * A chunk that an aborted reader has asked for.
   * @type {Promise<string | undefined> | undefined}
   */
  #awaited

  /** Whether a person types it. */
  isTyped = false

  /**
   * @param {string} text its beginning
   * @param {() => Promise<string | undefined>} [next] resolves with a further chunk, or with nothing at the end
   */
  constructor(text, next = async () => undefined) {
    this.#text = text
    this.#next = next
  }

  /**
   * Resolves with a chunk, or with nothing at the end.
   * @param {AbortSignal} signal
   */
  async read(signal) {
    await giveWay(signal)
    while (!this.#text) {
      const chunk = await unlessAborted((this.#awaited ??= this.#next()), signal)
      this.#awaited = undefined
      if (chunk === undefined) return undefined
      this.#text = chunk
    }
    const splitsPair = /[\uD800-\uDBFF]/.test(this.#text.charAt(CHUNK_MAX - 1))
    const chunk = this.#text.slice(0, CHUNK_MAX + Number(splitsPair))
    this.#text = this.#text.slice(chunk.length)
    return chunk
  }

  /** @param {AbortSignal} signal */
  async *chunks(signal) {
    for (let chunk; (chunk = await this.read(signal)) !== undefined;) yield chunk
  }

  /** The next line with its line break, if that needs no waiting. */
  takeLine() {
    const line = this.#text.slice(0, this.#text.indexOf('\n') + 1)
    this.#text = this.#text.slice(line.length)
    return line || undefined
  }

  /**
   * Resolves with the next whole lines as one text, which is empty at the end. Only the last line may lack its break.
   * @param {AbortSignal} signal
   */
  async readText(signal) {
    let start = ''
    for await (const chunk of this.chunks(signal)) {
      const end = chunk.lastIndexOf('\n') + 1
      if (end > 0) {
        this.#text = chunk.slice(end) + this.#text
        return start + chunk.slice(0, end)
      }
      start += chunk
      checkLength(start.length, TEXT_MAX, '|')
    }
    return start
  }

  /**
   * Resolves with the next lines, each with its line break, or with none at the end.
   * @param {AbortSignal} signal
   * @param {number} [max]
   */
  async readLines(signal, max = Infinity) {
    const text = await this.readText(signal)
    /** @type {string[]} */
    const lines = []
    let from = 0
    while (from < text.length && lines.length < max) {
      const end = text.indexOf('\n', from) + 1 || text.length
      lines.push(text.slice(from, end))
      from = end
    }
    this.#text = text.slice(from) + this.#text
    return lines
  }

  /**
   * Yields the lines that are there, without their line breaks.
   * @param {AbortSignal} signal
   */
  async *lines(signal) {
    for (let text; (text = await this.readText(signal));)
      yield (text.endsWith('\n') ? text.slice(0, -1) : text).split('\n')
  }
}

export class Pipe {
  #text = ''
  #isClosed = false
  #wakeReader = () => {}
  #wakeWriter = () => {}

  /** @type {Promise<void> | undefined} */
  #room

  input = new Input('', () => this.#take())

  /**
   * Returns a promise if the writer is to wait.
   * @param {string} text
   */
  write(text) {
    this.#text += text
    this.#wakeReader()
    if (this.#text.length >= CHUNK_MAX) this.#room ??= new Promise((resolve) => (this.#wakeWriter = resolve))
    return this.#room
  }

  close() {
    this.#isClosed = true
    this.#wakeReader()
  }

  async #take() {
    while (!this.#text && !this.#isClosed) await new Promise((resolve) => (this.#wakeReader = () => resolve(undefined)))
    const text = this.#text
    this.#text = ''
    this.#room = undefined
    this.#wakeWriter()
    return text || undefined
  }
}
