// The ACLs that a data folder has kept from earlier starts of `npx tabmq`.
import { aclsWithout } from '../../files/index.js'
import { listAcls } from '../../kafka/index.js'

/**
 * Counts the ACLs that a cluster has besides those of the file. A start deletes none from a data folder.
 * @param {Pick<import('../../index.js').Cluster, 'kafka'>} cluster
 * @param {import('../config/plan.js').Plan} plan
 */
export async function countFurtherAcls(cluster, plan) {
  const admin = cluster.kafka({ clientId: 'tabmq-topics' }).admin()
  return aclsWithout(await listAcls(admin).finally(() => admin.disconnect()), plan.acls).length
}
