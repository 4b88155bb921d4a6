// The setup of one virtual host as a program for amqplib.
import { canFail, deadLettersOf, fill, placesOf, retryQueueOf } from '../../../services/model.js'
import { DELAY_IN_NAME } from './handlers.js'
import { EXPECT_REPLY, LOG, Services, addQueueServices, forEach, replyText, work } from './services.js'
import { block, filledIn, literal, literals, object, objectIfAny, program, unlessEmpty, wrapped } from './source.js'

/**
 * @typedef {import('../../../queues/types.js').RabbitSetup} Setup
 * @typedef {import('../../../queues/types.js').QueueService} Service
 */

const PUBLISH = [
  '// Resolves when the broker confirms the message. If a full queue refuses it, it is sent again.',
  'async function publish(channel, exchange, key, body, options) {',
  '  const refusal = () => new Promise((resolve) => channel.publish(exchange, key, Buffer.from(body), options, resolve))',
  '  while (await refusal()) await sleep(1000)',
  '}',
]

const DELAYED = [
  '// Resolves with the place to publish to. A delayed message waits in a queue, whose TTL dead-letters it to the output.',
  "// `way` is 'to' for a queue. For an exchange it is 'via', and a fanout in front of the queue keeps the routing key.",
  'async function delayed(channel, way, output, ms) {',
  '  if (!ms) return output',
  `  const name = \`delay.${DELAY_IN_NAME}.\${way}.\${output}\``,
  "  const target = way === 'to' ? { deadLetterExchange: '', deadLetterRoutingKey: output } : { deadLetterExchange: output }",
  '  await channel.assertQueue(name, { durable: true, messageTtl: ms, ...target })',
  "  if (way === 'via') {",
  "    await channel.assertExchange(name, 'fanout', { durable: true })",
  "    await channel.bindQueue(name, name, '')",
  '  }',
  '  return name',
  '}',
]

const DEATHS = [
  '// The x-death of a dead letter. It names the queue in which the message has failed, so that a retry can return it there.',
  'function deaths({ fields: { exchange, routingKey }, properties }, queue) {',
  "  const time = { '!': 'timestamp', value: Math.floor(Date.now() / 1000) }",
  "  const earlier = (properties.headers?.['x-death'] ?? []).filter((death) => death.queue !== queue)",
  "  return [{ count: 1, reason: 'rejected', queue, time, exchange, 'routing-keys': [routingKey] }, ...earlier]",
  '}',
]

/** @param {Setup} setup */
export function amqplibProgram(setup) {
  const definitions = withPlaces(setup)
  const all = new Services({
    broker: 'rabbitmq',
    topics: [],
    services: [],
    rabbitmq: [{ ...setup, definitions }],
    activemq: [],
  })
  const [queue] = definitions.queues
  addQueueServices(all, setup, queue && { kind: 'queue', name: queue.name }, { start, consumer, sender })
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
      all.imports,
      "import amqp from 'amqplib'",
    ],
    [LOG, "const connection = await amqp.connect(process.env.AMQP_URL ?? 'amqp://localhost')"],
    declarations(definitions),
    ...all.paragraphs,
    all.canDelay && DELAYED,
    PUBLISH,
  )
}

/**
 * The definitions, with the places that the page creates for services.
 * @param {Setup} setup
 */
