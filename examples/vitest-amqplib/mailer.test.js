import amqplib from 'amqplib'
import { createCluster } from 'tabmq'
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { startMailer } from './mailer.js'

let cluster
let url

beforeAll(async () => {
  cluster = await createCluster({ brokers: 1 })
  // A URL like that of any RabbitMQ: the service does not know that this is a test.
  url = (await cluster.listen({ amqpPort: 0 })).amqpUrl
}, 30_000)
beforeEach(() => cluster.reset())
afterAll(() => cluster.close())

test('a mail that fails three times becomes a dead letter, and the next one is sent', async () => {
  const send = vi.fn(async ({ to }) => {
    if (to === 'nobody') throw new Error('no such mailbox')
  })
  const mailer = await startMailer(url, send)
  const connection = await amqplib.connect(url)
  const channel = await connection.createConfirmChannel()
  for (const to of ['nobody', 'ann']) channel.sendToQueue('mails', Buffer.from(JSON.stringify({ to })))
  await channel.waitForConfirms()
  await cluster.drained()

  const dead = await channel.get('undeliverable')
  expect(JSON.parse(dead.content.toString())).toEqual({ to: 'nobody' })
  expect(dead.properties.headers['x-death']).toMatchObject([{ queue: 'mails', reason: 'delivery_limit' }])
  expect(send).toHaveBeenCalledTimes(4)
  expect(send).toHaveBeenCalledWith({ to: 'ann' })

  await Promise.all([mailer.stop(), connection.close()])
}, 30_000)
