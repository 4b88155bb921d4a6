// Divides lists of ACLs into requests, and converts between such lists and kafkajs's results.
import { ALL_ACLS, TabmqOptionError, listOf } from '../../base/index.js'

/** @import { AclEntry, AclFilter, Admin, DescribeAclResource } from '../../index.js' */

/** A request about ACLs may have 512 KiB with its header, whose client id may have 32 KiB. */
const REQUEST_BYTES_MAX = 450_000
/** Kafka's controller writes at most 10,000 records for a request. */
const REQUEST_ENTRIES_MAX = 5000
/** The bytes of an entry's numbers and lengths. */
const ENTRY_BYTES = 16

/**
 * Checks a list that must not be empty, and divides it into as few requests as brokers accept.
 * @template {AclFilter} Entry
 * @param {Entry[]} given
 * @param {string} option
 * @param {(entry: Entry) => AclFilter} check
 */
export function aclRequests(given, option, check) {
  if (listOf(given, option).length === 0) throw new TabmqOptionError(option, 'must not be empty')
  /** @type {AclFilter[][]} */
  const requests = []
  let room = 0
  for (const entry of given.map((one) => check(one))) {
    const { resourceName = '', principal = '', host = '' } = entry
    const bytes = ENTRY_BYTES + 3 * (resourceName.length + principal.length + host.length)
    if (bytes > room || requests[requests.length - 1].length === REQUEST_ENTRIES_MAX) {
      requests.push([])
      room = REQUEST_BYTES_MAX
    }
    requests[requests.length - 1].push(entry)
    room -= bytes
  }
  return requests
}

/** @param {AclEntry[]} entries */
export function byResource(entries) {
  /** @type {Map<string, DescribeAclResource>} */
  const resources = new Map()
  for (const { resourceType, resourceName, resourcePatternType, ...acl } of entries) {
    const key = `${resourceType} ${resourcePatternType} ${resourceName}`
    if (!resources.get(key)?.acls.push(acl))
      resources.set(key, { resourceType, resourceName, resourcePatternType, acls: [acl] })
  }
  return [...resources.values()]
}

/**
 * All ACLs of a cluster, as `createAcls` takes them.
 * @param {Pick<Admin, 'describeAcls'>} admin
 * @returns {Promise<AclEntry[]>}
 */
export async function listAcls(admin) {
  const { resources } = await admin.describeAcls(ALL_ACLS)
  return resources.flatMap(({ acls, ...resource }) => acls.map((acl) => ({ ...resource, ...acl })))
}
