// Counts the ACLs of a source, which a migration does not copy.
import { Kafka, authorizedOperations, listAcls } from '../../kafka/index.js'
import { storedAcls } from '../../files/index.js'

/** The number is only for a remark, so the plan does not wait long for it. In ms. */
const TIMEOUT_MS = 5000

/**
 * Resolves with 0 also if the source does not tell.
 * @param {Kafka | import('../../files/stored-acls.js').Cluster} source
 * @param {AbortSignal} [signal]
 */
export async function countAcls(source, signal) {
  const limits = { signal, timeout: TIMEOUT_MS }
  try {
    return (await (source instanceof Kafka ? visibleAcls(source.admin(limits)) : storedAcls(source, limits))).length
  } catch {
    signal?.throwIfAborted()
    return 0
  }
}

/** @param {import('../../kafka/index.js').Admin} admin is disconnected afterwards */
async function visibleAcls(admin) {
  try {
    // It asks first, so that the source logs no refusal.
    const isAllowed = (await authorizedOperations(admin, 'cluster'))?.includes('Describe') ?? true
    return isAllowed ? await listAcls(admin) : []
  } finally {
    await admin.disconnect()
  }
}
