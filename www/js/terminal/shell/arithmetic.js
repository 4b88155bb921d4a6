// Evaluates `$((…))` and `((…))` with integers of 64 bits, as bash does.
import { fail, lacks, shortened } from '../refusal.js'
import { afresh } from './steps.js'

/**
 * @import { ArithmeticExpression } from 'unbash'
 * @import { Scope } from './scope.js'
 * @import { Steps } from './steps.js'
 */

/** @param {bigint} divisor */
const nonZero = (divisor) => divisor || fail('division by 0')

/** @type {Record<string, (a: bigint, b: bigint) => bigint | boolean>} */
const BINARY = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / nonZero(b),
  '%': (a, b) => a % nonZero(b),
  '**': (a, b) => (b < 0n || b > 64n ? lacks('$((…))', `** ${b}`) : a ** b),
  '<<': (a, b) => a << (b & 63n),
  '>>': (a, b) => a >> (b & 63n),
  '&': (a, b) => a & b,
  '|': (a, b) => a | b,
  '^': (a, b) => a ^ b,
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
  '==': (a, b) => a === b,
  '!=': (a, b) => a !== b,
  '&&': (_, b) => b !== 0n,
  '||': (_, b) => b !== 0n,
  ',': (_, b) => b,
  '=': (_, b) => b,
}

/** A longer chain of operators goes on with an empty stack. */
const STACKED_MAX = 50
const NAME = /^[a-z_]\w*$/i

/** @param {bigint | boolean} value */
const wrapped = (value) => BigInt.asIntN(64, BigInt(value))

/** @param {string} text */
function numberOf(text) {
  if (/^[1-9]\d{0,14}$/.test(text)) return BigInt(Number(text))
  const [, sign, digits] =
    /^([-+]?)(0x[\da-f]{1,16}|0[0-7]{0,22}|(?:10#\d|[1-9])\d{0,19}|)$/i.exec(text.trim()) ??
    fail(`${shortened(text)}: not an integer`)
  const number = BigInt(digits.replace(/^0(?=\d)/, '0o').replace('10#', ''))
  return wrapped(sign === '-' ? -number : number)
}

/**
 * @param {string} text
 * @param {Scope} scope
 */
const valueOf = (text, scope) => numberOf(NAME.test(text) ? (scope.get(text)?.[0] ?? '') : text)

/**
 * @param {ArithmeticExpression} target
 * @param {bigint} value
 * @param {Scope} scope
 */
function assign(target, value, scope) {
  if (target.type !== 'ArithmeticWord' || !NAME.test(target.value)) fail('only a variable can be assigned to')
  scope.set(target.value, [String(value)])
  return value
}

/**
 * @param {ArithmeticExpression | undefined} node
 * @param {Scope} scope
 * @param {(text: string) => Steps<string>} expand fills in `$NAME` and `$(…)`
 * @param {number} depth how many operators are on the stack
 * @returns {Steps<bigint>}
 */
export function* calculate(node, scope, expand, depth = 0) {
  if (depth > STACKED_MAX) return yield* afresh(calculate(node, scope, expand))
  /** @param {ArithmeticExpression} operand */
  const evaluate = (operand) => calculate(operand, scope, expand, depth + 1)
  switch (node?.type) {
    case undefined:
      return 0n
    case 'ArithmeticWord':
      if (!node.value) fail('arithmetic syntax error: operand expected')
      return valueOf(/[$`"]/.test(node.value) ? yield* expand(node.value) : node.value, scope)
    case 'ArithmeticCommandExpansion':
      return valueOf(yield* expand(node.text), scope)
    case 'ArithmeticGroup':
      return yield* evaluate(node.expression)
    case 'ArithmeticTernary':
      return yield* evaluate((yield* evaluate(node.test)) ? node.consequent : node.alternate)
    case 'ArithmeticUnary': {
      const value = yield* evaluate(node.operand)
      const { operator } = node
      if (operator.length === 1)
        return wrapped(operator === '!' ? !value : operator === '~' ? ~value : operator === '-' ? -value : value)
      const changed = assign(node.operand, wrapped(value + (operator === '++' ? 1n : -1n)), scope)
      return node.prefix ? changed : value
    }
    case 'ArithmeticBinary': {
      const { operator } = node
      const left = operator === '=' ? 0n : yield* evaluate(node.left)
      if (operator === (left ? '||' : '&&')) return wrapped(left !== 0n)
      const isAssignment = operator === '=' || !(operator in BINARY)
      const apply = BINARY[operator] ?? BINARY[operator.slice(0, -1)]
      const value = wrapped(apply(left, yield* evaluate(node.right)))
      return isAssignment ? assign(node.left, value, scope) : value
    }
  }
}
