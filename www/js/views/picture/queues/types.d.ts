// What the picture of queues draws: the answer of `GET /api/tabmq/scene/VHOST`, and what a view may add to it.

export interface Message {
  id: number
  routing_key?: string
  /** The beginning of the body; null if the body is not in memory. */
  text: string | null
  redelivered?: boolean
}

export interface Exchange {
  name: string
  type: string
  alternate_exchange?: string | null
}

export interface Binding {
  source: string
  destination: string
  destination_type: 'queue' | 'exchange'
  routing_key: string
  arguments: Record<string, unknown>
  /** A route that nobody has bound: from the default exchange, or to an alternate exchange. */
  implicit?: 'default' | 'alternate'
}

export interface Queue {
  name: string
  type: string
  durable: boolean
  arguments: Record<string, unknown>
  ready: number
  unacked: number
  dead_letter_exchange: string | null
  dead_letter_routing_key: string | null
  messages: Message[]
}

export interface Consumer {
  id: number
  tag: string
  queue: string
  connection: number
  prefetch: number
  no_ack: boolean
  active: boolean
  unacked: number
  messages: Message[]
  /** From a view: its name, instead of that of its connection. */
  label?: string
  /** From a view, for a consumer that the server does not have: `crashed`, `stopped` or `starting`. */
  state?: string
  /** From a view: the last messages that it has acked, the newest first. */
  done?: Message[]
}

export interface Scene {
  exchanges: Exchange[]
  bindings: Binding[]
  queues: Queue[]
  consumers: Consumer[]
  connections: { id: number; name: string; label: string | null }[]
  /** From a view: the queue server's state, `running` by default. */
  state?: 'loading' | 'running' | 'blocked' | 'killed' | 'failed' | 'closed'
}

export interface Producer {
  connection: number
  label: string
  /** The exchange to which its line leads. By default, the one to which it has last published. */
  exchange?: string
  /** `crashed`, `stopped` or `starting`; `running` by default. */
  state?: string
  /** A template instead of its card. */
  content?: unknown
}

export type Selection =
  | { kind: 'exchange' | 'queue'; name: string }
  | { kind: 'consumer' | 'producer'; id: number }
  | { kind: 'binding'; binding: Binding }

/** The controls that a view puts into the picture. Each returns a template. */
export interface Parts {
  /** At the end of the left column. */
  producers?: () => unknown
  /** Beside the name of the queue server, and at its foot. */
  server?: () => unknown
  journal?: () => unknown
  /** Beside the titles of the columns. */
  exchanges?: () => unknown
  queues?: () => unknown
  consumers?: () => unknown
  /** Beside the name in a card. */
  producer?: (producer: Producer) => unknown
  exchange?: (exchange: Exchange) => unknown
  queue?: (queue: Queue) => unknown
  consumer?: (consumer: Consumer) => unknown
  /** At the foot of a consumer's card. */
  deliveries?: (consumer: Consumer) => unknown
}

export type { TraceEvent } from '../../../../sdk/amqp.js'
