// The ACLs of the shop's migration, read from the tables of the docs, so that the test fails if these list too few.
import assert from 'node:assert/strict'
import { sectionOf, spansOf } from '../../../support/project/markdown.mjs'
import { TOPICS } from './shop.mjs'

/** @typedef {import('../../../support/kafka/managed-kafka.mjs').Permission} Permission */

const GROUPS = ['billing', 'ledger']
/** Only these have configs. */
const SHARE_GROUPS = ['resize', 'thumbnails']

/**
 * The shop's resources for the first cell of a row.
 * @param {string} cell
 * @param {string[]} allow
 * @returns {Omit<Permission, 'allow'>[]}
 */
function resourcesOf(cell, allow) {
  const [name] = spansOf(cell)
  if (cell === 'Each topic') return Object.keys(TOPICS).map((topic) => ({ topic }))
  if (cell === 'Each group')
    return [...SHARE_GROUPS, ...(allow.includes('Read') ? GROUPS : [])].map((group) => ({ group }))
  const type = /topic|group|transactional id/i.exec(cell)?.[0].toLowerCase().replace(' id', 'Id')
  assert.ok(type && name, `what is "${cell}"?`)
  return [{ [type]: cell.includes('prefix') ? `${name}*` : name }]
}

/**
 * One for each operation and resource in a page's section "Permissions".
 * @param {string} page
 * @returns {Permission[]}
 */
export function permissionsIn(page) {
  const [table] = sectionOf(page, 'Permissions').match(/^(\|.*\n)+/m)
  let resource = ''
  return table
    .trim()
    .split('\n')
    .slice(2)
    .flatMap((row) => {
      const [, first, operations] = row.split('|').map((cell) => cell.trim())
      resource = first || resource
      const allow = spansOf(operations)
      return resourcesOf(resource, allow).flatMap((one) => allow.map((operation) => ({ ...one, allow: [operation] })))
    })
}

/**
 * Whether a missing permission of a plan is this one.
 * @param {Permission} permission
 * @param {import('../../../../dist/sdk/node.js').MissingPermission} missing
 */
export function isNamed({ allow: [operation], ...resource }, missing) {
  const [[type, name]] = /** @type {[string, string][]} */ (Object.entries(resource))
  const isSame = name.endsWith('*') ? missing.name.startsWith(name.slice(0, -1)) : missing.name === name
  return isSame && missing.operation === operation && missing.resourceType.toLowerCase() === type.toLowerCase()
}
