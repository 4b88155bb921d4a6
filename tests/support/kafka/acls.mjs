// For tests of a cluster with an authorizer.
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  ResourcePatternTypes,
} from '../../../dist/sdk/node.js'

export const AUTHORIZER = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
export const ANY_ACL = {
  resourceType: AclResourceTypes.ANY,
  resourcePatternType: ResourcePatternTypes.ANY,
  operation: AclOperationTypes.ANY,
  permissionType: AclPermissionTypes.ANY,
}

/**
 * An ACL from a text such as `ALLOW ann READ TOPIC orders`. A name that ends with a dot is a prefix.
 * @param {string} text
 */
export function acl(text) {
  const [permission, user, operation, type, resourceName] = text.split(' ')
  return {
    resourceType: AclResourceTypes[type],
    resourceName,
    resourcePatternType: resourceName.endsWith('.') ? ResourcePatternTypes.PREFIXED : ResourcePatternTypes.LITERAL,
    principal: `User:${user}`,
    host: '*',
    operation: AclOperationTypes[operation],
    permissionType: AclPermissionTypes[permission],
  }
}

const nameIn = (constants, value) => Object.keys(constants).find((name) => constants[name] === value)

/**
 * A cluster's ACLs as such texts, sorted.
 * @param {Pick<import('../../../dist/sdk/node.js').Cluster, 'kafka'>} cluster
 */
export async function aclsOf(cluster) {
  const admin = cluster.kafka().admin()
  const { resources } = await admin.describeAcls(ANY_ACL).finally(() => admin.disconnect())
  const texts = resources.flatMap(({ resourceType, resourceName, acls }) =>
    acls.map(({ permissionType, principal, operation }) =>
      [
        nameIn(AclPermissionTypes, permissionType),
        principal.slice('User:'.length),
        nameIn(AclOperationTypes, operation),
        nameIn(AclResourceTypes, resourceType),
        resourceName,
      ].join(' '),
    ),
  )
  return texts.sort()
}
