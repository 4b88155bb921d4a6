// The stored files of the jobs of one name. platform/job-files.js has the rule for when they can be deleted.
import { isChromium, messageOf } from '../base/index.js'
import { JobFiles, randomText, whyLost } from '../platform/index.js'
import { BYTES_MAX } from './data.js'

/** The most ids in one request. */
const PAGE_COUNT = 1000

/** @typedef {import('./connection.js').Connection} Connection */

export class LostFileError extends Error {
  name = 'NotFoundError'

  /** @param {unknown} [cause] */
  constructor(cause) {
    const why = cause === undefined ? '' : `: ${messageOf(cause)}`
    super(`The job's file is no longer in the browser's storage${why}`)
  }
}

export class Files {
  #link
  #stored
  #name
  #connection
  /** The keys that the next collection looks at begin with these. @type {string[][]} */ #due = []
  /** Resolves when no collection is due or under way. */ collected = Promise.resolve()

  /** @param {import('../messages.js').JobsLink} link on IndexedDB @param {string} name of the jobs @param {Connection} connection */
  constructor(link, name, connection) {
    this.#link = link
    this.#stored = new JobFiles(String(link.storedAs))
    this.#name = name
    this.#connection = connection
  }

  /**
   * Stores a new job's files, and then lets `add` send it. If they can't be stored, `add` gets the error instead.
   * @param {string} id @param {Blob[]} files
   * @param {(stored: { token: string } | { error: Error }) => Promise<import('./connection.js').Reply>} add
   */
  add(id, files, add) {
    const token = randomText()
    return this.#stored.writing(async (put) => {
      const blob = new Blob(files)
      const key = await put([this.#name, id, token], blob).catch((error) => ({ error }))
      if ('error' in key) return add(key)
      // Chromium reports no error if a file is changed during its long copy.
      const change = blob.size > BYTES_MAX && (await whyLost(blob))
      let isRefused = Boolean(change)
      try {
        const reply = await add(change ? { error: new Error('it has changed') } : { token })
        // Another job has this id.
        isRefused = !reply.ok && !reply.isRepeat
        return reply
      } finally {
        if (isRefused || this.#link.isDeleted?.()) await this.#stored.delete([key]).catch(() => {})
      }
    })
  }

  /** False if no job with this id can have files. @param {string} id */
  async has(id) {
    return (await this.#stored.keys([[this.#name, id]]).catch(() => [])).length > 0
  }

  /** The files of each job, unread, as one Blob. @param {import('./frames.js').Delivery[]} jobs */
  async get(jobs) {
    return jobs.length > 0 ? this.#stored.get(jobs.map(({ id, files }) => [this.#name, id, String(files)])) : []
  }

  /** The ids that no job has. @param {string[]} ids */
  async unused(ids) {
    const unused = new Set()
    for (let at = 0; at < ids.length; at += PAGE_COUNT) {
      const { parts } = await this.#connection.call({ op: 'unused', ids: ids.slice(at, at + PAGE_COUNT) })
      for (const id of parts.ids) unused.add(id)
    }
    return unused
  }

  /** Deletes the files of this job if it has ended, or of all that have. What fails is left to the next connection. @param {string} [id] */
  collect(id) {
    if (this.#due.push(id === undefined ? [this.#name] : [this.#name, id]) > 1) return this.collected
    const collect = async () => {
      const keys = await this.#stored.settledKeys(this.#due.splice(0), ([, id]) => this.collect(id))
      const unused = await this.unused(keys.map(([, id]) => id))
      await this.#stored.delete(keys.filter(([, id]) => unused.has(id)))
    }
    return (this.collected = this.collected.then(collect).catch(() => {}))
  }
}

/** An upload of a lost file would only report a network error. @param {Blob | undefined} blob */
export async function readable(blob) {
  const why = blob && (await whyLost(blob))
  if (!blob || why) throw new LostFileError(why)
  return lasting(blob)
}

/** A program may keep a file after its job. Only Chromium can read a Blob whose row is deleted, so others get a copy. @param {Blob} blob */
export async function lasting(blob) {
  return isChromium || blob.size > BYTES_MAX
    ? blob
    : blob.arrayBuffer().then(
        (bytes) => new Blob([bytes]),
        () => blob,
      )
}
