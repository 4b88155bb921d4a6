// The conditions of a script that the files decide: comparisons of known texts, and waits for a broker.
import { UNKNOWN } from './shell-text.js'

/** Undefined if only running the script would tell. @typedef {boolean | undefined} Answer */

/** @param {Answer} answer */
export const not = (answer) => (answer === undefined ? answer : !answer)
/** @param {Answer} a @param {Answer} b */
export const and = (a, b) => b !== false && a && b
/** @param {Answer} a @param {Answer} b */
export const or = (a, b) => not(and(not(a), not(b)))

export const TEST = /^(test|\[\[?)$/
/** Any other program is expected to succeed before a `&&`. */
export const QUESTION = /^(test|\[\[?|e?grep|which|type|command|ls|stat|cmp|diff|pgrep)$|^\(\(|^"?\$/
const BROKER_TOOL = /(^|\/)(kafka-[a-z-]+(\.sh)?|rpk|cub|rabbitmq(ctl|admin|-diagnostics))$/
/** What a broker's tool prints. */
export const LISTING = UNKNOWN.repeat(3)

/** @param {string[]} words */
export const asksBroker = (words) => words.some((word) => BROKER_TOOL.test(word))

/** True if it asks whether a broker has a topic, a queue or a user. @param {string[]} words @param {string} input */
export const isLookup = (words, input) =>
  words[0] === 'grep'
    ? input.includes(LISTING)
    : asksBroker(words) && /describe .*--topic|--topic.* --describe|topic describe/.test(words.slice(0, 20).join(' '))

/** @param {string[]} words @returns {Answer} */
export function succeeds([name, ...rest]) {
  if (/^(true|false|:|echo|sleep|nc)$/.test(name) || asksBroker([name, ...rest])) return name !== 'false'
  if (!TEST.test(name) || rest.join().includes(UNKNOWN)) return undefined
  const [first, second, third, more] = rest.slice(rest[0] === '!' ? 1 : 0, name === 'test' ? undefined : -1)
  /** @type {Answer} */ let holds
  if (/^-[nz]$/.test(first) && third === undefined) holds = (first === '-z') === !second
  else if (/^[!=]?=$/.test(second) && !more && !/[*?[]/.test(third)) holds = (first === third) === (second !== '!=')
  // The comments of a list are already left out, and Kafka's folder is not formatted at the first start.
  else if (/^(\^[^#]*)?#/.test(third) || second?.endsWith('/meta.properties')) holds = second === '!='
  return rest[0] === '!' ? not(holds) : holds
}
