// The Kafka groups of one poll: their members and commits, and which connections may fetch for them.
//
// A fetch names no group, only a client id. So the groups whose members have the same client id and the same partition
// are checked together, as *peers*.

/** @import { Logs, Partition } from './logs.js' */
/** @import { BrokerProgress, Commit, Group, GroupClient, Member, Reader } from './progress.js' */

/**
 * The consumers of one partition that have one client id.
 * @typedef {object} Peers
 * @property {Group[]} subscribed the groups with such a member that subscribes to the topic
 * @property {Group[]} owners those of them in which such a member has the partition
 * @property {boolean} isRebalancing true if one of the subscribed groups is
 * @property {number} changedAt when one of the subscribed groups last changed
 * @property {Reader[]} readers the open connections that have fetched the partition since then
 */

const OFFSETS_TOPIC = '__consumer_offsets'

export class Groups {
  /** @type {Group[]} */
  all

  /**
   * The clients that have used a group's offsets. The one that did so last comes first.
   * @type {GroupClient[]}
   */
  clients

  /**
   * Why `all` may lack groups.
   * @type {string | undefined}
   */
  pendingReason

  #byName

  /**
   * By the topic's name and the client id.
   * @type {Map<string, Set<Group>>}
   */
  #subscribers = new Map()

  /**
   * By the partition and the group's name.
   * @type {Map<string, Member[]>}
   */
  #owners = new Map()

  /**
   * By the partition and the group's name.
   * @type {Map<string, Commit>}
   */
  #commits = new Map()

  /**
   * By the partition and the client id. The one that was used last comes first.
   * @type {Map<string, GroupClient[]>}
   */
  #clientsByPartition = new Map()

  /** @type {Map<string, GroupClient[]>} */
  #clientsByGroup = new Map()

  /** @type {Map<string, number>} */
  #commitSums = new Map()

  /**
   * By the partition and the client id.
   * @type {Map<string, Peers>}
   */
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
    for (const client of this.clients) append(this.#clientsByGroup, client.group, client)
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
    this.#commitSums.set(
      group.name,
      group.commits.reduce((sum, { offset }) => sum + offset, 0),
    )
    for (const commit of group.commits) this.#commits.set(`${commit.topic} ${commit.partition} ${group.name}`, commit)

    for (const member of group.members) {
      for (const { topic, partition } of member.assigned)
        append(this.#owners, `${topic} ${partition} ${group.name}`, member)

      // Share groups have a request of their own to fetch.
      if (group.isShare) continue
      for (const topic of topicsOf([member])) {
        const key = `${topic} ${member.clientId}`
        this.#subscribers.set(key, (this.#subscribers.get(key) ?? new Set()).add(group))
      }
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
    return this.#clientsByGroup.get(name) ?? []
  }

  /**
   * The members that have a partition. Only a share group has more than one.
   * @param {Group} group
   * @param {Partition} partition
   */
  ownersOf(group, { topic, index }) {
    return this.#owners.get(`${topic} ${index} ${group.name}`) ?? []
  }

  /**
   * Undefined also for a commit outside the log, where no consumer can continue.
   * @param {string} group
   * @param {Partition} partition
   */
  commitOf(group, { topic, index, log }) {
    const commit = this.#commits.get(`${topic} ${index} ${group}`)
    return commit && commit.offset >= log.start && commit.offset <= log.end ? commit : undefined
  }

  /**
   * @param {Partition} partition
   * @param {string} clientId
   * @returns {Peers}
   */
  peersOf(partition, clientId) {
    const key = `${partition.topic} ${partition.index} ${clientId}`
    const peers = this.#peers.get(key) ?? this.#findPeers(partition, clientId)
    this.#peers.set(key, peers)
    return peers
  }

  /**
   * @param {Partition} partition
   * @param {string} clientId
   */
  #findPeers(partition, clientId) {
    const { topic, log } = partition
    const subscribed = [...(this.#subscribers.get(`${topic} ${clientId}`) ?? [])]
    const owners = subscribed.filter((group) => this.ownersOf(group, partition).at(0)?.clientId === clientId)
    const changedAt = Math.max(0, ...subscribed.map((group) => group.dates.changedAt))

    // A reader outside the log is about to look for another start.
    const isInLog = (/** @type {Reader} */ { offset }) => offset >= log.start && offset <= log.end
    const readers = log.readers.filter(
      (reader) => reader.clientId === clientId && reader.isOpen && reader.fetchedAt >= changedAt && isInLog(reader),
    )
    const isRebalancing = subscribed.some((group) => group.isRebalancing)
    return { subscribed, owners, isRebalancing, changedAt, readers }
  }

  /**
   * The groups whose offset of a partition this client id has used, the latest first.
   * @param {Partition} partition
   * @param {string} clientId
   */
  groupsUsedBy({ topic, index }, clientId) {
    return this.#clientsByPartition.get(`${topic} ${index} ${clientId}`) ?? []
  }

  /**
   * The sum of a group's committed offsets, which changes when it makes progress.
   * @param {string} group
   */
  commitSum(group) {
    return this.#commitSums.get(group)
  }
}

/**
 * The peers have all fetched their partition when as many connections have done so since their last rebalance. Until
 * then, this returns the words of a reason that stand before the partition's name.
 * @param {Peers} peers
 */
export function notYetFetched({ subscribed, owners, isRebalancing, readers }) {
  if (readers.length >= owners.length && !isRebalancing) return undefined
  if (subscribed.length === 1) return 'has not yet fetched'
  return 'shares its client id with another group, and one of them has not yet fetched'
}

/**
 * The topics that members subscribe to, or still have.
 * @param {Member[]} members
 */
export function topicsOf(members) {
  return [...new Set(members.flatMap(({ topics, assigned }) => [...topics, ...assigned.map(({ topic }) => topic)]))]
}

/**
 * @template T
 * @param {Map<string, T[]>} lists
 * @param {string} key
 * @param {T} item
 */
export function append(lists, key, item) {
  const list = lists.get(key)
  if (list) list.push(item)
  else lists.set(key, [item])
}
