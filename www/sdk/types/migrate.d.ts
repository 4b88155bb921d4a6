// The options, the plan and the report of `migrate`.
import type { Cluster } from './cluster.js'
import type { Kafka } from './kafka.js'

export interface MigrateOptions {
  /**
   * A cluster of tabmq, what `connectKafka` returns, a snapshot, or in Node the path of a data folder or a snapshot.
   */
  from: Cluster | Kafka | Uint8Array | string
  /**
   * A cluster, what `connectKafka` returns, in Node RabbitMQ's `amqp://` or `amqps://` URL, or a list with one of each.
   */
  to: Cluster | Kafka | string | (Cluster | Kafka | string)[]
  /** Default: all but the internal ones. */
  topics?: string[]
  /** Default: all that have offsets in these topics. */
  groups?: string[]
  /** Whether the queues move. Default true, unless `topics` names some topics and there is no RabbitMQ target. */
  queues?: boolean
  /**
   * The replication factor of new topics. Default: 3, or the number of the target's brokers if that is less, or what
   * its policy demands.
   */
  replicationFactor?: number
  /** Only makes the plan, and writes nothing. Conflicts and missing permissions are then reported, not thrown. */
  dryRun?: boolean
  /** Goes on although some messages, offsets or configs can't move. The plan lists them in `leftOut`. */
  allowLoss?: boolean
  /** The certificate of a private CA, in PEM format, for a RabbitMQ target. For Kafka, pass it to `connectKafka`. */
  ca?: string
  /** The address of RabbitMQ's management API, such as `http://rabbit.example.com:15672`, or `none`. */
  managementUrl?: string
  /**
   * That of a running source, with its login. With it, transient messages and non-durable queues move to RabbitMQ, or
   * are counted for Kafka.
   */
  sourceManagementUrl?: string
  /** Called before the first write, which waits for a promise that it returns. If it throws, nothing is written. */
  onPlan?: (plan: MigrationPlan) => unknown
  /** `done` and `of` count offsets for `topics`, groups for `groups`, and messages or journal records for `queues`. */
  onProgress?: (progress: {
    phase: 'opening' | 'copying' | 'verifying'
    step: 'source' | 'topics' | 'queues' | 'groups'
    name?: string
    done: number
    of: number
  }) => void
  /** Called with each warning that arises after the plan. The report lists them, too. */
  onWarning?: (text: string) => void
  /** Ends the migration; `migrate` then rejects with the signal's reason. Call it again to resume. */
  signal?: AbortSignal
}
export interface MigrationItem {
  /** Such as `topic`, `group`, `share group`, `journal`, `queue` or `exchange`. */
  kind: string
  name: string
  /**
   * `reuse`: the target has it already, without data. `resume`: an earlier run began it. `none`: nothing is left to do.
   */
  action: 'create' | 'reuse' | 'resume' | 'none'
  /** By plural noun, such as `{ partitions: 3, records: 1200 }`. A topic's `records` is an upper bound. */
  counts: Record<string, number>
}
export interface MigrationConflict {
  kind: string
  name: string
  /** What is in the way, and how to resolve it. */
  text: string
}
/** On Kafka, the ACL to add. On RabbitMQ, the operation is `configure`, `write` or `read`. */
export interface MissingPermission {
  on: 'source' | 'kafka' | 'rabbitmq'
  /** The operation as `kafka-acls.sh` spells it, such as `Write` or `DescribeConfigs`. */
  operation: string
  /** On Kafka: `Topic`, `Group`, `TransactionalId` or `Cluster`. */
  resourceType: string
  name: string
}
export interface MigrationOmission {
  kind: string
  name: string
  text: string
  /** If true, the migration needs `allowLoss`. */
  losesMessages: boolean
}
export interface MigrationPlan {
  /** A description of the source. */
  source: string
  /** That of new topics. Undefined without a Kafka target. */
  replicationFactor: number | undefined
  items: MigrationItem[]
  conflicts: MigrationConflict[]
  missingPermissions: MissingPermission[]
  /** What does not move. */
  leftOut: MigrationOmission[]
  warnings: string[]
  /** False if there is a conflict, a missing permission, or a loss of messages without `allowLoss`. */
  canRun: boolean
}
export interface MigrationCounts {
  /** Records of topics. */
  records: number
  /** Messages that were published to RabbitMQ. */
  messages: number
  /** Groups whose offsets were set. */
  groups: number
}
export interface MigrationReport extends MigrationPlan {
  /** What this call has written. */
  copied: MigrationCounts
  /** True if a running source was still in use, so the target may lack its latest changes. The warnings name them. */
  needsAnotherRun: boolean
}
/**
 * Moves topics, committed offsets and queues to Apache Kafka, RabbitMQ or another tabmq cluster, and verifies them.
 * It never changes the source's data or overwrites the target's. Call it again to resume, or to copy what is new.
 *
 * If the plan can't run, it writes nothing, and rejects with a KafkaJSNonRetriableError that has the `plan` as a
 * property. docs/operate/migrate.md has the details.
 */
export function migrate(options: MigrateOptions): Promise<MigrationReport>
