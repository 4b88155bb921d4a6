// 1,000 ACLs. 600 of them apply to the first topic of the benchmark, and 300 to each of the others.
import kafkajs from 'kafkajs'

const { AclOperationTypes, AclPermissionTypes, AclResourceTypes, ResourcePatternTypes } = kafkajs
const { READ, WRITE } = AclOperationTypes
const { LITERAL, PREFIXED } = ResourcePatternTypes
const DENY = { permissionType: AclPermissionTypes.DENY }
const PREFIXES = ['s', 'shop', 'shop.', 'shop.orders', 'shop.orders.']

export const USER = 'shop'

/**
 * @param {number} count
 * @param {(at: number) => object} differences
 */
const rules = (count, differences) =>
  Array.from({ length: count }, (_, at) => ({
    resourceType: AclResourceTypes.TOPIC,
    resourceName: 'shop.orders.0',
    patternType: LITERAL,
    principal: `User:other-${at}`,
    host: '*',
    operation: at % 2 ? READ : WRITE,
    permissionType: AclPermissionTypes.ALLOW,
    ...differences(at),
  }))

const principal = `User:${USER}`
export const RULES = [
  ...rules(250, (at) => (at % 5 ? {} : DENY)),
  ...rules(50, (at) => ({ principal, host: `10.${at}.0.0/16`, ...DENY })),
  ...rules(248, (at) => ({ resourceName: PREFIXES[at % PREFIXES.length], patternType: PREFIXED })),
  ...rules(50, () => ({ resourceName: '*' })),
  ...rules(200, (at) => ({ principal, resourceName: `team-${at}.events` })),
  ...rules(200, (at) => ({ principal, resourceName: `shop.team-${at}.`, patternType: PREFIXED })),
  ...rules(2, () => ({ principal, resourceName: 'shop.orders.', patternType: PREFIXED })),
]
