// The parts of a program that are the same on every broker. They follow services/runner.js.
import { repeating } from '../../../services/legacy.js'
import { stepOf } from '../../../services/messages.js'
import { HANDLER_HEAD, RUNAWAY, aliasOf, canFail, deadLettersOf, fill, isSource } from '../../../services/model.js'
import { flowsOf, systemOf } from '../../../setups/translate-flows.js'
import { HASH, deciding } from './handlers.js'
import { block, filledIn, literal, object } from './source.js'

/**
 * @typedef {import('../../../services/types.js').Service} Service
 * @typedef {import('../../../queues/types.js').QueueService} QueueService
 * @typedef {import('../../../setups/translate-flows.js').Setups} Setups
 * @typedef {import('./source.js').Lines} Lines
 * @typedef {{ text: string, key?: string, headers?: Record<string, string | false>, correlationId?: string,
 *   routingKey?: string, delay?: string }} Message as expressions
 * @typedef {(message: Message) => Lines} Send the lines that send a message to all outputs
 */

export const LOG = "const log = (...words) => console.log(words.join(' '))"

const REPEAT = [
  '// Calls `send` with 1, 2, 3 and so on. It falls behind if the broker answers too slowly.',
  'async function repeat({ perSecond, count = Infinity }, send) {',
  '  for (let n = 1, began = Date.now(); n <= count; n++) {',
  '    await send(n)',
  '    await sleep(Math.max(0, began + (n * 1000) / perSecond - Date.now()))',
  '  }',
  '}',
]

const TRACE = [
  "// A W3C traceparent. A result keeps its input's trace id, so that tools can follow a message across services.",
  'function trace(parent) {',
  "  const id = () => randomUUID().replaceAll('-', '')",
  "  return `00-${String(parent).split('-')[1] ?? id()}-${id().slice(16)}-01`",
  '}',
]

const ONE_AT_A_TIME = [
  '// The client calls a handler as soon as a message arrives. This makes the message wait for those before it.',
  'function oneAtATime() {',
  '  let previous = Promise.resolve()',
  '  return (handle) => (message) => (previous = previous.then(() => handle(message)))',
  '}',
]

/** Each service is a function of the program, which its last lines call once for each instance. */
export class Services {
  /** @type {Set<string>} */
  #names = new Set()
  /** @type {Lines} */
  #functions = []
  /** @type {Record<'readers' | 'sources', string[]>} */
  #calls = { readers: [], sources: [] }
  /** @type {Lines} */
  #handlers = []
  /** @type {Set<Lines>} */
  helpers = new Set()

  /** @param {Setups} setups */
  constructor(setups) {
    this.isTraced = systemOf(setups).some(
      ({ inputs, outputs, handler }) => handler || (inputs.length && outputs.length),
    )
    this.hasHandlers = systemOf(setups).some(({ handler }) => handler)
    this.mayLoop = mayLoop(setups)
    // Each later join would rebalance a group. A queue's consumers start in order, which decides their turns.
    this.startTogether = setups.broker === 'kafka'
    this.canDelay = systemOf(setups).some(({ handler, outputs }) => handler && outputs.length)
    if (this.isTraced) this.helpers.add(TRACE)
    if (this.hasHandlers) this.helpers.add(HASH).add(deciding(setups.broker))
  }

  get imports() {
    return [
      `import { ${this.hasHandlers ? 'createHash, ' : ''}randomUUID } from 'node:crypto'`,
      "import { setTimeout as sleep } from 'node:timers/promises'",
    ]
  }

