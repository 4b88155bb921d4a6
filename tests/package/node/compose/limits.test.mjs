// The limits of a RabbitMQ service, with a real client.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import amqplib from 'amqplib'
import { defer, tabmq, until } from '../../../support/node.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'
import { withServices } from './tools.mjs'

const rabbit = (args) => ({
  image: 'rabbitmq',
  ports: ['5672'],
  environment: { RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: `-rabbit ${args}` },
})

test('max_message_size and consumer_timeout take effect', async (t) => {
  const services = { mq: rabbit('max_message_size 1000 consumer_timeout 50') }
  const { printed } = tabmq(t, '--config-file', folderWith(t, { 'compose.yml': { services } }))
  await until('the command is ready', () => /^ready$/m.test(printed.out))
  const connection = await amqplib.connect(/amqp:\S+/.exec(printed.out)[0])
  defer(t, () => connection.close())
  const sender = await connection.createChannel()
  const receiver = await connection.createChannel()
  const errors = Promise.all([once(sender, 'error'), once(receiver, 'error')])
  await sender.assertQueue('jobs')
  await receiver.consume('jobs', () => {})
  for (const size of [1000, 1001]) sender.sendToQueue('jobs', Buffer.alloc(size))
  assert.match(String(await errors), /size 1001 is larger than configured max size 1000.*Timeout value used: 50 ms/)
})

test("a limit that can't be applied is named", (t) => {
  const { warnings } = withServices(t, { mq: rabbit('max_message_size 134217729 consumer_timeout soon') })
  assert.match(warnings.join('\n'), /^ignored max_message_size of mq.*\nignored consumer_timeout of mq.*$/)
})
