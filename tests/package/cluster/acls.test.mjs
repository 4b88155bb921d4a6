// A cluster's ACLs through its start, resets, restarts, snapshots and migrations.
import assert from 'node:assert/strict'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate'
import { connectKafka, joinCluster, logLevel, migrate, salvage } from '../../../dist/sdk/node.js'
import { AUTHORIZER, acl, aclsOf } from '../../support/kafka/acls.mjs'
import { scratch } from '../../support/storage/folders.mjs'
import { defer, freePorts, open, sendTo, tabmq, until } from '../../support/node.mjs'

const START = 'ALLOW ann READ TOPIC orders'
const LATER = 'DENY ANONYMOUS ALL TOPIC pay'
const OPEN_BY_DEFAULT = { ...AUTHORIZER, 'allow.everyone.if.no.acl.found': true }
/** Fields that have the right type, but that brokers refuse. */
const REFUSED_BY_BROKERS = [
  { principal: 'ann' },
  { host: '' },
  { host: '10.0.0.0/33' },
  { resourceName: '' },
  acl('ALLOW ann ALTER CLUSTER mine'),
]

const start = (t, options = {}) => open(t, { brokers: 1, config: AUTHORIZER, ...options })
const adminOf = (cluster) => cluster.kafka().admin()
const add = (cluster, ...texts) => adminOf(cluster).createAcls({ acl: texts.map(acl) })

/** A client over TCP, without a login. */
async function anonymous(t, cluster, clientId = 'app') {
  const kafka = await connectKafka({ brokers: await cluster.listen(), clientId, logLevel: logLevel.NOTHING })
  defer(t, () => kafka.close())
  return kafka
}

/** A snapshot with the topic `pay`, which `LATER` protects. */
async function protectedSnapshot(t) {
  const source = await start(t, { topics: ['pay'], acls: [acl(LATER)] })
  await sendTo(source.kafka().producer(), 'pay', 'salary')
  return source.snapshot()
}

test('the option acls is refused without an authorizer, or with a wrong entry', async (t) => {
  const refuses = (options, message) => assert.rejects(start(t, options), { name: 'TabmqOptionError', message })
  await refuses({ config: {}, acls: [acl(START)] }, /^acls: .*without an authorizer.*authorizer\.class\.name/)
  await refuses({ acls: START }, /^acls: must be a list/)
  await refuses({ acls: [acl(START), { ...acl(START), host: 1 }] }, /^acls: entry 1: host: must be a text/)
})

test('an undefined authorizer is refused, and super users that match nobody get a warning', async (t) => {
  await assert.rejects(start(t, { config: { 'authorizer.class.name': undefined } }), /Invalid value undefined/)
  const warn = t.mock.method(console, 'warn', () => {})
  const config = {
    'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
    'super.users': 'User:a,User:b;c;User:d;User:CN=e,O=f g;User:*;User:h # admins',
  }
  await start(t, { config })
  const named = warn.mock.calls.flatMap(({ arguments: [text] }) => /"(.*)" in super.users/.exec(text)?.[1] ?? [])
  assert.deepEqual(named, ['User:a,User:b', 'c', 'User:*', 'User:h # admins'])
})

test('an ACL whose principal matches nobody is stored, with a warning', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const denial = (principal) => ({ ...acl(LATER), principal })
  const idle = ['user:bob', 'User: bob', 'User:bob ', 'User:ann,bob', 'User:app-*', 'User:CN=a, O=b', 'User:"bob"']
  const cluster = await start(t, { acls: [denial(idle[0])] })
  for (const principal of [...idle.slice(1), 'User:*', 'User:CN=a,O=b\\, c=d', 'User:Jo Smith'])
    await adminOf(cluster).createAcls({ acl: [denial(principal)] })
  const named = warn.mock.calls.map(({ arguments: [text] }) => JSON.parse(/(".*") in an ACL matches no/.exec(text)[1]))
  assert.deepEqual([named, (await aclsOf(cluster)).length], [idle, 10])
})

