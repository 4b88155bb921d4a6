// Assigners that a program defines itself, in kafkajs's shape, and the bytes that group members exchange (Kafka's
// embedded "consumer" protocol).
import { TabmqOptionError, Value, partitionOf } from '../../base/index.js'

/** @import { PartitionMetadata } from '../../index.js' */

const LEADER_NOT_AVAILABLE = 5

/** The default assigners, by their names on the wire. `RoundRobinAssigner` is kafkajs's name for `roundrobin`. */
const EAGER = Object.freeze(['range', 'roundrobin', 'RoundRobinAssigner'])

export const PartitionAssigners = Object.freeze({
  range: 'range',
  roundRobin: 'roundrobin',
  cooperativeSticky: 'cooperative-sticky',
})

/** The Rust consumer's own assigners. */
const OWN = Object.freeze([...EAGER, PartitionAssigners.cooperativeSticky])

/** @typedef {{ memberId: string, memberAssignment: Uint8Array }} Assignment */
/**
 * @typedef {{ members: { memberId: string, memberMetadata: Value }[], topics: string[] }} Group
 * @typedef {{ name: string, assign: (group: Group) => Assignment[] | Promise<Assignment[]>,
 *   protocol: (subscription: { topics: string[] }) => { name: string, metadata: Uint8Array } }} Assigner
 */

/** The `cluster` that assigners get. It has kafkajs's `findTopicPartitionMetadata`, for the topics of the group. */
class AssignersCluster {
  /** @type {Map<string, any[]>} */ #topics = new Map()

  /** @param {{ name: string, partitions: any[] }[]} topics */
  learn(topics) {
    for (const { name, partitions } of topics) this.#topics.set(name, partitions)
  }

  /** @param {string} topic @returns {any[]} */
  findTopicPartitionMetadata(topic) {
    return this.#topics.get(topic) ?? []
  }

  get [Symbol.toStringTag]() {
    return 'AssignersCluster'
  }
}

export class Assigners {
  #cluster = new AssignersCluster()
  /** In order of preference. @type {(string | Assigner)[]} */ #list

  /** @param {any[] | undefined} given @param {{ groupId: string, logger: import('../common/logger.js').Logger }} parts */
  constructor(given = [...EAGER], parts) {
    this.#list = given.map((one) => {
      if (OWN.includes(one)) return one
      if (typeof one !== 'function')
        throw new TabmqOptionError(
          'partitionAssigners',
          `${String(one)} is neither a function nor one of ${OWN.join(', ')}`,
        )
      const assigner = one({ cluster: this.#cluster, ...parts })
      if (
        typeof assigner?.name !== 'string' ||
        typeof assigner.assign !== 'function' ||
        typeof assigner.protocol !== 'function'
      ) {
        throw new TabmqOptionError('partitionAssigners', 'must return objects with name, assign and protocol')
      }
      return assigner
    })
    if (this.#list.length === 0) throw new TabmqOptionError('partitionAssigners', 'must have at least one')
  }

  /**
   * The assigners for the Rust consumer: each name, with the metadata that a program's own assigner sends to the
   * group's leader.
   * @param {string[]} topics
   */
  offered(topics) {
    return this.#list.map((one) => {
      if (typeof one === 'string') return [one, null]
      const { name, metadata } = one.protocol({ topics })
      return [name, metadata]
    })
  }

  /**
   * Calls a program's own assigner to assign the partitions of a group.
   * @param {{ protocol: string, members: [string, Uint8Array][], topics: string[], partitionCounts: number[] }} group
   * @param {(topics: string[]) => Promise<PartitionMetadata[][]>} metadata gives no partitions for a missing topic
   * @returns {Promise<[string, Uint8Array][]>}
   */
  async assign({ protocol, members, topics, partitionCounts }, metadata) {
    const assigner = /** @type {Assigner} */ (
      this.#list.find((one) => typeof one !== 'string' && one.name === protocol)
    )
    const found = await metadata(topics)
    this.#cluster.learn(topics.map((name, at) => ({ name, partitions: withAtLeast(partitionCounts[at], found[at]) })))
    const assignments = await assigner.assign({
      members: members.map(([memberId, bytes]) => ({ memberId, memberMetadata: valueOf(bytes) })),
      topics,
    })
    return assignments.map(({ memberId, memberAssignment }) => [memberId, memberAssignment])
  }
}

