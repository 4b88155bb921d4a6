// ActiveMQ's setup as a program for @stomp/stompjs.
import { Clients, LOG, ONE_AT_A_TIME, SLEEP, UUID, aboutConsumer, filledIn, firstMessages } from './source.js'
import { indented, literal, object, program, repeated, worksAWhile } from './source.js'

/**
 * @typedef {import('../../../queues/types.js').ActiveSetup} Setup
 * @typedef {import('../../../queues/types.js').JmsMessage} Message
 */

const REPLIES = "'/temp-queue/replies'"

/** @param {import('../../../queues/types.js').Destination} destination */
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
  '// Without a content-length, JMS clients get a TextMessage. A body with a NUL needs one.',
  'function send(client, destination, body, headers) {',
  "  client.publish({ destination, body, headers, skipContentLengthHeader: !body.includes('\\0') })",
  '}',
]

/** @param {Setup} setup */
export function stompjsProgram(setup) {
  const { queues, consumers, producers } = setup
  const clients = new Clients()
  for (const one of consumers) clients.add(one.name, aboutConsumer(one), consumer(one), one.running)
  const plain = { text: '', persistent: true, awaitsReply: false, replyTo: '', correlationId: '' }
  const to = consumers[0]?.from ?? (queues.length ? { kind: 'queue', name: queues[0] } : undefined)
  const first = firstMessages(setup, to && { ...plain, to, properties: {}, group: '', delayMs: 0 })
  if (first.length)
    clients.add('sender', 'A producer that sends its messages once.', [
      producerStart('sender', first),
      first.map((message) => publish('sender', message, literal(message.text))),
    ])
  for (const { name, message, everyMs, running } of producers) {
    const send = [`const text = ${filledIn(message.text, '{n}', 'n')}`, publish(name, message, 'text')]
    clients.add(name, 'A repeating producer.', [producerStart(name, [message]), repeated(send, everyMs)], running)
  }
  const awaitsReplies = [...first, ...producers.map(({ message }) => message)].some((one) => one.awaitsReply)
  return program(
    [
      '// An ActiveMQ setup from tabmq, for Node.js. It speaks STOMP over a WebSocket, and runs until you press Ctrl-C.',
      '//',
      '//   npm install @stomp/stompjs ws',
      '//   STOMP_URL=ws://localhost:61614 node activemq-setup.mjs',
      '//',
      '// If the broker asks for a password, also set STOMP_LOGIN and STOMP_PASSCODE.',
      awaitsReplies && UUID,
      consumers.some(worksAWhile) && SLEEP,
      "import { Client } from '@stomp/stompjs'",
      "import WebSocket from 'ws'",
    ],
    LOG,
    ...clients.functions,
    CONNECT,
    (consumers.length || awaitsReplies) && SUBSCRIBE,
    SEND,
    consumers.length && ONE_AT_A_TIME,
    clients.calls,
  )
}

/** @param {Setup['consumers'][number]} setup */
function consumer(setup) {
  const { name, from, selector, durable, prefetch, ack, workMs, reply } = setup
  const headers = object({
    ack: literal(ack === 'auto' ? 'auto' : 'client-individual'),
    'activemq.prefetchSize': prefetch && literal(String(prefetch)),
    selector: selector && literal(selector),
    'activemq.subscriptionName': durable && literal(durable.name),
  })
  return [
    durable &&
      '// A durable subscription: once it exists, the broker keeps messages for it while the consumer is away.',
    `const client = await connect(${durable ? object({ 'client-id': literal(durable.clientId) }) : ''})`,
    'const handle = oneAtATime(async (message) => {',
    indented(
      'const { body } = message',
      `log(${literal(name)}, 'received', body)`,
      worksAWhile(setup) && `await sleep(${workMs}) // The work.`,
      reply !== null && [
        "const { 'reply-to': replyTo, 'correlation-id': id } = message.headers",
        `if (replyTo) send(client, replyTo, ${filledIn(reply, '{body}', 'body')}, id ? { 'correlation-id': id } : {})`,
      ],
      ack !== 'auto' && 'message.ack()',
    ),
    '})',
    `await subscribe(client, ${nameOf(from)}, handle, ${headers})`,
  ]
}

/** @param {string} name @param {Message[]} messages */
const producerStart = (name, messages) => [
  'const client = await connect()',
  messages.some(({ awaitsReply }) => awaitsReply) && [
    '// Replies come to a temporary queue. The correlation id tells which request each one answers.',
    'const waiting = new Set()',
    'const expectReply = (id = randomUUID()) => {',
    '  waiting.add(id)',
    '  return id',
    '}',
    `await subscribe(client, ${REPLIES}, (reply) => {`,
    `  if (waiting.delete(reply.headers['correlation-id'])) log(${literal(name)}, 'got the reply', reply.body)`,
    '})',
  ],
]

/** @param {string} name @param {Message} message @param {string} text an expression */
function publish(name, { to, properties, group, delayMs, persistent, awaitsReply, replyTo, correlationId }, text) {
  const id = correlationId && literal(correlationId)
  const headers = object({
    persistent: literal(String(persistent)),
    ...Object.fromEntries(Object.entries(properties).map(([key, value]) => [key, literal(value)])),
    ...(group && { JMSXGroupID: literal(group) }),
    ...(delayMs && { AMQ_SCHEDULED_DELAY: literal(String(delayMs)) }),
    ...(replyTo && { 'reply-to': nameOf({ kind: 'queue', name: replyTo }) }),
    ...(id && { 'correlation-id': id }),
    ...(awaitsReply && { 'reply-to': REPLIES, 'correlation-id': `expectReply(${id})` }),
  })
  return [`send(client, ${nameOf(to)}, ${text}, ${headers})`, `log(${literal(name)}, 'sent', ${text})`]
}
