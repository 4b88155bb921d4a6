// Runs unbash's tree of a script. The commands of a pipeline run at once, and pass their text on as it comes. An
// aborted signal, a refusal and a `Jump` all leave as exceptions.
import { parse } from 'unbash'
import { t } from '../../i18n/index.js'
import { Failure, fail, refuse, shortened } from '../refusal.js'
import { checkedScript } from '../syntax.js'
import { holdsExpression } from './conditions.js'
import { Expander } from './expand.js'
import { appendFile, readFile, remove, writeFile } from './files.js'
import { DEPTH_MAX, EXPANSION_MAX, STAGES_MAX, checkLength, giveWay } from './limits.js'
import { perform, waitFor } from './steps.js'
import { Input, Pipe, unlessAborted, within } from './streams.js'

/**
 * @import * as Bash from 'unbash'
 * @import { Context, Output } from '../types.js'
 * @import { Steps } from './steps.js'
 */

/** What `break`, `continue` and `exit` throw. */
export class Jump {
  /**
   * @param {'break' | 'continue' | 'exit'} kind
   * @param {number} number of loops, or the exit code
   */
  constructor(kind, number) {
    this.kind = kind
    this.number = number
  }
}

/** Ends a command whose output nobody reads any more. */
const BROKEN_PIPE = new Jump('exit', 141)

/** The commands whose own failure ends a script under `set -e`. */
const FAILING_TYPES = ['Command', 'Pipeline', 'Subshell', 'TestCommand', 'ArithmeticCommand']

/**
 * What stays the same each time a command runs.
 * @typedef {{ assignments: Bash.Assignment[], written: Bash.CommandArgument[], aliasKey: string }} Plan
 */

/** @type {WeakMap<Bash.Command, Plan>} */
const plans = new WeakMap()

/** The commands in all running pipelines. A script that pipes into itself would double them at each step. */
let stageCount = 0

/**
 * @param {Context} context
 * @param {string[]} [temporaries]
 */
const expanderOf = (context, temporaries) => new Expander(context, capture, temporaries)

/**
 * @param {string} text its lines may end as on Windows
 * @param {Context} context
 */
export const runScript = (text, context) => runCommands(checkedScript(text.replaceAll('\r\n', '\n')), context)

/**
 * @param {{ commands: readonly Bash.Statement[] }} list
 * @param {Context} context
 */
const runCommands = async (list, context) => perform(runList(list, context))

/**
 * Runs something whose variables and `exit` don't reach the shell around it.
 * @param {Context} context
 * @param {(context: Context) => Promise<number>} run
 */
export async function inSubshell(context, run) {
  const inner = { ...context, scope: context.scope.copy(), loops: 0 }
  // With an empty stack, because each of the nested scripts may have deeply nested words.
  await undefined
  try {
    return await run(inner)
  } catch (error) {
    if (!(error instanceof Jump) || (error === BROKEN_PIPE && context.signal.aborted)) throw error
    return error.number
  }
}

/**
 * @param {{ commands: readonly Bash.Statement[] }} list
 * @param {Context} outer
 * @returns {Steps<number>}
 */
function* runList({ commands }, outer) {
  if (outer.depth > DEPTH_MAX) refuse(t('commands.tooDeep', { max: DEPTH_MAX }))
  const context = { ...outer, depth: outer.depth + 1 }
  let code = 0
  for (const statement of commands) code = yield* runStatement(statement, context)
  return code
}

/**
 * @param {Bash.Statement} statement
 * @param {Context} outer
 * @returns {Steps<number>}
 */
export function* runStatement({ command, background }, outer) {
  const { commands, operators } = command.type === 'AndOr' ? command : { commands: [command], operators: [] }
  const context = background ? { ...outer, isBackground: true } : outer
  const { scope } = context
  let code = 0
  for (let at = 0; at < commands.length; at++) {
    if (at > 0 && (operators[at - 1] === '&&') !== (code === 0)) continue
    const node = commands[at]
    const isNegated = node.type === 'Pipeline' && node.prefixes.some(({ type }) => type === 'Negation')
    const inner = isNegated || at < commands.length - 1 ? { ...context, isCondition: true } : context
    scope.status = code = yield* run(node, inner)
    if (code && scope.options.errexit && !inner.isCondition && FAILING_TYPES.includes(node.type))
      throw new Jump('exit', code)
  }
  return code
}

