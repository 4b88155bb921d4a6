// Checks the shape of ACLs and of their filters. Brokers check what the texts say.
import { TabmqOptionError } from './errors.js'
import { withOnly } from './fields.js'

/** @import { AclEntry, AclFilter } from '../index.js' */

/** The most ACLs that tabmq's brokers store. */
export const ACLS_MAX = 100_000
const ANY = 1
/** The filter that matches every ACL. */
export const ALL_ACLS = { resourceType: ANY, resourcePatternType: ANY, operation: ANY, permissionType: ANY }

const FIELDS = /** @type {const} */ ([
  'resourceType',
  'resourceName',
  'resourcePatternType',
  'principal',
  'host',
  'operation',
  'permissionType',
])
/** The other fields of results, which programs pass on whole. */
const RESULT_FIELDS = ['acls', 'errorCode', 'errorMessage']
/** A text of the protocol has its length as a signed 16-bit number. */
const TEXT_BYTES_MAX = 32767

/**
 * For each numeric field, the name of its constants, one of them, and its lowest and highest value in an ACL. Kafka
 * has a few more values than kafkajs has names.
 * @type {Partial<Record<keyof AclEntry, [constants: string, example: string, min: number, max: number]>>}
 */
const NUMBERS = {
  resourceType: ['AclResourceTypes', 'TOPIC', 2, 7],
  resourcePatternType: ['ResourcePatternTypes', 'LITERAL', 3, 4],
  operation: ['AclOperationTypes', 'READ', 2, 15],
  permissionType: ['AclPermissionTypes', 'ALLOW', 2, 3],
}

/**
 * A checked copy of an ACL, with its fields in a fixed order.
 * @param {AclEntry} given
 */
export const aclOf = (given) => /** @type {AclEntry} */ (checked(given, false))

/**
 * A checked copy of a filter. An unknown field is refused, because a misspelt one would match every ACL.
 * @param {AclFilter} given
 */
export const aclFilterOf = (given) => checked(given, true)

/**
 * @param {AclFilter} given
 * @param {boolean} isFilter
 */
function checked(given, isFilter) {
  withOnly(given, [...FIELDS], RESULT_FIELDS)
  for (const name of FIELDS) {
    const want = unmet(given[name], NUMBERS[name], isFilter)
    if (want) throw new TabmqOptionError(name, `must be ${want}`)
  }
  const { resourceType, resourceName, resourcePatternType, principal, host, operation, permissionType } = given
  return { resourceType, resourceName, resourcePatternType, principal, host, operation, permissionType }
}

/**
 * What a field must be, unless it is valid.
 * @param {unknown} value
 * @param {(typeof NUMBERS)[keyof AclEntry]} range
 * @param {boolean} isFilter
 */
function unmet(value, range, isFilter) {
  if (range) {
    const [constants, example, min, max] = range
    if (Number.isInteger(value) && Number(value) >= (isFilter ? ANY : min) && Number(value) <= max) return undefined
    if (typeof value !== 'number')
      return `a number such as ${constants}.${example}, not ${typeof value === 'string' ? `'${value}'` : String(value)}`
    const forFilters = constants === 'ResourcePatternTypes' ? 'ANY and MATCH are' : 'ANY is'
    return `one of ${constants} other than UNKNOWN, not ${value}${isFilter ? '' : `. ${forFilters} only for filters`}`
  }
  if (typeof value !== 'string') return isFilter && value === undefined ? undefined : 'a text'
  const isLong = value.length * 3 > TEXT_BYTES_MAX && new TextEncoder().encode(value).length > TEXT_BYTES_MAX
  return isLong ? `at most ${TEXT_BYTES_MAX} bytes of UTF-8` : undefined
}
