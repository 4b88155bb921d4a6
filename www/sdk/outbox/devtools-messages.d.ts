// What the devtools and the outboxes say on their channel, whose name has the version of it.
import type { UpstreamRecord, UpstreamState } from '../index.js'

export type WaitingRecord = Pick<UpstreamRecord, 'topic' | 'key' | 'value' | 'tries' | 'base'>

export interface Call {
  id: string
  /** The `from` of one outbox. Without it, all reply. */
  to?: string
  call: 'state' | 'changes' | 'tryNow' | 'retry' | 'cancel'
  /** The id of a failed change, or empty. */
  change: string
}

export interface Reply {
  id: string
  from: string
  /** An `OutboxState` for `state`, and the failed and the waiting `Change`s for `changes`. */
  result?: unknown
  error?: string
}

export interface ShownError {
  message: string
  status?: number
  body: string
}

export interface OutboxState extends Omit<UpstreamState, 'error'> {
  topics: string[]
  error: ShownError | null
  isStopped: boolean
  /** Differs if the changes may differ. */
  version: number
}

/** The first bytes of a key or value. */
export interface Clipped {
  start: Uint8Array
  size: number
}

export interface Change {
  id?: string
  topic: string
  tries: number
  key: Clipped | null
  value: Clipped | null
  /** Undefined unless the topic is a table's. */
  base?: Clipped | null
  error?: ShownError
}