test('a start that refuses one of its ACLs stores none', async (t) => {
  const dataDir = scratch(t)
  const refuses = (acls, message) => assert.rejects(start(t, { dataDir, acls }), { name: 'TabmqOptionError', message })
  for (const wrong of REFUSED_BY_BROKERS) await refuses([acl(START), { ...acl(START), ...wrong }], /^acls: entry 1: /)
  assert.ok(!readdirSync(dataDir).includes('broker-1'))

  const large = Array.from({ length: 400 }, (_, at) => acl(`ALLOW ann READ TOPIC ${String(at).padEnd(32_000, 'x')}`))
  await refuses(large, /^acls: the cluster would have \d+ bytes of ACLs/)
  assert.deepEqual(await aclsOf(await start(t, { dataDir })), [])
})

test('a start creates only the missing ACLs, and does not blame the option for a timeout', async (t) => {
  const dataDir = scratch(t)
  const first = await start(t, { dataDir, acls: [acl(START)] })
  const timeout = Object.assign(new Error('no controller'), { type: 'REQUEST_TIMED_OUT' })
  t.mock.method(Object.getPrototypeOf(adminOf(first)), 'createAcls', () => Promise.reject(timeout))
  await first.close()

  await (await start(t, { dataDir, acls: [acl(START)] })).close()
  await assert.rejects(start(t, { dataDir, acls: [START, LATER].map(acl) }), (error) => error === timeout)
})

test('a reset returns to the ACLs of the start, also from a joined page, unless it keeps the definitions', async (t) => {
  const cluster = await start(t, { brokers: 3, acls: [acl(START)] })
  assert.deepEqual(await aclsOf(cluster), [START])
  const page = await joinCluster(await cluster.ui())
  defer(t, () => page.close())

  for (const caller of [cluster, page]) {
    await adminOf(cluster).deleteAcls({ filters: [acl(START)] })
    await add(cluster, LATER)
    await caller.reset({ keepDefinitions: true })
    assert.deepEqual(await aclsOf(cluster), [LATER])
    await caller.reset()
    assert.deepEqual(await aclsOf(cluster), [START])
  }
})

test('a data folder keeps its ACLs, and salvage saves them', async (t) => {
  const dataDir = scratch(t)
  const first = await start(t, { dataDir, acls: [acl(START)] })
  await add(first, LATER, 'ALLOW bob ALL TOPIC pay')
  await adminOf(first).deleteAcls({ filters: [acl('ALLOW bob ALL TOPIC pay')] })
  await first.close()

  const { file, complete } = await salvage({ dataDir })
  assert.ok(complete)
  const restored = await start(t)
  await restored.restore(file)
  assert.deepEqual(await aclsOf(restored), [START, LATER])
  assert.deepEqual(await aclsOf(await start(t, { dataDir, config: {} })), [START, LATER])
})

test("a restore adds the snapshot's ACLs before its records, and takes them back if it fails", async (t) => {
  const file = await protectedSnapshot(t)
  const cluster = await start(t, { acls: [acl(START)] })
  const OWN = 'ALLOW bob READ GROUP g'
  await add(cluster, OWN)

  for (const [reset, kept] of /** @type {const} */ ([
    [false, [START, OWN]],
    [true, [START]],
  ])) {
    const aborting = new AbortController()
    const onProgress = ({ phase }) => phase === 'writing' && aborting.abort()
    await assert.rejects(cluster.restore(file, { reset, onProgress, signal: aborting.signal }), { name: 'AbortError' })
    assert.deepEqual(await aclsOf(cluster), kept)
    assert.equal((await cluster.restore(file, { reset })).acls, 1)
    assert.deepEqual(await aclsOf(cluster), [...kept, LATER])
  }
})

test("a restore that fails between its reset and its first write takes the snapshot's ACLs back", async (t) => {
  const file = await protectedSnapshot(t)
  const cluster = await start(t, { acls: [acl(START)] })
  const prototype = Object.getPrototypeOf(adminOf(cluster))
  const { listTopics } = prototype
  t.mock.method(
    prototype,
    'listTopics',
    /** @this {import('../../../www/sdk/index.js').Admin} */ async function () {
      const { resources } = await this.describeAcls(acl(LATER))
      if (resources.length > 0) throw new Error('no answer')
      return listTopics.call(this)
    },
  )
  await assert.rejects(cluster.restore(file, { reset: true }), { why: 'afterReset', detail: 'no answer' })
  assert.deepEqual(await aclsOf(cluster), [START])
})

