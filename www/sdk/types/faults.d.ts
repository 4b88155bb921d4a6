// Faults that a test injects into a cluster.

/**
 * What happens to the next requests of clients. It has exactly one of `error`, `delayMs` and `loseResponse`. Kafka's
 * faults also hit the queue server and `snapshot()`, but no requests between brokers.
 */
export interface Fault {
  /** The name of a Kafka API, such as 'Produce'. For the queue server's clients: 'connect', 'publish' or 'ack'. */
  api: string
  /** For 'publish' and 'ack': only messages that go to this queue, or come from it. */
  queue?: string
  /** For 'publish': only messages that are published to this exchange. */
  exchange?: string
  /** Only requests that name this topic. */
  topic?: string
  /** Only requests that name this partition, of `topic` or of any topic. Other partitions don't get the `error`. */
  partition?: number
  /** Only requests that name this group. Other groups in a batched request don't get the `error`. */
  groupId?: string
  /** Only requests of this client. For the queue server: its connection name, container id or JMS client id. */
  clientId?: string
  /** Only requests to this broker. */
  broker?: number
  /**
   * How many requests, over all brokers: 1 (default) to 1,000,000. In a browser, requests that reach several brokers at
   * the same moment can exceed it.
   */
  count?: number | 'always'
  /**
   * The request is not carried out, and all that it names gets this error, such as 'NOT_ENOUGH_REPLICAS'. For the queue
   * server: 'REJECTED'. An error such as 'UNKNOWN_MEMBER_ID' also removes the member. 'PRODUCER_FENCED' from the
   * transaction coordinator also aborts the transaction.
   */
  error?: string
  /**
   * The request is carried out, and its response comes this much later. An ack outside a transaction counts only then.
   */
  delayMs?: number
  /** The request is carried out, and the connection closes in place of the response. */
  loseResponse?: boolean
}

/** A request that a fault has hit, with the first of its groups, topics and partitions that matched. */
export interface FaultHit {
  /** -1 for the queue server. */
  broker: number
  clientId: string
  queue?: string
  exchange?: string
  groupId?: string
  topic?: string
  partition?: number
}

export interface FaultStatus {
  /** False once the fault is used up or cleared. */
  pending: boolean
  /** How many requests it has hit. */
  hitCount: number
  /** The first 50 of them. */
  hits: FaultHit[]
}

export interface FiredOptions {
  /** The number of hits to wait for, since the fault was injected. Default 1. */
  count?: number
  /** In ms. Default 30,000. */
  timeout?: number
  signal?: AbortSignal
}

/** The result of `injectFault`. */
export interface InjectedFault {
  /**
   * Resolves when the fault has fired, at once if it already has. Rejects after the timeout, or if the fault is cleared
   * or the cluster is closed first.
   */
  fired(options?: FiredOptions): Promise<FaultStatus>
  status(): FaultStatus
  /** Removes this fault. */
  clear(): void
}

export interface AdvanceOptions {
  /** In ms. Default 30,000. */
  timeout?: number
  signal?: AbortSignal
}

export interface LinkFaults {
  cut?: boolean
  delayMs?: number
  lossRatio?: number
}