/**
 * @param {Bash.PipelineNode} node
 * @param {Context} context
 * @returns {Steps<number>}
 */
function* run(node, context) {
  const rest = giveWay(context.signal)
  if (rest) yield rest
  /** @type {string[]} */
  const temporaries = []
  try {
    return yield* node.type === 'Command'
      ? runCommand(node, context, temporaries)
      : runCompound(node, context, temporaries)
  } catch (error) {
    return yield* failed(error, context)
  } finally {
    for (const path of temporaries) remove(path)
  }
}

/**
 * @param {unknown} error
 * @param {Context} context
 */
function* failed(error, context) {
  if (!(error instanceof Failure)) throw error
  yield* waitFor(context.stderr(`${error.message}\n`))
  return 1
}

/**
 * @param {Exclude<Bash.PipelineNode, Bash.Command>} node
 * @param {Context} context
 * @param {string[]} temporaries
 * @returns {Steps<number>}
 */
function* runCompound(node, context, temporaries) {
  switch (node.type) {
    case 'Pipeline':
      return yield* runPipeline(node, context)
    case 'Redirected':
      return yield* run(node.command, yield* redirected(node.redirects, context, temporaries))
    case 'BraceGroup':
      return yield* runList(node.body, context)
    case 'Subshell':
      return yield* waitFor(inSubshell(context, (inner) => runCommands(node.body, inner)))
    case 'ArithmeticCommand':
      return (yield* expanderOf(context).number(node.expression)) ? 0 : 1
    case 'TestCommand':
      return (yield* holdsExpression(node.expression, expanderOf(context), context)) ? 0 : 1
    case 'If':
      for (const { clause, then } of [node, ...node.elif])
        if ((yield* runClause(clause, context)) === 0) return yield* runList(then, context)
      return node.else ? yield* runList(node.else, context) : 0
    case 'While':
    case 'ArithmeticFor':
    case 'For':
      return yield* runLoop(node, context)
    default:
      return refuse(t('commands.syntaxLacks', { text: node.type.toLowerCase() }))
  }
}

/**
 * @param {Bash.CompoundList} clause
 * @param {Context} context
 */
const runClause = (clause, context) => runList(clause, { ...context, isCondition: true })

/**
 * @param {readonly Bash.Word[]} words
 * @param {Context} context
 */
function* valuesOf(words, context) {
  return (yield* expanderOf(context).fields(words)).filter(({ isVoid }) => !isVoid).map(({ value }) => value)
}

/**
 * @param {Bash.While | Bash.For | Bash.ArithmeticFor} loop
 * @param {Context} outer
 * @returns {Steps<number>}
 */
function* runLoop(loop, outer) {
  const context = { ...outer, loops: (outer.loops ?? 0) + 1 }
  const { scope } = context
  const values = loop.type === 'For' && loop.wordlist ? yield* valuesOf(loop.wordlist, context) : scope.args.slice(1)
  let code = 0
  for (let turn = 0; ; turn++) {
    if (loop.type === 'For') {
      if (turn >= values.length) return code
      scope.set(loop.name.value, [values[turn]])
    } else if (loop.type === 'ArithmeticFor') {
      yield* expanderOf(context).number(turn === 0 ? loop.initialize : loop.update)
      if (loop.test && !(yield* expanderOf(context).number(loop.test))) return code
    }

    try {
      if (loop.type === 'While') {
        const succeeds = (yield* runClause(loop.clause, context)) === 0
        if (succeeds !== (loop.kind === 'while')) return code
      }
      code = yield* runList(loop.body, context)
    } catch (error) {
      if (!(error instanceof Jump) || error.kind === 'exit') throw error
      if (error.number > 1) throw new Jump(error.kind, error.number - 1)
      if (error.kind === 'break') return 0
      code = 0
    }
  }
}

/**
 * @param {Bash.Command} command
 * @param {Context} context
 * @param {string[]} temporaries
 * @returns {Steps<number>}
 */