test('a topic that is closed before and after is never open during a reset or a restore', async (t) => {
  const file = await protectedSnapshot(t)
  // Each of these ACLs closes the topic to everybody else.
  const BOBS = 'ALLOW bob READ TOPIC pay'
  const cluster = await start(t, { config: OPEN_BY_DEFAULT, topics: ['pay'], acls: [acl('ALLOW ann READ TOPIC pay')] })
  // Brokers let other clients wait during a reset, which would hide a gap.
  const admin = (await anonymous(t, cluster, 'tabmq-reset')).admin()
  const answers = new Set()
  let isRunning = true
  const asking = (async () => {
    while (isRunning) answers.add(await admin.describeTopics({ topics: ['pay'] }).then(String, ({ type }) => type))
  })()

  for (let round = 0; round < 6; round++) {
    await add(cluster, BOBS)
    await adminOf(cluster).deleteAcls({ filters: [acl('ALLOW ann READ TOPIC pay')] })
    await (round % 2 ? cluster.reset() : cluster.restore(file, { reset: true }))
  }
  isRunning = false
  await asking
  assert.deepEqual([...answers], ['TOPIC_AUTHORIZATION_FAILED'])
})

/** Snapshots in which an anonymous client can't read `pay`: with an ACL, with none, and salvaged with none. */
async function protectedSnapshots(t) {
  const dataDir = scratch(t)
  const source = await start(t, { dataDir, topics: ['pay'] })
  await sendTo(source.kafka().producer(), 'pay', 'salary')
  const withoutAcls = await source.snapshot()
  await source.close()
  return [await protectedSnapshot(t), withoutAcls, (await salvage({ dataDir })).file]
}

test('a cluster without an authorizer restores protected data whole, and opens no port until it has one', async (t) => {
  for (const [at, file] of (await protectedSnapshots(t)).entries()) {
    const dataDir = scratch(t)
    const unguarded = await start(t, { dataDir, config: {} })
    const { records, acls, unenforcedAcls } = await unguarded.restore(file, { reset: at === 1 })
    assert.deepEqual([records, acls, unenforcedAcls], [1, undefined, at === 0 ? 1 : undefined])
    await assert.rejects(unguarded.listen({ amqpPort: 0 }), /the ports stay closed, because a restored snapshot/)
    const copy = await unguarded.snapshot()
    assert.equal(JSON.parse(strFromU8(unzipSync(copy)['manifest.json'])).acls.length, unenforcedAcls ?? 0)
    await unguarded.close()

    const next = await start(t, { dataDir, config: {} })
    await assert.rejects((await anonymous(t, next)).exportTopic('pay'), { type: 'TOPIC_AUTHORIZATION_FAILED' })

    const listening = await start(t, { config: {}, topics: ['mine'] })
    await listening.listen()
    const page = await joinCluster(await listening.ui())
    defer(t, () => page.close())
    await assert.rejects(listening.restore(file), { why: 'noAuthorizer' })
    await assert.rejects(page.restore(copy, { reset: true }), { why: 'noAuthorizer' })
    assert.deepEqual(await adminOf(listening).listTopics(), ['mine'])
  }
})

test('a failed restore and a reset leave a cluster without an authorizer as it was', async (t) => {
  const file = await protectedSnapshot(t)
  const aborting = new AbortController()
  const onProgress = ({ phase }) => phase === 'writing' && aborting.abort()
  for (const change of [
    (cluster) => assert.rejects(cluster.restore(file, { onProgress, signal: aborting.signal }), { name: 'AbortError' }),
    (cluster) => cluster.restore(file).then(() => cluster.reset()),
  ]) {
    const dataDir = scratch(t)
    const cluster = await start(t, { dataDir, config: {} })
    await change(cluster)
    await cluster.listen()
    await cluster.close()
    assert.deepEqual((await start(t, { dataDir, config: {} })).settings?.config, {})
  }
})

