// Requests about the cluster, and those that brokers send each other. Each is harmless if it is allowed.
import { ANY_ACL, NOTHING, acl, eachOn } from '../rights.mjs'
import { EXISTING, TIMEOUT } from './fixture.mjs'

/** @import { Stage } from '../stage.mjs' */

const RESOURCE_TYPES = { broker: 4, 'broker logger': 8, 'client metrics': 16 }
const PARTITIONS = EXISTING.map((topic) => ({ topic, partitions: [0] }))

/** @param {Stage} stage */
async function descriptions(stage) {
  await stage.ask('ApiVersions 3', { clientSoftwareName: 'test', clientSoftwareVersion: '1' })
  await stage.ask('SaslHandshake 1 after the login', { mechanism: 'PLAIN' })
  await stage.ask('SaslAuthenticate 2 after the login', {})
  const operations = { includeClusterAuthorizedOperations: true }
  for (const version of [8, 10]) await stage.ask(`Metadata ${version} of no topics`, operations)
  for (const version of [0, 2]) await stage.ask(`DescribeCluster ${version}`, operations)
  for (const version of [1, 4]) await stage.ask(`DescribeLogDirs ${version}`, { topics: PARTITIONS })
  const quorum = { topics: [{ topicName: '__cluster_metadata', partitions: [{}] }] }
  for (const version of [0, 2]) await stage.ask(`DescribeQuorum ${version}`, quorum, { omit: ['highWatermark'] })
  await stage.ask('ListPartitionReassignments 0', {})
  await stage.ask('ListConfigResources 0', {})
  await stage.ask('ListConfigResources 1 of brokers', { resourceTypes: [RESOURCE_TYPES.broker] })
  await stage.ask('DescribeClientQuotas 1', { components: [{ entityType: 'user', matched: 'nobody' }] })
  await stage.ask('DescribeUserScramCredentials 0', { users: [{ name: 'nobody' }] })
  await stage.ask('DescribeUserScramCredentials 0 of all', { users: [] }, { omit: ['results'] })
  for (const version of [1, 3]) await stage.ask(`DescribeAcls ${version}`, { ...ANY_ACL, principal: 'User:nobody' })
}

/** @param {Stage} stage */
async function configs(stage) {
  for (const resourceName of ['1', '']) {
    const broker = { resourceType: RESOURCE_TYPES.broker, resourceName }
    const of = resourceName ? 'of a broker' : "of the brokers' defaults"
    await stage.ask(`DescribeConfigs 4 ${of}`, { resources: [{ ...broker, configurationKeys: ['num.partitions'] }] })
    const resources = [{ ...broker, configs: [{ name: 'log.retention.ms', value: '86400000' }] }]
    for (const what of ['AlterConfigs 2', 'IncrementalAlterConfigs 1'])
      await stage.ask(`${what} ${of}`, { resources, validateOnly: true })
  }
}

/** @param {Stage} stage */
async function changes(stage) {
  const creations = [acl('Read Topic none for User:nobody'), acl('Write Topic none for User:nobody')]
  for (const version of [1, 3]) {
    await stage.ask(`CreateAcls ${version}`, { creations })
    await stage.ask(`DeleteAcls ${version}`, { filters: creations })
  }
  for (const version of [0, 2]) await stage.ask(`ElectLeaders ${version}`, { topicPartitions: PARTITIONS })
  await stage.ask('ElectLeaders 2 of all', { topicPartitions: null })
  const cancelled = EXISTING.map((name) => ({ name, partitions: [{}] }))
  await stage.ask('AlterPartitionReassignments 1', { topics: cancelled })
  await stage.ask('AlterReplicaLogDirs 2', { dirs: [{ path: '/none', topics: [{ name: 'own', partitions: [0] }] }] })
  const quota = {
    entity: [{ entityType: 'user', entityName: 'nobody' }],
    ops: [{ key: 'producer_byte_rate', value: 1 }],
  }
  await stage.ask('AlterClientQuotas 1', { entries: [quota], validateOnly: true })
  await stage.ask('AlterUserScramCredentials 0', { deletions: [{ name: 'nobody', mechanism: 1 }] })
  const featureUpdates = [{ feature: 'group.version', maxVersionLevel: 1 }]
  for (const version of [1, 2]) await stage.ask(`UpdateFeatures ${version}`, { featureUpdates, validateOnly: true })
  await stage.ask('UnregisterBroker 0', { brokerId: 99 })
  const voter = { clusterId: 'another', voterId: 99 }
  await stage.ask('AddRaftVoter 0', { ...voter, ...TIMEOUT })
  await stage.ask('RemoveRaftVoter 0', voter)
}

/** @param {Stage} stage */
async function amongBrokers(stage) {
  const marked = [{ name: 'own-missing', partitionIndexes: [0] }]
  await stage.ask('WriteTxnMarkers 1', { markers: [{ producerId: 999_999, topics: marked }] })
  const verified = { transactionalId: 'own-missing', verifyOnly: true, topics: [{ name: 'own', partitions: [0] }] }
  await stage.ask('AddPartitionsToTxn 4', { transactions: [verified] })

  const key = `own:${Buffer.from(stage.idOf('own'), 'hex').toString('base64url')}:0`
  await stage.ask('FindCoordinator 6 of a share key', { keyType: 2, coordinatorKeys: [key] }, { omit: ['key'] })
  const state = { groupId: 'own-state', topics: [{ topicId: stage.idOf('own'), partitions: [{}] }] }
  for (const api of ['Initialize', 'Read', 'Write']) await stage.ask(`${api}ShareGroupState 0`, state)
  await stage.ask('ReadShareGroupStateSummary 0', state)
  await stage.ask('DeleteShareGroupState 0', state)
}

/** @param {Stage} stage */
export async function cluster(stage) {
  const others = 'All Topic * + All Group * + All TransactionalId *'
  const operations = 'Describe Alter DescribeConfigs AlterConfigs ClusterAction Create IdempotentWrite All'
  await stage.withEach([NOTHING, others, ...eachOn(operations, 'Cluster')], async () => {
    await descriptions(stage)
    await configs(stage)
    await changes(stage)
    await amongBrokers(stage)
  })

  await stage.withEach([NOTHING, others], async () => {
    for (const [kind, resourceType] of Object.entries({ ...RESOURCE_TYPES, 'no known kind': 64 })) {
      const resources = [{ resourceType, resourceName: '1' }]
      for (const what of ['DescribeConfigs 4', 'AlterConfigs 2', 'IncrementalAlterConfigs 1'])
        await stage.ask(`${what} of a resource of ${kind}`, { resources })
    }
  })
}
