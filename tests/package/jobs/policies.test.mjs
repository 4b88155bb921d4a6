// RabbitMQ's policies skip the queues of jobs.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { RejectError } from '../../../dist/sdk/node.js'
import { open, until } from '../../support/node.mjs'
import { ONE_BROKER, channelOf, counts, publish } from '../../support/queues/amqp.mjs'

const HOUR_MS = 3_600_000
const everywhere = (/** @type {object} */ definition) => ({ policies: [{ name: 'all', pattern: '.*', definition }] })

for (const order of ['before', 'after'])
  test(`a policy that is set ${order} the jobs deletes none, and applies to an ordinary queue with such a name`, async (t) => {
    t.mock.method(console, 'warn', () => {})
    const cluster = await open(t, ONE_BROKER)
    const queues = await openQueues(cluster)
    const definitions = everywhere({ 'message-ttl': HOUR_MS, 'max-length': 1, expires: 5 * HOUR_MS })
    if (order === 'before') await openQueues(cluster, { definitions })
    const jobs = await openJobs(cluster, 'mail')
    for (const data of [1, 2]) await jobs.add(data)
    const worker = jobs.work(() => Promise.reject(new RejectError('no address')))
    await until('both have failed', () => jobs.getSnapshot().failed === 2)
    await worker.close()
    for (const data of [3, 4, 5]) await jobs.add(data)
    await jobs.close()
    if (order === 'after') await openQueues(cluster, { definitions })
    const channel = await channelOf(t, queues)
    await channel.assertQueue('jobs.own')
    await publish(channel, 'jobs.own', ['a', 'b'])
    const kept = { 'failed-jobs.mail': 2, 'jobs.mail': 3 }
    assert.deepEqual(await counts(queues), { ...kept, 'jobs.own': 1 })

    await cluster.advanceTime(6 * HOUR_MS)
    assert.deepEqual(await counts(queues), kept)
    await queues.kill()
    await queues.start()
    await cluster.advanceTime(6 * HOUR_MS)
    assert.deepEqual(await counts(queues), kept)
  })

test('jobs that were stored with the deadline of a policy do not expire', async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const queues = await openQueues(cluster, { definitions: everywhere({ 'message-ttl': HOUR_MS }) })
  // The policy applies until the queues are opened as jobs, so the journal gets the records that 0.8.0 wrote.
  const channel = await channelOf(t, queues)
  const classic = { arguments: { 'x-queue-type': 'classic' } }
  await channel.assertQueue('jobs.mail', {
    ...classic,
    deadLetterExchange: '',
    deadLetterRoutingKey: 'failed-jobs.mail',
  })
  await channel.assertQueue('failed-jobs.mail', classic)
  for (const queue of ['jobs.mail', 'failed-jobs.mail'])
    channel.sendToQueue(queue, Buffer.from('1'), { persistent: true, headers: { JMSXGroupID: queue } })
  await channel.waitForConfirms()
  await (await openJobs(cluster, 'mail')).close()

  await queues.kill()
  await queues.start()
  await cluster.advanceTime(3 * HOUR_MS)

  assert.deepEqual(await counts(queues), { 'failed-jobs.mail': 1, 'jobs.mail': 1 })
})
