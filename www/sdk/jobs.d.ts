/**
 * Background jobs that all tabs share. Start with {@link openJobs}. `tabmq/jobs/inline` has the same exports.
 * @module tabmq/jobs
 */
import type { Queues, StandbyState } from './amqp.js'
import type { Cluster, clientOf } from './index.js'

/**
 * Opens jobs whose data has a `Date`, which arrives as text. Other data and type parameters take the next signature.
 * @hidden
 */
export function openJobs<Data = unknown>(
  source: Cluster | Queues<StandbyState> | Awaited<ReturnType<typeof clientOf>>,
  name: [Data] extends [AsText<Data>] ? never : string,
  options?: OpenJobsOptions,
): Promise<Jobs<Data, AsText<Data> & Data>>
/**
 * Opens the jobs of this name, and the cluster's queue server if necessary. See docs/browser/jobs.md.
 * @param source a cluster, its queues, or in a worker, the result of `clientOf`
 * @param name 1 to 60 letters, digits, dots, colons, dashes or underscores
 * @param options also the defaults for each `add`
 */
export function openJobs<Data = unknown>(
  source: Cluster | Queues<StandbyState> | Awaited<ReturnType<typeof clientOf>>,
  name: string,
  options?: OpenJobsOptions,
): Promise<Jobs<Data>>

/**
 * Makes each `Date`, or other value whose JSON is text, a string on which its own methods can't be called. Together
 * with `T`, it still fits a parameter of type `T`. The depth is limited, because a type may contain itself.
 */
type AsText<T, Depth extends 0[] = []> = T extends { toJSON(): string }
  ? string & Record<Exclude<keyof T, keyof string>, never>
  : T extends Blob | ArrayBuffer | ArrayBufferView | Function
    ? T
    : Depth['length'] extends 8
      ? T
      : T extends object
        ? { [Key in keyof T]: AsText<T[Key], [...Depth, 0]> }
        : T

export interface JobOptions {
  /** How often the handler may fail before the job has failed: 1 to 1000000. Default: 5. */
  attempts?: number
  /** The wait after the first failed attempt, in ms. It doubles each time, up to a day. Default: 1000. */
  backoff?: number
  /** The wait before the first attempt, in ms: up to 49 days. Default: 0. */
  delay?: number
  /** How often an attempt is repeated because its worker was closed or has crashed: 1 to 1000000. Default: 25. */
  maxInterruptions?: number
}

export interface OpenJobsOptions extends JobOptions {
  /** Asks the browser not to clear the site's storage by itself. Firefox asks the user. Default: true. */
  persist?: boolean
  /** Closes these jobs and their workers. */
  signal?: AbortSignal
}

export interface AddOptions extends JobOptions {
  /**
   * 1 to 1000 characters. While a job with this id exists, in any state, `add` changes nothing. It warns if that job
   * has failed. To find out, use `addIfAbsent`. Default: a random one.
   */
  id?: string
}

export interface WorkOptions {
  /** The most jobs that this worker runs at the same time: 1 to 10000. Default: 1. */
  concurrency?: number
  /** An attempt fails after this many ms, up to a day. Default: no limit. */
  timeout?: number
  /**
   * An attempt fails with a `TimeoutError` if its handler has not called `progress` for this many ms, up to a day.
   * That includes the wait for the server's response. Default: no limit.
   */
  stallTimeout?: number
  /**
   * HTTP statuses from 400 to 599. If the handler returns or throws a response with one, the job loses no attempt and
   * goes behind the others. The workers of all tabs pause for its `Retry-After` (at most 31 days), or else for the
   * job's `backoff` (at least 100 ms), which doubles with each pause in a row, up to a minute. Default: none.
   */
  pauseOnStatus?: readonly number[]
  /** Takes no jobs while the browser is offline, not even those that need no network. Default: false. */
  waitWhileOffline?: boolean
  /**
   * A returned 4xx fails the job at once, unless it is 401, 407, 408, 421, 425 or 429, or has a `Retry-After`.
   * An HTML page is retried too. Default: false.
   */
  strictResponses?: boolean
  /** Closes the worker. */
  signal?: AbortSignal
}

export interface Job<Data = unknown> {
  /**
   * The same in each attempt. Unless you have chosen it, it is unique among all users. A server can recognize
   * repetitions by it.
   */
  readonly id: string
  readonly data: Data
  /** Counts from 1. */
  readonly attempt: number
  /**
   * Aborted when the job is cancelled, when the worker loses it, or after its `timeout` or `stallTimeout`. A handler
   * that ignores it counts as running for up to 10 more seconds, but not after a reset or the cluster's close.
   */
  readonly signal: AbortSignal
  /** Reports a number from 0 to 1 to all open tabs. It is not stored. */
  readonly progress: (progress: number) => void
}

export interface ListOptions {
  /** Default: all states. */
  state?: keyof JobCounts
  /** Default: no limit. */
  limit?: number
}

export interface ListedJob<Data = unknown> {
  id: string
  state: keyof JobCounts
  /** The same as in {@link FailedJob}. */
  data: Data
  /** How many attempts have failed. */
  attempts: number
  /** The progress that the running handler has reported, or 0. */
  progress: number
  /** That of the last failed attempt, or of the response that has paused the jobs. */
  error?: JobError
}

/** Has the `name`, `message` and `stack` of the original, each cut to 4000 characters, and a copy of its `cause`. */
export interface JobError extends Error {
  /** The HTTP status, if a response was the cause. */
  status?: number
}

