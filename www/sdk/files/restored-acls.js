// The ACLs of a snapshot that is being restored. A cluster without an authorizer stores them too, so that its next
// snapshot has them and an authorizer enforces them later.
import { ALL_ACLS } from '../base/index.js'
import { excessOfAcls } from './acl-checks.js'
import { tooLarge } from './room.js'
import { aclsWithout, changeAcls, storedAcls, withAclsAdmin } from './stored-acls.js'

/** @import { AclEntry } from '../index.js' */
/** @import { Admin } from '../kafka/index.js' */

export class RestoredAcls {
  #cluster
  #saved
  /**
   * Those that the cluster would not have without the snapshot.
   * @type {AclEntry[]}
   */
  #added = []

  /**
   * @param {import('./stored-acls.js').Cluster} cluster
   * @param {AclEntry[]} saved
   */
  constructor(cluster, saved) {
    this.#cluster = cluster
    this.#saved = aclsWithout(saved)
  }

  /**
   * Rejects if they don't fit. The cluster's own count even with a reset, which removes them last.
   * @param {AclEntry[]} [afterReset] those to which a reset returns, if the restore begins with one
   * @param {AbortSignal} [signal]
   */
  async prepare(afterReset, signal) {
    if (this.#saved.length === 0) return
    const stored = await storedAcls(this.#cluster, { signal })
    const excess = excessOfAcls(aclsWithout([stored, afterReset ?? [], this.#saved].flat()))
    if (excess) throw tooLarge(excess)
    this.#added = aclsWithout(this.#saved, afterReset ?? stored)
  }

  write() {
    return this.#change({ add: this.#added })
  }

  undo() {
    return this.#change({ remove: this.#added })
  }

  /** @param {Parameters<typeof changeAcls>[1]} change */
  async #change(change) {
    if (this.#added.length > 0) await withAclsAdmin(this.#cluster, (admin) => changeAcls(admin, change))
  }

  /**
   * @param {Admin} admin an ordinary client, which brokers without an authorizer refuse
   * @returns {Promise<Pick<import('../index.js').RestoreSummary, 'acls' | 'unenforcedAcls'>>}
   */
  async summary(admin) {
    const count = this.#saved.length
    if (count === 0) return {}
    try {
      await admin.describeAcls({ ...ALL_ACLS, ...this.#saved[0] })
      return { acls: count }
    } catch (error) {
      if (error?.type !== 'SECURITY_DISABLED') throw error
      return { unenforcedAcls: count }
    }
  }
}

/** @param {number} count */
export function warnOfUnenforced(count) {
  console.warn(
    `tabmq: the snapshot's ACLs (${count}) are stored but not enforced, so every client has all rights. To enforce them, set the config authorizer.class.name.`,
  )
}
