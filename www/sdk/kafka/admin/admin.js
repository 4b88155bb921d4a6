// An admin in kafkajs's shape.
import { AdminHost } from '../../tabmq.js'
import {
  DAY_MS,
  INT_MAX,
  JOURNAL_TOPICS,
  KafkaJSAggregateError,
  KafkaJSDeleteGroupsError,
  KafkaJSError,
  KafkaJSTimeout,
  OFFSET_RESULT_FIELDS,
  TabmqOptionError,
  abortSignal,
  aclFilterOf,
  configText,
  aclOf,
  idlePrincipal,
  anything,
  brokerOf,
  by,
  check,
  checkLength,
  checkTopicSpec,
  coded,
  creationError,
  flag,
  list,
  listOf,
  objectOf,
  offsetOf,
  oneOf,
  partitionOf,
  refuseOptions,
  replicasOf,
  text,
  timeOf,
  whole,
  wholeOf,
  withOnly,
} from '../../base/index.js'
import { asking } from '../../platform/index.js'
import { ClientEvents, Lease, allBecause, blameStorage, eventNames } from '../common/index.js'
import { aclRequests, byResource } from './acls.js'
import { ensureTopics } from './ensure-topics.js'
import { groupOf } from './group-description.js'
import { checkGrowths } from './topic-roles.js'

/** @template T @typedef {import('../../base/options.js').Rule<T>} Rule */

const MAY_TAKE_EFFECT = 'The call may still take effect.'
const VOTER_FIELDS = ['voterId', 'voterDirectoryId', 'host', 'port']
const EVENTS = eventNames('admin', /** @type {const} */ (['CONNECT', 'DISCONNECT']))

/**
 * @typedef {import('../../index.js').Admin} Api what each call takes and gives is declared there
 * @typedef {{ partition: number, offset: string }[]} Offsets
 * @typedef {import('../../index.js').OngoingReassignment} OngoingReassignment
 */
/**
 * The results of the Rust client that this file converts. All others are returned as they are (src/hosts/web/admin.rs).
 * @typedef {Object} Answers
 * @property {import('../../index.js').TopicDescription[]} fetchTopicMetadata
 * @property {[topic: string, partition: number, bytes: number][]} describeLogDirs
 * @property {Offsets} listOffsets
 * @property {{ topic: string, partitions: (Offsets[0] & { metadata: string | null })[] }[]} fetchOffsets
 * @property {{ topic: string, partitions: (Offsets[0] & { lag: string | null })[] }[]} fetchShareOffsets
 * @property {{ resourceType: number, resourceName: string, configEntries: import('../../index.js').ConfigEntry[] }[]}
 *   describeConfigs
 * @property {{ topic: string, partitions: Omit<OngoingReassignment, 'partition'>[] }[]} listPartitionReassignments
 * @property {string[]} listConfigResources
 * @property {{ groupId: string, protocolType: string }[]} listGroups
 * @property {import('../../index.js').TransactionListing[]} listTransactions
 * @property {Omit<import('../../index.js').TransactionDescription, 'topics'> & { topics: [string, number[]][] }}
 *   describeTransaction
 * @property {{ partition: number, activeProducers: import('../../index.js').ProducerState[] }[]} describeProducers
 * @property {import('../../index.js').AclEntry[][]} describeAcls
 * @property {import('../../index.js').AclEntry[][]} deleteAcls
 */

export class Admin {
  #shared
  /** @type {Lease<AdminHost> | null} `null` unless the admin is open. */ #lease = null
  #isDisconnected = false
  #timeout
  /** @type {AbortSignal | undefined} */ #signal
  #events
  #log
  events = EVENTS

  /** @param {import('../kafka.js').Shared} shared @param {any} given */
  constructor(shared, given) {
    const { timeout, signal } = check(given, {
      timeout: by(whole(1, DAY_MS), 30000),
      retry: anything,
      signal: abortSignal,
    })
    shared.warnOfIgnored('admin', given, { retry: 'a call is retried until timeout' })
    this.#shared = shared
    this.#timeout = timeout
    this.#signal = signal
    this.#log = shared.log.namespace('Admin')
    this.#events = new ClientEvents(EVENTS, this.#log)
  }

  /** Needed only after `disconnect`. Otherwise the first call opens the connections. */
  async connect() {
    this.#isDisconnected = false
    this.#events.emit(EVENTS.CONNECT)
  }

