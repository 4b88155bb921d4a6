// Turns snapshots of a Kafka cluster into the events that tabmq's own brokers would report. An event has the time of
// the snapshot that shows the change. A change that is undone between two snapshots has no event.
import { ClusterModel } from '../../sdk/model.js'

/** @typedef {import('./survey.js').ClusterSnapshot} ClusterSnapshot */

/**
 * True if `known` differs from `facts` in one of their properties.
 * @param {any} known
 * @param {object} facts
 */
const differs = (known, facts) =>
  Object.entries(facts).some(([name, value]) => JSON.stringify(known?.[name]) !== JSON.stringify(value))

/** Compares each snapshot of a cluster with the previous one, and makes events of the differences. */
export class Changes {
  /** The state after all events so far. */
  model = new ClusterModel()
  #listener
  /** @type {Map<string, string>} */
  #topicIds = new Map()
  /** @type {Map<string, Map<string, string | null>>} */
  #configs = new Map()

  /** @param {(event: import('./cluster-source.js').ClusterEvent) => void} listener */
  constructor(listener) {
    this.#listener = listener
  }

  /** @param {ClusterSnapshot} snapshot */
  take(snapshot) {
    this.#diffBrokers(snapshot)

    const ids = new Map(snapshot.topics.map(({ name, topicId }) => [name, topicId]))
    for (const [topic, id] of this.#topicIds) {
      if (ids.get(topic) === id) continue
      this.#configs.delete(topic)
      this.tell('topicDeleted', { topic })
    }
    this.#topicIds = ids

    for (const topic of snapshot.topics) {
      this.#diffPartitions(topic, snapshot)
      this.#diffProgress(topic, snapshot)
    }
    if (snapshot.configs) this.#diffConfigs(snapshot.configs)
    if (snapshot.groups) this.#diffGroups(snapshot.groups)
    if (snapshot.transactions) this.#diffTransactions(snapshot.transactions)
  }

  /**
   * @param {string} type
   * @param {object} facts `frequent: true` keeps the event out of the timeline
   */
  tell(type, facts) {
    const event = /** @type {import('./cluster-source.js').ClusterEvent} */ ({
      type,
      broker: null,
      at: Date.now(),
      ...facts,
    })
    this.model.apply(event)
    this.#listener(event)
  }

