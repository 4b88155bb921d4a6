// What the picture of queues draws: the answer of `GET /api/tabmq/scene/VHOST`, and what a view may add to it.
// `GET /api/tabmq/jms/scene` has the same form with `jms`: its exchanges are topics, and its bindings' keys are selectors.

export interface Message {
  id: number
  routing_key?: string
  /** The beginning of the body; null if the body is not in memory. */
  text: string | null
  redelivered?: boolean
  /** JMS: its JMSXGroupID, and its first properties as `name=value`. */
  group?: string | null
  properties?: string[]
}

export interface Exchange {
  name: string
  type: string
  alternate_exchange?: string | null
  /** JMS: the messages that were sent to the topic since the server started. */
  enqueued?: number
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

export interface Subscription {
  client_id: string
  /** Null unless it is durable. */
  name: string | null
  topics: string[]
  selector: string | null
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
  /** JMS: set if the queue is a subscription to topics. */
  subscription?: Subscription | null
  /** JMS: only the connection that it ends with can read it. */
  exclusive?: boolean
  /** JMS: counts since the server started. */
  enqueued?: number
  dispatched?: number
  dequeued?: number
  /** From the picture: the place of a subscription that has ended with its consumer. */
  hasEnded?: boolean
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
  /** JMS: the selector of a queue's consumer, and the number of message groups that it owns. */
  selector?: string | null
  groups?: number
  /** From a view: the names of those groups. */
  groupNames?: string[]
  /** From a view: the topic of a subscriber. With it, the subscriber is drawn even if the scene lacks its `queue`. */
  topic?: string
  /** From a view: its name, instead of that of its connection. */
  label?: string
  /** From a view, for a consumer that the server does not have: `crashed`, `stopped` or `starting`. */
  state?: string
  /** From a view: the last messages that it has acked, the newest first. */
  done?: Message[]
}

export interface Scene {
  jms?: boolean
  /** JMS: the number of scheduled messages. */
  scheduled?: number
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
  /** JMS: the queue to which its line leads. For a topic, use `exchange`. */
  queue?: string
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
