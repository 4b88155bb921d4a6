// Reads a cluster's stored ACLs, and changes them while clients may be connected.
//
// A change adds before it removes, adds each DENY before any ALLOW, and removes each ALLOW before any DENY. So even if
// it is interrupted, it allows only requests that the old or the new ACLs allow. To remove first would not do: with
// `allow.everyone.if.no.acl.found`, a resource without ACLs is open to all.
import { AclPermissionTypes, aclOf } from '../base/index.js'
import { listAcls } from '../kafka/index.js'
import { CURRENT } from './topic-files.js'

/** @import { AclEntry, Admin } from '../index.js' */
/** @typedef {Pick<import('../tabs/cluster-tab.js').ClusterTab, 'kafka'>} Cluster */
/** @typedef {{ signal?: AbortSignal | undefined, timeout?: number }} Limits */

/** Brokers let this client read and change the stored ACLs even if they have no authorizer. */
export const ACLS_CLIENT = 'tabmq-acls'

const { ALLOW, DENY } = AclPermissionTypes

/**
 * Runs `work` with a client of the stored ACLs.
 * @template T
 * @param {Cluster} cluster
 * @param {(admin: import('../kafka/index.js').Admin) => Promise<T>} work
 * @param {Limits} [limits]
 */
export async function withAclsAdmin(cluster, work, limits = {}) {
  const admin = cluster.kafka({ clientId: ACLS_CLIENT, [CURRENT]: true }).admin(limits)
  return work(admin).finally(() => admin.disconnect())
}

/**
 * @param {Cluster} cluster
 * @param {Limits} [limits]
 */
export const storedAcls = (cluster, limits) => withAclsAdmin(cluster, listAcls, limits)

/** @param {AclEntry} acl */
const keyOf = (acl) => JSON.stringify(aclOf(acl))

/**
 * The ACLs that are not among `others`, each once.
 * @param {AclEntry[]} acls
 * @param {AclEntry[]} others
 */
export function aclsWithout(acls, others = []) {
  const byKey = new Map(acls.map((acl) => [keyOf(acl), acl]))
  for (const other of others) byKey.delete(keyOf(other))
  return [...byKey.values()]
}

/**
 * @param {Pick<Admin, 'createAcls' | 'deleteAcls'>} admin
 * @param {{ add?: AclEntry[], remove?: AclEntry[] }} change
 */
export async function changeAcls(admin, { add = [], remove = [] }) {
  for (const acl of inOrder(add, [DENY, ALLOW])) await admin.createAcls({ acl })
  for (const filters of inOrder(remove, [ALLOW, DENY])) await admin.deleteAcls({ filters })
}

/**
 * A list for each permission type that has ACLs.
 * @param {AclEntry[]} acls
 * @param {number[]} types
 */
const inOrder = (acls, types) =>
  types.map((type) => acls.filter(({ permissionType }) => permissionType === type)).filter(({ length }) => length > 0)
