// The types that the steps of a migration share. A step moves the topics, the queues or the groups.
// migrate.js makes every plan before the first step runs.

/**
 * @typedef {import('../index.js').MigrationItem} Item
 * @typedef {import('../index.js').MigrationConflict} Conflict
 * @typedef {import('../index.js').MissingPermission} MissingPermission
 * @typedef {import('../index.js').MigrationOmission} Omission
 * @typedef {import('../kafka/kafka.js').Kafka} Kafka
 */

/**
 * A place in a partition of the source where damage has destroyed records.
 * @typedef {object} Hole
 * @property {string} topic
 * @property {number} partition
 * @property {number} [from] the first lost offset, if it is known
 */

/**
 * An earlier migration, whose progress the target still has.
 * @typedef {object} EarlierRun
 * @property {string} id its `progressId`
 * @property {boolean} isOwn whether it had the same source as this one
 * @property {string[]} topics
 */

/**
 * The cluster that a migration reads: a running one, or a temporary one that serves a data folder or a snapshot.
 * @typedef {Object} Source
 * @property {Kafka} kafka
 * @property {string} id an id that is the same in each run on the same data
 * @property {(topic: string) => string | Promise<string>} topicId returns an id that is the same in each run on the
 *   same data
 * @property {boolean} isLive
 * @property {import('../index.js').Cluster} [cluster] only if it is private and temporary, and may be written to
 * @property {string} description
 * @property {string[]} warnings
 * @property {Hole[]} holes where damage has destroyed records. Reading the topics adds more
 * @property {() => Promise<void>} close
 */

/**
 * The topics of the Kafka target, as later steps need them.
 * @typedef {Object} MovedTopics
 * @property {Set<string>} names the topics that this migration moves
 * @property {string} progressId begins the names of the groups that hold the progress
 * @property {EarlierRun[]} earlier
 * @property {number} replicationFactor for a new topic on the target
 * @property {(topic: string, partition: number, offsets: number[]) => Promise<number[]>} translate the target's offsets
 *   of the same records. Only for `run` and `verify`, unless `hasCopied`.
 * @property {(topic: string, partition: number, offset: number) => boolean} hasCopied all records below the offset
 */

/**
 * The argument of the functions that plan a step, such as `planTopics`. They write nothing.
 * @template Target the `Kafka`, or the URL of RabbitMQ
 * @typedef {Object} Context
 * @property {Source} source
 * @property {Target} target
 * @property {MovedTopics} topics without a Kafka target, it has no names
 * @property {import('./options.js').Options} options
 * @property {AbortSignal} signal also ends `run` and `verify`
 * @property {import('../kafka/common/logger.js').Logger} log the report gets its warnings
 * @property {(warning: string) => void} needsAnotherRun call it if a running source is still being written
 */

/**
 * The callbacks of a running step.
 * `done` and `of` count the work of the whole step in this run, in the step's unit: records, messages or groups.
 * @typedef {{ onProgress: (progress: { name?: string, done: number, of: number }) => void }} StepHooks
 */

/**
 * A planned part of a migration: what its plan has found, and the functions that carry it out.
 * @typedef {Object} Step
 * @property {Item[]} items
 * @property {Conflict[]} conflicts
 * @property {MissingPermission[]} missingPermissions
 * @property {Omission[]} leftOut a loss that is added after the plan fails the run, unless it is allowed
 * @property {string[]} warnings
 * @property {() => Promise<void>} [begin] called before any step runs
 * @property {(hooks: StepHooks) => Promise<Partial<import('../index.js').MigrationCounts> | void>} run resolves with
 *   what this run has written
 * @property {(hooks: StepHooks) => Promise<void>} verify rejects with the difference that it has found
 * @property {() => Promise<void>} [finish] called when all steps are verified
 * @property {() => Promise<void>} [close] always called, also after a dry run or a failure
 */

export {}