/**
 * Adds partitions without a leader, for a topic that was deleted since the consumer counted them. If it comes back as
 * it was, no rebalance follows, so they must be assigned already.
 * @param {number} count
 * @param {PartitionMetadata[]} partitions
 */
function withAtLeast(count, partitions) {
  const absent = { partitionErrorCode: LEADER_NOT_AVAILABLE, leader: -1, replicas: [], isr: [] }
  const all = [...partitions]
  while (all.length < count) all.push({ ...absent, partitionId: all.length })
  return all
}

/** @param {Uint8Array} bytes */
function valueOf(bytes) {
  return new Value(/** @type {ArrayBuffer} */ (bytes.buffer), bytes.byteOffset, bytes.length)
}

class Writer {
  /** @type {number[]} */ #bytes = []

  /** @param {number} value @param {number} size in bytes */
  int(value, size) {
    for (let shift = 8 * (size - 1); shift >= 0; shift -= 8) this.#bytes.push((value >> shift) & 0xff)
    return this
  }

  /** @param {string} value */
  text(value) {
    const bytes = new TextEncoder().encode(value)
    this.int(bytes.length, 2).#bytes.push(...bytes)
    return this
  }

  /** @param {Uint8Array | undefined} value */
  data(value = new Uint8Array(0)) {
    this.int(value.length, 4)
    for (const byte of value) this.#bytes.push(byte)
    return this
  }

  /** @template T @param {T[]} values @param {(value: T) => void} write */
  list(values, write) {
    this.int(values.length, 4)
    values.forEach(write)
    return this
  }

  end() {
    return Value.from(this.#bytes)
  }
}

class Reader {
  #view
  #at = 0

  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  }

  short() {
    this.#at += 2
    return this.#view.getInt16(this.#at - 2)
  }

  int() {
    this.#at += 4
    return this.#view.getInt32(this.#at - 4)
  }

  /** @param {number} length */
  data(length) {
    const size = Math.max(0, length)
    const value = new Value(/** @type {ArrayBuffer} */ (this.#view.buffer), this.#view.byteOffset + this.#at, size)
    this.#at += size
    return value
  }

  text() {
    return this.data(this.short()).text()
  }

  /** @template T @param {() => T} read @returns {T[]} */
  list(read) {
    return Array.from({ length: this.int() }, read)
  }
}

/** kafkajs's encodings of a member's subscription and of its assignment, and other names for two assigners. */
export const AssignerProtocol = Object.freeze({
  RANGE: PartitionAssigners.range,
  ROUND_ROBIN: PartitionAssigners.roundRobin,
  MemberMetadata: Object.freeze({
    /** @param {{ version: number, topics: string[], userData?: Uint8Array }} metadata */
    encode: ({ version, topics, userData }) => {
      const writer = new Writer().int(version, 2)
      return writer
        .list(topics, (topic) => writer.text(topic))
        .data(userData)
        .end()
    },
    /** @param {Uint8Array} bytes */
    decode: (bytes) => {
      const reader = new Reader(bytes)
      return { version: reader.short(), topics: reader.list(() => reader.text()), userData: reader.data(reader.int()) }
    },
  }),
  MemberAssignment: Object.freeze({
    /** @param {{ version: number, assignment: Record<string, number[]>, userData?: Uint8Array }} given */
    encode: ({ version, assignment, userData }) => {
      const writer = new Writer().int(version, 2)
      return writer
        .list(Object.entries(assignment), ([topic, partitions]) => {
          writer.text(topic).list(partitions, (partition) => writer.int(partitionOf(partition), 4))
        })
        .data(userData)
        .end()
    },
    /** @param {Uint8Array} bytes */
    decode: (bytes) => {
      if (bytes.length === 0) return null
      const reader = new Reader(bytes)
      const version = reader.short()
      const assignment = Object.fromEntries(reader.list(() => [reader.text(), reader.list(() => reader.int())]))
      return { version, assignment, userData: reader.data(reader.int()) }
    },
  }),
})