function* runCommand(command, context, temporaries) {
  const { scope } = context
  const { redirects } = command
  const { assignments, written, aliasKey } = planOf(command)
  const alias = scope.variable(aliasKey)
  const words = alias ? [...wordsOfAlias(aliasKey, alias), ...command.args] : written
  const fields = yield* expanderOf(context, temporaries).fields(words)
  if (fields.every(({ isVoid, unset }) => isVoid && !unset)) {
    for (const assignment of assignments) yield* assign(assignment, context)
    if (redirects.length > 0) yield* redirected(redirects, context, temporaries)
    // It has the exit code of its last `$(…)`.
    return [...assignments, ...words].some(({ text }) => /\$\((?!\()|`/.test(text)) ? scope.status : 0
  }

  const inner = redirects.length > 0 ? yield* redirected(redirects, context, temporaries) : context
  const before = assignments.map((assignment) => scope.get(assignment.name))
  try {
    for (const assignment of assignments) yield* assign(assignment, context)
    try {
      return yield* waitFor(context.run(fields, inner))
    } catch (error) {
      return yield* failed(error, inner)
    }
  } finally {
    assignments.forEach((assignment, at) => scope.set(assignment.name, before[at]))
  }
}

/**
 * @param {Bash.Command} command
 * @returns {Plan}
 */
function planOf(command) {
  let plan = plans.get(command)
  if (plan) return plan
  const { name, args, prefix } = command
  const assignments = prefix.filter((part) => part.type === 'Assignment')
  plan = { assignments, written: name ? [name, ...args] : [], aliasKey: `alias ${name?.text ?? ''}` }
  plans.set(command, plan)
  return plan
}

/**
 * @param {string} key
 * @param {string} text
 */
function wordsOfAlias(key, text) {
  const [{ command } = { command: undefined }, other] = parse(text).commands
  if (other || command?.type !== 'Command' || !command.name || command.prefix.length + command.redirects.length > 0)
    refuse(t('commands.syntaxLacks', { text: shortened(`${key}='${text}'`) }))
  return [command.name, ...command.args]
}

/**
 * @param {Bash.Assignment} assignment
 * @param {Context} context
 */
function* assign({ name, value, append, index, text }, context) {
  const { scope } = context
  if (index) refuse(t('commands.syntaxLacks', { text: shortened(text) }))
  const given =
    value.type === 'Word' ? yield* expanderOf(context).text(value) : yield* valuesOf(value.elements, context)
  const before = (append && scope.get(name)) || []
  scope.set(name, Array.isArray(given) ? before.concat(given) : [(before[0] ?? '') + given, ...before.slice(1)])
}

/**
 * The output of a `$(…)`.
 * @param {Bash.ParsedScript} script
 * @param {Context} context
 */
async function capture(script, context) {
  let text = ''
  /** @type {Output} */
  const stdout = (more) => checkLength((text += more).length, EXPANSION_MAX, '$(…)')
  const inner = { ...context, stdout, isTerminal: false, isCondition: true }
  context.scope.status = await inSubshell(inner, (subshell) => runCommands(script, subshell))
  let end = text.length
  while (text[end - 1] === '\n') end--
  return text.slice(0, end)
}

/**
 * @param {readonly Bash.Redirection[]} redirects
 * @param {Context} outer
 * @param {string[]} temporaries
 */
function* redirected(redirects, outer, temporaries) {
  const context = { ...outer }
  for (const redirect of redirects) {
    if (redirect.type === 'HereDoc') {
      context.stdin = new Input(yield* textOfHereDoc(redirect, outer))
      continue
    }
    const { operator, descriptor } = redirect
    const target = redirect.target ? yield* expanderOf(outer, temporaries).text(redirect.target) : ''
    const number = descriptor?.type === 'FileDescriptor' ? descriptor.value : descriptor?.name
    const spelled = `${number ?? ''}${operator}`
    if (spelled === '<<<') context.stdin = new Input(`${target}\n`)
    else if (!target) fail(`${redirect.target?.text}: ambiguous redirect`)
    else if (/^0?<$/.test(spelled)) context.stdin = new Input(readFile(context.scope.resolve(target)))
    else if (spelled + target === '2>&1') context.stderr = context.stdout
    else if (/^1?>&2$/.test(spelled + target)) context.stdout = context.stderr
    else if (/^[12&]?>[>|]?$/.test(spelled)) {
      const write = outputTo(context.scope.resolve(target), operator.endsWith('>>'), context)
      if (number !== 2) Object.assign(context, { stdout: write, isTerminal: false })
      if (number === 2 || operator.startsWith('&')) context.stderr = write
    } else refuse(t('commands.syntaxLacks', { text: shortened(spelled + target) }))
  }
  return context
}

/**
 * @param {string} path
 * @param {boolean} appends
 * @param {Context} context
 * @returns {Output}
 */
export function outputTo(path, appends, context) {
  if (path === '/dev/stdout') return context.stdout
  if (path === '/dev/stderr') return context.stderr
  if (appends) appendFile(path, '')
  else writeFile(path, '')
  return (text) => appendFile(path, text)
}

/**
 * @param {Bash.HereDoc} hereDoc
 * @param {Context} context
 */
function* textOfHereDoc({ body, delimiter, operator }, context) {
  const value = delimiter?.quoted ? body.text : body.text.replace(/\\(?:\n|([$`\\]))/g, '$1')
  const text = yield* expanderOf(context).text({ parts: body.parts, text: '', value })
  return operator === '<<-' ? text.replace(/^\t+/gm, '') : text
}