/** A store for React's `useSyncExternalStore` and for Svelte. It is loaded only while it has listeners. */
export interface JobList<Data = unknown> {
  /** The last known jobs, and none before the first load. Unchanged jobs, and their data, stay the same objects. */
  readonly getSnapshot: () => readonly ListedJob<Data>[]
  /** Calls the listener now, and soon after each change. Returns a function that removes it. */
  readonly subscribe: (listener: (jobs: readonly ListedJob<Data>[]) => void) => () => void
}

export interface JobDone {
  id: string
  /** The value that the handler has returned, as JSON of up to 1 MiB. Undefined for an HTTP response. */
  result: unknown
  /** Why the result is missing, if it is too large or no JSON. The job is done all the same. */
  error?: Error
  /** Only if the handler has returned an HTTP response. */
  response?: {
    status: number
    /** Its JSON. Undefined if it is no JSON, is above 1 MiB, or was read by the handler. */
    body: unknown
  }
}

export interface FailedJob<Data = unknown> {
  id: string
  /** A file that the browser has lost may be empty. Of a message that is no job, these are its bytes. */
  data: Data
  /** That of the last attempt. */
  error: JobError
  attempts: number
}

export interface JobCounts {
  waiting: number
  /** Those that wait for their `delay` or `backoff`, or for the network. */
  delayed: number
  active: number
  failed: number
}

export interface JobsSnapshot extends JobCounts {
  /**
   * Only while the jobs are paused: by `pause`, or by a status in `pauseOnStatus`. `until` is a time like `Date.now()`.
   */
  paused?: { reason: 'manual' } | { reason: 'status'; status: number; until: number }
}

export interface JobWorker extends AsyncDisposable {
  /**
   * Takes no more jobs, and waits for the running ones, unless one of them is the caller. Firefox and Safari may not
   * tell who calls, so there it waits at most 30 seconds, and the jobs go on.
   */
  close(): Promise<void>
}

/**
 * It is also a store of the counts, for React's `useSyncExternalStore` and for Svelte.
 *
 * Calls wait while another tab takes over. They reject if the queue server does not answer for 60 seconds.
 * @typeParam Received the data as it arrives, in which a `Date` is text
 */
export interface Jobs<Data = unknown, Received = Data> extends AsyncDisposable {
  readonly name: string
  /**
   * Resolves with the job's id when it is stored.
   * @param data JSON, which may contain Blobs, Files, ArrayBuffers and typed arrays: up to 16 MiB and 100 levels.
   *   On IndexedDB, its Blobs and Files may have 1 GiB besides
   */
  add(data: Data, options?: AddOptions): Promise<string>
  /**
   * Like `add`, but tells whether it has added the job. False if a job with this id exists, which keeps its own data.
   * It rejects if a restart of the queue server has left that unknown.
   */
  addIfAbsent(data: Data, options: AddOptions & { id: string }): Promise<boolean>
  /**
   * Starts a worker. An attempt fails if the handler throws, or returns an error or a response that is no acceptance
   * (see docs/browser/outbox.md). That costs no attempt while the browser is offline. After a `RejectError`, the job has
   * failed at once.
   */
  work(handler: (job: Job<Received>) => unknown, options?: WorkOptions): JobWorker
  /** The jobs of all tabs, oldest first. On IndexedDB, their files are not read until you use them. */
  list(options?: ListOptions): Promise<ListedJob<Received>[]>
  /** The same as a store, which follows all changes. */
  watch(options?: ListOptions): JobList<Received>
  /**
   * Hears of the jobs of all tabs, while this tab is connected. Returns a function that removes the listener.
   *
   * The type assumes a handler that returns an HTTP response. If yours may not, declare the event as {@link JobDone}.
   */
  on(name: 'done', listener: (event: JobDone & Required<Pick<JobDone, 'response'>>) => void): () => void
  /** A job has failed, and gets no further attempt. */
  on(name: 'failed', listener: (event: Omit<FailedJob, 'data'>) => void): () => void
  on(name: 'progress', listener: (event: { id: string; progress: number }) => void): () => void
  /** The failed jobs, in the order in which they failed. Without a `limit`, it loads all. */
  failed(options?: { limit?: number }): Promise<FailedJob<Received>[]>
  /** Gives a failed job all its attempts again. False if there is no such failed job. */
  retry(id: string): Promise<boolean>
  /** Deletes a waiting, delayed or failed job. False if it is running, done or unknown. */
  remove(id: string): Promise<boolean>
  /** Deletes a job in any state, and aborts its signal if it is running. False if it was gone already. */
  cancel(id: string): Promise<boolean>
  /** Cancels all jobs. */
  clear(): Promise<void>
  /**
   * The workers of all tabs start no jobs until `resume`. Running jobs go on. A pause lasts only while some tab has
   * the jobs open, and ends when the cluster is reset.
   */
  pause(): Promise<void>
  /** Ends any pause at once, also one for a status. */
  resume(): Promise<void>
  /** Counts the jobs of all tabs. */
  counts(): Promise<JobsSnapshot>
  /** The last known counts. It is the same object until they change. */
  readonly getSnapshot: () => JobsSnapshot
  /** Calls the listener now, and soon after each change. Returns a function that removes it. */
  readonly subscribe: (listener: (counts: JobsSnapshot) => void) => () => void
  /** Closes its workers, and waits for pending calls. Closing the cluster or its queues ends both at once. */
  close(): Promise<void>
}

// Without this, a declaration file exports all of its types.
export {}
