// A cluster with an authorizer and ACLs of each kind, in Node or in a page.

export const OPTIONS = {
  brokers: 1,
  config: {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'metadata.log.max.record.bytes.between.snapshots': 1024,
  },
}

// Kafka's codes.
const ANY = 1
const TYPES = { topic: 2, group: 3, cluster: 4, transactionalId: 5 }
const PATTERNS = { literal: 3, prefixed: 4 }
const OPERATIONS = { all: 2, read: 3, write: 4, describe: 8 }
const PERMISSIONS = { deny: 2, allow: 3 }

const acl = (permission, user, operation, type, resourceName, host = '*') => ({
  resourceType: TYPES[type],
  resourceName,
  resourcePatternType: resourceName.endsWith('.') ? PATTERNS.prefixed : PATTERNS.literal,
  principal: `User:${user}`,
  host,
  operation: OPERATIONS[operation],
  permissionType: PERMISSIONS[permission],
})

const inOrder = (acls) => acls.toSorted((a, b) => (a.resourceName < b.resourceName ? -1 : 1))

const DELETED = acl('allow', 'ANONYMOUS', 'write', 'topic', 'private')
export const ACLS = inOrder([
  acl('allow', 'ANONYMOUS', 'write', 'topic', 'shop.'),
  acl('deny', '*', 'write', 'topic', 'shop.prices'),
  acl('allow', '안나', 'read', 'group', '*'),
  acl('allow', 'bob', 'describe', 'cluster', 'kafka-cluster', '192.0.2.7'),
  acl('allow', 'bob', 'all', 'transactionalId', 'till'),
])

export async function fill(cluster) {
  const admin = cluster.kafka().admin()
  const create = (topic) => admin.createTopics({ topics: [{ topic, numPartitions: 10 }] })
  // The topics' records bring the first ACLs into a snapshot of the metadata. The others are only in its log.
  await admin.createAcls({ acl: [DELETED, ...ACLS.slice(0, -1)] })
  for (const topic of ['shop.orders', 'shop.prices', 'private']) await create(topic)
  await admin.createAcls({ acl: ACLS.slice(-1) })
  await admin.deleteAcls({ filters: [DELETED] })
}

export async function read(cluster) {
  const all = { resourceType: ANY, resourcePatternType: ANY, operation: ANY, permissionType: ANY }
  const { resources } = await cluster.kafka().admin().describeAcls(all)
  return inOrder(resources.flatMap(({ acls, ...resource }) => acls.map((one) => ({ ...resource, ...one }))))
}
