// Whether a command of a script succeeds, as far as the files tell. Undefined means that only running it would tell.
import { UNKNOWN } from './shell-text.js'

/** @typedef {boolean | undefined} Answer */

/** @param {Answer} answer */
export const not = (answer) => (answer === undefined ? answer : !answer)
/** @param {Answer[]} answers */
export const anyOf = (answers) => answers.includes(true) || (answers.includes(undefined) ? undefined : false)
/** @param {Answer[]} answers */
export const allOf = (answers) => not(anyOf(answers.map(not)))

/** Only a `*` at either end of the pattern is understood. @param {string} value @param {string} pattern */
export function matches(value, pattern) {
  const [, before, text, after] = /^(\*?)([^*?[(]*)(\*?)$/.exec(pattern) ?? []
  if (text === undefined || (value + text).includes(UNKNOWN)) return undefined
  if (before) return after ? value.includes(text) : value.endsWith(text)
  return after ? value.startsWith(text) : value === text
}

/** The signs of the difference for which each comparison holds. @type {Record<string, number[]>} */
const SIGNS = { '-eq': [0], '-ne': [-1, 1], '-lt': [-1], '-le': [-1, 0], '-gt': [1], '-ge': [0, 1] }
const COMMENT_OR_BLANK = /^\^(\[\[:space:\]\]\*|[ s]\*)?(#(\.\*\$?)?|\$|\(#\|\$\))$/

/**
 * The result of `test`, `[` or `[[`.
 * @param {string[]} words without the brackets @param {boolean} hasPatterns
 * @param {(path: string) => Answer} isFile @returns {Answer}
 */
export function tested(words, hasPatterns, isFile) {
  if (words.length > 50 || words.some((word) => word.startsWith('('))) return undefined
  const part = (/** @type {number[]} */ ...range) => tested(words.slice(...range), hasPatterns, isFile)
  const [or, and] = (hasPatterns ? ['||', '&&'] : ['-o', '-a']).map((operator) => words.indexOf(operator))
  if (or > 0) return anyOf([part(0, or), part(or + 1)])
  if (and > 0) return allOf([part(0, and), part(and + 1)])
  const [first, second, third] = words
  if (first === '!') return not(part(1))
  if (words.length > 3 || words.join().includes(UNKNOWN)) return undefined
  if (words.length < 2) return Boolean(first)
  if (words.length === 2) {
    if (/^-[nz]$/.test(first)) return (first === '-z') === (second === '')
    return /^-[efr]$/.test(first) ? isFile(second) : undefined
  }
  const isEqual = hasPatterns ? matches(first, third) : first === third
  if (/^[!=]?=$/.test(second)) return second === '!=' ? not(isEqual) : isEqual
  // Scripts that read a list skip such lines.
  if (second === '=~') return COMMENT_OR_BLANK.test(third) && /^\w\w/.test(`${first}_`) ? false : undefined
  const areNumbers = Object.hasOwn(SIGNS, second) && [first, third].every((word) => /^-?\d+$/.test(word))
  return areNumbers ? SIGNS[second].includes(Math.sign(Number(first) - Number(third))) : undefined
}

/** What a broker's tool prints when it lists topics, queues or users. */
export const LISTING = `${UNKNOWN}${UNKNOWN}${UNKNOWN}`
const BROKER_TOOL = /(^|\/)(kafka-[a-z-]+(\.sh)?|rpk|cub|rabbitmq(ctl|admin|-diagnostics))$/

/**
 * The result of a program at the first start, when the brokers are up and empty.
 * @param {string[]} words @param {string} input @param {(name: string) => boolean} mayExist
 * @returns {{ status: Answer | 'expected', output?: string }} expected: it should succeed, but a script may check that
 */
export function resultOf(words, input, mayExist) {
  const lookUp = (name = '') => (/^[\w.-]+$/.test(name) && !mayExist(name) ? { status: false } : { status: undefined })
  const [name, ...rest] = words
  if (name === 'grep' && input.includes(LISTING)) {
    const patterns = rest.filter((word) => !/^-[qwxEF-]+$/.test(word))
    const { status } = lookUp(patterns.join(' ').replace(/^\^|\\[bs]|\$$/g, ''))
    return { status, output: status === false ? '' : UNKNOWN }
  }
  if (
    String(words) === UNKNOWN ||
    /^(e?grep|which|type|command|hash|ls|stat|cmp|diff|expr|pgrep|id|read|getopts)$/.test(name)
  )
    return { status: undefined }
  if (/^(true|false|:|echo|printf|sleep|cd|nc)$/.test(name)) return { status: name !== 'false' }
  if (!words.some((word) => BROKER_TOOL.test(word))) return { status: 'expected' }
  const [, topic] = /(?:--topic[ =]|topic describe |authenticate_user )(\S+)/.exec(rest.join(' ')) ?? []
  if (topic && rest.some((word) => /^((--)?describe|authenticate_user)$/.test(word))) return lookUp(topic)
  return { status: true, output: rest.some((word) => /^(--)?list(_\w+)?$/.test(word)) ? LISTING : UNKNOWN }
}
