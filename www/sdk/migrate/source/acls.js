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
  if (!(source instanceof Kafka)) return (await storedAcls(source)).length
  const admin = source.admin({ signal, timeout: TIMEOUT_MS })
  try {
    // It asks first, so that the source logs no refusal.
    const isAllowed = (await authorizedOperations(admin, 'cluster'))?.includes('Describe') ?? true
    return isAllowed ? (await listAcls(admin)).length : 0
  } catch {
    signal?.throwIfAborted()
    return 0
  } finally {
    await admin.disconnect()
  }
}
