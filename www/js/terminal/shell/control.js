// The commands that change the shell itself, wait, or run other commands.
import { t } from '../../i18n/index.js'
import { Failure, fail, lacks, refuse, shortened } from '../refusal.js'
import { holds } from './conditions.js'
import { Jump, inSubshell, runScript } from './evaluate.js'
import { EXPANSION_MAX, checkLength, checkWords, giveWay } from './limits.js'
import { countOf, optionsOf, textOf } from './options.js'
import { perform, waitFor } from './steps.js'
import { Input, pause, within } from './streams.js'

/** @import { Builtin, Context } from '../types.js' */

/** @type {Record<string, number>} */
const UNIT_MS = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }
/** A longer timer would fire at once. */
const TIMER_MS_MAX = 2 ** 31 - 1
const TIMED_OUT = 124

/**
 * @param {string} name of the command
 * @param {string} [text] such as `0.5` or `2m`
 */
function durationOf(name, text = '') {
  const [, number, unit] =
    /^(\d+(?:\.\d*)?|\.\d+)([smhd]?)$/.exec(text) ?? fail(`${name}: invalid time interval '${shortened(text)}'`)
  return Math.min(TIMER_MS_MAX, Number(number) * UNIT_MS[unit || 's'])
}

/**
 * Cuts the arguments of a command that runs another into its own flags and the rest.
 * @param {string} name
 * @param {string[]} args
 * @param {string} letters as for `optionsOf`
 */
function ownFlagsOf(name, args, letters) {
  let at = 0
  while (args[at]?.startsWith('-')) at += letters.includes(`${args[at].at(-1)}:`) ? 2 : 1
  return { flags: optionsOf(name, args.slice(0, at), letters).flags, rest: args.slice(at) }
}

/**
 * @param {string[]} args
 * @param {Context} context
 */
const runArgs = (args, context) =>
  context.run(
    args.map((value) => ({ value, text: `'${value}'` })),
    { ...context, depth: context.depth + 1 },
  )

/** @type {Builtin} */
export async function sleep(args, { signal }) {
  for (const arg of args.length > 0 ? args : ['']) await pause(durationOf('sleep', arg), signal)
}

/** @type {Builtin} */
export async function timeout(args, context) {
  const [duration, ...command] = ownFlagsOf('timeout', args, 's:k:').rest
  const ms = durationOf('timeout', duration)
  if (command.length === 0) fail('timeout: missing command')
  const expiry = new Error('timeout')
  return within(context.signal, async (own) => {
    const timer = setTimeout(() => own.abort(expiry), ms || TIMER_MS_MAX)
    try {
      return await runArgs(command, { ...context, signal: own.signal })
    } catch (error) {
      if (error !== expiry || context.signal.aborted) throw error
      return TIMED_OUT
    } finally {
      clearTimeout(timer)
    }
  })
}

/**
 * It prints each result below the last one.
 * @type {Builtin}
 */
export async function watch(args, context) {
  const { flags, rest } = ownFlagsOf('watch', args, 'n:dt')
  const ms = Math.max(100, durationOf('watch', flags.n ?? '2'))
  if (rest.length === 0) fail('watch: missing command')
  for (;;) {
    await inSubshell(context, (inner) => runScript(rest.join(' '), inner))
    await pause(ms, context.signal)
    await context.stdout('\n')
  }
}