  async disconnect() {
    this.#lease?.end('The admin was closed first.')
    this.#lease = null
    this.#isDisconnected = true
    this.#events.emit(EVENTS.DISCONNECT)
  }

  /** @type {ClientEvents['on']} */
  on(name, listener) {
    return this.#events.on(name, listener)
  }

  logger() {
    return this.#log
  }

  /** @param {{ call: string }} call */
  #send(call) {
    if (this.#isDisconnected) throw new KafkaJSError(coded('clientClosed', 'The admin is disconnected'))
    for (const [option, value] of Object.entries(call)) checkLengths(value, option)
    const [{ client, connect }, timeout] = [this.#shared, this.#timeout]
    this.#lease ??= new Lease(this.#shared, { timeout }, () => new AdminHost(client, timeout, connect))
    return this.#lease.use((host) => host.call(call))
  }

  /**
   * @template {string} Call @param {Call} call @param {object} args @param {AbortSignal} [signal]
   * @returns {Promise<Call extends keyof Answers ? Answers[Call] : any>}
   */
  #call(call, args = {}, signal = this.#signal) {
    return asking(() => this.#send({ call, ...args }), signal).catch((error) => {
      throw blameStorage(this.#shared, error, MAY_TAKE_EFFECT)
    })
  }

  /**
   * Warns about `timeout`, and about unknown options of a call that only reads.
   * @param {string} call
   * @param {object} unused
   */
  #ignore(call, unused) {
    this.#shared.warnOfIgnored(call, unused, {
      ...allBecause(Object.keys(unused), 'this call has no such option'),
      timeout: 'the time limit of all calls is set with kafka.admin({ timeout })',
    })
  }

  /**
   * The options of a call that changes data, which refuses unknown ones.
   * @template {object} T
   * @param {string} call
   * @param {T} given
   * @param {string[]} names
   */
  #optionsOf(call, given, names) {
    this.#ignore(call, { timeout: Reflect.get(withOnly(given, names, ['timeout']), 'timeout') })
    return given
  }

  /** True if all topics were created, false if one existed already. @type {Api['createTopics']} */
  async createTopics(given) {
    const { topics, validateOnly, waitForLeaders, signal, timeout } = check(given, {
      topics: by(list, []),
      validateOnly: by(flag, false),
      waitForLeaders: by(flag, true),
      timeout: anything,
      signal: by(abortSignal, this.#signal),
    })
    this.#ignore('createTopics', { timeout })
    const specs = topics.map(checkTopicSpec)
    const call = {
      call: 'createTopics',
      validateOnly,
      topics: specs.map(({ topic, numPartitions, replicationFactor, replicaAssignment, configEntries }) => ({
        topic,
        partitions: numPartitions,
        replicationFactor,
        replicas: replicaAssignment.map(({ partition, replicas }) => [partition, replicas]),
        configs: configEntries.map(({ name, value }) => [name, value]),
      })),
    }
    const created = await asking(async () => {
      try {
        await this.#send(call)
        return true
      } catch (failure) {
        const error = creationError(failure)
        // As in kafkajs, so that a program can create its topics on each start.
        if (error instanceof KafkaJSAggregateError && error.errors.every(isKnown)) return false
        throw blameStorage(this.#shared, error, MAY_TAKE_EFFECT)
      }
    }, signal)
    if (waitForLeaders && !validateOnly)
      await this.#leaders(
        specs.map(({ topic }) => topic),
        signal,
      )
    return created
  }

  /** Creates the topics that are missing, and changes the others to match. @type {Api['ensureTopics']} */
  async ensureTopics(given) {
    const { topics, signal } = check(given, { topics: list, signal: by(abortSignal, this.#signal) })
    const specs = topics.map(checkTopicSpec)
    await asking(() => ensureTopics(this, { topics: specs, timeout: this.#timeout, signal }), signal)
  }

  /**
   * Resolves when every partition has a leader, according to the brokers.
   * @param {string[]} topics @param {AbortSignal} [signal]
   */
  async #leaders(topics, signal) {
    const deadline = performance.now() + this.#timeout
    for (;;) {
      const ready = await this.#call('fetchTopicMetadata', { topics }, signal).then(
        (found) => found.every(({ partitions }) => partitions.every(({ leader }) => leader >= 0)),
        (error) => {
          if (error.type !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
          return false
        },
      )
      if (ready) return
      if (performance.now() > deadline)
        throw new KafkaJSTimeout(
          coded('noLeaders', 'Topics {topics} had no leaders within {ms} ms', {
            topics: topics.join(', '),
            ms: this.#timeout,
          }),
        )
      await new Promise((resolve) => setTimeout(resolve, 10))
    }
  }

  /** @type {Api['deleteTopics']} */
  async deleteTopics(given) {
    const { topics } = this.#optionsOf('deleteTopics', given, ['topics'])
    await this.#call('deleteTopics', { topics })
  }

  /** @type {Api['createPartitions']} */
  async createPartitions(given) {
    const { topicPartitions, validateOnly, timeout } = check(given, {
      topicPartitions: list,
      validateOnly: by(flag, false),
      timeout: anything,
    })
    this.#ignore('createPartitions', { timeout })
    const topics = entriesWith(topicPartitions, 'topicPartitions', ['topic', 'count', 'assignments']).map(
      ({ topic, count, assignments }) => [
        topic,
        wholeOf(count, 'count', 0, INT_MAX),
        listOf(assignments ?? [], 'assignments').map((/** @type {unknown} */ ids) => replicasOf(ids, 'assignments')),
      ],
    )
    await checkGrowths(this, topicPartitions)
    await this.#call('createPartitions', { validateOnly, topics })
    return true
  }

  /** @type {Api['listTopics']} */
  async listTopics() {
    return (await this.#topics()).filter(({ internal }) => !internal).map(({ name }) => name)
  }

  /** @type {Api['fetchTopicMetadata']} */
  async fetchTopicMetadata(given) {
    const { topics, ...unused } = given ?? {}
    this.#ignore('fetchTopicMetadata', unused)
    const found = await this.#topics({ topics: allIfEmpty(topics) })
    return {
      topics: found.map(({ name, internal, partitions }) => ({
        name,
        internal,
        partitions: partitions.map(({ leaderEpoch, ...asInKafkajs }) => asInKafkajs),
      })),
    }
  }

  /** @type {Api['describeTopics']} */
  async describeTopics(given = {}) {
    return { topics: await this.#topics(check(given, { topics: anything })) }
  }

  /** Brokers don't know that the journals are internal. @param {{ topics?: string[] | undefined }} [which] */
  async #topics(which) {
    const topics = await this.#call('fetchTopicMetadata', which)
    for (const topic of topics) topic.internal ||= JOURNAL_TOPICS.includes(topic.name)
    return topics
  }

  /** @type {Api['listOffsets']} */
  async listOffsets(given) {
    const { topic, partitions, at } = check(given, {
      topic: text,
      partitions: anything,
      at: by(oneOf('logStart', 'lastStable', 'highWatermark'), 'highWatermark'),
    })
    const asked = partitions && partitionsOf([{ topic, partitions }])[0][1]
    if (asked?.length === 0) return []
    const timestamp = at === 'logStart' ? -2 : -1
    return this.#call('listOffsets', { topic, partitions: asked, timestamp, readCommitted: at === 'lastStable' })
  }

  /** @type {Api['describeLogDirs']} */
  async describeLogDirs(broker) {
    const found = await this.#call('describeLogDirs', { id: brokerOf(broker, 'broker') })
    return { replicas: found.map(([topic, partition, bytes]) => ({ topic, partition, bytes })) }
  }

  /** @type {Api['fetchTopicOffsets']} */
  async fetchTopicOffsets(topic) {
    const high = await this.#call('listOffsets', { topic, timestamp: -1 })
    const low = await this.#call('listOffsets', { topic, timestamp: -2 })
    return high.map(({ partition, offset }) => ({
      partition,
      offset,
      high: offset,
      low: low.find((other) => other.partition === partition)?.offset ?? '0',
    }))
  }

  /** -1 is the end, -2 the start. @type {Api['fetchTopicOffsetsByTimestamp']} */
  async fetchTopicOffsetsByTimestamp(topic, timestamp) {
    const time = timestamp === -1 || timestamp === -2 ? timestamp : timeOf(timestamp)
    if (!(time >= 0)) return this.#call('listOffsets', { topic, timestamp: time || -1 })
    const found = await this.#call('listOffsets', { topic, timestamp: time })
    if (found.every(({ offset }) => offset !== '-1')) return found
    // As in kafkajs, a partition without a record that new gets its end offset.
    const high = await this.#call('listOffsets', { topic, timestamp: -1 })
    return found.map((one) =>
      one.offset === '-1' ? (high.find(({ partition }) => partition === one.partition) ?? one) : one,
    )
  }

  /**
   * With `resolveOffsets`, a partition without a committed offset gets its end offset, which is then committed, too.
   * @type {Api['fetchOffsets']}
   */
  async fetchOffsets(given) {
    const { groupId, topics, resolveOffsets = false, ...unused } = objectOf(given)
    check({ resolveOffsets }, { resolveOffsets: by(flag, false) })
    if (resolveOffsets) withOnly(given, ['groupId', 'topics', 'resolveOffsets'], ['timeout'])
    this.#ignore('fetchOffsets', unused)
    checkLengths(topics, 'topics')
    const names = allIfEmpty(topics)
    const asked =
      names &&
      (await Promise.all(
        listOf(names, 'topics').map(async (topic) => {
          const {
            topics: [{ partitions }],
          } = await this.fetchTopicMetadata({ topics: [topic] })
          return [topic, partitions.map(({ partitionId }) => partitionId)]
        }),
      ))
    const committed = await this.#call('fetchOffsets', { group: groupId, topics: asked }).catch((error) => {
      // A group that does not exist has no offsets, and no error.
      if (error.type === 'GROUP_ID_NOT_FOUND')
        error.message = `Group '${groupId}' is a share group: use fetchShareOffsets`
      throw error
    })
    const found = committed.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition, offset, metadata }) => ({
        partition,
        offset,
        metadata: metadata || null,
      })),
    }))
    if (!resolveOffsets) return found
    for (const { topic, partitions } of found) {
      const missing = partitions.filter(({ offset }) => offset === '-1')
      if (missing.length > 0) await this.setOffsets({ groupId, topic, partitions: missing })
    }
    return this.fetchOffsets({ groupId, topics })
  }

  /** Offsets may be -1 (the end) and -2 (the start). @type {Api['setOffsets']} */
  async setOffsets(given) {
    const { groupId, topic, partitions } = this.#optionsOf('setOffsets', given, ['groupId', 'topic', 'partitions'])
    const offsets = await this.#offsets(topic, partitions)
    const commits = offsets.map((offset, at) => [...offset, partitions[at].metadata ?? undefined])
    await this.#call('setOffsets', { group: groupId, topic, partitions: commits })
  }

  /**
   * Looks up the offsets -1 and -2.
   * @param {string} topic @param {{ partition: number, offset: any }[]} partitions @returns {Promise<[number, number][]>}
   */
  async #offsets(topic, partitions) {
    const asked = offsetEntriesOf(partitions).map(({ partition, offset }) => ({
      partition: partitionOf(partition),
      offset: offsetOf(offset, 'offset', { special: true }),
    }))
    /** @type {Map<number, Offsets>} */
    const found = new Map()
    for (const special of new Set(asked.map(({ offset }) => offset).filter((offset) => offset < 0))) {
      found.set(special, await this.#call('listOffsets', { topic, timestamp: special }))
    }
    return asked.map(({ partition, offset }) => {
      const special = found.get(offset)
      return [partition, special ? offsetIn(special, partition) : offset]
    })
  }

  /** @type {Api['fetchShareOffsets']} */
  async fetchShareOffsets(given) {
    const { groupId, topics, ...unused } = objectOf(given)
    this.#ignore('fetchShareOffsets', unused)
    if (topics && typeof topics.includes !== 'function') throw new TabmqOptionError('topics', 'must be a list')
    const found = await this.#call('fetchShareOffsets', { group: groupId })
    return found
      .filter(({ topic }) => !topics || topics.includes(topic))
      .map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.map(({ partition, offset, lag }) => ({ partition, offset, lag: lag ?? '-1' })),
      }))
  }

  /** @type {Api['setShareOffsets']} */
  async setShareOffsets(given) {
    const { groupId, topic, partitions } = this.#optionsOf('setShareOffsets', given, ['groupId', 'topic', 'partitions'])
    await this.#call('setShareOffsets', { group: groupId, topic, partitions: await this.#offsets(topic, partitions) })
  }

  /** @type {Api['deleteShareOffsets']} */
  async deleteShareOffsets(given) {
    const { groupId, topics } = this.#optionsOf('deleteShareOffsets', given, ['groupId', 'topics'])
    await this.#call('deleteShareOffsets', { group: groupId, topics })
  }

  /** @type {Api['resetOffsets']} */
  async resetOffsets(given) {
    const {
      groupId,
      topic,
      earliest = false,
    } = this.#optionsOf('resetOffsets', given, ['groupId', 'topic', 'earliest'])
    check({ earliest }, { earliest: by(flag, false) })
    const partitions = await this.#call('listOffsets', { topic, timestamp: earliest ? -2 : -1 })
    await this.setOffsets({ groupId, topic, partitions })
  }

  /**
   * @param {Parameters<Api['deleteTopicRecords']>[0]} given
   * @param {string} [topicId] for the outbox: tabmq's brokers then spare a later topic of this name
   */
  async deleteTopicRecords(given, topicId) {
    const { topic, partitions } = this.#optionsOf('deleteTopicRecords', given, ['topic', 'partitions'])
    const ends = offsetEntriesOf(partitions).map(({ partition, offset }) => [partitionOf(partition), upTo(offset)])
    if (ends.length > 0) await this.#call('deleteRecords', { topic, topicId, partitions: ends })
  }

  /** @type {Api['describeCluster']} */
  async describeCluster() {
    return this.#call('describeCluster')
  }

  /**
   * Describes the quorum of the metadata log: its voters and observers, and the progress of each.
   * @type {Api['describeQuorum']}
   */
  async describeQuorum() {
    return this.#call('describeQuorum')
  }

  /**
   * Makes a broker a voter (KIP-853). Until the timeout, the call is repeated while the broker has not caught up.
   * @type {Api['addRaftVoter']}
   */
  async addRaftVoter(given) {
    const { voterId, voterDirectoryId, host, port } = this.#optionsOf('addRaftVoter', given, VOTER_FIELDS)
    await this.#call('addRaftVoter', {
      id: brokerOf(voterId, 'voterId'),
      directory: voterDirectoryId,
      host,
      port: wholeOf(port, 'port', 1, 65535),
    })
  }

  /** Makes a voter an observer. @type {Api['removeRaftVoter']} */
  async removeRaftVoter(given) {
    // It takes the same object as `addRaftVoter`.
    const { voterId, voterDirectoryId } = this.#optionsOf('removeRaftVoter', given, VOTER_FIELDS)
    await this.#call('removeRaftVoter', { id: brokerOf(voterId, 'voterId'), directory: voterDirectoryId })
  }

  /** Without `configNames`, returns all configs of a resource. @type {Api['describeConfigs']} */
  async describeConfigs(given) {
    const { resources, includeSynonyms = true, ...unused } = objectOf(given)
    this.#ignore('describeConfigs', unused)
    const found = await this.#call('describeConfigs', {
      resources: listOf(resources, 'resources').map(({ type, name }) => [resourceTypeOf(type), name]),
    })
    return {
      resources: found.map((resource) => {
        const asked = allIfEmpty(
          resources.find(({ type, name }) => type === resource.resourceType && name === resource.resourceName)
            ?.configNames,
        )
        if (asked && typeof asked.includes !== 'function') throw new TabmqOptionError('configNames', 'must be a list')
        const entries = resource.configEntries.filter(({ configName }) => !asked || asked.includes(configName))
        return {
          errorCode: 0,
          errorMessage: null,
          ...resource,
          configEntries: includeSynonyms ? entries : entries.map((entry) => ({ ...entry, configSynonyms: [] })),
        }
      }),
    }
  }

  /** @type {Api['alterConfigs']} */
  async alterConfigs(given) {
    const { resources, validateOnly, timeout } = check(given, {
      resources: list,
      validateOnly: by(flag, false),
      timeout: anything,
    })
    this.#ignore('alterConfigs', { timeout })
    /** @type {Parameters<Api['alterConfigs']>[0]['resources']} */
    const changes = entriesWith(resources, 'resources', ['type', 'name', 'configEntries'])
    await this.#call('alterConfigs', {
      validateOnly,
      resources: changes.map(({ type, name, configEntries }) => [
        resourceTypeOf(type),
        name,
        entriesWith(configEntries, 'configEntries', ['name', 'value']).map(({ name, value }) => {
          if (value === undefined)
            throw new TabmqOptionError('value', `of the config '${name}' is missing. To remove the config, pass null`)
          return [name, value === null ? undefined : configText(value, 'value')]
        }),
      ]),
    })
    return {
      resources: changes.map(({ type, name }) => ({
        errorCode: 0,
        errorMessage: null,
        resourceType: type,
        resourceName: name,
      })),
    }
  }

  /**
   * Moves partitions to other replicas, preferred leader first; `replicas: null` cancels a move (KIP-455).
   * @type {Api['alterPartitionReassignments']}
   */
  async alterPartitionReassignments(given) {
    const { topics, timeout } = check(given, { topics: list, timeout: anything })
    this.#ignore('alterPartitionReassignments', { timeout })
    /** @type {Parameters<Api['alterPartitionReassignments']>[0]['topics']} */
    const moves = entriesWith(topics, 'topics', ['topic', 'partitionAssignment'])
    await this.#call('alterPartitionReassignments', {
      topics: moves.map(({ topic, partitionAssignment }) => {
        if (typeof topic !== 'string') throw new TabmqOptionError('topics', 'must name each topic')
        return [
          topic,
          entriesWith(partitionAssignment, 'partitionAssignment', ['partition', 'replicas']).map(
            ({ partition, replicas }) => {
              return [partitionOf(partition), replicas === null ? undefined : replicasOf(replicas)]
            },
          ),
        ]
      }),
    })
  }

  /**
   * The reassignments in progress. (kafkajs returns `name` and `partition` where its types have `topic` and
   * `partitionIndex`.)
   * @type {Api['listPartitionReassignments']}
   */
  async listPartitionReassignments(given = {}) {
    const { topics, timeout } = check(given, { topics: anything, timeout: anything })
    this.#ignore('listPartitionReassignments', { timeout })
    const found = await this.#call('listPartitionReassignments', {
      topics: topics && partitionsOf(topics),
    })
    return {
      topics: found.map(({ topic, partitions }) => ({
        topic,
        name: topic,
        partitions: partitions.map((one) => ({ partition: one.partitionIndex, ...one })),
      })),
    }
  }

  /**
   * Elects leaders at once: the preferred replicas, or with `electionType: 'unclean'` any replica where there is no
   * leader.
   * @type {Api['electLeaders']}
   */
  async electLeaders(given = {}) {
    const { electionType, topics, timeout } = check(given, {
      electionType: /** @type {Rule<'preferred' | 'unclean'>} */ ({
        default: 'preferred',
        check: (v) => v === 'preferred' || v === 'unclean',
        want: "'preferred' or 'unclean'",
      }),
      topics: anything,
      timeout: anything,
    })
    this.#ignore('electLeaders', { timeout })
    const partitions = topics && partitionsOf(entriesWith(topics, 'topics', ['topic', 'partitions']))
    return { topics: await this.#call('electLeaders', { unclean: electionType === 'unclean', partitions }) }
  }

  /** Unregisters a broker that has left permanently. @type {Api['unregisterBroker']} */
  async unregisterBroker(id, options = {}) {
    refuseOptions(options)
    await this.#call('unregisterBroker', { id })
  }

  /**
   * An admin whose requests all go to one broker.
   * @param {Admin} admin @param {{ host: string, port: number }} broker @param {AbortSignal} [signal]
   */
  static ofBroker(admin, { host, port }, signal) {
    const connect = () => admin.#shared.connect(host, port)
    return new Admin({ ...admin.#shared, connect, route: connect }, { signal })
  }

  /**
   * The operations that ACLs allow on a resource, by Kafka's names, or null if the broker does not tell. The resource need
   * not exist. Without the permission to describe it, the list is empty.
   * @param {Admin} admin @param {'topic' | 'group' | 'cluster' | 'transactionalId'} type @param {string} [name]
   * @returns {Promise<string[] | null>}
   */
  static async authorizedOperations(admin, type, name) {
    const operations = await admin.#call('authorizedOperations', { type, name })
    return Array.isArray(operations) ? operations : null
  }

  /** @type {Api['listConfigResources']} */
  async listConfigResources(given) {
    const { type } = check(given, { type: anything })
    return this.#call('listConfigResources', { type: wholeOf(type, 'type', 0, 127) })
  }

  /** @type {Api['listGroups']} */
  async listGroups() {
    return { groups: (await this.#call('listGroups')).map(({ groupId, protocolType }) => ({ groupId, protocolType })) }
  }

  /** @type {Api['describeGroups']} */
  async describeGroups(groupIds) {
    const groups = await Promise.all(idsOf(groupIds, 'groupIds').map((group) => this.#call('describeGroup', { group })))
    return { groups: groups.flat().map(groupOf) }
  }

  /** @type {Api['deleteGroups']} */
  async deleteGroups(groupIds, options = {}) {
    refuseOptions(options)
    const ended = await Promise.allSettled(
      idsOf(groupIds, 'groupIds').map((group) => this.#call('deleteGroup', { group })),
    )
    const errors = ended.flatMap((one, n) =>
      one.status === 'rejected' ? [{ groupId: groupIds[n], errorCode: one.reason.code, error: one.reason }] : [],
    )
    for (const { errorCode, error } of errors) if (errorCode === undefined) throw error
    if (errors.length > 0) throw new KafkaJSDeleteGroupsError(errors)
    return groupIds.map((groupId) => ({ groupId, errorCode: 0 }))
  }

  /**
   * Removes members from a group, as Java's `removeMembersFromConsumerGroup`. They may join again.
   * @param {string} group @param {string[]} members their ids @param {string} reason
   * @param {boolean} [isShareGroup] Kafka has no such request for it, so this one sends each member's last heartbeat
   */
  async removeMembers(group, members, reason, isShareGroup) {
    if (!isShareGroup) await this.#call('removeMembers', { group, members, reason })
    else for (const member of members) await this.#call('removeShareMember', { group, member })
  }

  /** @type {Api['listTransactions']} */
  async listTransactions(given = {}) {
    const { states, producerIds, duration, transactionalIdPattern } = check(given, {
      states: by(list, []),
      producerIds: by(list, []),
      duration: by(whole(0, Number.MAX_SAFE_INTEGER), undefined),
      transactionalIdPattern: /** @type {Rule<string | undefined>} */ ({
        check: (v) => v === undefined || typeof v === 'string',
        want: 'a text',
      }),
    })
    const filter = { states, producerIds, duration, pattern: transactionalIdPattern }
    return { transactions: await this.#call('listTransactions', { filter }) }
  }

  /** @type {Api['describeTransactions']} */
  async describeTransactions(transactionalIds) {
    const found = await Promise.all(
      idsOf(transactionalIds, 'transactionalIds').map((id) => this.#call('describeTransaction', { id })),
    )
    return {
      transactions: found.map((one) => ({
        ...one,
        topics: one.topics.map(([topic, partitions]) => ({ topic, partitions })),
      })),
    }
  }

  /** @type {Api['describeProducers']} */
  async describeProducers(given) {
    const { topic, partitions } = check(given, { topic: text, partitions: anything })
    const asked = partitions && partitionsOf([{ topic, partitions }])[0][1]
    if (asked?.length === 0) return { partitions: [] }
    return { partitions: await this.#call('describeProducers', { topic, partitions: asked }) }
  }

  /** As `kafka-transactions.sh abort`. @type {Api['abortTransaction']} */
  async abortTransaction(given) {
    const { topic, startOffset, ...rest } = check(given, { topic: text, partition: anything, startOffset: anything })
    const partition = partitionOf(rest.partition)
    const start = String(offsetOf(startOffset, 'startOffset'))
    const { partitions } = await this.describeProducers({ topic, partitions: [partition] })
    const hanging = partitions[0].activeProducers.find((one) => one.currentTransactionStartOffset === start)
    if (!hanging) throw new TabmqOptionError('startOffset', `no open transaction begins at offset ${start}`)
    const { producerId, producerEpoch, coordinatorEpoch } = hanging
    await this.#call('abortTransaction', {
      transaction: { topic, partition, producerId, producerEpoch, coordinatorEpoch: coordinatorEpoch ?? 0 },
    })
  }

  /** @type {Api['forceTerminateTransaction']} */
  async forceTerminateTransaction(transactionalId, options = {}) {
    refuseOptions(options)
    const { transactionalId: id } = check({ transactionalId }, { transactionalId: text })
    await this.#call('forceTerminateTransaction', { id })
  }

  /** @type {Api['createAcls']} */
  async createAcls(given) {
    const { acl: entries } = this.#optionsOf('createAcls', given, ['acl'])
    for (const acl of aclRequests(entries, 'acl', aclOf)) await this.#call('createAcls', { acl })
    const idle = new Set(entries.flatMap(({ principal }) => idlePrincipal(principal, 'an ACL') ?? []))
    for (const fact of [...idle].slice(0, 5)) console.warn(`tabmq: ${fact}. Write one principal, such as User:ann`)
    return true
  }

  /** @type {Api['describeAcls']} */
  async describeAcls(given) {
    const [found] = await this.#call('describeAcls', { filter: aclFilterOf(given) })
    return { resources: byResource(found) }
  }

  /** @type {Api['deleteAcls']} */
  async deleteAcls(given) {
    const { filters: all } = this.#optionsOf('deleteAcls', given, ['filters'])
    const success = { errorCode: 0, errorMessage: null }
    const filterResponses = []
    for (const filters of aclRequests(all, 'filters', aclFilterOf))
      for (const matches of await this.#call('deleteAcls', { filters }))
        filterResponses.push({ ...success, matchingAcls: matches.map((acl) => ({ ...success, ...acl })) })
    return { filterResponses }
  }

  async [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    await this.disconnect()
  }

  get [Symbol.toStringTag]() {
    return 'Admin'
  }
}

export const authorizedOperations = Admin.authorizedOperations

/** @param {import('../../base/errors.js').KafkaJSCreateTopicError} error */
const isKnown = ({ type }) => type === 'TOPIC_ALREADY_EXISTS'

/**
 * In kafkajs, an empty filter selects everything, as no filter does.
 * @template T
 * @param {T} names
 */
const allIfEmpty = (names) => (Array.isArray(names) && names.length === 0 ? undefined : names)

/** @param {Offsets} found @param {number} partition */
function offsetIn(found, partition) {
  const one = found.find((each) => each.partition === partition)
  if (!one) throw new TabmqOptionError('partition', `there is no partition ${partition}`)
  return Number(one.offset)
}

/** @param {{ topic: string, partitions: number[] }[]} topics @returns {[string, number[]][]} */
function partitionsOf(topics) {
  return listOf(topics, 'topics').map(({ topic, partitions }) => {
    if (!Array.isArray(partitions)) throw new TabmqOptionError('partitions', 'must be a list')
    return [topic, partitions.map((partition) => partitionOf(partition, 'partitions'))]
  })
}

/**
 * A list of objects without unknown fields.
 * @template {object} T
 * @param {T[]} entries
 * @param {string} option
 * @param {string[]} names
 * @param {string[]} [passedOn]
 */
const entriesWith = (entries, option, names, passedOn) =>
  listOf(entries, option).map((entry) => withOnly(entry, names, passedOn))

/** @param {{ partition: number, offset: unknown }[]} partitions */
const offsetEntriesOf = (partitions) =>
  entriesWith(partitions, 'partitions', ['partition', 'offset'], OFFSET_RESULT_FIELDS)

/** No request has as many levels of lists and objects. */
const DEPTH_MAX = 100

/**
 * Throws if a list in an argument, at any depth, is too long for a request.
 * @param {unknown} value
 * @param {string} option
 */
function checkLengths(value, option, depth = 0) {
  if (value === null || typeof value !== 'object') return
  if (depth === DEPTH_MAX) throw new TabmqOptionError(option, `contains itself, or has more than ${DEPTH_MAX} levels`)
  if (Array.isArray(value)) checkLength(value.length, option)
  for (const part of Object.values(value)) checkLengths(part, option, depth + 1)
}

/**
 * A list whose entries each get a request, with the limit of any other list.
 * @param {string[]} ids
 * @param {string} option
 */
function idsOf(ids, option) {
  checkLength(listOf(ids, option).length, option)
  return ids
}

/** Kafka's number for the type of a resource. @param {any} type */
const resourceTypeOf = (type) => wholeOf(type, 'type', 0, 127)

/** The offset at which the deletion ends; -1 is the high watermark. @param {any} offset */
function upTo(offset) {
  return String(offset) === '-1' ? -1 : offsetOf(offset)
}