  /**
   * Kafka lists only the brokers that are not fenced, so the others are found among the partitions' replicas.
   * @param {ClusterSnapshot} snapshot
   */
  #diffBrokers({ brokers, topics }) {
    const listed = brokers.map(({ nodeId }) => nodeId)
    const replicaIds = topics.flatMap(({ partitions }) => partitions.flatMap(({ replicas }) => replicas))
    for (const id of new Set([...this.model.brokers.keys(), ...listed, ...replicaIds])) {
      const isListed = listed.includes(id)
      const facts = { id, state: isListed ? 'running' : 'stopped', roles: ['broker'] }
      if (differs(this.model.brokers.get(id), facts)) this.tell('workerState', { broker: id, facts, isListed })
    }
  }

  /**
   * @param {ClusterSnapshot['topics'][0]} described
   * @param {ClusterSnapshot} snapshot
   */
  #diffPartitions({ name: topic, partitions }, { moves }) {
    const known = [...(this.model.topics.get(topic) ?? [])]
    if (partitions.length > known.length) {
      const facts = { topic, partitions: partitions.length, replicationFactor: partitions[0].replicas.length }
      this.tell(known.length === 0 ? 'topicCreated' : 'partitionsCreated', facts)
    }

    const moving = moves?.topics.find((one) => one.topic === topic)?.partitions
    for (const { partitionId: partition, leader, leaderEpoch, replicas, isr } of partitions) {
      const before = known[partition]
      const move = moving?.find(({ partitionIndex }) => partitionIndex === partition)
      const adding = move?.addingReplicas ?? []
      const removing = move?.removingReplicas ?? []
      const facts = { leader: leader < 0 ? null : leader, leaderEpoch, replicas, isr, adding, removing }
      // A broker that lags behind may name an earlier leader.
      if (!differs(before, facts) || leaderEpoch < before?.leaderEpoch) continue
      const elected = before?.leader !== facts.leader
      this.tell('partitionChanged', {
        topic,
        partition,
        ...facts,
        partitionEpoch: 0,
        elr: [],
        elected,
        frequent: !before,
      })
    }
  }

  /**
   * Each replica gets its own size and the leader's offsets. Kafka tells clients no log end offset, and no offset of a
   * follower: the views leave those out.
   * @param {ClusterSnapshot['topics'][0]} described
   * @param {ClusterSnapshot} snapshot
   */
  #diffProgress({ name: topic, offsets }, { bytes }) {
    for (const [partition, { replicas, progress }] of (this.model.topics.get(topic) ?? []).entries()) {
      const leaderOffsets = offsets?.get(partition)
      if (!leaderOffsets) continue
      for (const broker of replicas) {
        const size = bytes.get(`${broker}/${topic}-${partition}`) ?? progress[broker]?.bytes ?? 0
        const facts = { ...leaderOffsets, logEnd: leaderOffsets.highWatermark, bytes: size }
        if (differs(progress[broker], facts))
          this.tell('partitionProgress', { broker, topic, partition, ...facts, frequent: true })
      }
    }
  }

  /** @param {NonNullable<ClusterSnapshot['configs']>} configs */
  #diffConfigs(configs) {
    for (const { topic, values } of configs) {
      const before = this.#configs.get(topic) ?? new Map()
      this.#configs.set(topic, values)
      for (const name of new Set([...before.keys(), ...values.keys()]))
        if (before.get(name) !== values.get(name)) this.tell('configChanged', { topic, name, value: values.get(name) })
    }
  }

  /** @param {NonNullable<ClusterSnapshot['groups']>} groups */
  #diffGroups(groups) {
    const names = new Set(groups.map(({ groupId }) => groupId))
    for (const [group, { kind }] of this.model.groups)
      if (!names.has(group)) this.tell('groupState', { group, kind, state: 'Dead', generation: -1, members: [] })

    for (const described of groups) {
      const { groupId: group, groupType: kind, state, groupEpoch } = described
      const members = described.members.map(({ memberId, clientId, clientHost, groupInstanceId }) => ({
        id: memberId,
        clientId,
        host: clientHost,
        isStatic: groupInstanceId !== null,
      }))
      // Kafka tells the generation of a classic group to its members only.
      const facts = { kind, state, generation: groupEpoch ?? -1, members }
      if (differs(this.model.groups.get(group), facts)) this.tell('groupState', { group, ...facts })
      this.#diffOffsets(described)
    }
  }

  /** @param {NonNullable<ClusterSnapshot['groups']>[0]} described */
  #diffOffsets({ groupId: group, groupType, offsets }) {
    const known = this.model.groups.get(group)
    for (const { topic, partitions } of offsets) {
      for (const { partition, offset: text, lag } of partitions) {
        const offset = Number(text)
        const partitionKey = `${topic}-${partition}`
        const event = { group, topic, partition, frequent: true }
        if (offset < 0) continue
        if (groupType !== 'share') {
          if (known?.committed[partitionKey] !== offset) this.tell('offsetsCommitted', { ...event, offset })
          continue
        }

        const [replica] = Object.values(this.model.topics.get(topic)?.[partition]?.progress ?? {})
        const end = replica?.highWatermark ?? offset
        const facts = { start: offset, end, finished: Number(lag) < 0 ? 0 : Math.max(0, end - offset - Number(lag)) }
        if (differs(known?.shared[partitionKey], facts))
          this.tell('sharedRecords', { ...event, ...facts, leaderEpoch: 0, acquired: 0, held: [], returned: [] })
      }
    }
  }

  /** @param {NonNullable<ClusterSnapshot['transactions']>} transactions */
  #diffTransactions(transactions) {
    const ids = new Set(transactions.map(({ transactionalId }) => transactionalId))
    for (const id of this.model.transactions.keys())
      if (!ids.has(id)) this.tell('transactionState', { id, state: 'Dead', frequent: true })
    for (const { transactionalId: id, ...described } of transactions) {
      const facts = {
        state: described.state,
        producerId: described.producerId,
        epoch: described.producerEpoch,
        partitions: described.topics.flatMap(({ topic, partitions }) =>
          partitions.map((partition) => ({ topic, partition })),
        ),
        startedAt: described.transactionStartTimeMs ?? undefined,
        timeoutMs: described.transactionTimeoutMs,
      }
      if (differs(this.model.transactions.get(id), facts))
        this.tell('transactionState', { id, ...facts, frequent: true })
    }
  }
}
