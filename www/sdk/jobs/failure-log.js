// Warns of the jobs that have failed for good, without filling the console when thousands do.

/** Failures that follow a warning within this time are counted, and share the next one. In ms. */
const QUIET_MS = 10_000

/** Collects failed jobs, and limits how many warnings they cause. */
export class FailureLog {
  #name
  #count = 0
  #lastMessage = ''
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer

  /** @param {string} name the name of the jobs */
  constructor(name) {
    this.#name = name
  }

  /** @param {string} message the message of the job's error */
  add(message) {
    this.#count++
    this.#lastMessage = message
    if (!this.#timer) this.#flush()
  }

  close() {
    clearTimeout(this.#timer)
    this.#print()
  }

  #flush() {
    this.#timer = this.#count > 0 ? setTimeout(() => this.#flush(), QUIET_MS) : undefined
    this.#print()
  }

  #print() {
    const count = this.#count
    const name = this.#name
    const message = this.#lastMessage
    if (count === 1) console.warn(`tabmq: a job of '${name}' has failed: ${message}`)
    if (count > 1) console.warn(`tabmq: ${count} more jobs of '${name}' have failed. The last error: ${message}`)
    this.#count = 0
  }
}