/** @type {Builtin} */
export async function xargs(args, context) {
  const { flags, rest } = ownFlagsOf('xargs', args, 'I:n:r')
  const command = rest.length > 0 ? rest : ['echo']
  const { I: mark } = flags
  const count = mark ? 1 : flags.n ? countOf('xargs', flags.n) : Infinity
  /** @type {string[]} */
  const items = []
  let length = 0
  let hasRun = false
  let code = 0
  async function runItems() {
    const some = items.splice(0)
    length = 0
    hasRun = true
    const filled = mark ? command.map((arg) => arg.split(mark).join(some[0])) : command.concat(some)
    await giveWay(context.signal)
    if (await runArgs(filled, { ...context, stdin: new Input('') })) code = 123
  }

  for await (const lines of context.stdin.lines(context.signal))
    for (const line of lines)
      for (const item of (mark ? [line.trim()] : line.split(/\s+/)).filter(Boolean)) {
        checkWords(items.push(item.replace(/(["'])(.*?)\1/g, '$2')))
        checkLength((length += item.length * (mark ? command.join('').split(mark).length : 1)), EXPANSION_MAX, 'xargs')
        if (items.length >= count) await runItems()
      }
  if (items.length > 0 || !(hasRun || mark || flags.r)) await runItems()
  return code
}

/** @type {Builtin} */
export async function bash(args, context) {
  const { flags, rest } = ownFlagsOf('bash', args, 'ceilsuxo:')
  const isPiped = !flags.c && (rest.length === 0 || flags.s)
  if (isPiped && context.stdin.isTyped) {
    context.scope.container = context.container
    return context.remark(t('commands.noContainer'))
  }

  let text = flags.c ? (rest.shift() ?? '') : isPiped ? '' : await textOf(rest[0], context)
  if (isPiped)
    for await (const chunk of context.stdin.chunks(context.signal))
      checkLength((text += chunk).length, EXPANSION_MAX, 'bash')
  return inSubshell({ ...context, isCondition: false }, (inner) => {
    inner.scope.args = rest.length > 0 && !isPiped ? rest : ['bash', ...rest]
    inner.scope.options = { errexit: Boolean(flags.e), pipefail: flags.o === 'pipefail' }
    return runScript(text, inner)
  })
}

/** @type {Builtin} */
export const source = async ([path = ''], context) => runScript(await textOf(path, context), context)

/**
 * @param {string} name
 * @param {string} prefix of the names in the scope
 * @returns {Builtin}
 */
const defining = (name, prefix) => (args, context) => {
  if (args.length === 0) refuse(t('commands.noListing', { name }))
  for (const arg of args) {
    const [, key, value] = /^([a-z_][\w.-]*)(?:=(.*))?$/is.exec(arg) ?? lacks(name, arg)
    if (value !== undefined) context.scope.set(prefix + key, [value])
  }
}

/** Every script sees all variables, so this only assigns. */
export const exportVariables = defining('export', '')
export const alias = defining('alias', 'alias ')

/** @type {Builtin} */
export function unset(args, { scope }) {
  for (const name of optionsOf('unset', args, 'v').operands) scope.set(name, undefined)
}

/** @type {Builtin} */
export function set(args, { scope }) {
  for (const [at, arg] of args.entries()) {
    // `-x` and `-u` only help to debug a script.
    if (!/^([-+][euxo]+|pipefail|errexit|nounset)$/.test(arg)) lacks('set', arg)
    if (arg === 'pipefail' || arg === 'errexit') scope.options[arg] = args[at - 1]?.startsWith('-')
    else if (/^[-+].*e/.test(arg)) scope.options.errexit = arg.startsWith('-')
  }
}

/** @type {Builtin} */
export const read = (args, context) => perform(readVariables(args, context))

/**
 * @param {string[]} args
 * @param {Context} context
 */
function* readVariables(args, { stdin, stderr, signal, scope }) {
  const { flags, operands } = optionsOf('read', args, 'rp:')
  if (flags.p && stdin.isTyped) yield* waitFor(stderr(flags.p))
  const line = stdin.takeLine() ?? (yield* waitFor(stdin.readLines(signal, 1)))[0] ?? ''
  let rest = line.replace(/\n$/, '')
  if (!flags.r) rest = rest.replace(/\\(.)/g, '$1')
  if (operands.length === 0) scope.set('REPLY', [rest])

  const { separators } = scope
  const isSpace = (/** @type {string} */ letter) => /\s/.test(letter) && separators.includes(letter)
  /** @param {number} at */
  function afterSpaces(at) {
    while (isSpace(rest[at])) at++
    return at
  }
  let from = afterSpaces(0)
  for (const [at, name] of operands.entries()) {
    let end = from
    while (end < rest.length && !separators.includes(rest[end])) end++
    let next = afterSpaces(end)
    if (separators.includes(rest[next])) next = afterSpaces(next + 1)
    // The last variable gets all further fields.
    if (at === operands.length - 1 && next < rest.length) {
      end = rest.length
      while (isSpace(rest[end - 1])) end--
    }
    scope.set(name, [rest.slice(from, end)])
    from = next
  }
  return line.endsWith('\n') ? 0 : 1
}

/** @type {Builtin} */
export const test = (args, context) => perform(testArgs(args, context))

/**
 * @param {string[]} args
 * @param {Context} context
 */
function* testArgs(args, context) {
  if (args.length > 100) lacks('test', args.join(' '))
  try {
    return (yield* holds(args, context)) ? 0 : 1
  } catch (error) {
    if (!(error instanceof Failure)) throw error
    yield* waitFor(context.stderr(`test: ${error.message}\n`))
    return 2
  }
}

/** @type {Builtin} */
export const bracket = (args, context) =>
  args.at(-1) === ']' ? test(args.slice(0, -1), context) : fail("[: missing ']'")

/**
 * @param {'break' | 'continue'} kind
 * @returns {Builtin}
 */
export const jump =
  (kind) =>
  ([number = '1'], { loops, stderr }) => {
    if (!loops) return stderr(`${kind}: only meaningful in a loop\n`)
    throw new Jump(kind, Math.min(loops, countOf(kind, number) || lacks(kind, number)))
  }

/** @type {Builtin} */
export function exit([number], { scope }) {
  throw new Jump('exit', number ? countOf('exit', number) % 256 : scope.status)
}
