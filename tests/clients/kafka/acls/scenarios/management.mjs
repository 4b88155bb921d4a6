// CreateAcls, DescribeAcls and DeleteAcls, with filters and invalid input.
import { ANY_ACL, NOTHING, PATTERN, PERMISSION, acl, acls } from '../rights.mjs'

/** @import { Stage } from '../stage.mjs' */

const STORED = [
  'Read Topic own',
  'Write Topic own from 10.0.0.1',
  'Deny Read Topic own for User:bob',
  'Read Topic own…',
  'All Topic o… for User:*',
  'Read Topic owner…',
  'Describe Topic * from 10.0.0.0/8',
  'Read Group own',
  'Alter Cluster for User:bob',
  'Write TransactionalId own…',
].join(' + ')

const READ = acl('Read Topic own')

const FILTERS = {
  everything: {},
  topics: { resourceType: READ.resourceType },
  'a name': { resourceName: 'own' },
  'an empty name': { resourceName: '' },
  'a literal name': { resourceName: 'own', patternType: PATTERN.literal },
  'a prefix': { resourceName: 'own', patternType: PATTERN.prefixed },
  'all prefixes': { patternType: PATTERN.prefixed },
  'what applies to a topic': { resourceType: READ.resourceType, resourceName: 'own', patternType: PATTERN.match },
  'what applies to a star': { resourceName: '*', patternType: PATTERN.match },
  'what applies to any name': { patternType: PATTERN.match },
  'a star': { resourceName: '*' },
  'a principal': { principal: 'User:bob' },
  'the principal User:*': { principal: 'User:*' },
  'an empty principal': { principal: '' },
  'a host': { host: '10.0.0.1' },
  'the host *': { host: '*' },
  'a range': { host: '10.0.0.0/8' },
  'an operation': { operation: READ.operation },
  'the operation All': { operation: acl('All Cluster').operation },
  denials: { permissionType: PERMISSION.deny },
}

/** @type {Record<string, object>} */
const UNKNOWN = {}
for (const field of ['resourceType', 'patternType', 'operation', 'permissionType'])
  for (const value of [0, 99]) UNKNOWN[`${field} ${value}`] = { [field]: value }

const HOSTS = `10.0.0.0/33 10.0.0.0/-1 10.0.0.0/ /8 10.0.0/8 10.0.0.256/8 name/8 10.0.0.0/8/8 10.0.0.0/08 010.0.0.0/8
  10.0.0.1/8 ::1/128 ::/129 2001:db8::/32 [::1]/128 ::ffff:10.0.0.0/104 example.com`.split(/\s+/)

const CREATIONS = {
  'a repeated ACL': {},
  'an empty name': { resourceName: '' },
  'an invalid topic name': { resourceName: 'no topic!' },
  'an empty host': { host: '' },
  ...Object.fromEntries(HOSTS.map((host) => [`the host ${host}`, { host }])),
  ...Object.fromEntries(
    ['ann', '', ':', 'User:a:b'].map((principal) => [`the principal "${principal}"`, { principal }]),
  ),
  'another cluster': acl('Alter Cluster another'),
  'any cluster': acl('Alter Cluster *'),
  'a prefix of the cluster': acl('Alter Cluster kafka…'),
  "the cluster's name as a prefix": acl('Alter Cluster kafka-cluster…'),
  'an operation that topics lack': acl('ClusterAction Topic own'),
  'a delegation token': acl('Describe DelegationToken token'),
  'a user': acl('CreateTokens User User:bob'),
  'two-phase commit': acl('TwoPhaseCommit TransactionalId own'),
  'the type Any': acl('Read Any own'),
  'the operation Any': acl('Any Topic own'),
  'the pattern Any': { patternType: PATTERN.any },
  'the pattern Match': { patternType: PATTERN.match },
  'the permission Any': { permissionType: PERMISSION.any },
  ...UNKNOWN,
}

/** @param {Stage} stage */
export async function management(stage) {
  const admin = { by: stage.admin }

  await stage.grant(NOTHING)
  for (const [what, change] of Object.entries(CREATIONS)) {
    await stage.ask(`CreateAcls 3 with ${what}`, { creations: [READ, { ...READ, ...change }] }, admin)
    await stage.ask(`DeleteAcls 3 of all, after ${what}`, { filters: [ANY_ACL] }, admin)
  }
  await stage.ask('CreateAcls 3 of nothing', {}, admin)
  await stage.ask('DeleteAcls 3 without filters', {}, admin)
  await stage.ask('CreateAcls 3 of an invalid ACL by ann', { creations: [{ ...READ, resourceName: '' }] })

  await stage.prepare('CreateAcls 1', { creations: acls(STORED) })
  await stage.prepare('CreateAcls 2', { creations: acls(STORED) })
  await stage.hasAcls(acls(STORED))
  await stage.ask('DescribeAcls 1 of everything', ANY_ACL, admin)
  for (const [what, filter] of Object.entries({ ...FILTERS, ...UNKNOWN }))
    await stage.ask(`DescribeAcls 3 of ${what}`, { ...ANY_ACL, ...filter }, admin)
  for (const [what, filter] of Object.entries(UNKNOWN))
    await stage.ask(`DeleteAcls 3 of ${what}`, { filters: [{ ...ANY_ACL, ...filter }] }, admin)

  const overlapping = [
    FILTERS['a principal'],
    FILTERS.denials,
    FILTERS['an empty name'],
    FILTERS['what applies to a topic'],
  ]
  await stage.ask(
    'DeleteAcls 1 of filters that overlap',
    { filters: overlapping.map((one) => ({ ...ANY_ACL, ...one })) },
    admin,
  )
  await stage.ask('DeleteAcls 2 of the rest', { filters: [ANY_ACL] }, admin)

  await stage.grant('Describe Topic own-again')
  await stage.createTopics('own-again')
  await stage.prepare('DeleteTopics 5', { topicNames: ['own-again'], timeoutMs: 30_000 })
  await stage.caughtUp()
  await stage.ask('DescribeAcls 3 after the deletion of a topic', ANY_ACL, admin)
}
