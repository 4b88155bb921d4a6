// An index of the Kafka consumer groups in one poll: their members, their commits, and the connections that may be
// fetching for them.
//
// A Fetch request names a client id, but no group. If members of several groups have the same client id and the same
// partition, their fetches can't be told apart. Such groups are called *peers*, and are checked together.

/** @import { Logs, Partition } from './logs.js' */
/** @import { BrokerProgress, Commit, Group, GroupClient, Member, Reader } from './progress.js' */

/**
 * The groups and connections that read one partition under one client id.
 * @typedef {object} Peers
 * @property {Group[]} subscribed the groups in which a member with this client id subscribes to the topic
 * @property {Group[]} owners the subscribed groups in which the partition is assigned to such a member
 * @property {Commit[]} commits those of the owners
 * @property {boolean} isRebalancing true if one of the subscribed groups is rebalancing
 * @property {number} changedAt when one of the subscribed groups last changed
 * @property {Reader[]} readers the open connections that have fetched the partition since then
 * @property {number | null} [idleStart] what starts.js has computed, which all peers need
 */

const OFFSETS_TOPIC = '__consumer_offsets'

/** The groups that the coordinators have reported, with lookups by name, partition and client id. */
export class Groups {
  /** @type {Group[]} */
  all

  /**
   * The clients that have used a group's offsets. The most recent comes first.
   * @type {GroupClient[]}
   */
  clients

  /**
   * Why `all` may be incomplete, or undefined if it is complete.
   * @type {string | undefined}
   */
  pendingReason

  #byName

  /** @type {Map<string, Group[]>} by topic and client id */
  #subscribers = new Map()

  /** @type {Map<string, Member[]>} by topic, partition and group */
  #owners = new Map()

  /** @type {Map<string, Commit>} by topic, partition and group */
  #commits = new Map()

  /** @type {Map<string, GroupClient[]>} by topic, partition and client id */
  #clientsByPartition = new Map()

  /** @type {Map<string, Peers>} by topic, partition and client id */
  #peers = new Map()

  /**
   * @param {BrokerProgress[]} brokers
   * @param {Logs} logs
   */
  constructor(brokers, logs) {
    // A broker with older metadata may have been replaced as a coordinator.
    const current = brokers.filter(({ metadataOffset }) => metadataOffset === logs.newest?.metadataOffset)
    this.all = current.flatMap(({ groups }) => groups)
    this.#byName = new Map(this.all.map((group) => [group.name, group]))
    for (const group of this.all) this.#index(group)

    this.clients = current.flatMap(({ groupClients }) => groupClients).sort((one, other) => other.usedAt - one.usedAt)
    for (const client of this.clients)
      for (const { name, partitions } of client.topics)
        for (const index of partitions) append(this.#clientsByPartition, `${name} ${index} ${client.clientId}`, client)

    const served = new Set(current.flatMap(({ coordinated }) => coordinated))
    if (!logs.newest) this.pendingReason = 'too few brokers answer'
    else if (logs.indexesOf(OFFSETS_TOPIC).some((index) => !served.has(index)))
      this.pendingReason = 'a group coordinator is down or loading'
  }

  /** @param {Group} group */
  #index(group) {
    for (const commit of group.commits) this.#commits.set(`${commit.topic} ${commit.partition} ${group.name}`, commit)

    for (const member of group.members) {
      for (const { topic, partition } of member.assigned)
        append(this.#owners, `${topic} ${partition} ${group.name}`, member)

      // Share groups use ShareFetch, so none of the readers that Fetch shows is theirs.
      if (group.isShare) continue
      for (const topic of topicsOf([member])) append(this.#subscribers, `${topic} ${member.clientId}`, group)
    }
  }

  /** @param {string} name */
  get(name) {
    return this.#byName.get(name)
  }

  /** @param {string} name */
  hasMembers(name) {
    return Boolean(this.get(name)?.members.length)
  }

  /** @param {string} name */
  clientsOf(name) {
    return this.clients.filter(({ group }) => group === name)
  }

  /**
   * The members to which a partition is assigned. Only a share group has more than one.
   * @param {Group} group
   * @param {Partition} partition
   */
  ownersOf(group, { topic, index }) {
    return this.#owners.get(`${topic} ${index} ${group.name}`) ?? []
  }

  /**
   * A group's commit for a partition. Undefined if there is none, or if it is outside the log, where no consumer can
   * continue.
   * @param {string} group
   * @param {Partition} partition
   */
  commitOf(group, { topic, index, log }) {
    const commit = this.#commits.get(`${topic} ${index} ${group}`)
    return commit && commit.offset >= log.start && commit.offset <= log.end ? commit : undefined
  }

  /**
   * The groups and connections that read a partition under a client id.
   * @param {Partition} partition
   * @param {string} clientId
   * @returns {Peers}
   */
  peersOf(partition, clientId) {
    const { topic, index, log } = partition
    const key = `${topic} ${index} ${clientId}`
    const known = this.#peers.get(key)
    if (known) return known

    const subscribed = [...new Set(this.#subscribers.get(`${topic} ${clientId}`))]
    const owners = subscribed.filter((group) => this.ownersOf(group, partition).at(0)?.clientId === clientId)
    const commits = owners.flatMap(({ name }) => this.commitOf(name, partition) ?? [])
    const changedAt = Math.max(0, ...subscribed.map((group) => group.dates.changedAt))

    // A reader whose offset is outside the log is about to reset it, so its position means nothing yet.
    const isInLog = (/** @type {Reader} */ { offset }) => offset >= log.start && offset <= log.end
    const readers = log.readers.filter(
      (reader) => reader.clientId === clientId && reader.isOpen && reader.fetchedAt >= changedAt && isInLog(reader),
    )
    const isRebalancing = subscribed.some((group) => group.isRebalancing)
    const peers = { subscribed, owners, commits, isRebalancing, changedAt, readers }
    this.#peers.set(key, peers)
    return peers
  }

  /**
   * The groups whose committed offset for a partition this client id has used, the most recent first.
   * @param {Partition} partition
   * @param {string} clientId
   */
  groupsUsedBy({ topic, index }, clientId) {
    return this.#clientsByPartition.get(`${topic} ${index} ${clientId}`) ?? []
  }
}

/**
 * Returns undefined once all peers have fetched their partition, which shows in as many connections having fetched it
 * since their last rebalance. Until then, it returns the part of a reason that stands before the partition's name.
 * @param {Peers} peers
 */
export function notYetFetched({ subscribed, owners, isRebalancing, readers }) {
  if (readers.length >= owners.length && !isRebalancing) return undefined
  if (subscribed.length === 1) return 'has not yet fetched'
  return 'shares its client id with another group, and one of them has not yet fetched'
}

/**
 * The topics that members subscribe to, or of which they still have partitions.
 * @param {Member[]} members
 */
export function topicsOf(members) {
  return [...new Set(members.flatMap(({ topics, assigned }) => [...topics, ...assigned.map(({ topic }) => topic)]))]
}

/**
 * Adds an item to the list under a key, and creates that list if need be.
 * @template T
 * @param {Map<string, T[]>} lists
 * @param {string} key
 * @param {T} item
 */
function append(lists, key, item) {
  const list = lists.get(key)
  if (list) list.push(item)
  else lists.set(key, [item])
}
