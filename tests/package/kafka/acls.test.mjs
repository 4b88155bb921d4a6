// The admin's calls for ACLs, and the package's clients as restricted users.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import original from 'kafkajs'
import * as tabmq from '../../../dist/sdk/node.js'
import { ANY_ACL, AUTHORIZER, acl, aclsOf } from '../../support/kafka/acls.mjs'
import { defer, kafkajs, open, sendTo, tabmq as command } from '../../support/node.mjs'

const { AclOperationTypes, ResourcePatternTypes, connectKafka, logLevel, migrate, mirror } = tabmq
const USERS = { root: 'secret', ann: 'secret' }
const loginOf = (username) => ({ mechanism: /** @type {const} */ ('plain'), username, password: USERS[username] })

async function secured(t, ...acls) {
  const config = { ...AUTHORIZER, 'super.users': 'User:root' }
  const cluster = await open(t, { brokers: 1, profile: 'test', config, topics: ['orders', 'pay'], acls: acls.map(acl) })
  const brokers = await cluster.listen({ users: USERS })
  const as = async (user) => {
    const kafka = await connectKafka({ brokers, sasl: loginOf(user), logLevel: logLevel.NOTHING })
    defer(t, () => kafka.close())
    return kafka
  }
  return { cluster, brokers, as }
}

test("the calls for ACLs have kafkajs's constants and results, in this process and over TCP", async (t) => {
  for (const name of ['AclResourceTypes', 'AclOperationTypes', 'AclPermissionTypes', 'ResourcePatternTypes'])
    assert.deepEqual(tabmq[name], original[name])

  const { cluster, brokers, as } = await secured(t)
  const theirs = kafkajs(brokers, { sasl: loginOf('root') }).admin()
  await theirs.connect()
  defer(t, () => theirs.disconnect())
  const acls = ['ALLOW ann READ TOPIC a.', 'DENY ann WRITE TOPIC a.', 'ALLOW bob ALL GROUP g'].map(acl)
  const applying = { ...ANY_ACL, resourceName: 'a.b', resourcePatternType: ResourcePatternTypes.MATCH }
  const run = async (admin) => [
    await admin.createAcls({ acl: acls }),
    await admin.describeAcls(applying),
    await admin.deleteAcls({ filters: [{ ...ANY_ACL, principal: 'User:nobody' }, acls[2]] }),
    await admin.createAcls({ acl: [{ ...acls[0], principal: 'ann' }] }).catch(({ name, type }) => [name, type]),
    await admin.deleteAcls({ filters: [ANY_ACL] }),
    await admin.describeAcls(ANY_ACL),
  ]

  const expected = await run(theirs)
  assert.equal(expected[1].resources[0].acls.length, 2)
  assert.deepEqual(expected[3], ['KafkaJSProtocolError', 'INVALID_REQUEST'])
  assert.deepEqual(await run(cluster.kafka().admin()), expected)
  assert.deepEqual(await run((await as('root')).admin()), expected)
})

test('a wrong argument changes no ACL, and names its field', async (t) => {
  const { cluster } = await secured(t, 'ALLOW ann READ TOPIC orders')
  const admin = cluster.kafka().admin()
  const valid = acl('ALLOW bob READ TOPIC orders')
  for (const [call, message] of /** @type {[() => Promise<unknown>, RegExp][]} */ ([
    [() => admin.createAcls({ acl: [] }), /^acl: must not be empty/],
    [() => admin.createAcls({ acl: [valid, { ...valid, host: undefined }] }), /^host: must be a text/],
    [() => admin.createAcls({ acl: [{ ...valid, operation: AclOperationTypes.ANY }] }), /^operation: .*for filters/],
    [
      () => admin.createAcls({ acl: [{ ...valid, operation: /** @type {never} */ ('3') }] }),
      /number such as AclOperationTypes.READ, not '3'$/,
    ],
    [() => admin.createAcls({ acl: [{ ...valid, resourcePatternType: 2 }] }), /ANY and MATCH are only for filters$/],
    [() => admin.createAcls({ acl: [{ ...valid, resourceName: 'é'.repeat(20_000) }] }), /^resourceName: .*32767 bytes/],
    [() => admin.describeAcls({ ...ANY_ACL, resourceType: 0 }), /^resourceType: must be one of AclResourceTypes/],
    [() => admin.deleteAcls({ filters: [Object.assign({ user: 'User:bob' }, ANY_ACL)] }), /^user: is not an option/],
    [() => admin.deleteAcls({ filters: [{ ...ANY_ACL, principal: null }] }), /^principal: must be a text/],
  ]))
    await assert.rejects(call, { name: 'TabmqOptionError', message })
  await assert.rejects(admin.createAcls({ acl: [{ ...valid, principal: 'bob' }] }), /ACL of 'bob' on 'orders'/)
  assert.deepEqual(await aclsOf(cluster), ['ALLOW ann READ TOPIC orders'])
})

test('a list that no request can hold is created and deleted', async (t) => {
  const { cluster } = await secured(t)
  const admin = cluster.kafka().admin()
  const acls = Array.from({ length: 3000 }, (_, n) => acl(`ALLOW ann READ TOPIC ${String(n).padStart(200, 't')}`))
  await admin.createAcls({ acl: acls })
  assert.equal((await aclsOf(cluster)).length, 3000)
  const { filterResponses } = await admin.deleteAcls({ filters: acls })
  assert.deepEqual(
    filterResponses.map(({ matchingAcls }) => matchingAcls.map(({ resourceName }) => resourceName)),
    acls.map(({ resourceName }) => [resourceName]),
  )
})

