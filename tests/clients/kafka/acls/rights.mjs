// A short notation for ACLs: `[Deny] OPERATION TYPE [NAME] [for PRINCIPAL] [from HOST]`, joined by ` + `. A name that
// ends with `…` is a prefix. The defaults are User:ann and any host.
import assert from 'node:assert/strict'

/** Kafka's names, at the index of their numbers. */
export const OPERATIONS = `Unknown Any All Read Write Create Delete Alter Describe ClusterAction DescribeConfigs
  AlterConfigs IdempotentWrite CreateTokens DescribeTokens TwoPhaseCommit`.split(/\s+/)
const TYPES = ['Unknown', 'Any', 'Topic', 'Group', 'Cluster', 'TransactionalId', 'DelegationToken', 'User']
export const PATTERN = { unknown: 0, any: 1, match: 2, literal: 3, prefixed: 4 }
export const PERMISSION = { unknown: 0, any: 1, deny: 2, allow: 3 }
export const NOTHING = 'nothing'

/** The filter that matches all ACLs. */
export const ANY_ACL = {
  resourceType: TYPES.indexOf('Any'),
  resourceName: null,
  patternType: PATTERN.any,
  principal: null,
  host: null,
  operation: OPERATIONS.indexOf('Any'),
  permissionType: PERMISSION.any,
}

const ACL = /^(Deny )?(\w+) (\w+)(?: (?!for |from )([^\s…]+)(…)?)?(?: for (\S+))?(?: from (\S+))?$/

/** @param {string} text */
export function acl(text) {
  const [, deny, operation, type, name = 'kafka-cluster', prefix, principal = 'User:ann', host = '*'] = ACL.exec(text)
  assert.ok(OPERATIONS.includes(operation) && TYPES.includes(type), text)
  return {
    resourceType: TYPES.indexOf(type),
    resourceName: name,
    patternType: prefix ? PATTERN.prefixed : PATTERN.literal,
    principal,
    host,
    operation: OPERATIONS.indexOf(operation),
    permissionType: deny ? PERMISSION.deny : PERMISSION.allow,
  }
}

/** @param {string} rights */
export const acls = (rights) => (rights === NOTHING ? [] : rights.split(' + ').map(acl))

/**
 * Each operation alone on one resource.
 * @param {string} operations separated by spaces
 * @param {string} resource
 */
export const eachOn = (operations, resource) => operations.split(' ').map((operation) => `${operation} ${resource}`)
