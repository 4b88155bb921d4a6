// The access rules of a snapshot that is being restored. A cluster without an authorizer takes them only if it has no
// ports, and enforces them from its next start.
import { TabmqSnapshotError } from '../base/index.js'
import { excessOfAcls } from './acl-checks.js'
import { tooLarge } from './room.js'
import { aclsWithout, changeAcls, storedAcls, withAclsAdmin } from './stored-acls.js'

/** @import { AclEntry } from '../index.js' */
/**
 * `stored`: the next start has an authorizer. `exposed`: there is none, and ports are open.
 * @typedef {'enforced' | 'stored' | 'exposed' | 'none'} Authorization
 */
/**
 * See `authorization` and `storeAuthorizer` of `Cluster`.
 * @typedef {{ state(): Promise<Authorization>, store(isWanted: boolean): Promise<Authorization> }} Authorizer
 */

export class RestoredAcls {
  #cluster
  #saved
  /** Only if the snapshot needs one. */
  #authorizer
  /**
   * As `write` has found it.
   * @type {Authorization | undefined}
   */
  #found
  /**
   * Those that the cluster would not have without the snapshot.
   * @type {AclEntry[]}
   */
  #added = []

  /**
   * @param {import('./stored-acls.js').Cluster} cluster
   * @param {import('./manifest.js').Manifest} manifest
   * @param {Authorizer} authorizer
   */
  constructor(cluster, { acls = [], hasAuthorizer }, authorizer) {
    this.#cluster = cluster
    this.#saved = aclsWithout(acls)
    this.#authorizer = hasAuthorizer ? authorizer : undefined
  }

  /**
   * Rejects if they can't hold or don't fit. The cluster's own count even with a reset, which removes them last.
   * @param {AclEntry[]} [afterReset] those to which a reset returns, if the restore begins with one
   * @param {AbortSignal} [signal]
   */
  async prepare(afterReset, signal) {
    refuseIfExposed(await this.#authorizer?.state())
    if (this.#saved.length === 0) return
    const stored = await storedAcls(this.#cluster, { signal })
    const excess = excessOfAcls(aclsWithout([stored, afterReset ?? [], this.#saved].flat()))
    if (excess) throw tooLarge(excess)
    this.#added = aclsWithout(this.#saved, afterReset ?? stored)
  }

  async write() {
    this.#found = await this.#authorizer?.store(true)
    refuseIfExposed(this.#found)
    await this.#change({ add: this.#added })
  }

  async undo() {
    await this.#change({ remove: this.#added })
    if (this.#found === 'none') await this.#authorizer?.store(false)
  }

  /** @param {Parameters<typeof changeAcls>[1]} change */
  async #change(change) {
    if (this.#added.length > 0) await withAclsAdmin(this.#cluster, (admin) => changeAcls(admin, change))
  }

  /** @returns {Pick<import('../index.js').RestoreSummary, 'acls' | 'unenforcedAcls'>} */
  summary() {
    const count = this.#saved.length
    return count === 0 ? {} : { [this.#found === 'enforced' ? 'acls' : 'unenforcedAcls']: count }
  }
}

/** @param {Authorization | undefined} state */
function refuseIfExposed(state) {
  if (state === 'exposed') throw new TabmqSnapshotError('noAuthorizer', {})
}
