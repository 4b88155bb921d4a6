// Runs the steps of a pasted text in a terminal, and passes each command to what does its job.
import { escaped } from '../../sdk/tools.js'
import { app } from '../app.js'
import { explain, t } from '../i18n/index.js'
import { checkContainer, controlBrokers } from './brokers.js'
import { actionOfCommand, builtinOf, findScript, lineOf } from './names.js'
import { runProgram, shellViewOf } from './run-program.js'
import { Refusal, fail, refuse } from './refusal.js'
import { BUILTINS } from './shell/builtins.js'
import { Jump, runStatement } from './shell/evaluate.js'
import { isFile, isFolder } from './shell/files.js'
import { DEPTH_MAX } from './shell/limits.js'
import { Scope } from './shell/scope.js'
import { perform } from './shell/steps.js'
import { Input, unlessAborted } from './shell/streams.js'
import { BROKER_CONFIG } from './substitutes.js'
import { checkedScript } from './syntax.js'
import { nameOf, unwrapped } from './wrappers.js'

/**
 * @import { Terminal } from './index.js'
 * @import { Action, Context, Field, Output, Step } from './types.js'
 */

/** What a shell reports for Ctrl-C. */
const INTERRUPTED = 130

/**
 * The variables and the folder of each terminal.
 * @type {WeakMap<object, Scope>}
 */
const scopes = new WeakMap()

/**
 * @param {Output} write
 * @returns {Output}
 */
const asText = (write) => (text) => (text ? write(text.replace(/[^\t\n]+/g, escaped)) : undefined)

/**
 * Resolves with the exit code of the last command that has run.
 * @param {Step[]} steps
 * @param {Terminal} terminal
 */
export async function runSteps(steps, terminal) {
  const { signal, owner = scopes } = terminal
  const scope = scopes.get(owner) ?? new Scope()
  scopes.set(owner, scope)
  const stdout = asText(terminal.stdout)
  const nextTyped = typedLinesOf(terminal)
  /** @type {Context} */
  const context = {
    ...{ scope, signal, stdout, stderr: asText(terminal.stderr), isTerminal: true, depth: 0 },
    stdin: Object.assign(new Input('', nextTyped), { isTyped: true }),
    remark: (sentence) => stdout(`${sentence}\n`),
    run: (fields, inner) => runCommand(fields, inner, terminal),
    findStored,
  }

  try {
    for (const step of steps) {
      signal.throwIfAborted()
      if ('sentence' in step) {
        await context[step.exitCode ? 'stderr' : 'stdout'](`${step.sentence}\n`)
        scope.status = step.exitCode
      } else if (step.script.trim() === 'exit') scope.container = undefined
      else await runScript(step.script, { ...context, stdin: pastedInputOf(step, context, nextTyped) })
    }
    signal.throwIfAborted()
  } catch (error) {
    if (signal.aborted) scope.status = INTERRUPTED
    else if (error instanceof Jump) scope.status = error.number
    else throw error
  } finally {
    // A pasted script must not leave its `set -e` behind.
    scope.options.errexit = false
  }
  return scope.status
}

/**
 * @param {string} script
 * @param {Context} context
 */
async function runScript(script, context) {
  /** @param {import('unbash').Statement} statement */
  const run = async (statement) => perform(runStatement(statement, context))
  /** @param {Error} error */
  async function report(error) {
    if (!(error instanceof Refusal)) throw error
    await context.stderr(`${error.message}\n`)
    context.scope.status = error.exitCode
    if (context.scope.options.errexit) throw new Jump('exit', error.exitCode)
  }
  try {
    for (const statement of checkedScript(script).commands) await run(statement).catch(report)
  } catch (error) {
    await report(error)
  }
}

/** @type {Context['findStored']} */
async function findStored(path, context) {
  if (!app.source.can('commands')) return undefined
  // The user's own bin/ is not Kafka's.
  const script = !isFolder(path) && findScript(path)
  if (script) return script
  const { lookUp } = await import('./stored/index.js')
  const found = lookUp(path, shellViewOf(context)).catch((error) => fail(explain(error)))
  return unlessAborted(found, context.signal)
}

/**
 * Returns the function that reads a typed line. Ctrl-D ends the input only for the command that is reading.
 * @param {Terminal} terminal
 */
