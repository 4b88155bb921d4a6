// What the tools for ACLs have in common: a command names resources and principals, and means each combination.
import { isIP } from 'node:net'
import {
  ACLS_MAX,
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ResourcePatternTypes,
  aclOf,
} from '../../../base/index.js'

/** @typedef {import('../../../index.js').AclEntry} AclEntry */
/**
 * A command's flags by their full names, each with its values. `unread` is set if tabmq can't read some, `mistake` if
 * the tool refuses them, and `slip` if the command runs, but not as its author meant it. Each follows "because".
 * @typedef {{ flags: Map<string, string[]>, unread?: string, mistake?: string, slip?: string }} AclFlags
 */
/**
 * Resources of one kind, and the operations on each.
 * @typedef {{ flag: keyof typeof RESOURCES, operations: string[] }} Grant
 */

const CONFIGS = ['DESCRIBE_CONFIGS', 'ALTER_CONFIGS']
const OPERATIONS = { ...AclOperationTypes, CREATE_TOKENS: 13, DESCRIBE_TOKENS: 14, TWO_PHASE_COMMIT: 15 }
const USER_RESOURCE = 7
/** The kinds of resources by their flags, each with the operations that it has besides ALL. */
export const RESOURCES = {
  topic: { type: AclResourceTypes.TOPIC, has: ['READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', ...CONFIGS] },
  group: { type: AclResourceTypes.GROUP, has: ['READ', 'DELETE', 'DESCRIBE', ...CONFIGS] },
  cluster: {
    type: AclResourceTypes.CLUSTER,
    has: ['CREATE', 'ALTER', 'DESCRIBE', 'CLUSTER_ACTION', 'IDEMPOTENT_WRITE', ...CONFIGS],
  },
  'transactional-id': { type: AclResourceTypes.TRANSACTIONAL_ID, has: ['WRITE', 'DESCRIBE', 'TWO_PHASE_COMMIT'] },
  'delegation-token': { type: AclResourceTypes.DELEGATION_TOKEN, has: ['DESCRIBE'] },
  'user-principal': { type: USER_RESOURCE, has: ['CREATE_TOKENS', 'DESCRIBE_TOKENS'] },
}
export const RESOURCE_FLAGS = /** @type {Grant['flag'][]} */ (Object.keys(RESOURCES))
export const PRINCIPAL_FLAGS = ['allow-principal', 'allow-host', 'deny-principal', 'deny-host']

/**
 * The constant's name for an operation such as DescribeConfigs. Throws if there is none.
 * @param {string} text
 */
export function operationNamed(text) {
  const names = Object.keys(OPERATIONS).filter((name) => name !== 'UNKNOWN' && name !== 'ANY')
  const name = names.find((one) => one.replaceAll('_', '') === text.toUpperCase())
  if (!name) throw new Error(`there is no operation '${text}'`)
  return name
}

/**
 * Throws unless the ACLs are literal or prefixed.
 * @param {AclFlags['flags']} flags
 */
export function patternTypeIn(flags) {
  const name = (flags.get('resource-pattern-type') ?? ['literal']).join().toUpperCase()
  if (name !== 'LITERAL' && name !== 'PREFIXED') throw new Error('its pattern type is neither literal nor prefixed')
  return ResourcePatternTypes[name]
}

/**
 * Throws if there are none, too many, or one that the brokers would refuse.
 * @param {AclFlags['flags']} flags
 * @param {Grant[]} grants
 * @returns {AclEntry[]}
 */
export function aclsOf(flags, grants) {
  const patternType = patternTypeIn(flags)
  const sides = /** @type {const} */ ([
    ['allow', AclPermissionTypes.ALLOW],
    ['deny', AclPermissionTypes.DENY],
  ]).map(([side, permissionType]) => ({
    permissionType,
    principals: flags.get(`${side}-principal`) ?? [],
    hosts: flags.get(`${side}-host`) ?? ['*'],
  }))
  const resources = grants.flatMap(({ flag, operations }) => {
    const isCluster = flag === 'cluster'
    return (isCluster ? ['kafka-cluster'] : (flags.get(flag) ?? [])).map((resourceName) => ({
      operations: [...new Set(operations)],
      resourceType: RESOURCES[flag].type,
      resourceName,
      resourcePatternType: isCluster ? ResourcePatternTypes.LITERAL : patternType,
    }))
  })

  const clients = sides.reduce((sum, { principals, hosts }) => sum + principals.length * hosts.length, 0)
  const count = clients * resources.reduce((sum, { operations }) => sum + operations.length, 0)
  if (count === 0) throw new Error('it lacks a principal, an operation or a resource')
  if (count > ACLS_MAX) throw new Error(`it has more than ${ACLS_MAX} ACLs`)
  if (resources.some(({ resourceName }) => resourceName === '')) throw new Error("a resource's name is empty")
  for (const { principals, hosts } of sides) {
    if (!principals.every((principal) => principal.includes(':'))) throw new Error('a principal is not TYPE:NAME')
    if (!hosts.every(isHost)) throw new Error('a host is empty, or an invalid range')
  }

  return resources.flatMap(({ operations, ...resource }) =>
    sides.flatMap(({ permissionType, principals, hosts }) =>
      principals.flatMap((principal) =>
        hosts.flatMap((host) =>
          operations.map((name) => {
            const operation = OPERATIONS[/** @type {keyof typeof OPERATIONS} */ (name)]
            return aclOf({ ...resource, principal, host, operation, permissionType })
          }),
        ),
      ),
    ),
  )
}

/** @param {string} host */
function isHost(host) {
  if (!host.includes('/')) return host !== ''
  const [, network = '', length] = /^([^%]*)\/(\d{1,3})$/.exec(host) ?? []
  return isIP(network) !== 0 && Number(length) <= (isIP(network) === 4 ? 32 : 128)
}