test('a snapshot with a wrong ACL is refused before the reset', async (t) => {
  const files = unzipSync(await protectedSnapshot(t))
  const cluster = await start(t, { topics: ['mine'] })
  await add(cluster, START)
  for (const wrong of [{ operation: 1 }, ...REFUSED_BY_BROKERS]) {
    const manifest = { ...JSON.parse(strFromU8(files['manifest.json'])), acls: [{ ...acl(LATER), ...wrong }] }
    const file = zipSync({ ...files, 'manifest.json': strToU8(JSON.stringify(manifest)) })
    await assert.rejects(cluster.restore(file, { reset: true }), { why: 'wrong', place: 'acls[0]' })
  }
  assert.deepEqual(await adminOf(cluster).listTopics(), ['mine'])
  assert.deepEqual(await aclsOf(cluster), [START])
})

test('migrate copies no ACL, and says how many its source has', async (t) => {
  const dataDir = scratch(t)
  const config = { ...AUTHORIZER, 'super.users': 'User:ANONYMOUS' }
  const source = await start(t, { dataDir, config, topics: ['pay'], acls: [START, LATER].map(acl) })
  const to = await start(t)
  const warn = t.mock.method(console, 'warn', () => {})
  const warns = async (from, dryRun = true) => {
    const { warnings, leftOut } = await migrate({ from, to, dryRun, queues: false })
    assert.match(warnings.join(), /The source has 2 ACLs, which are not copied/)
    assert.match(leftOut.find(({ kind }) => kind === 'security').text, /ACLs.* don't move/)
  }

  for (const from of [source, await anonymous(t, source), await source.snapshot()]) await warns(from)
  await source.close()
  await warns(dataDir, false)
  assert.deepEqual([await aclsOf(to), warn.mock.callCount()], [[], 0])
})

test('brokers that do not list their ACLs stop no migration, and do not delay the abort of a snapshot', async (t) => {
  const from = await start(t, { topics: ['pay'], acls: [acl(START)] })
  const to = await start(t)
  const prototype = Object.getPrototypeOf(adminOf(from))
  const { describeAcls } = prototype
  const failing = t.mock.method(prototype, 'describeAcls', () => Promise.reject(new Error('no answer')))
  assert.doesNotMatch((await migrate({ from, to, dryRun: true, queues: false })).warnings.join(), /ACL/)
  assert.equal(failing.mock.callCount(), 1)

  const aborting = new AbortController()
  failing.mock.mockImplementation(
    /** @this {object} */ async function (filter) {
      await from.pause(1)
      const described = describeAcls.call(this, filter)
      aborting.abort()
      return described
    },
  )
  await assert.rejects(from.snapshot({ signal: aborting.signal }), { name: 'AbortError' })
  await from.resume(1)
})

test("--load brings a snapshot's ACLs, and the control port saves and resets them", async (t) => {
  const path = join(scratch(t), 'backup.zip')
  writeFileSync(path, await protectedSnapshot(t))
  const configs = Object.entries({ ...AUTHORIZER, 'super.users': 'User:root' }).flatMap((one) => [
    '--config',
    one.join('='),
  ])
  const port = await freePorts(2)
  const ports = ['--port', String(port), '--control-port', String(port + 1)]
  const { printed } = tabmq(t, ...ports, '--user', 'root:pw', '--load', path, ...configs)
  const control = `http://127.0.0.1:${port + 1}`
  await until('the command is ready', () => printed.out.includes(`:${port + 1}`))
  const brokers = [`127.0.0.1:${port}`]
  const root = await connectKafka({ brokers, sasl: { mechanism: 'plain', username: 'root', password: 'pw' } })
  defer(t, () => root.close())
  const cluster = { kafka: () => root }
  const call = async (method, route, body) => {
    const response = await fetch(control + route, {
      method,
      body,
      headers: { authorization: `Basic ${btoa('root:pw')}` },
    })
    assert.equal(response.status, 200)
    return response.arrayBuffer()
  }
  assert.deepEqual(await aclsOf(cluster), [LATER])

  await add(cluster, START)
  const saved = await call('GET', '/snapshot')
  await call('POST', '/reset')
  assert.deepEqual(await aclsOf(cluster), [LATER])
  await call('POST', '/restore?reset=true', saved)
  assert.deepEqual(await aclsOf(cluster), [START, LATER])
})
