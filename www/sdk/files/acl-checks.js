// Tells in advance what brokers would refuse of ACLs, so that a start or a restore fails before it changes anything.
import { aclRefusal } from '../tabmq.js'
import { ACLS_MAX } from '../base/index.js'

/** @import { AclEntry } from '../index.js' */

/** The limit of src/kafka/controller/limits.rs, and what it counts for an ACL besides its texts. */
const BYTES_MAX = 12 << 20
const FIXED_BYTES = 32

/**
 * The first ACL that brokers refuse, and their reason. The wasm must be loaded.
 * @param {AclEntry[]} acls results of `aclOf`
 */
export function firstRefusedAcl(acls) {
  for (const [index, acl] of acls.entries()) {
    const { resourceType, resourceName, resourcePatternType, principal, host, operation, permissionType } = acl
    const why = aclRefusal(resourceType, resourceName, resourcePatternType, principal, host, operation, permissionType)
    if (why) return { index, why }
  }
  return undefined
}

/**
 * Why a cluster can't store all these ACLs; undefined if it can.
 * @param {AclEntry[]} all each once
 */
export function excessOfAcls(all) {
  if (all.length > ACLS_MAX) return `the cluster would have ${all.length} ACLs, and may have ${ACLS_MAX}`
  const texts = all.map(({ resourceName, principal, host }) => resourceName + principal + host).join('')
  const bytes = FIXED_BYTES * all.length + new TextEncoder().encode(texts).length
  return bytes > BYTES_MAX ? `the cluster would have ${bytes} bytes of ACLs, and may have ${BYTES_MAX}` : undefined
}
