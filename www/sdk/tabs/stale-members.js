// Removes group members whose tab or worker has ended. A client that is disconnected leaves its groups, but a tab that
// is closed or reloaded has no time for that, and its members would keep their partitions until their sessions time
// out. So the tab that owns the cluster sends LeaveGroup for them, as Kafka's removeMembersFromConsumerGroup does.
// For a member of a share group it sends the last heartbeat. Static members stay in their groups. In the new protocol
// (KIP-848) they get a last heartbeat, too, because until then the group refuses their successors.
import { AdminHost } from '../tabmq.js'
import { HOST_PREFIX, PORT } from '../cluster/index.js'
import { hostOf, tabOf } from './client-hosts.js'

const REQUEST_TIMEOUT_MS = 30000
/** The epoch of a static member that has sent its last heartbeat. */
const STATIC_LEAVE_EPOCH = -2

/**
 * A group's member, with the tab or worker in which it runs.
 * @typedef {object} Member
 * @property {string} id
 * @property {string} host
 * @property {boolean} isStatic
 */

/** The tabs and workers that have ended, whose members must be removed from their groups. */
export class StaleMembers {
  #feed
  #cluster
  #listOpenTabs

  /**
   * The admin client, which is opened when it is first needed.
   * @type {AdminHost | null}
   */
  #admin = null

  #unwatch

  /**
   * Hosts that have ended. The tab of an ended worker may still be open.
   * @type {Set<string>}
   */
  #endedHosts

  /**
   * Members that are being removed.
   * @type {Set<string>}
   */
  #leaving = new Set()

  /**
   * @param {{ feed: import('../events/feed.js').Feed, cluster: import('../cluster/cluster.js').Cluster,
   *   living: () => Promise<Set<string>>, hosts: string[] }} parts living: the tabs that are there; hosts: those that
   *   are known to be gone
   */
  constructor({ feed, cluster, living, hosts }) {
    this.#feed = feed
    this.#listOpenTabs = living
    this.#endedHosts = new Set(hosts)
    this.#cluster = cluster
    // A coordinator reports each group after loading it, so groups from before a restart are checked, too.
    this.#unwatch = feed.watch((/** @type {any} */ event) => {
      if (event.type === 'groupState') this.#check([event.group])
    })
  }

  /**
   * Adds a tab or worker that has ended.
   * @param {string} host
   */
  add(host) {
    this.#endedHosts.add(host)
    this.#check([...this.#feed.model.groups.keys()])
  }

  /**
   * Forgets the end of a tab whose page is back from the back/forward cache.
   * @param {string} host
   */
  delete(host) {
    this.#endedHosts.delete(host)
  }

  /** @param {string[]} groups */
  async #check(groups) {
    const candidates = groups.map((group) => ({ group, members: this.#candidates(group) }))
    const toCheck = candidates.filter(({ members }) => members.length > 0)
    for (const group of groups) {
      const { kind, members } = this.#feed.model.groups.get(group) ?? {}
      if (kind === 'consumer' && members?.some(({ isStatic }) => isStatic)) this.#releaseStaticMembers(group)
    }

    if (toCheck.length === 0) return
    const living = await this.#listOpenTabs()
    for (const { group, members } of toCheck)
      this.#remove(
        group,
        members.filter(({ host }) => this.#isGone(host, living)),
      )
  }

  /**
   * @param {string} host
   * @param {Set<string>} living
   */
  #isGone(host, living) {
    const tab = tabOf(host)
    return tab !== null && (this.#endedHosts.has(host) || this.#endedHosts.has(hostOf(tab)) || !living.has(tab))
  }

  /**
   * Frees the instance ids of members that are gone. It asks the coordinator, because no event reports that a member
   * has taken another one's place.
   * @param {string} group
   */
  async #releaseStaticMembers(group) {
    try {
      const admin = (this.#admin ??= this.#openAdmin())
      /** @type {[import('../index.js').GroupDescription]} */
      const [{ members }] = await admin.call({ call: 'describeGroup', group })
      const living = await this.#listOpenTabs()
      const departed = members.filter(
        (member) =>
          member.groupInstanceId &&
          member.memberEpoch !== STATIC_LEAVE_EPOCH &&
          this.#isGone(member.clientHost, living),
      )
      await Promise.all(
        departed.map(({ memberId: member, groupInstanceId: instance }) =>
          admin.call({ call: 'releaseStaticMember', group, member, instance }),
        ),
      )
    } catch {
      // The cluster has ended, the group has no coordinator, or a successor has replaced the member already.
    }
  }

  /**
   * Members in tabs or workers that may have ended, without those that are being removed.
   * @param {string} group
   * @returns {Member[]}
   */
  #candidates(group) {
    const members = this.#feed.model.groups.get(group)?.members ?? []
    return members.filter(({ id, host, isStatic }) => !isStatic && tabOf(host) !== null && !this.#leaving.has(id))
  }

  /**
   * @param {string} group
   * @param {Member[]} members
   */
  async #remove(group, members) {
    const ids = members.map(({ id }) => id).filter((id) => !this.#leaving.has(id))
    if (ids.length === 0) return
    for (const id of ids) this.#leaving.add(id)
    try {
      this.#admin ??= this.#openAdmin()
      if (this.#feed.model.groups.get(group)?.kind === 'share')
        for (const member of ids) await this.#admin.call({ call: 'removeShareMember', group, member })
      else await this.#admin.call({ call: 'removeMembers', group, members: ids, reason: 'its tab or worker is gone' })
    } catch {
      // The cluster has ended, or the group has no coordinator. The next coordinator reports the group again.
    }
    for (const id of ids) this.#leaving.delete(id)
  }

  #openAdmin() {
    const brokers = [...this.#feed.model.brokers.keys()].map((id) => [`${HOST_PREFIX}${id}`, PORT])
    const client = { clientId: 'tabmq-departed', brokers, requestTimeoutMs: REQUEST_TIMEOUT_MS }
    return new AdminHost(client, REQUEST_TIMEOUT_MS, (/** @type {string} */ host, /** @type {number} */ port) =>
      this.#cluster.connect(host, port),
    )
  }

  end() {
    this.#unwatch()
    this.#admin?.end('This tab does not own the cluster any more')
  }
}
