// How ACLs combine. The fields of authorized operations show the decision for all operations at once.
import { NOTHING, eachOn } from '../rights.mjs'
import { EXISTING, fetch, produce } from './fixture.mjs'

/** @import { Stage } from '../stage.mjs' */

const HOSTS = `127.0.0.1 127.0.0.2 localhost 127.0.0.* 127.0.0.0/8 127.0.0.1/32 127.0.0.2/31 127.0.0.9/24
  10.0.0.0/8 0.0.0.0/0 ::1 ::/0 ::ffff:127.0.0.1`.split(/\s+/)
const PRINCIPALS = ['User:*', 'User:bob', 'User:Ann', 'user:ann', 'User:an*', 'Group:ann', 'Group:*', '*:*', 'User:']
const NAMES = ['own', 'Own', 'ow', 'o…', 'own…', 'owner…', '*', '*…', 'ow*', 'kafka-cluster']
const OPERATIONS = 'Read Write Create Delete Alter Describe DescribeConfigs AlterConfigs ClusterAction All'

const SETS = [
  NOTHING,
  ...NAMES.map((name) => `Write Topic ${name}`),
  ...HOSTS.map((host) => `Write Topic own from ${host}`),
  ...PRINCIPALS.map((principal) => `Write Topic own for ${principal}`),
  ...eachOn(OPERATIONS, 'Topic own').map((denied) => `All Topic * + Deny ${denied}`),
  'Write Group own',
  'Write Topic own + Deny Describe Topic own',
  'Write Topic own + Deny Write Topic own',
  'Write Topic own + Deny Write Topic o…',
  'Write Topic own + Deny Write Topic *',
  'Write Topic own + Deny All Topic own for User:*',
  'Write Topic own + Deny Write Topic own for User:bob',
  'Write Topic own + Deny Write Topic own from 127.0.0.0/8',
  'Write Topic own + Deny Write Topic own from 10.0.0.0/8',
  'Write Topic o… + Deny Write Topic own…',
  'Write Topic o… + Deny Write Topic o',
  'Write Topic own… + Deny Write Topic o…',
  'Write Topic own… + Deny Write Topic own…',
  'Write Topic * + Deny Write Topic o…',
  'Write Topic * + Deny Write Topic *',
  'Write Topic o… + Read Topic ow… + Alter Topic own + Delete Topic otherwise…',
  'Write Topic own + Deny IdempotentWrite Cluster',
  'IdempotentWrite Cluster + Deny All Topic *',
]

/**
 * @param {Stage} stage
 * @param {'ann' | 'root' | 'anonymous'} user
 */
async function operationsOf(stage, user) {
  const how = { by: stage[user], omit: ['brokers', 'controllerId', 'partitions', 'topicId', 'endpointType'] }
  const topics = EXISTING.map((name) => ({ name }))
  await stage.ask(`Metadata 12 by ${user}`, { topics, includeTopicAuthorizedOperations: true }, how)
  await stage.ask(`InitProducerId 4 by ${user}`, { transactionalId: null }, how)
}

/**
 * @param {Stage} stage
 * @param {'ann' | 'root' | 'anonymous'} user
 */
async function allOperationsOf(stage, user) {
  await operationsOf(stage, user)
  await stage.ask(`DescribeCluster 0 by ${user}`, { includeClusterAuthorizedOperations: true }, { by: stage[user] })
}

/** @param {Stage} stage */
export async function decisions(stage) {
  await stage.withEach(SETS, () => operationsOf(stage, 'ann'))

  const everyone = [NOTHING, 'Read Topic own', 'Read Topic own for User:ANONYMOUS', 'Read Topic own for User:*']
  everyone.push('Deny All Topic * for User:* + Deny All Cluster for User:root')
  await stage.withEach(everyone, async () => {
    await allOperationsOf(stage, 'root')
    await allOperationsOf(stage, 'anonymous')
    await stage.ask('Fetch 12 by anonymous', fetch(stage, ['own']), { by: stage.anonymous, omit: ['highWatermark'] })
  })
}

/**
 * For a cluster with allow.everyone.if.no.acl.found=true.
 * @param {Stage} stage
 */
export async function openByDefault(stage) {
  const sets = [
    NOTHING,
    'Read Topic own',
    ...['own', 'ow…', 'owner…', '*'].map((name) => `Read Topic ${name} for User:bob`),
    'Deny Read Topic own for User:bob',
    'Deny Write Topic own',
    'Read Topic own from 10.0.0.1',
    'Read Group own for User:bob',
    ...['own', '*'].map((name) => `Describe Cluster for User:bob + Read Topic ${name} for User:bob`),
    ...['own', 'o…', '*'].map((name) => `Describe Cluster for User:bob + Deny Write Topic ${name}`),
  ]
  await stage.withEach(sets, async () => {
    await allOperationsOf(stage, 'ann')
    await allOperationsOf(stage, 'anonymous')
    await stage.ask('Produce 9', produce(stage, EXISTING), { omit: ['baseOffset'] })
    await stage.ask('DescribeGroups 5', { groups: EXISTING, includeAuthorizedOperations: true })
  })
}