/**
 * @param {Bash.Pipeline} pipeline
 * @param {Context} context
 */
function* runPipeline({ commands, operators, prefixes }, context) {
  const began = performance.now()
  const codes =
    commands.length === 1 ? [yield* run(commands[0], context)] : yield* waitFor(runStages(commands, operators, context))
  let code = (context.scope.options.pipefail ? codes.findLast(Boolean) : codes.at(-1)) ?? 0
  for (const { type } of prefixes) {
    const seconds = (performance.now() - began) / 1000
    if (type === 'Negation') code = Number(!code)
    else yield* waitFor(context.stderr(`\nreal\t${Math.floor(seconds / 60)}m${(seconds % 60).toFixed(3)}s\n`))
  }
  return code
}

/**
 * Resolves with the exit codes when all commands have ended. A refusal of one ends them all.
 * @param {readonly Bash.CommandNode[]} commands
 * @param {readonly Bash.PipeOperator[]} operators
 * @param {Context} context
 */
const runStages = (commands, operators, context) =>
  within(context.signal, async (all) => {
    if (stageCount + commands.length > STAGES_MAX) refuse(t('commands.tooManyStages', { max: STAGES_MAX }))
    stageCount += commands.length
    const pipes = operators.map(() => new Pipe())
    /** For each command, tells it that its reader has ended. */
    const hangUps = commands.map(() => () => {})

    /**
     * @param {number} at
     * @param {AbortController} own
     */
    async function runStage(at, own) {
      const pipe = pipes.at(at)
      const stage = { ...context, stdin: pipes[at - 1]?.input ?? context.stdin, signal: own.signal }
      // A command that has printed nothing yet may still have its real job to do, such as creating a topic.
      let hasWritten = false
      let isRead = true
      hangUps[at] = () => (hasWritten ? own.abort(BROKEN_PIPE) : void (isRead = false))
      if (pipe) {
        stage.isTerminal = false
        stage.stdout = (text) => {
          hasWritten = true
          if (!isRead) own.abort(BROKEN_PIPE)
          const room = own.signal.aborted ? undefined : pipe.write(text)
          return room && unlessAborted(room, own.signal).catch(() => {})
        }
        if (operators[at] === '|&') stage.stderr = stage.stdout
      }
      try {
        return await inSubshell(stage, async (inner) => perform(run(commands[at], inner)))
      } catch (error) {
        if (error !== BROKEN_PIPE) all.abort(error)
        return BROKEN_PIPE.number
      } finally {
        pipe?.close()
        hangUps[at - 1]?.()
      }
    }

    const codes = await Promise.all(commands.map((_, at) => within(all.signal, (own) => runStage(at, own))))
    stageCount -= commands.length
    all.signal.throwIfAborted()
    return codes
  })