  /** The brokers' own timestamps may be missing, or change on the way. */
  get #sentAt() {
    return { tabmq_sent_at: this.hasHandlers && 'String(Date.now())' }
  }

  get paragraphs() {
    const { readers, sources } = this.#calls
    const first = [
      '// The consumers start first, so that they miss no message.',
      this.startTogether ? block('await Promise.all([', readers, '])') : readers,
    ]
    return [...this.#handlers, ...this.#functions, [readers.length && first, sources], ...this.helpers]
  }

  /**
   * @param {Partial<Service> & { name: string }} service
   * @param {string} comment
   * @param {Lines} body
   */
  add({ name, instances = 1, running = true, inputs = [] }, comment, body) {
    const words = name.match(/[A-Za-z0-9]+/g) ?? ['service']
    const base = `start${words.map((word) => word[0].toUpperCase() + word.slice(1)).join('')}`.slice(0, 40)
    let own = base
    for (let number = 2; this.#names.has(own); number++) own = `${base}_${number}`
    this.#names.add(own)
    this.#functions.push([`// ${comment}`, block(`async function ${own}(name) {`, body)])
    for (let number = 1; number <= instances; number++) {
      const call = `${own}(${literal(instances > 1 ? `${name}-${number}` : name)})`
      const line = inputs.length && this.startTogether ? `${call},` : `await ${call}`
      // A literal has no line break that could end the comment.
      this.#calls[inputs.length ? 'readers' : 'sources'].push(
        running ? line : `// ${line} // It is stopped in the setup.`,
      )
    }
  }

  /**
   * Declares `input` and `sendId`, if a service needs them.
   * @param {Service} service
   * @param {string} place an expression for the name of the input
   * @param {string} identity expressions that tell a message without an id from others
   */
  identify({ handler, inputs, outputs }, place, identity) {
    if (!handler && !(this.hasHandlers && outputs.length)) return []
    const aliases = literal(inputs.map((one) => [one.name, aliasOf(one)]))
    return [
      `const input = ${inputs.length > 1 ? `new Map(${aliases}).get(${place})` : literal(aliasOf(inputs[0]))}`,
      `const sendId = String(headers.tabmq_send_id ?? hash(${identity}))`,
    ]
  }

  /**
   * Declares a service's handler, and returns the expression that runs it on `body` and `headers`; '' if it has none.
   * @param {Service} service
   * @param {{ key: string, timestamp: string, routingKey?: string }} facts the facts, as expressions
   */
  decision({ name, handler, outputs }, { timestamp, ...facts }) {
    if (!handler) return ''
    const own = `handler${this.#handlers.length + 1}`
    this.#handlers.push([
      `// The handler of ${literal(name)}. Its instances share the state.`,
      `const ${own} = { outputs: ${literal(outputs.map(aliasOf))}, state: Object.create(null), delays: new Set() }`,
      `${own}.handle = ${HANDLER_HEAD}`,
      // An indent would change a string of several lines.
      handler,
      '}',
    ])
    const all = {
      ...facts,
      timestamp: `Number(headers.tabmq_sent_at ?? ${timestamp})`,
      attempt: 'attempt',
      sendId: 'sendId',
    }
    return `decide(${own}, input, body, headers, ${object(all)})`
  }

  /**
   * @param {number} perSecond
   * @param {number} count
   * @param {Lines} lines
   */
  repeat(perSecond, count, lines, variable = 'n') {
    this.helpers.add(REPEAT)
    const pace = object({ perSecond: rounded(perSecond), count: count && String(count) })
    return block(`repeat(${pace}, async (${variable}) => {`, lines, '})')
  }

  /**
   * The loop of a source.
   * @param {Service} service
   * @param {Send} send
   */
  produce(service, send) {
    return this.repeat(service.rate, service.count, [
      keyOf(service),
      `const text = ${filledIn(service.text)}`,
      send({
        text: 'text',
        key: service.key && 'key',
        headers: { traceparent: this.isTraced && 'trace()', ...this.#sentAt },
      }),
      "log(name, 'sent', text)",
    ])
  }

  /**
   * Sends what a service makes of `body` and `headers`, or the `sends` of its handler.
   * @template {Service} One
   * @param {One} service
   * @param {Partial<Message>} kept
   * @param {(service: One) => Send} sender
   */
  results(service, kept, sender) {
    const { handler, outputs, workMs } = service
    const step = literal(stepOf(service))
    const headersOf = (/** @type {string} */ send) => ({
      traceparent: 'trace(headers.traceparent)',
      tabmq_route: this.mayLoop && `[...route, ${step}].join('/')`,
      tabmq_send_id: this.hasHandlers && `hash(sendId, input, ${step}, ${send})`,
      ...this.#sentAt,
    })
    const headers = { '...added': '...added', ...headersOf('output, index') }
    const chosen = { ...kept, text: 'text', key: 'key', routingKey: 'routingKey', delay: 'delay', headers }
    const lines = handler
      ? block('for (const { output, index, text, key, routingKey, added, delay } of sends) {', [
          outputs.map((one, at) => {
            // Outputs to one exchange differ only in their routing keys.
            const isTwin = outputs.findIndex(({ name }) => name === one.name) < at
            const test = `output === ${literal(aliasOf(one))}${isTwin ? ' && routingKey === undefined' : ''}`
            return block(`if (${test}) {`, sender({ ...service, outputs: [one] })(chosen))
          }),
          "log(name, 'sent', text, 'to', delay ? `${output} with a delay of ${delay} ms` : output)",
        ])
      : [
          `const text = ${filledIn(service.text, { body: 'body' })}`,
          outputs.map((one, at) =>
            sender({ ...service, outputs: [one] })({ text: 'text', headers: headersOf(String(at)), ...kept }),
          ),
          "log(name, 'sent', text)",
        ]
    const counted = [counter(service) && 'n++', lines]
    const isShort = `route.length < ${RUNAWAY.steps}`
    const isNew = `route.lastIndexOf(${step}) <= route.findLastIndex((step) => step.endsWith('*'))`
    const guarded = [
      this.hasHandlers
        ? '// The route ends a loop after too many steps, and at once if no handler (*) has chosen it.'
        : '// A message that has come back in a cycle is not sent on.',
      "const route = headers.tabmq_route?.toString().split('/') ?? []",
      block(
        `if (${handler ? isShort : this.hasHandlers ? `${isShort} && ${isNew}` : `!route.includes(${step})`}) {`,
        counted,
      ),
    ]
    return [outputs.length && (this.mayLoop ? guarded : counted), handler && workMs && this.#work(workMs)]
  }

  /** @param {number} ms */
  #work(ms) {
    return `await ${this.startTogether ? `wait(${rounded(ms)}, heartbeat)` : `sleep(${rounded(ms)})`} // The work.`
  }
}

