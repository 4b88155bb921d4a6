// The setup of one virtual host as a program for amqplib.
import { Clients, LOG, ONE_AT_A_TIME, SLEEP, UUID, aboutConsumer, filledIn, firstMessages } from './source.js'
import { indented, literal, object, program, repeated, unlessEmpty, worksAWhile } from './source.js'

/**
 * @typedef {import('../../../queues/types.js').RabbitSetup} Setup
 * @typedef {import('../../../queues/types.js').AmqpMessage} Message
 */

/** @param {Setup} setup */
export function amqplibProgram(setup) {
  const { definitions, consumers, producers } = setup
  const clients = new Clients()
  for (const one of consumers) clients.add(one.name, aboutConsumer(one), consumer(one), one.running)
  const [queue] = definitions.queues
  const plain = {
    exchange: '',
    headers: {},
    text: '',
    persistent: true,
    awaitsReply: false,
    replyTo: '',
    correlationId: '',
  }
  const first = firstMessages(setup, queue && { ...plain, key: queue.name })
  if (first.length)
    clients.add('sender', 'A producer that sends its messages once.', [
      producerStart('sender', first),
      first.map((message) => publish('sender', message, literal(message.text))),
      'await channel.waitForConfirms()',
    ])
  for (const { name, message, everyMs, running } of producers) {
    const send = [`const text = ${filledIn(message.text, '{n}', 'n')}`, publish(name, message, 'text')]
    clients.add(name, 'A repeating producer.', [producerStart(name, [message]), repeated(send, everyMs)], running)
  }
  const sent = [...first, ...producers.map(({ message }) => message)]
  return program(
    [
      '// A RabbitMQ setup from tabmq, for Node.js. It runs until you press Ctrl-C.',
      '//',
      '//   npm install amqplib',
      '//   AMQP_URL=amqp://guest:guest@localhost:5672 node rabbitmq-setup.mjs',
      definitions.policies.length && [
        '//',
        "// AMQP can't declare the setup's policies. Import its definitions.json, and name that virtual host in AMQP_URL.",
      ],
      sent.some(({ awaitsReply }) => awaitsReply) && UUID,
      consumers.some(worksAWhile) && SLEEP,
      "import amqp from 'amqplib'",
    ],
    [LOG, "const connection = await amqp.connect(process.env.AMQP_URL ?? 'amqp://localhost')"],
    declarations(definitions),
    ...clients.functions,
    consumers.length && ONE_AT_A_TIME,
    clients.calls,
  )
}

/** @param {Setup['definitions']} definitions */
function declarations({ exchanges, queues, bindings }) {
  if (exchanges.length + queues.length + bindings.length === 0) return []
  /** @param {Setup['definitions']['queues'][number] & { internal?: boolean }} declared */
  const options = (declared) =>
    object({
      durable: String(declared.durable),
      autoDelete: declared.auto_delete && 'true',
      internal: declared.internal && 'true',
      arguments: unlessEmpty(declared.arguments),
    })
  return [
    '// Declaring something that already exists with the same settings changes nothing.',
    'const admin = await connection.createChannel()',
    exchanges.map((one) => `await admin.assertExchange(${literal(one.name)}, ${literal(one.type)}, ${options(one)})`),
    queues.map((one) => `await admin.assertQueue(${literal(one.name)}, ${options(one)})`),
    bindings.map((one) => {
      const given = [...[one.destination, one.source, one.routing_key].map(literal), unlessEmpty(one.arguments)]
      return `await admin.${one.destination_type === 'queue' ? 'bindQueue' : 'bindExchange'}(${given.filter(Boolean).join(', ')})`
    }),
    'await admin.close()',
  ]
}

/** @param {Setup['consumers'][number]} setup */
function consumer(setup) {
  const { name, queue, bindings, prefetch, ack, workMs, reply } = setup
  return [
    'const channel = await connection.createChannel()',
    queue === null && [
      '// A temporary queue: the broker names it, and deletes it when the connection closes.',
      "const { queue } = await channel.assertQueue('', { exclusive: true, durable: false })",
      bindings.map((one) => {
        const given = [literal(one.exchange), literal(one.key), unlessEmpty(one.arguments)]
        return `await channel.bindQueue(queue, ${given.filter(Boolean).join(', ')})`
      }),
    ],
    prefetch && ack !== 'auto' && `await channel.prefetch(${prefetch}) // The most unacked messages that it holds.`,
    'const handle = oneAtATime(async (message) => {',
    indented(
      'if (message === null) return // The queue was deleted.',
      'const body = message.content.toString()',
      `log(${literal(name)}, 'received', body)`,
      worksAWhile(setup) && `await sleep(${workMs}) // The work.`,
      reply !== null && [
        'const { replyTo, correlationId } = message.properties',
        `if (replyTo) channel.sendToQueue(replyTo, Buffer.from(${filledIn(reply, '{body}', 'body')}), { correlationId })`,
      ],
      ack !== 'auto' && 'channel.ack(message)',
    ),
    '})',
    `await channel.consume(${queue === null ? 'queue' : literal(queue)}, handle, { noAck: ${ack === 'auto'} })`,
  ]
}

/** @param {string} name @param {Message[]} messages */
const producerStart = (name, messages) => [
  'const channel = await connection.createConfirmChannel()',
  messages.some(({ awaitsReply }) => awaitsReply) && [
    '// Replies come to a temporary queue. The correlation id tells which request each one answers.',
    "const { queue: replyTo } = await channel.assertQueue('', { exclusive: true, durable: false })",
    'const waiting = new Set()',
    'const expectReply = (id = randomUUID()) => {',
    '  waiting.add(id)',
    '  return id',
    '}',
    'const onReply = (reply) => {',
    `  if (waiting.delete(reply?.properties.correlationId)) log(${literal(name)}, 'got the reply', reply.content)`,
    '}',
    'await channel.consume(replyTo, onReply, { noAck: true })',
  ],
]

/** @param {string} name @param {Message} message @param {string} text an expression */
function publish(name, { exchange, key, headers, persistent, awaitsReply, replyTo, correlationId }, text) {
  const id = correlationId && literal(correlationId)
  const options = object({
    persistent: String(persistent),
    headers: unlessEmpty(headers),
    replyTo: awaitsReply ? 'replyTo' : replyTo && literal(replyTo),
    correlationId: awaitsReply ? `expectReply(${id})` : id,
  })
  return [
    `channel.publish(${literal(exchange)}, ${literal(key)}, Buffer.from(${text}), ${options})`,
    `log(${literal(name)}, 'sent', ${text})`,
  ]
}
