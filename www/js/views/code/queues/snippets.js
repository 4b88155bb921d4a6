// The snippets for RabbitMQ's clients. Each runs without changes, even on a new cluster.

/** @type {{ id: string, code: string }[]} */
export const SNIPPETS = [
  {
    id: 'amqpWork',
    code: `// A work queue: two workers share the tasks. With a
// prefetch of 1, the faster one gets more.
import amqp from 'amqplib'

const url = 'amqp://localhost/code'
const connection = await amqp.connect(url)
const channel = await connection.createConfirmChannel()
await channel.assertQueue('tasks', { durable: true })

let left = 8
async function startWorker(name, ms) {
  const worker = await connection.createChannel()
  await worker.prefetch(1)
  await worker.consume('tasks', async (message) => {
    await sleep(ms)
    console.log(name, 'finished', message.content)
    worker.ack(message)
    if (--left > 0) return
    await worker.close()
    await connection.close()
  }, { consumerTag: name })
}
await startWorker('fast', 600)
await startWorker('slow', 1800)

const options = { persistent: true }
for (let n = 1; n <= 8; n++) {
  const body = Buffer.from('task ' + n)
  channel.sendToQueue('tasks', body, options)
}
await channel.waitForConfirms()
console.log('8 tasks are confirmed')
`,
  },
  {
    id: 'amqpTopics',
    code: `// A topic exchange copies a message to each queue whose
// binding matches its routing key.
import amqp from 'amqplib'

const url = 'amqp://localhost/code'
const connection = await amqp.connect(url)
const channel = await connection.createConfirmChannel()
await channel.assertExchange('logs', 'topic')
const bindings = {
  errors: '*.error',
  payments: 'payment.#'
}
for (const [queue, key] of Object.entries(bindings)) {
  await channel.assertQueue(queue)
  await channel.bindQueue(queue, 'logs', key)
}

channel.on('return', ({ fields }) =>
  console.warn('no route for', fields.routingKey)
)
for (const key of ['payment.error', 'payment.card.ok',
  'login.error', 'login.ok']) {
  await sleep(600)
  channel.publish(
    'logs',
    key,
    Buffer.from('about ' + key),
    { mandatory: true }
  )
}
await channel.waitForConfirms()
await sleep(1500)

for (const queue of Object.keys(bindings))
  for (
    let message;
    (message = await channel.get(queue, { noAck: true }));
  )
    console.log(queue, '<-', message.fields.routingKey)
await connection.close()
`,
  },
  {
    id: 'amqpRetry',
    code: `// A rejected message waits a second in another queue,
// expires there, and comes back. x-death counts the
// rounds.
import amqp from 'amqplib'

const url = 'amqp://localhost/code'
const connection = await amqp.connect(url)
const channel = await connection.createChannel()
await channel.assertQueue('mail', {
  deadLetterExchange: '',
  deadLetterRoutingKey: 'mail.wait'
})
await channel.assertQueue('mail.wait', {
  messageTtl: 1000,
  deadLetterExchange: '',
  deadLetterRoutingKey: 'mail'
})

await channel.consume(
  'mail',
  async (message) => {
    const deaths =
      message.properties.headers?.['x-death'] ?? []
    const attempt =
      1 +
      (deaths.find(({ reason }) => reason === 'rejected')
        ?.count ?? 0)
    console.log('attempt', attempt,
      attempt < 3 ? 'fails' : 'succeeds')
    if (attempt < 3) return channel.reject(message, false)
    channel.ack(message)
    await channel.close()
    await connection.close()
  },
  { consumerTag: 'mailer' }
)
channel.sendToQueue('mail', Buffer.from('Welcome!'))
`,
  },
  {
    id: 'amqpRpc',
    code: `// A request and its reply, by direct reply-to.
import { AMQPWebSocketClient } from '@cloudamqp/amqp-client'

const connection = await new AMQPWebSocketClient(
  'ws://localhost:15670',
  'code',
  'guest',
  'guest'
).connect()
const server = await connection.channel()
await server.queueDeclare('square', { autoDelete: true })
await server.basicConsume(
  'square',
  { noAck: true, tag: 'server' },
  (request) => {
    const { replyTo, correlationId } = request.properties
    server.basicPublish(
      '',
      replyTo,
      String(request.bodyString() ** 2),
      { correlationId }
    )
  }
)

const client = await connection.channel()
let left = 3
await client.basicConsume(
  'amq.rabbitmq.reply-to',
  { noAck: true },
  (reply) => {
    console.log(reply.properties.correlationId,
      'squared is', reply.bodyString())
    if (--left === 0) connection.close()
  }
)
for (const n of ['3', '7', '12']) {
  await sleep(700)
  await client.basicPublish('', 'square', n, {
    replyTo: 'amq.rabbitmq.reply-to',
    correlationId: n
  })
}
`,
  },
  {
    id: 'amqpStream',
    code: `// Any topic is a stream: kafkajs writes the records,
// and an AMQP consumer reads them. This works only with
// tabmq.
import { AMQPWebSocketClient } from '@cloudamqp/amqp-client'

const topic = 'news-' + (Date.now() % 100000)
const admin = kafka.admin()
await admin.createTopics({
  topics: [{ topic, numPartitions: 1 }]
})
const producer = kafka.producer()
await producer.send({
  topic,
  messages: ['one', 'two', 'three'].map((value) => ({
    value
  }))
})
await Promise.all([
  admin.disconnect(),
  producer.disconnect()
])

const connection = await new AMQPWebSocketClient(
  'ws://localhost:15670'
).connect()
const channel = await connection.channel()
await channel.prefetch(10)
await channel.basicConsume(
  topic,
  {
    noAck: false,
    tag: 'reader',
    args: { 'x-stream-offset': 'first' }
  },
  async (message) => {
    console.log('offset',
      message.properties.headers['x-stream-offset'],
      message.bodyString())
    await message.ack()
    if (message.bodyString() === 'three')
      await connection.close()
  }
)
`,
  },
  {
    id: 'amqpRhea',
    code: `// AMQP 1.0: the server gives each message an outcome,
// and a receiver gets as many as it gives credit for.
import rhea from 'rhea'

const connection = rhea.connect({
  host: 'localhost',
  hostname: 'vhost:code',
  username: 'guest',
  password: 'guest'
})
const next = (link, event) =>
  new Promise((resolve) => link.once(event, resolve))

// A dynamic source is a temporary queue.
const receiver = connection.open_receiver({
  name: 'courier',
  source: {
    dynamic: true,
    capabilities: ['temporary-queue']
  },
  credit_window: 0,
  autoaccept: false
})
await next(receiver, 'receiver_open')

const { address } = receiver.source
const sender = connection.open_sender(address)
await next(sender, 'sendable')
for (const body of ['a lamp', 'a desk', 'a chair']) {
  await sleep(400)
  sender.send({ body })
  await next(sender, 'accepted')
  console.log('accepted', body)
}

for (let n = 0; n < 3; n++) {
  await sleep(700)
  receiver.add_credit(1)
  const { message, delivery } =
    await next(receiver, 'message')
  console.log('received', message.body)
  delivery.accept()
}
await sleep(700)
connection.close()
`,
  },
]