function withPlaces({ definitions, services }) {
  const exchanges = [...definitions.exchanges]
  const queues = [...definitions.queues]
  for (const service of services)
    for (const { kind, name, routingKey } of placesOf('rabbitmq', service)) {
      if (/^(amq\.|$)/.test(name) || (kind === 'queue' ? queues : exchanges).some((one) => one.name === name)) continue
      const retried = service.inputs.find((input) => retryQueueOf('rabbitmq', service, input)?.name === name)
      const back = retried && { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': retried.name }
      const declared = { name, durable: true, auto_delete: false, arguments: back ?? {} }
      if (kind === 'queue') queues.push(declared)
      else exchanges.push({ ...declared, type: routingKey ? 'topic' : 'fanout', internal: false })
    }
  return { ...definitions, exchanges, queues }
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

/**
 * @param {Service} service
 * @param {Services} all
 */
function consumer(service, all) {
  const { inputs, outputs, retry, options } = service
  const ack = options.ack !== 'auto' && 'channel.ack(message)'
  const dead = deadLettersOf('rabbitmq', service)
  /**
   * @param {string} queue
   * @param {string} added headers
   * @param {string} expiration
   */
  const moveTo = (queue, added, expiration) => [
    `const copy = { ...message.properties, expiration: ${expiration}, headers: { ...headers, ${added} } }`,
    `await publish(channel, '', ${queue}, message.content, copy)`,
    ack,
  ]
  if (dead) all.helpers.add(DEATHS)
  /** @param {string} queue */
  const giveUp = (queue) =>
    dead
      ? moveTo(literal(dead.name), `tabmq_attempt: undefined, 'x-death': deaths(message, ${queue})`, 'undefined')
      : [ack && 'channel.reject(message, false)']
  const routingKey = "headers['tabmq_routing_key'] ?? message.fields.routingKey"
  // AMQP has no id for a message, unless its sender gives it one, and one traceparent may be on several.
  const identity = all.identify(
    service,
    'place',
    'message.properties.messageId ?? headers.traceparent ?? randomUUID(), body',
  )
  const kept = service.handler
    ? `, tabmq_routing_key: ${routingKey}, tabmq_send_id: sendId, tabmq_sent_at: headers.tabmq_sent_at ?? String(sentAt)`
    : ''
  /** @param {string} queue */
  const retryLater = (queue) => [
    '// When the copy expires, the retry queue dead-letters it back. Later messages overtake it meanwhile.',
    moveTo(`${queue} + '.retry'`, `tabmq_attempt: String(attempt + 1)${kept}`, String(retry.delayMs)),
  ]
  const isAnswering = options.reply !== null
  const read = [
    (outputs.length || canFail(service)) && 'headers = {}',
    (outputs.length || isAnswering) && 'correlationId',
  ].filter(Boolean)
  const decision = all.decision(service, { key: "headers['tabmq_key']", routingKey, timestamp: 'sentAt' })
  /**
   * @param {string} queue
   * @param {string} place the name of the input
   * @param {Parameters<typeof work>[2]} [how]
   */
  const consume = (queue, place, how) =>
    block(
      `await channel.consume(${queue}, inTurn(async (message) => {`,
      [
        'if (message === null) return // The queue was deleted.',
        read.length && `const { ${read.join(', ')} } = message.properties`,
        'const body = message.content.toString()',
        "log(name, 'received', body)",
        identity.length && inputs.length > 1 && `const place = ${place}`,
        identity,
        decision && 'const sentAt = message.properties.timestamp * 1000 || Date.now()',
        work(service, giveUp(queue), { ...how, decision }),
        all.results(service, { key: "headers['tabmq_key']", correlationId: 'correlationId' }, sender),
        options.reply !== null && [
          'const caller = message.properties.replyTo',
          `if (caller) await publish(channel, '', caller, ${replyText(options.reply)}, { correlationId })`,
        ],
        ack,
      ],
      ack ? '}))' : '}), { noAck: true })',
    )
  const queues = inputs.flatMap(({ kind, name }) => (kind === 'queue' ? name : []))
  const bindings = inputs.filter(({ kind, name }) => kind === 'exchange' && name)
  return [
    options.prefetch &&
      ack &&
      `await channel.prefetch(${options.prefetch}) // The most unacked messages that it holds.`,
    forEach('queue', queues, (queue) => consume(queue, queue, retry.retries ? { retryLater: retryLater(queue) } : {})),
    queues.length < inputs.length && [
      '// A temporary queue: the broker names it, and deletes it when the connection closes.',
      "const { queue } = await channel.assertQueue('', { exclusive: true, durable: false })",
      bindings.map((one) => {
        const given = [literal(one.name), literal(one.routingKey ?? ''), unlessEmpty(one.arguments ?? {})]
        return `await channel.bindQueue(queue, ${given.filter(Boolean).join(', ')})`
      }),
      consume('queue', 'message.fields.exchange'),
    ],
  ]
}

/** @param {Partial<Service['options']>} options */
const start = ({ awaitsReply }) => [
  'const channel = await connection.createConfirmChannel()',
  awaitsReply && [
    EXPECT_REPLY,
    "const { queue: replyTo } = await channel.assertQueue('', { exclusive: true, durable: false })",
    'const onReply = (reply) => {',
    "  if (waiting.delete(reply?.properties.correlationId)) log(name, 'got the reply', reply.content)",
    '}',
    'await channel.consume(replyTo, onReply, { noAck: true })',
  ],
]

/**
 * @param {Service} service
 * @returns {import('./services.js').Send}
 */
const sender =
  ({ outputs, options }) =>
  ({ text, key, headers, correlationId = '', routingKey: chosen, delay }) => {
    const { persistent, awaitsReply, replyTo } = options
    const id = options.correlationId ? literal(options.correlationId) : correlationId
    const properties = object({
      persistent: String(persistent),
      headers: objectIfAny({ ...literals(options.headers), ...headers, ...(key && { tabmq_key: key }) }),
      replyTo: awaitsReply ? 'replyTo' : replyTo && literal(replyTo),
      correlationId: awaitsReply ? `expectReply(${id})` : id,
    })
    return outputs.map(({ kind, name, routingKey = '' }) => {
      // The messages that are sent only once have no number.
      const usual = headers && fill(routingKey, 1) !== routingKey ? filledIn(routingKey) : literal(routingKey)
      const way = literal(kind === 'queue' ? 'to' : 'via')
      const place = delay ? `await delayed(channel, ${way}, ${literal(name)}, ${delay})` : literal(name)
      const address = kind === 'queue' ? ["''", place] : [place, chosen ? `${chosen} ?? ${usual}` : usual]
      return wrapped(`await publish(channel, ${address.join(', ')}, ${text},`, `${properties})`)
    })
  }
