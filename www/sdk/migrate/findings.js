// What a plan has found. Each topic and group has its own findings, so their order does not depend on timing.

/**
 * @typedef {Pick<import('./step.js').Step, 'items' | 'conflicts' | 'missingPermissions' | 'leftOut' | 'warnings'>}
 *   Findings
 */

/** @returns {Findings} */
export const noFindings = () => ({ items: [], conflicts: [], missingPermissions: [], leftOut: [], warnings: [] })

/**
 * Joins findings, and lists each permission and warning once.
 * @param {Findings[]} parts
 * @returns {Findings}
 */
export function joined(parts) {
  const permissions = parts.flatMap(({ missingPermissions }) => missingPermissions)
  const keyed = permissions.map(
    (one) => /** @type {const} */ ([`${one.on} ${one.operation} ${one.resourceType} ${one.name}`, one]),
  )
  return {
    items: parts.flatMap(({ items }) => items),
    conflicts: parts.flatMap(({ conflicts }) => conflicts),
    missingPermissions: [...new Map(keyed).values()],
    leftOut: parts.flatMap(({ leftOut }) => leftOut),
    warnings: [...new Set(parts.flatMap(({ warnings }) => warnings))],
  }
}
