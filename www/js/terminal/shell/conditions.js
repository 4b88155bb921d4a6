// The conditions of `test`, `[` and `[[`.
import { fail, lacks, shortened } from '../refusal.js'
import { matches } from './globs.js'
import { lookUp } from './look-up.js'
import { waitFor } from './steps.js'

/**
 * @import { Context } from '../types.js'
 * @import { Steps } from './steps.js'
 */

/** @type {Record<string, (a: bigint, b: bigint) => boolean>} */
const COMPARISONS = {
  '-eq': (a, b) => a === b,
  '-ne': (a, b) => a !== b,
  '-lt': (a, b) => a < b,
  '-le': (a, b) => a <= b,
  '-gt': (a, b) => a > b,
  '-ge': (a, b) => a >= b,
}
const BINARY = /^(==?|!=|<|>|-(eq|ne|lt|le|gt|ge))$/

/** @param {string} text */
const integerOf = (text) =>
  /^\s*[-+]?\d{1,19}\s*$/.test(text) ? BigInt(text) : fail(`${shortened(text)}: integer expression expected`)

/**
 * @param {string} left
 * @param {string} operator
 * @param {string} right
 */
function compare(left, operator, right) {
  if (!BINARY.test(operator)) lacks('test', operator)
  if (operator in COMPARISONS) return COMPARISONS[operator](integerOf(left), integerOf(right))
  return operator === '<' ? left < right : operator === '>' ? left > right : (left === right) === (operator !== '!=')
}

/**
 * @param {string} operator
 * @param {string} operand
 * @param {Context} context
 */
function* check(operator, operand, context) {
  if (operator === '-z' || operator === '-n') return (operand === '') === (operator === '-z')
  if (!/^-[defrswx]$/.test(operator)) lacks('test', operator)
  const found = operand ? yield* waitFor(lookUp(operand, context).catch(() => undefined)) : undefined
  if (!found) return false
  const { isFolder, size } = found.entry
  return { '-d': isFolder, '-f': !isFolder, '-s': size > 0 }[operator] ?? true
}

/**
 * @param {string[]} args
 * @param {Context} context
 * @returns {Steps<boolean>}
 */
export function* holds(args, context) {
  if (args.length <= 1) return Boolean(args[0])
  if (args.length === 3 && BINARY.test(args[1])) return compare(args[0], args[1], args[2])
  for (const joiner of ['-o', '-a']) {
    const at = args.indexOf(joiner, 1)
    if (at < 0) continue
    const left = yield* holds(args.slice(0, at), context)
    return left === (joiner === '-o') ? left : yield* holds(args.slice(at + 1), context)
  }
  if (args[0] === '!') return !(yield* holds(args.slice(1), context))
  if (args.length === 2 && !BINARY.test(args[0])) return yield* check(args[0], args[1], context)
  return args.length === 2 ? fail(`${args[0]}: unary operator expected`) : lacks('test', args.join(' '))
}

/**
 * @param {import('unbash').TestExpression} node
 * @param {import('./expand.js').Expander} expander
 * @param {Context} context
 * @returns {Steps<boolean>}
 */
export function* holdsExpression(node, expander, context) {
  switch (node.type) {
    case 'TestUnary':
      return yield* check(node.operator, yield* expander.text(node.operand), context)
    case 'TestGroup':
      return yield* holdsExpression(node.expression, expander, context)
    case 'TestNot':
      return (yield* holdsExpression(node.operand, expander, context)) === (node.negations.length % 2 === 0)
    case 'TestLogical': {
      const decisive = node.operator === '||'
      for (const operand of node.operands)
        if ((yield* holdsExpression(operand, expander, context)) === decisive) return decisive
      return !decisive
    }
    case 'TestBinary': {
      const { operator } = node
      const left = yield* expander.text(node.left)
      if (/^[=!]?=$/.test(operator)) {
        if (node.right.parts?.some((part) => part.type === 'Glob' && part.kind === 'bracket'))
          lacks('[[', node.right.text)
        return matches(yield* expander.pattern(node.right), left) === (operator !== '!=')
      }
      const right = yield* expander.text(node.right)
      // Here a number may be the name of a variable.
      const numberOf = (/** @type {string} */ text) =>
        (/^[a-z_]/i.test(text) ? context.scope.get(text)?.[0] : text) || '0'
      return operator in COMPARISONS
        ? compare(numberOf(left), operator, numberOf(right))
        : compare(left, operator, right)
    }
  }
}
