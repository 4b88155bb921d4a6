// The ACLs that a cluster has from its start.
import { ACLS_MAX, TabmqOptionError, aclOf, list, messageOf } from '../base/index.js'
import { changeAcls } from '../files/index.js'

/** @import { AclEntry } from '../index.js' */

/**
 * Checks the option `acls`.
 * @param {unknown} given
 */
export function startAcls(given) {
  if (!Array.isArray(given) || !list.check(given))
    throw new TabmqOptionError('acls', 'must be a list, as for admin.createAcls')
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
 * Creates those that are missing. It uses an ordinary client, which brokers without an authorizer refuse.
 * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
 * @param {AclEntry[]} acls
 * @param {AbortSignal} [signal]
 */
export async function ensureStartAcls(cluster, acls, signal) {
  if (acls.length === 0) return
  const admin = cluster.kafka({ clientId: 'tabmq-topics' }).admin({ signal })
  try {
    await changeAcls(admin, { add: acls })
  } catch (error) {
    if (error?.type === 'SECURITY_DISABLED')
      throw new TabmqOptionError(
        'acls',
        "would have no effect without an authorizer. Set the config 'authorizer.class.name' to 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'",
      )
    throw error?.type ? new TabmqOptionError('acls', error.message) : error
  } finally {
    await admin.disconnect().catch(() => {})
  }
}