/** @param {number} value */
const rounded = (value) => String(Number(value.toPrecision(6)))

/**
 * Declares `n` if a service numbers its results.
 * @param {Service} service
 */
export const counter = ({ text, outputs }) =>
  outputs.length > 0 &&
  [text, ...outputs.map(({ routingKey = '' }) => routingKey)].some(
    (one) => one.includes('|') || fill(one, 1) !== one,
  ) &&
  'let n = 0'

/**
 * Declares `key`, if a source has one.
 * @param {Service} service
 */
export function keyOf({ key, keys, options }) {
  const number = {
    cycle: `((n - 1) % ${keys}) + 1`,
    uniform: `1 + Math.floor(Math.random() * ${keys})`,
    zipf: `Math.round(${2 * keys + 1} ** Math.random() / 2)`,
    hot: `Math.random() < 0.8 ? 1 : 1 + Math.ceil(Math.random() * ${keys - 1})`,
  }['distribution' in options ? options.distribution : 'cycle']
  return key ? [keys && `const k = ${number}`, `const key = ${filledIn(key, { n: keys ? 'k' : 'n' })}`] : []
}

/**
 * The work on `body`. The lines after these run only if it succeeds.
 * @param {Service} service
 * @param {Lines} giveUp
 * @param {{ wait?: (ms: string) => string, retryLater?: Lines, decision?: string }} [how] retryLater: replaces the
 *   retry in place; decision: runs its handler, whose work time comes after its results
 */
export function work(service, giveUp, { wait = (ms) => `sleep(${ms})`, retryLater, decision } = {}) {
  const { workMs, failureRate, retry, options } = service
  if ('ack' in options && options.ack === 'manual' && !decision) return []
  const attempt = workMs && !decision && `await ${wait(rounded(workMs))} // The work.`
  if (!canFail(service)) return [attempt]
  const fails = [failureRate && `Math.random() < ${failureRate}`, decision && `!(sends = ${decision})`]
    .filter(Boolean)
    .join(' || ')
  const failed = [
    "log(name, 'failed attempt', attempt, 'of', body)",
    block(`if (attempt > ${retry.retries}) {`, [giveUp, "return log(name, 'gave up', body)"]),
  ]
  return [
    attempt,
    decision && 'let sends',
    failureRate && '// An attempt fails at random.',
    retryLater
      ? ['const attempt = Number(headers.tabmq_attempt) || 1', block(`if (${fails}) {`, [failed, retryLater, 'return'])]
      : block(`for (let attempt = 1; ${fails}; attempt++) {`, [
          failed,
          `await ${wait(String(retry.delayMs))} // Later messages wait, too.`,
          attempt,
        ]),
  ]
}

