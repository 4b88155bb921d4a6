// What one run of a consumer knows of its membership in the group: its member id, its generation and its partitions.
import { TabmqOptionError } from '../../base/index.js'
import { partitionKey } from './batches-in-flight.js'

/**
 * @typedef {Record<string, number[]>} Assignment the partitions of each topic
 */

/**
 * The id and the generation by which the coordinator knows a member.
 * @typedef {Object} Identity
 * @property {string} memberId
 * @property {number} groupGenerationId
 */

/** Follows the assignments and revocations of one run. */
export class Member {
  #groupId

  /** @type {Assignment} */
  assignment = {}

  /** The size of the last assignment. */
  partitionCount = 0

  /** @type {Identity} */
  identity = { memberId: '', groupGenerationId: -1 }

  /**
   * The identity with which the program got the last batch of each partition.
   * @type {Map<string, Identity>}
   */
  #readAs = new Map()

  /** @param {string | undefined} groupId */
  constructor(groupId) {
    this.#groupId = groupId
  }

  /**
   * @param {Identity} identity
   * @param {Assignment} assignment
   */
  assigned(identity, assignment) {
    this.identity = identity
    this.assignment = assignment
    this.partitionCount = Object.values(assignment).flat().length
  }

  /** @param {Assignment} revokedPartitions */
  revoked(revokedPartitions) {
    const kept = Object.entries(this.assignment).map(([topic, partitions]) => [
      topic,
      partitions.filter((partition) => !includes(revokedPartitions, { topic, partition })),
    ])
    this.assignment = Object.fromEntries(kept)
  }

  /**
   * Notes that the program gets a batch of this partition.
   * @param {import('./batches-in-flight.js').TopicPartition} place
   */
  reads(place) {
    this.#readAs.set(partitionKey(place), this.identity)
  }

  /**
   * The member id and generation under which these partitions were read, for a transaction's offsets (KIP-447). They
   * may not be the current ones: the consumer can join again while a handler still works on a record that another
   * member has got since.
   * @param {[topic: string, partition: number, ...rest: unknown[]][]} places
   * @returns {{ groupId: string, member: [id: string, generation: number] }}
   */
  readerOf(places) {
    if (!this.#groupId) throw new TabmqOptionError('consumer', 'must have a groupId')

    const [oldest = this.identity] = places
      .flatMap(([topic, partition]) => this.#readAs.get(partitionKey({ topic, partition })) ?? [])
      .sort((a, b) => a.groupGenerationId - b.groupGenerationId)
    return { groupId: this.#groupId, member: [oldest.memberId, oldest.groupGenerationId] }
  }
}

/**
 * @param {Assignment} assignment
 * @param {import('./batches-in-flight.js').TopicPartition} place
 */
export function includes(assignment, { topic, partition }) {
  return Object.hasOwn(assignment, topic) && assignment[topic].includes(partition)
}
