// The types of the engine's responses about the queues of a run (lab/src/queues/scene.rs).
import type { Consumer, Message, Producer, Queue, Scene, TraceEvent } from '../../views/picture/queues/types.js'
import type { Fact, Process } from '../types.js'

/** A client's `connection` and `id` are its position among the clients of queues, and stay when it connects again. */
type Program = {
  label: string
  state: Process
  paceMs: number
  /** The destination of a sender or a receiver: `/queue/NAME` or `/topic/NAME`. */
  destination?: string
}

export type Publisher = Producer &
  Program & {
    published: number
    /** How many messages it publishes; null for no end. */
    count: number | null
    /** Null without confirms. */
    confirmed: number | null
    unconfirmed: number
  }

/** `finished`: its last messages, the newest first. There, `redelivered` marks a repeat. */
export type Worker = Consumer & Program & { finished: Message[]; outputs: { kind: string; name: string }[] }

/** The state of a run at one time, as the picture of queues draws it. */
export interface QueueScene extends Omit<Scene, 'state' | 'consumers' | 'queues'> {
  /** In the Lab, a message is `redelivered` only if a worker has had it. */
  queues: (Omit<Queue, 'messages'> & { messages: (Message & { number?: number | null })[] })[]
  state: 'loading' | 'running' | 'blocked' | 'frozen' | 'killed'
  producers: Publisher[]
  consumers: Worker[]
  /** The numbers of the first messages that were published, and that the server has not read. */
  underWay: number[]
  /** The numbers of the last messages that no worker will get. */
  gone: Record<'vanished' | 'unrouted' | 'discarded', number[]>
  /** The last events of the server's trace. */
  events: (TraceEvent & { at: number })[]
}

/** A message as it was published, with all its steps. */
export type Published = { number: number; publisher: string; key: string | null; body: string; facts: Fact[] }
