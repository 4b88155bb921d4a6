// Finds the ACLs that a user lacks, without writing anything.
import { authorizedOperations } from '../kafka/index.js'
import { withAdmin } from './admins.js'

/** @typedef {import('./step.js').MissingPermission} MissingPermission */
/** @typedef {'topic' | 'group' | 'transactionalId'} ResourceType */

/**
 * @param {MissingPermission['on']} on
 * @param {string} operation
 * @param {ResourceType} type
 * @param {string} name
 */
export const permission = (on, operation, type, name) => ({
  on,
  operation,
  resourceType: type[0].toUpperCase() + type.slice(1),
  name,
})

/**
 * What a user may do with a resource. If the broker does not tell, everything counts as allowed.
 * @param {import('./admins.js').Admin} admin
 * @param {MissingPermission['on']} on
 * @param {ResourceType} type
 * @param {string} name
 */
export async function accessTo(admin, on, type, name) {
  const allowed = await authorizedOperations(admin, type, name)
  const allows = (/** @type {string} */ operation) => allowed?.includes(operation) ?? true
  return {
    allows,
    /** @param {string[]} operations */
    missing: (operations) => operations.filter((one) => !allows(one)).map((one) => permission(on, one, type, name)),
  }
}

/**
 * The permissions that are missing among the needed ones. Topics and groups have their operations by name.
 * @param {import('./step.js').Kafka} kafka
 * @param {MissingPermission['on']} on
 * @param {{ topics?: Record<string, string[]>, groups?: Record<string, string[]>, transactionalIds?: string[] }} needed
 * @param {AbortSignal} [signal]
 */
export function missingOn(kafka, on, { topics = {}, groups = {}, transactionalIds = [] }, signal) {
  return withAdmin(kafka, signal, async (admin) => {
    /**
     * @param {ResourceType} type
     * @param {string} name
     * @param {string[]} operations
     */
    const missing = async (type, name, operations) => (await accessTo(admin, on, type, name)).missing(operations)
    const found = await Promise.all([
      ...Object.entries(topics).map(([name, operations]) => missing('topic', name, operations)),
      ...Object.entries(groups).map(([name, operations]) => missing('group', name, operations)),
      ...transactionalIds.map((name) => missing('transactionalId', name, ['Write'])),
    ])
    return found.flat()
  })
}