function typedLinesOf(terminal) {
  /** @type {AsyncIterator<string> | undefined} */
  let lines
  return async () => {
    if (!lines) terminal.wantsInput()
    const { done, value } = await (lines ??= terminal.stdin[Symbol.asyncIterator]()).next()
    if (done) lines = undefined
    return done ? undefined : `${value}\n`
  }
}

/**
 * @param {Extract<Step, { script: string }>} step
 * @param {Context} context
 * @param {() => Promise<string | undefined>} nextTyped
 */
function pastedInputOf({ input }, { stdin, remark }, nextTyped) {
  if (!input) return stdin
  const { lines, goesOn } = input
  let isUnread = lines.length > 0
  async function next() {
    if (!isUnread) return goesOn ? nextTyped() : undefined
    isUnread = false
    await remark(t('commands.pastedLines', { count: lines.length }))
    return `${lines.join('\n')}\n`
  }
  return Object.assign(new Input('', next), { isTyped: goesOn })
}

/**
 * @param {Field[]} fields
 * @param {Context} context
 * @param {Terminal} terminal
 */
function runCommand(fields, context, terminal) {
  if (context.depth > DEPTH_MAX) refuse(t('commands.tooDeep', { max: DEPTH_MAX }))
  // As in bash, the shell's own names come first.
  const builtin = builtinOf(fields[0].value, fields)
  if (builtin) checkConfigFiles(fields, context)
  const code = builtin ? runAction(builtin, context, terminal) : findAndRun(fields, context, terminal)
  /** @param {number | void} code */
  function ended(code) {
    context.signal.throwIfAborted()
    return code || 0
  }
  return code instanceof Promise ? code.then(ended) : ended(code)
}

/**
 * @param {Field[]} fields
 * @param {Context} context
 */
function checkConfigFiles(fields, { scope }) {
  if (!fields.some(({ value }) => value.includes('.properties')) || !BROKER_CONFIG.test(lineOf(fields))) return
  if (!fields.some(({ value }) => isFile(scope.resolve(value)))) refuse(t('commands.noBrokerConfig'))
}

/**
 * Runs a command that may be behind a path, or behind a program such as `docker exec`.
 * @param {Field[]} written
 * @param {Context} outer
 * @param {Terminal} terminal
 */
async function findAndRun(written, outer, terminal) {
  const { fields, container = outer.container, cwd, assignments } = unwrapped(written)
  const context = { ...outer, container }
  if (cwd || assignments.length > 0) {
    const scope = (context.scope = outer.scope.copy())
    scope.cwd = scope.resolve(cwd ?? '.')
    for (const [, name, value] of assignments.map((pair) => /^(\w+)=(.*)$/s.exec(pair) ?? []))
      if (name) scope.set(name, [value])
  }

  const isWritten = (/** @type {Field} */ { value }) => isFile(context.scope.resolve(value))
  checkConfigFiles(fields, context)
  const isScript = fields[0].value.includes('/') && isWritten(fields[0])
  const action = actionOfCommand(isScript ? [{ value: 'bash', text: 'bash' }, ...fields] : written, outer.container)
  // A course that stops only the broker's process starts it again in the same container.
  const isStart = action.kind === 'brokers' && action.verb === 'start'
  if (container && container !== outer.container) checkContainer(container, { mayBeDown: isStart })

  if (action.kind === 'remark') {
    await context.remark(action.sentence)
    return 0
  }
  // The start succeeds, but a course would go on as if its settings held.
  const isSetting = (/** @type {Field} */ field) =>
    isWritten(field) || /^(--override=)?(?!(node|broker)\.id=)[\w.]+=/.test(field.value)
  if (nameOf(fields[0]) === 'kafka-server-start' && fields.some(isSetting))
    await context.remark(t('commands.unusedBrokerConfig'))
  return runAction(action, context, terminal)
}

/**
 * @param {Exclude<Action, { kind: 'remark' }>} action
 * @param {Context} context
 * @param {Terminal} terminal
 */
function runAction(action, context, terminal) {
  if (context.isBackground && action.kind !== 'brokers') refuse(t('commands.background'))
  if (action.kind === 'builtin') return BUILTINS[action.name](action.args, context)
  if (!app.source.can('commands')) refuse(t('commands.notHere'), 1)
  return action.kind === 'brokers' ? controlBrokers(action, context) : runProgram(action, context, terminal)
}