/**
 * False if no message can reach a service twice.
 * @param {Setups} setups
 */
function mayLoop(setups) {
  // A handler may choose any routing key.
  let isUnsure = systemOf(setups).some(
    ({ handler, outputs }) => handler && outputs.some(({ kind }) => kind === 'exchange'),
  )
  const { flowTo } = flowsOf(setups, (kind) => (isUnsure ||= kind === 'lost'))
  const readersAfter = (/** @type {Service} */ one) =>
    [one.outputs, deadLettersOf(setups.broker, one) ?? []]
      .flat()
      .flatMap((place) => flowTo(place).subscriptions.flatMap(({ readers }) => readers))
  const next = new Map(systemOf(setups).map((one) => [one, readersAfter(one)]))
  // What is left after removing the ends again and again leads to a cycle.
  for (let rounds = next.size; rounds > 0; rounds--)
    for (const [one, readers] of next) if (!readers.some((reader) => next.has(reader))) next.delete(one)
  return isUnsure || next.size > 0
}

const ABOUT_ACKS = {
  auto: 'A consumer without acks: the broker forgets each message as soon as it has sent it.',
  work: 'A consumer that acks each message when all is done. If it dies before that, the message is delivered again.',
  manual: 'A consumer whose messages you ack by hand in the playground. Here it acks them at once.',
}

/**
 * Adds the services of a queue broker, and a sender of what Play's form offers.
 * @param {Services} all
 * @param {import('../../../queues/types.js').Clients<object>} setup
 * @param {import('../../../services/types.js').Place | undefined} place gets a message if the setup would send none
 * @param {{ start: (options: Partial<QueueService['options']>) => Lines, consumer: (service: QueueService, all:
 *   Services) => Lines, sender: (service: QueueService) => Send }} client
 */
export function addQueueServices(all, { services, composer, samples }, place, { start, consumer, sender }) {
  const plain =
    place && !services.some(isSource) ? { outputs: [place], options: { persistent: true, headers: {} } } : []
  const offered = samples.length ? samples.map(repeating) : [composer ? repeating(composer) : plain].flat()
  const first = /** @type {QueueService[]} */ (offered)
  if (first.length)
    all.add({ name: 'sender' }, 'A producer that sends its messages once.', [
      start({ awaitsReply: first.some(({ options }) => options.awaitsReply) }),
      first.map((one) => {
        const text = literal(one.text || 'hello')
        return [sender(one)({ text, key: one.key && literal(one.key) }), `log(name, 'sent', ${text})`]
      }),
    ])
  for (const one of services) {
    if (isSource(one)) all.add(one, 'A repeating producer.', [start(one.options), all.produce(one, sender(one))])
    else {
      all.helpers.add(ONE_AT_A_TIME)
      all.add(one, ABOUT_ACKS[one.options.ack], [
        start(one.options),
        'const inTurn = oneAtATime()',
        counter(one),
        consumer(one, all),
      ])
    }
  }
}

/** @param {string} reply */
export const replyText = (reply) => reply.split('{body}').map(literal).join(' + body + ')

export const EXPECT_REPLY = [
  '// Replies come to a temporary queue. The correlation id tells which request each one answers.',
  'const waiting = new Set()',
  block('const expectReply = (id = randomUUID()) => {', ['waiting.add(id)', 'return id']),
]

/**
 * Runs lines with each of some values.
 * @param {string} variable
 * @param {string[]} values
 * @param {(value: string) => Lines} lines
 */
export const forEach = (variable, values, lines) =>
  values.length > 1
    ? block(`for (const ${variable} of ${literal(values)}) {`, lines(variable))
    : values.map((one) => lines(literal(one)))