test('without an authorizer, the calls say so', async (t) => {
  const admin = (await open(t, { brokers: 1, config: {} })).kafka().admin()
  const disabled = { name: 'KafkaJSProtocolError', type: 'SECURITY_DISABLED' }
  await assert.rejects(admin.createAcls({ acl: [acl('ALLOW ann READ TOPIC orders')] }), disabled)
  await assert.rejects(admin.describeAcls(ANY_ACL), disabled)
  await assert.rejects(admin.deleteAcls({ filters: [ANY_ACL] }), disabled)
})

test('a restricted user gets what is allowed, and an error that names what is not', async (t) => {
  const { cluster, as } = await secured(t, 'ALLOW ann ALL TOPIC orders', 'ALLOW ann READ GROUP ann.')
  const ann = await as('ann')
  const first = async (consumer, topic) => {
    defer(t, () => consumer.disconnect())
    await consumer.subscribe({ topic, fromBeginning: true })
    for await (const { message } of consumer) return message.value.text()
  }
  await sendTo(ann.producer(), 'orders', 'one')
  assert.equal(await first(ann.consumer({ groupId: 'ann.a' }), 'orders'), 'one')
  assert.deepEqual(await ann.admin().listTopics(), ['orders'])

  const topic = /TOPIC_AUTHORIZATION_FAILED.*pay/
  const group = /GROUP_AUTHORIZATION_FAILED.*other/
  await assert.rejects(sendTo(ann.producer(), 'pay', 'x'), topic)
  await assert.rejects(ann.producer({ transactionalId: 'till' }).transaction(), /TRANSACTIONAL_ID_AUTHORIZATION_FAILED/)
  for (const groupProtocol of /** @type {const} */ (['classic', 'consumer'])) {
    await assert.rejects(first(ann.consumer({ groupId: `ann.${groupProtocol}`, groupProtocol }), 'pay'), topic)
    await assert.rejects(first(ann.consumer({ groupId: 'other', groupProtocol }), 'orders'), group)
  }
  await assert.rejects(first(ann.shareConsumer({ groupId: 'other' }), 'orders'), group)
  await assert.rejects(ann.exportTopic('pay'), topic)
  await assert.rejects(ann.admin().describeAcls(ANY_ACL), /CLUSTER_AUTHORIZATION_FAILED/)
  await assert.rejects(ann.admin().deleteAcls({ filters: [ANY_ACL] }), /CLUSTER_AUTHORIZATION_FAILED/)
  assert.equal((await aclsOf(cluster)).length, 2)
})

test('mirror and migrate name the rights that they lack, and work once they have them', async (t) => {
  const { cluster, as } = await secured(t)
  const other = await open(t, { brokers: 1, config: {}, topics: ['news'] })
  await sendTo(other.kafka().producer(), 'news', 'one')
  const ann = await as('ann')
  await assert.rejects(mirror({ from: ann, to: other, topics: ['pay'] }), /TOPIC_AUTHORIZATION_FAILED/)
  await assert.rejects(mirror({ from: other, to: ann, topics: ['news'] }), /AUTHORIZATION_FAILED/)

  const { canRun, missingPermissions } = await migrate({ from: other, to: ann, dryRun: true })
  assert.equal(canRun, false)
  const constant = (name) => name.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase()
  const granted = missingPermissions.map(({ operation, resourceType, name }) =>
    acl(`ALLOW ann ${constant(operation)} ${constant(resourceType)} ${name}`),
  )
  await cluster.kafka().admin().createAcls({ acl: granted })
  assert.equal((await migrate({ from: other, to: ann })).copied.records, 1)
})

test('the tools do not take a topic or group that they may not see for a missing one', async (t) => {
  const cluster = await open(t, { brokers: 1, config: AUTHORIZER, topics: ['pay'] })
  const [broker] = await cluster.listen()
  const errorOf = async (tool, ...flags) => {
    const { printed, closed } = command(t, tool, '--bootstrap-server', broker, ...flags)
    assert.equal((await closed)[0], 1)
    return printed.err
  }
  assert.match(await errorOf('topics', '--delete', '--topic', 'pay'), /TOPIC_AUTHORIZATION_FAILED.*pay/)
  assert.match(await errorOf('groups', '--describe', '--group', 'g'), /GROUP_AUTHORIZATION_FAILED.*'g'/)
})

test('a table needs only Read and Write, and causes no refusal', async (t) => {
  const { cluster, as } = await secured(t, 'ALLOW ann READ TOPIC orders', 'ALLOW ann WRITE TOPIC orders')
  const refused = []
  const marked = Promise.withResolvers()
  cluster.on('event', (event) => {
    if (event.type === 'accessDenied' && refused.push(event.operation) && event.operation === 'Delete')
      marked.resolve(0)
  })
  const kafka = await as('ann')
  const table = kafka.table({ topic: 'orders', decode: 'json' })
  await table.put('a', 1)
  await table.update('a', (count) => Number(count) + 1)
  await table.close()

  // Events keep their order, so any earlier refusal has arrived with this one.
  await assert.rejects(kafka.admin().deleteTopics({ topics: ['orders'] }), { type: 'TOPIC_AUTHORIZATION_FAILED' })
  await marked.promise
  assert.deepEqual([table.get('a'), refused], [2, ['Delete']])
})
