// What the three kinds of programs share. A user's text only ever becomes a string literal, never a comment or a name.
import { js } from '../../../commands/quoting.js'
import { isLong } from '../../../formats/exact-json.js'

/** @typedef {string | false | 0 | null | undefined | Lines} Line a line that is not a string is left out */
/** @typedef {Line[]} Lines */

/** A value as JavaScript. Characters that an editor would hide or obey are escaped. @param {unknown} value */
export const literal = (value) =>
  js(value).replace(
    /[\u007f-\u009f\u2028-\u202e\u2066-\u2069\ufeff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )

/** @param {Lines} lines @returns {string[]} */
const flat = (lines) =>
  lines.flatMap((line) => (Array.isArray(line) ? flat(line) : typeof line === 'string' ? line : []))

/** @param {Lines} lines */
export const indented = (...lines) => flat(lines).map((line) => line && `  ${line}`)

/** Joins paragraphs of lines. @param {Lines} paragraphs */
export const program = (...paragraphs) =>
  `${paragraphs
    .map((paragraph) => flat([paragraph]).join('\n'))
    .filter(Boolean)
    .join('\n\n')}\n`

/**
 * An expression for a text in which each `placeholder` stands for a variable: `'task ' + n`.
 * @param {string} text @param {string} placeholder @param {string} variable
 */
export function filledIn(text, placeholder, variable) {
  const [first, ...rest] = text.split(placeholder)
  return [literal(first), ...rest.flatMap((part) => (part ? [variable, literal(part)] : [variable]))].join(' + ')
}

/** A plain `__proto__` would set the prototype. @param {string} key */
const nameOf = (key) =>
  key === '__proto__' ? `[${literal(key)}]` : /^[A-Za-z_$][\w$]*$/.test(key) ? key : literal(key)

/** An object literal of expressions, without those that are not strings. @param {Record<string, Line>} fields */
export function object(fields) {
  const entries = Object.entries(fields).filter(([, code]) => typeof code === 'string' && code)
  return entries.length
    ? `{ ${entries.map(([key, code]) => (key === code && nameOf(key) === key ? key : `${nameOf(key)}: ${code}`)).join(', ')} }`
    : '{}'
}

/** amqplib's way to write an integer that a number would round. @param {unknown} value @returns {unknown} */
function withLongs(value) {
  if (isLong(value)) return { '!': 'long', value: value.rawJSON }
  if (value === null || typeof value !== 'object') return value
  if (Array.isArray(value)) return value.map(withLongs)
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withLongs(one)]))
}

/** An AMQP table. Null for one without entries. @param {object} table */
export const unlessEmpty = (table) => (Object.keys(table).length ? literal(withLongs(table)) : null)

/** Each client is a function of the program, which its last lines call. */
export class Clients {
  /** @type {Set<string>} */ #names = new Set()
  /** @type {Lines} */ functions = []
  /** @type {string[]} */ calls = []

  /** @param {string} name of the client @param {string} comment @param {Lines} body @param {boolean} isRunning */
  add(name, comment, body, isRunning = true) {
    const words = name.match(/[A-Za-z0-9]+/g) ?? ['client']
    const base = `start${words.map((word) => word[0].toUpperCase() + word.slice(1)).join('')}`.slice(0, 40)
    let own = base
    for (let number = 2; this.#names.has(own); number++) own = `${base}_${number}`
    this.#names.add(own)
    this.functions.push([`// ${comment}`, `async function ${own}() {`, indented(body), '}'])
    this.calls.push(isRunning ? `await ${own}()` : `// await ${own}() // This client is stopped in the setup.`)
  }
}

export const LOG = "const log = (...words) => console.log(words.join(' '))"
export const SLEEP = "import { setTimeout as sleep } from 'node:timers/promises'"
export const UUID = "import { randomUUID } from 'node:crypto'"

export const ONE_AT_A_TIME = [
  '// The client calls a handler as soon as a message arrives. This makes the message wait for those before it.',
  'function oneAtATime(handle) {',
  '  let previous = Promise.resolve()',
  '  return (message) => {',
  '    previous = previous.then(() => handle(message))',
  '  }',
  '}',
]

/** @typedef {import('../../../queues/types.js').ConsumerBase} Consumer */

/** @param {Consumer} consumer */
export const worksAWhile = ({ ack, workMs }) => ack !== 'manual' && workMs > 0

/** @param {Consumer} consumer */
export const aboutConsumer = ({ ack }) =>
  ({
    auto: 'A consumer without acks: the broker forgets each message as soon as it has sent it.',
    work: 'A consumer that acks each message after its work. If it dies before that, the message is delivered again.',
    manual: 'A consumer whose messages you ack by hand in the playground. Here it acks them at once.',
  })[ack]

/**
 * What Play's form offers, to be sent once each.
 * @template {{ text: string }} Message
 * @param {{ composer: Message | null, samples: Message[], producers: unknown[] }} setup
 * @param {Message | undefined} fallback for a setup that would send nothing
 */
export function firstMessages({ composer, samples, producers }, fallback) {
  const messages = samples.length ? samples : [composer ?? (producers.length ? undefined : fallback)]
  return messages.flatMap((message) => (message ? { ...message, text: message.text || 'hello' } : []))
}

/** The lines that send a message at an interval. @param {Lines} send they may use `n` @param {number} everyMs */
export const repeated = (send, everyMs) => ['let n = 0', 'setInterval(() => {', indented('n++', send), `}, ${everyMs})`]
