// Members of groups whose page, tab or worker ends without LeaveGroup.
import { createCluster } from '/sdk/index.js'
import { reach } from '/pages/tabs/tabs.js'

/** Longer than any test, so a test that needs the end of a session fails. */
export const PATIENT = { sessionTimeout: 25 * 60_000, rebalanceTimeout: 25 * 60_000 }

/**
 * The example of the README: produces a record, reads as a member of a group, and returns the time of the first record.
 */
export async function firstRecord({ profile }) {
  const cluster = await createCluster({
    name: `reload-${profile}`,
    brokers: 3,
    profile,
    config: { 'default.replication.factor': 3 },
  })
  const openedMs = performance.now()
  await cluster
    .kafka()
    .producer()
    .send({ topic: 'orders', messages: [{ key: 'ann', value: 'two apples' }] })
  const consumer = cluster.kafka().consumer({ groupId: 'billing', ...PATIENT })
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  const calledMs = performance.now()
  return new Promise((resolve) => {
    consumer.run({
      eachMessage: async ({ message }) =>
        resolve({
          value: message.value.toString(),
          openedMs: Math.round(openedMs),
          runMs: Math.round(performance.now() - calledMs),
          firstMs: Math.round(performance.now()),
        }),
    })
  })
}

/**
 * A worker with a client of this cluster's joins a group, and is terminated; another member waits for its partitions.
 */
export async function endedWorker() {
  const cluster = await createCluster({ name: 'ended-worker', storage: 'memory' })
  const admin = cluster.kafka().admin()
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 2 }] })
  for (const [groupId, how] of Object.entries({ staying: { leaveGroups: false }, team: undefined })) {
    const { port, end } = cluster.lend()
    const worker = new Worker('/pages/tabs/lent-member.js', { type: 'module' })
    const joined = new Promise((resolve) => {
      worker.onmessage = resolve
    })
    worker.postMessage({ port, options: { groupId, ...PATIENT } }, [port])
    await joined
    worker.terminate()
    end(how)
  }
  const consumer = cluster.kafka().consumer({ groupId: 'team', ...PATIENT })
  let partitions = []
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    partitions = payload.memberAssignment.orders ?? []
  })
  await consumer.subscribe({ topics: ['orders'] })
  await consumer.run({ eachMessage: async () => {} })
  await reach('the member that is left has all partitions', () => partitions.length === 2)
  const staying = (await admin.describeGroups(['staying'])).groups[0].members.length
  await cluster.close()
  return { partitions, staying }
}

/** A static member joins a group in which another one, which is not running, has half of the partitions. */
export async function staticMember({ groupProtocol, isFirst }) {
  const cluster = await createCluster({ name: `static-${groupProtocol}` })
  const kafka = cluster.kafka()
  await kafka.admin().createTopics({ topics: [{ topic: 'orders', numPartitions: 4 }] })
  const assigned = {}
  const join = async (groupInstanceId) => {
    const consumer = kafka.consumer({ groupId: 'tills', groupProtocol, groupInstanceId, ...PATIENT })
    consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
      assigned[groupInstanceId] = payload.memberAssignment.orders
    })
    await consumer.subscribe({ topics: ['orders'] })
    await consumer.run({ eachMessage: async () => {} })
  }
  await join('reloaded')
  if (isFirst) {
    await join('other')
    await reach('each has two partitions', () => assigned.reloaded?.length === 2 && assigned.other?.length === 2)
  }
  return { partitions: assigned.reloaded }
}
