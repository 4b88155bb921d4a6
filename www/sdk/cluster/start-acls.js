// The ACLs that a cluster has from its start.
import { ACLS_MAX, TabmqOptionError, aclOf, list, messageOf } from '../base/index.js'
import { listAcls } from '../kafka/index.js'
import { aclsWithout, changeAcls, excessOfAcls, firstRefusedAcl } from '../files/index.js'

/** @import { AclEntry } from '../index.js' */

/** The errors with which brokers refuse an ACL, and more ACLs than their limit. */
const REFUSALS = ['INVALID_REQUEST', 'POLICY_VIOLATION']

/**
 * Checks the shape of the option `acls`.
 * @param {unknown} given
 */
export function startAcls(given) {
  if (!Array.isArray(given) || !list.check(given))
    throw new TabmqOptionError('acls', `must be ${list.want}, as for admin.createAcls`)
  if (given.length > ACLS_MAX) throw new TabmqOptionError('acls', `must have at most ${ACLS_MAX} entries`)
  return given.map((acl, index) => {
    try {
      return aclOf(acl)
    } catch (error) {
      throw new TabmqOptionError('acls', `entry ${index}: ${messageOf(error)}`)
    }
  })
}

/**
 * Refuses what the brokers would refuse, because they would still store the other entries.
 * @param {AclEntry[]} acls
 * @param {AclEntry[]} stored those that the cluster has
 */
export function checkStartAcls(acls, stored = []) {
  const refused = firstRefusedAcl(acls)
  if (refused) throw new TabmqOptionError('acls', `entry ${refused.index}: ${refused.why}`)
  const excess = excessOfAcls(aclsWithout([...stored, ...acls]))
  if (excess) throw new TabmqOptionError('acls', excess)
}

/**
 * Creates those that are missing. It uses an ordinary client, which brokers without an authorizer refuse.
 * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
 * @param {AclEntry[]} acls
 * @param {AbortSignal} [signal]
 * @param {boolean} [validateOnly]
 */
export async function ensureStartAcls(cluster, acls, signal, validateOnly) {
  if (acls.length === 0) return
  const admin = cluster.kafka({ clientId: 'tabmq-topics' }).admin({ signal })
  try {
    const stored = await listAcls(admin)
    checkStartAcls(acls, stored)
    if (!validateOnly) await changeAcls(admin, { add: aclsWithout(acls, stored) })
  } catch (error) {
    if (error?.type === 'SECURITY_DISABLED')
      throw new TabmqOptionError(
        'acls',
        "would have no effect without an authorizer. Set the config 'authorizer.class.name' to 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'",
      )
    throw REFUSALS.includes(error?.type) ? new TabmqOptionError('acls', error.message) : error
  } finally {
    await admin.disconnect().catch(() => {})
  }
}
