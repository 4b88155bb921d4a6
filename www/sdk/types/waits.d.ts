// The waits of tests.

/** Names consumers: those of a group, of a queue in any or one virtual host, or with a client id or connection name. */
export type ConsumerSelector = { group: string } | { queue: string; vhost?: string } | { clientId: string }

/** Work whose end a wait could not see. */
export interface BlindSpot {
  /**
   * - `autoAck`: a queue's consumer uses automatic acks.
   * - `earlyAck`: the consumer's library by default acknowledges or commits before the work is done.
   * - `noGroup`: a Kafka consumer has no group, and is not one of this cluster object's own.
   * - `unknownTopic`: a Kafka consumer may subscribe to a topic that did not exist when it began.
   */
  kind: 'autoAck' | 'earlyAck' | 'noGroup' | 'unknownTopic'
  /** Names the client, and the setting or option that helps. */
  message: string
  /** Kafka's client id, or the name of the connection. Empty if the client has none. */
  clientId: string
  group?: string
  /** A Kafka topic. */
  topic?: string
  queue?: string
  vhost?: string
}

export interface WaitResult {
  /** Empty unless `strict` is false. */
  blindSpots: BlindSpot[]
}

/** With one of `group`, `queue`, `topic` and `exchange`, only that must finish, even if it has no consumers. */
export interface DrainedOptions {
  /** A Kafka group: classic, of KIP-848, or a share group. An outbox is the group `upstream.TOPIC`. */
  group?: string
  /** A queue or a stream. The jobs named `mail` are in the queue `jobs.mail`. */
  queue?: string
  /** A topic of JMS or STOMP, without `/topic/`. It stands for all its subscriptions. */
  topic?: string
  /** An exchange. It stands for all queues that are bound to it, whatever their routing keys. */
  exchange?: string
  /** The virtual host of `queue`, `topic` or `exchange`. Default '/'. */
  vhost?: string
  /**
   * Consumers to leave out, such as the test's own. A client's queue still counts if another client consumes it. The
   * queue 'amq.rabbitmq.reply-to' stands for all of direct reply-to.
   */
  except?: ConsumerSelector[]
  /**
   * Consumers that acknowledge or commit only after their work, although their library's default differs. A `clientId`
   * also says that the fetches with this id are the group's, if the client does not join or chooses its own offsets.
   */
  trust?: ConsumerSelector[]
  /**
   * By default, a blind spot rejects with a KafkaJSNonRetriableError that has `blindSpots`. With false, the wait
   * returns them instead.
   */
  strict?: boolean
  /** In ms. Default 30,000. */
  timeout?: number
  signal?: AbortSignal
}

/** It has exactly one of `group`, `queue`, `topic` and `exchange`. */
export interface WaitForOptions extends DrainedOptions {
  /** The least number of consumers. Default 1. */
  consumers?: number
}
