// The jobs as a list: once, or as a store that follows them.
import { messageOf } from '../base/index.js'
import { Store } from '../delivery/index.js'
import { LostFileError } from '../platform/index.js'
import { decode } from './data.js'
import { attemptsIn, errorIn } from './failure.js'
import { keepReadable } from './files.js'
import { STATES } from './options.js'

/** How many jobs one request lists at most. */
const PAGE_SIZE = 20_000
/** The shortest pause between two loads of a store, in ms. */
const PAUSE_MS = 50

/** @typedef {import('../jobs.js').ListedJob} ListedJob */
/** @typedef {import('./frames.js').Delivery} Delivery */
/** @typedef {import('./files.js').Files | undefined} Files */
/**
 * Selects the jobs of a list.
 * @typedef {object} JobFilter
 * @property {ListedJob['state']} [state]
 * @property {number} [limit]
 */
/** @typedef {(request: import('./frames.js').Request) => Promise<import('./connection.js').Reply>} Call */
/**
 * @typedef {object} Content
 * @property {unknown} data
 * @property {Error} [lost]
 */
/**
 * A listed job. Of its two numbers, `added` stays the same when the job moves to another queue, and `message` changes.
 * @typedef {Content & { added: number, message: number, job: ListedJob }} Row
 */

/**
 * The data of these jobs, without reading their files. Those that have ended meanwhile are left out.
 * @param {Delivery[]} jobs
 * @param {Files} files
 * @param {boolean} [mustLast] true if the files must stay readable after their jobs have ended
 * @returns {Promise<Map<Delivery, Content>>}
 */
export async function contentsOf(jobs, files, mustLast = false) {
  const withFiles = jobs.filter((job) => job.files)
  const storedBlobs = (await files?.get(withFiles)) ?? []
  if (mustLast) for (const [at, blob] of storedBlobs.entries()) storedBlobs[at] = blob && (await keepReadable(blob))
  const blobs = new Map(withFiles.map((job, at) => [job, storedBlobs[at]]))
  const ended = await files?.unused(withFiles.filter((job) => !blobs.get(job)).map(({ id }) => id))
  /**
   * @param {Delivery} job
   * @returns {Content}
   */
  const contentOf = (job) => {
    const isLost = Boolean(job.files) && !blobs.get(job)
    try {
      const data = decode(job.contentType, job.body, isLost ? new Blob() : blobs.get(job))
      return { data, lost: isLost ? new LostFileError() : undefined }
    } catch {
      return { data: job.body.slice() }
    }
  }
  return new Map(jobs.filter(({ id }) => !ended?.has(id)).map((job) => [job, contentOf(job)]))
}

/**
 * Loads the list, a page at a time. The server sends the data only of the jobs that `earlier` lacks. A row that has not
 * changed stays the same object.
 * @param {Call} call
 * @param {Files} files
 * @param {JobFilter} which
 * @param {Row[]} earlier
 */
export async function loadRows(call, files, { state, limit = Infinity }, earlier = []) {
  const byAdded = new Map(earlier.map((row) => [row.added, row]))
  /** @type {Row[]} */
  const all = []
  let after = 0
  let remaining = limit
  // The first page's total limits the loop, because jobs may be added faster than they are listed.
  while (remaining > 0) {
    const count = Math.min(remaining, PAGE_SIZE)
    const known = earlier.filter(({ added }) => added > after).slice(0, PAGE_SIZE)
    const { parts } = await call({
      op: 'list',
      state: state && STATES.indexOf(state),
      added: after,
      count,
      known: known.map(({ message }) => message).sort((a, b) => a - b),
    })

    const { rows, total, jobs } = parts
    const sent = new Map(jobs.map((job) => [job.tag, job]))
    const contents = await contentsOf(
      jobs.filter(({ added }) => !byAdded.has(added)),
      files,
    )
    for (const [added, message, stateIndex, progress] of rows) {
      const old = byAdded.get(added)
      const delivery = sent.get(message)
      const content = old ?? (delivery && contents.get(delivery))
      const status = { state: STATES[stateIndex], progress: Number(progress) }
      if (old?.message === message) all.push(updated(old, status))
      else if (content && delivery) all.push({ ...content, added, message, job: jobOf(delivery, content, status) })
    }

    if (rows.length === 0) break
    remaining = Math.min(remaining, after === 0 ? total : Infinity) - rows.length
    after = rows[rows.length - 1][0]
  }
  return all
}

/**
 * @param {Row} row
 * @param {Pick<ListedJob, 'state' | 'progress'>} status
 */
const updated = (row, status) =>
  row.job.state === status.state && row.job.progress === status.progress
    ? row
    : { ...row, job: { ...row.job, ...status } }

/**
 * @param {Delivery} delivery
 * @param {Content} content
 * @param {Pick<ListedJob, 'state' | 'progress'>} status
 * @returns {ListedJob}
 */
function jobOf({ id, failure }, { data, lost }, { state, progress }) {
  const error = lost ?? (failure || state === 'failed' ? errorIn(failure) : undefined)
  return { id, state, data, attempts: attemptsIn(failure), progress, ...(error && { error }) }
}

/** A store with a list of jobs, which it keeps up to date only while it has listeners. */
export class LiveList {
  #store = new Store(/** @type {ListedJob[]} */ ([]))
  /** @type {Row[]} */
  #rows = []
  #load
  #toggled
  #listenerCount = 0
  #isStale = false
  #isLoading = false
  getSnapshot = this.#store.getSnapshot

  /**
   * @param {(earlier: Row[]) => Promise<Row[] | undefined>} load
   * @param {(isWatched: boolean) => void} toggled
   */
  constructor(load, toggled) {
    this.#load = load
    this.#toggled = toggled
  }

  /** @param {(jobs: ListedJob[]) => void} listener */
  subscribe = (listener) => {
    const unsubscribe = this.#store.subscribe(listener)
    if (this.#listenerCount++ === 0) {
      this.#toggled(true)
      this.refresh()
    }
    return () => void (unsubscribe() && --this.#listenerCount === 0 && this.#toggled(false))
  }

  async refresh() {
    this.#isStale = true
    if (this.#isLoading) return
    this.#isLoading = true
    while (this.#isStale && this.#listenerCount > 0) {
      this.#isStale = false
      const began = performance.now()
      const rows = await this.#load(this.#rows).catch((error) =>
        console.warn(`tabmq: a list of jobs is out of date. ${messageOf(error)}`),
      )
      if (rows) this.show(rows)
      // The pause is as long as the load was, up to 2 s, so that a long list leaves half of the time to the jobs.
      await new Promise((resolve) => setTimeout(resolve, Math.max(PAUSE_MS, Math.min(performance.now() - began, 2000))))
    }
    this.#isLoading = false
  }

  /** @param {Row[]} rows */
  show(rows) {
    const isSame = rows.length === this.#rows.length && rows.every((row, at) => row === this.#rows[at])
    this.#rows = rows
    if (!isSame) this.#store.replace(rows.map(({ job }) => job))
  }

  get [Symbol.toStringTag]() {
    return 'JobList'
  }
}
