// ActiveMQ's setup as a program for @stomp/stompjs.
import { EXPECT_REPLY, LOG, Services, addQueueServices, replyText, work } from './services.js'
import { block, literal, literals, object, program, wrapped } from './source.js'

/**
 * @typedef {import('../../../queues/types.js').ActiveSetup} Setup
 * @typedef {import('../../../queues/types.js').QueueService} Service
 */

const REPLIES = "'/temp-queue/replies'"
/** ActiveMQ does not show a message's group to STOMP clients, so a second header carries the key. */
const KEY = 'headers.tabmq_key ?? headers.JMSXGroupID'

/** @param {import('../../../services/types.js').Place} destination */
const nameOf = ({ kind, name }) => literal(`/${kind}/${name}`)

const CONNECT = [
  '// Each client has a connection of its own. The broker creates a destination when it is first used.',
  'function connect(headers = {}) {',
  '  const { STOMP_URL, STOMP_LOGIN: login, STOMP_PASSCODE: passcode } = process.env',
  '  const client = new Client({',
  "    webSocketFactory: () => new WebSocket(STOMP_URL ?? 'ws://localhost:61614', ['v12.stomp']),",
  '    connectHeaders: login ? { login, passcode, ...headers } : headers,',
  '    reconnectDelay: 0,',
  '    onStompError: (frame) => fail(frame.headers.message),',
  '    onWebSocketError: (event) => fail(event.message),',
  "    onWebSocketClose: () => fail('The connection was closed.'),",
  '  })',
  '  client.activate()',
  '  return new Promise((resolve) => (client.onConnect = () => resolve(client)))',
  '}',
  '',
  'function fail(reason) {',
  '  console.error(reason)',
  '  process.exit(1)',
  '}',
]

const SUBSCRIBE = [
  '// Resolves when the broker has the subscription, so that it misses nothing that is sent to a topic afterwards.',
  'function subscribe(client, destination, handle, headers) {',
  '  return new Promise((resolve) => {',
  "    client.watchForReceipt('subscribed', resolve)",
  "    client.subscribe(destination, handle, { ...headers, receipt: 'subscribed' })",
  '  })',
  '}',
]

const SEND = [
  '// Resolves when the broker confirms the message. Headers without a value are left out.',
  'function send(client, destination, body, given) {',
  '  const headers = { ...JSON.parse(JSON.stringify(given)), receipt: randomUUID() }',
  '  // Without a content-length, JMS clients get a TextMessage. A body with a NUL needs one.',
  "  client.publish({ destination, body, headers, skipContentLengthHeader: !body.includes('\\0') })",
  '  return new Promise((resolve) => client.watchForReceipt(headers.receipt, resolve))',
  '}',
]

/** @param {Setup} setup */
export function stompjsProgram(setup) {
  const { queues, services } = setup
  const all = new Services({ broker: 'activemq', topics: [], services: [], rabbitmq: [], activemq: [setup] })
  const place = services[0]?.inputs[0] ?? (queues.length ? { kind: 'queue', name: queues[0] } : undefined)
  addQueueServices(all, setup, place, { start, consumer, sender })
  return program(
    [
      '// An ActiveMQ setup from tabmq, for Node.js. It speaks STOMP over a WebSocket, and runs until you press Ctrl-C.',
      '//',
      '//   npm install @stomp/stompjs ws',
      '//   STOMP_URL=ws://localhost:61614 node activemq-setup.mjs',
      '//',
      '// If the broker asks for a password, also set STOMP_LOGIN and STOMP_PASSCODE.',
      all.canDelay &&
        '// For delays, set schedulerSupport="true" in activemq.xml. Otherwise, ActiveMQ delivers at once.',
      all.imports,
      "import { Client } from '@stomp/stompjs'",
      "import WebSocket from 'ws'",
    ],
    LOG,
    ...all.paragraphs,
    CONNECT,
    SUBSCRIBE,
    SEND,
  )
}

/**
 * @param {Service} service
 * @param {Services} all
 */
function consumer(service, all) {
  const { selector, durable, prefetch, reply } = service.options
  const ack = service.options.ack !== 'auto' && 'message.ack()'
  const giveUp =
    ack && service.retry.deadLetters ? 'message.nack() // The broker moves a persistent message to ActiveMQ.DLQ.' : ack
  return [
    block(
      'const handle = inTurn(async (message) => {',
      [
        `const { ${service.outputs.length || service.handler || reply !== null ? 'body, headers' : 'body'} } = message`,
        "log(name, 'received', body)",
        all.identify(service, "headers.destination.replace(/^\\/\\w+\\//, '')", "headers['message-id']"),
        work(service, [giveUp], {
          decision: all.decision(service, { key: KEY, timestamp: 'headers.timestamp' }),
        }),
        all.results(service, { key: KEY, correlationId: "headers['correlation-id']" }, sender),
        reply !== null && [
          "const { 'reply-to': caller, 'correlation-id': id } = headers",
          `if (caller) await send(client, caller, ${replyText(reply)}, { 'correlation-id': id })`,
        ],
        ack,
      ],
      '})',
    ),
    service.inputs.map((input) => {
      const headers = object({
        ack: literal(ack ? 'client-individual' : 'auto'),
        'activemq.prefetchSize': prefetch && literal(String(prefetch)),
        selector: selector && literal(selector),
        'activemq.subscriptionName': input.kind === 'topic' && durable && literal(durable.name),
      })
      return wrapped(`await subscribe(client, ${nameOf(input)}, handle,`, `${headers})`)
    }),
  ]
}

/** @param {Partial<Service['options']>} options */
const start = ({ awaitsReply, durable }) => [
  durable && '// A durable subscription: once it exists, the broker keeps messages for it while the consumer is away.',
  `const client = await connect(${durable ? object({ 'client-id': literal(durable.clientId) }) : ''})`,
  awaitsReply && [
    EXPECT_REPLY,
    `await subscribe(client, ${REPLIES}, (reply) => {`,
    "  if (waiting.delete(reply.headers['correlation-id'])) log(name, 'got the reply', reply.body)",
    '})',
  ],
]

/**
 * @param {Service} service
 * @returns {import('./services.js').Send}
 */
const sender =
  ({ outputs, options }) =>
  ({ text, key, headers, correlationId = '', delay }) => {
    const { persistent, awaitsReply, replyTo, delayMs } = options
    const id = options.correlationId ? literal(options.correlationId) : correlationId
    const delays = [delay && `${delay}?.toString()`, delayMs && literal(String(delayMs))].filter(Boolean)
    const all = object({
      persistent: literal(String(persistent)),
      ...literals(options.headers),
      ...headers,
      ...(key && { JMSXGroupID: key, tabmq_key: key }),
      ...(delays.length && { AMQ_SCHEDULED_DELAY: delays.join(' ?? ') }),
      ...(replyTo && { 'reply-to': nameOf({ kind: 'queue', name: replyTo }) }),
      ...(id && { 'correlation-id': id }),
      ...(awaitsReply && { 'reply-to': REPLIES, 'correlation-id': `expectReply(${id})` }),
    })
    return outputs.map((to) => wrapped(`await send(client, ${nameOf(to)}, ${text},`, `${all})`))
  }
