// Lists the commands of a container's shell scripts, without running any. It follows variables, arrays, loops,
// functions, pipes, `sh -c` and mounted scripts. A command whose condition the files don't decide is listed apart, for
// a warning.
import { posix } from 'node:path'
import { TextError } from '../../../text.js'
import { BRACED, QUOTED, SUBSTITUTION, parse } from './shell-syntax.js'
import {
  UNKNOWN,
  applyExpansion,
  evalTest,
  fieldsOf,
  linesOf,
  outputOf,
  withUnknownPrints,
  xargsCommands,
} from './shell-text.js'
import { commentsByName, withoutShellComments } from '../comments.js'

export { UNKNOWN }

/** @typedef {import('./shell-syntax.js').Command} Command */
/**
 * Undefined if only running the script would tell.
 * @typedef {boolean | undefined} MaybeBoolean
 */
/**
 * What a container's scripts do. Most fields are those of `Service` in service.js.
 * @typedef {object} Script
 * @property {string[][]} commands
 * @property {string[][]} inCases the commands that may or may not run
 * @property {string[]} hereDocuments
 * @property {string[][]} edits the variables and files that the scripts change, each with the text that may get into it
 * @property {string[]} unread the paths of scripts that are run, but whose text is not available
 * @property {string[][]} programs
 * @property {string[]} passedOn
 * @property {string[]} scriptTexts
 * @property {string[][]} likely
 * @property {string[][]} [assumed]
 * @property {boolean} [isCut] true if the budget ran out before the end
 */

/** The work for one service, in characters. The rest of a longer script is not read. */
const BUDGET = 5_000_000
const COMMAND_COST = 200
const WORD_COST = 20
export const DEPTH_MAX = 50

const EXPANSION = String.raw`${SUBSTITUTION}|${BRACED}|\$(?:\d|[@*#?]|\w+)`
const PART = new RegExp(String.raw`${QUOTED}|\\.|\$'[^']*'|${EXPANSION}|[^'"\\$\x60]+|.`, 'gs')
const IN_QUOTES = new RegExp(String.raw`\\[\n"\\$\x60]|${EXPANSION}`, 'gs')
const ASSIGNMENT = /^(\w+)(\[[^\]]*\])?(\+?)=(.*)$/s
const SHELL = /(^|\/)((ba|a|da|z)?sh|su)$/
/** The word that ends each block. */
const ENDS = new Map(
  Object.entries({ for: 'done', while: 'done', until: 'done', if: 'fi', case: 'esac', '{': '}', '(': ')' }),
)
/** The jump of a script that ends with an error. */
const FAIL = 'exit 1'
const JUMPS = ['exit', 'return', 'break', 'continue', FAIL]
const DECLARES = /^(export|local|declare|readonly)$/
const TEST = /^(test|\[\[?)$/
/**
 * Matches the programs that do work or wait, which are assumed to succeed. Any other program may be run to ask a
 * question, so its exit status is unknown.
 */
const STEP =
  /^(timeout \S+ )?(\S*\/)?(cd|cp|ln|tee|mv|rm|mkdir|touch|chmod|chown|sed|apk|apt-get|cub|rpk|wait|(?<waits>nc|dockerize|wait[\w.-]+)|(command -v|which) rabbitmq\w+|curl .{0,200}:15672\/?(api\/(overview|health|alive)\S*)?|docker\/\w+|(kafka-|rabbitmq)[\w.-]*)( |$)/
/** Matches the uses of such a program that do ask a question, such as `kafka-topics --describe`. */
const LOOKUP =
  / (--)?describe | show (?!overview)| authenticate_user | list_\w*permissions|(?= list).{0,99} (-p|--vhost)|^\S*-consumer|(curl(?=.{0,200}:15672)|rabbitmqadmin(?=.{0,200} (show|list) )).{0,200}( -\w{0,9}u| --user|@|uthorization:)/
/** BROKER_PORT and ROUTINE decide no exit status. They only avoid warnings. */
const BROKER_PORT = /[: ]\d?(567[12]|909[2-9]|9644|2181)\b/
const ROUTINE = /^(date|expr|seq|dirname|pwd|trap|shift|read)( |$)|^cat$/
const USER_LOOKUP = /rabbitmqctl.{0,99} (?:authenticate_user|list_users.{0,99} grep(?: -[qwxiEF]+)*) (\S+)/
const TOOL = /(^|\/)(kafka-[a-z-]+(\.sh)?|rpk|cub|rabbitmq(ctl|admin|-diagnostics))$/
const SCRIPT_NAME = /(^|\/)\w[\w-]*$|\.(sh|bash|env)$/
const FOLLOWS_INPUT = /^(cat|read|mapfile|readarray)$/
const RUNS_NO_FILE = /^(echo|printf|cat|grep|sed|test|\[\[?|ls|chmod|chown)$/

/** @param {MaybeBoolean} answer */
const not = (answer) => (answer === undefined ? answer : !answer)

/** @param {string[]} words */
const hasTool = (words) => words.some((word) => TOOL.test(word))

/** @param {string[]} words */
const addedUser = (words) => /\badd_user (?!guest )(\S+)/.exec(words.join(' '))?.[1] ?? ''

/** @returns {Script} */
export const emptyScript = () => ({
  commands: [],
  inCases: [],
  likely: [],
  hereDocuments: [],
  edits: [],
  unread: [],
  programs: [],
  passedOn: [],
  scriptTexts: [],
})

/**
 * Lists the commands that a container runs. The scripts are first read on the assumption that steps succeed. They are
 * then read without it, to list all that may run, so that the assumption hides no command.
 * @param {{ words: string[], env: Map<string, string>, folder?: string }[]} starts the container's command, or its
 *   hooks
 * @param {import('./mounts.js').ContainerFiles} files
 * @returns {Script}
 */
export function commandsOf(starts, files) {
  let assuming = readScripts(starts, files, true)
  const addedUsers = assuming.inCases.map(addedUser).filter(Boolean)
  if (addedUsers.length > 0) assuming = readScripts(starts, files, true, new Set(addedUsers))
  const possible = assuming.isCut ? assuming : readScripts(starts, files, false)

  const applied = new Set(assuming.commands.map(String))
  const undecided = new Set(assuming.inCases.map(String))
  // A retry changes nothing more, unless it may come after a later change.
  let nextChangeAt = Infinity
  for (const key of new Set(assuming.commands.filter(hasTool).map(String).reverse())) {
    const last = possible.lastAt.get(key) ?? nextChangeAt
    if (last > nextChangeAt) applied.delete(key)
    else nextChangeAt = last
  }

  const skipped = [...possible.commands, ...possible.inCases].filter((words) => !undecided.has(String(words)))
  return {
    ...assuming,
    inCases: [...assuming.inCases, ...skipped].filter((words) => !applied.has(String(words))),
    assumed: assuming.commands.filter((words) =>
      [assuming, possible].some(({ guessed }) => guessed.has(String(words))),
    ),
    edits: [...new Map([...assuming.edits, ...possible.edits].map((edit) => [String(edit), edit])).values()],
    unread: [...new Set([...assuming.unread, ...possible.unread])],
    programs: [...assuming.programs, ...possible.programs],
    passedOn: [...assuming.passedOn, ...possible.passedOn],
    scriptTexts: [...assuming.scriptTexts, ...possible.scriptTexts],
    isCut: assuming.isCut || possible.isCut,
  }
}

/**
 * @param {Parameters<typeof commandsOf>[0]} starts
 * @param {import('./mounts.js').ContainerFiles} files
 * @param {boolean} assumesSuccess that steps and waits succeed, and that `set -e` ends a script only at a check
 * @param {Set<string>} [missingUsers] the RabbitMQ users that the scripts have yet to add
 */
function readScripts(starts, files, assumesSuccess, missingUsers) {
  const listing = emptyScript()
  /**
   * What each unknown exit status depends on: `?` for the broker, `(` for a substitution, a variable's name, or ''.
   * @type {string[]}
   */
  const questions = []
  /** Whether the script only gets here if something other than the broker succeeds. */
  let isGuess = false
  /** @type {Set<string>} */
  const guessed = new Set()
  /**
   * Where each command is last listed.
   * @type {Map<string, number>}
   */
  const lastAt = new Map()
  /** @type {Map<string, string[] | undefined>} */
  let variables = new Map()
  /** @type {Map<string, Command[]>} */
  const functions = new Map()
  /** The `exit`, `return`, `break` or `continue` that is under way, or ''. */
  let jump = ''
  /**
   * The jumps that may have been taken, each with the length that `assigned` had at that point.
   * @type {Map<string, number>}
   */
  const possibleJumps = new Map()
  /**
   * All assignments so far, in their order.
   * @type {[string, string[]][]}
   */
  const assigned = []
  /**
   * Whether the last command has succeeded.
   * @type {MaybeBoolean}
   */
  let succeeded = true
  /** isUnlikely: in a `case`, after a syntax error, or in a script that is only named. isAsked: in a condition */
  let mode = { isUnsure: false, isUnlikely: false, isAsked: false, call: '' }
  let budget = BUDGET
  let depth = 0
  const isSure = () => !mode.isUnsure && !mode.isUnlikely && possibleJumps.size === 0
  /**
   * The words that may name a script.
   * @type {Set<string>}
   */
  const scriptNames = new Set()
  /** @type {Set<string>} */
  const readScriptTexts = new Set()
  /**
   * The handlers that `trap` has set, each with the variables of its shell.
   * @type {[string, typeof variables][]}
   */
  const traps = []

  /**
   * @param {string} name
   * @param {string[]} values
   */
  function assign(name, values) {
    listing.edits.push([name, `${name}=${values}`])
    variables.set(name, mode.isUnlikely ? [UNKNOWN] : values)
    assigned.push([name, values])
  }

  /**
   * Call this after commands that may not have run. The variables that they assigned become unknown, and their jump
   * becomes a possible one.
   * @param {number} from in `assigned`
   */
  function markUncertain(from) {
    budget -= assigned.length - from
    variables.set('?', [UNKNOWN])
    for (const [name, values] of assigned.slice(from))
      if (variables.get(name) === values) variables.set(name, [UNKNOWN])
    if (jump) possibleJumps.getOrInsert(jump, assigned.length)
    jump = ''
  }

  /**
   * @param {string} text
   * @param {number} [maxFields]
   */
  function split(text, maxFields) {
    const separators = variables.get('IFS')?.[0] ?? ' \t\r\n'
    budget -= separators.length
    return fieldsOf(text, separators, maxFields)
  }

  /**
   * @param {string} expansion such as `$1`, `${NAME:-default}`, `${LIST[@]}` or `$(cat FILE)`
   * @returns {string[]}
   */
  function valuesOf(expansion) {
    const result = /^(\$\(|`)/.test(expansion)
      ? [substituteCommand(expansion.slice(expansion[0] === '`' ? 1 : 2, -1))]
      : parameter(expansion.replace(/^\$\{?|\}$/g, ''))
    budget -= result.join().length
    return budget > 0 ? result : [UNKNOWN]
  }

  /** @param {string} script */
  function substituteCommand(script) {
    if (script.startsWith('(')) return UNKNOWN
    return containGuesses(true, () => inSubshell(() => walk(parse(script.replace(/^\s*</, 'cat <'))))).trimEnd()
  }

  /**
   * @param {string} text between the braces
   * @returns {string[]}
   */
  function parameter(text) {
    // The arguments are the array `@`.
    const plain = text.replace(/^[@*]$|^[1-9]\b/, (at) => `@[${Number(at) ? Number(at) - 1 : at}]`)
    const [, name, index = '0', operation] = /^(\w+|\?|@(?=\[))(?:\[([@*]|\d+)\])?(.*)$/s.exec(plain) ?? []
    if (!name) return [UNKNOWN]
    if (plain !== text && /[@*]/.test(index)) return variables.get('@') ?? []
    const all = variables.get(name)
    const isWhole = /[@*]/.test(index) || (all?.[0] === UNKNOWN && (name !== '@' || all.length === 1))
    const values = (isWhole ? all : all?.slice(Number(index), Number(index) + 1)) ?? []
    const [, colon, otherwise] = /^(:?)[-=](.*)$/s.exec(operation) ?? []
    if (otherwise !== undefined) return (colon ? values[0] : values.length > 0) ? values : [textOf(otherwise)]
    budget -= values.join().length + values.length * operation.length
    return values.length > 0 && budget > 0 && !operation.includes('$')
      ? values.map((value) => applyExpansion(value, operation))
      : [UNKNOWN]
  }

  /**
   * Expands a word as the shell does, which may give several words or none.
   * @param {string} word
   */
  function expand(word, splits = true) {
    if (/^"\$(@|\{\w+\[@\]\})"$/.test(word)) return valuesOf(word.slice(1, -1))
    const words = ['']
    for (const [part] of word.matchAll(PART)) {
      let pieces = [part]
      if (part.length > 1 && part[0] === "'") pieces = [part.slice(1, -1)]
      else if (part.length > 1 && part[0] === '"') pieces = [part.slice(1, -1).replace(IN_QUOTES, inQuotes)]
      else if (part[0] === '\\') pieces = [part.slice(1).trim()]
      else if (part.startsWith("$'")) pieces = [part.slice(2, -1).replaceAll('\\n', '\n').replaceAll('\\t', '\t')]
      else if (part.length > 1 && /^[$`]/.test(part))
        pieces = splits ? valuesOf(part).flatMap((value) => split(value)) : [valuesOf(part).join(' ')]
      words[words.length - 1] += pieces[0] ?? ''
      for (const piece of pieces.slice(1)) words.push(piece)
    }
    // Empty quotes are an argument, too.
    return words.filter((one) => one || /^["']/.test(word))
  }

  /** @param {string} part */
  const inQuotes = (part) => (part[0] === '\\' ? part.slice(1).trim() : valuesOf(part).join(' '))
  /** @param {string[]} words */
  const expandAll = (words) => words.flatMap((word) => expand(word))
  /** @param {string} word */
  const textOf = (word) => expand(word, false).join(' ')

  /**
   * The index of a block's last command.
   * @param {Command[]} commands
   * @param {number} from
   */
  function endOf(commands, from) {
    /** @type {string[]} */
    const open = []
    for (let at = from; at < commands.length && budget-- > 0; at++) {
      const [first, second] = commands[at].words
      if (ENDS.has(first)) open.push(String(ENDS.get(first)))
      else if (first === open.at(-1)) open.pop()
      if (open.length === 0 && second !== '()' && first !== '!') return at
    }
    return commands.length
  }

  /**
   * @param {Command | undefined} command
   * @param {string} pipedText
   */
  function inputOf(command, pipedText) {
    if (!command?.input) return pipedText
    const { operator, word = UNKNOWN, document } = command.input
    if (document === undefined) return operator === '<' ? contentsOf(textOf(word)) : textOf(word)
    const text = /['"\\]/.test(word) ? document : document.replace(IN_QUOTES, inQuotes)
    budget -= text.length
    if (isSure()) listing.hereDocuments.push(text)
    return text
  }

  /**
   * Splits before each command that matches and is in no block.
   * @param {Command[]} commands
   * @param {RegExp} start
   */
  function partsOf(commands, start) {
    const starts = []
    for (let at = 0; at < commands.length; at = endOf(commands, at) + 1)
      if (at === 0 || start.test(`${commands[at].after ?? ';'} ${commands[at].words[0]}`)) starts.push(at)
    return starts.map((at, index, all) => commands.slice(at, all[index + 1]))
  }

  /**
   * @template T
   * @param {Partial<typeof mode>} changes
   * @param {() => T} read
   */
  function withMode(changes, read) {
    const outer = mode
    mode = { ...mode, ...changes }
    const result = read()
    mode = outer
    return result
  }

  /**
   * Reads a block at whose end the named jumps arrive, as `break` does at the end of a loop.
   * @template T
   * @param {string[]} names
   * @param {() => T} read
   */
  function catchJumps(names, read) {
    const newJumps = names.filter((name) => !possibleJumps.has(name))
    const result = read()
    if (names.includes(jump)) jump = ''
    for (const name of newJumps.filter((one) => possibleJumps.has(one))) {
      markUncertain(Number(possibleJumps.get(name)))
      possibleJumps.delete(name)
      succeeded = undefined
    }
    return result
  }

  /**
   * Reads commands whose variables and jumps don't affect the rest.
   * @template T
   * @param {() => T} read
   */
  function inSubshell(read) {
    const outer = variables
    variables = new Map(variables)
    budget -= variables.size
    const output = catchJumps(JUMPS, read)
    variables = outer
    return output
  }

  /**
   * Reads a script in a shell of its own.
   * @param {Command[]} body
   * @param {string[]} args
   * @param {string} flags
   */
  const spawn = (body, args, flags) =>
    inSubshell(() => {
      variables.set('@', args).set('-e', / -[a-z]*e/.test(flags) ? ['-'] : [])
      return withMode({ isAsked: false }, () => walk(body))
    })

  /**
   * Lists commands only for a warning.
   * @param {() => unknown} read
   */
  const forWarningOnly = (read) => withMode({ isUnlikely: true }, () => inSubshell(read))

  /**
   * @template T
   * @param {boolean} isContained its guesses don't concern later commands
   * @param {() => T} read
   */
  function containGuesses(isContained, read) {
    const outer = isGuess
    const result = read()
    if (isContained) isGuess = outer
    return result
  }

  /**
   * Reads commands that run under a condition. If the condition is unknown, so are their effects.
   * @param {MaybeBoolean} runs
   * @param {() => unknown} read
   */
  function readIf(runs, read) {
    if (budget <= 0 || runs === false || jump) return
    const from = assigned.length
    withMode(runs ? {} : { isUnsure: true }, read)
    if (!runs) markUncertain(from)
  }

  /**
   * Returns what the commands print, if they are one pipeline.
   * @param {Command[]} commands
   */
  function walk(commands) {
    let output = UNKNOWN
    if (++depth > DEPTH_MAX) budget = 0
    succeeded = true
    const statements = partsOf(commands, /^[\n;&] /)
    for (const [at, statement] of statements.entries()) {
      if (mode.isUnlikely || (!assumesSuccess && jump === FAIL)) markUncertain(assigned.length)
      const caughtJumps = statements[at + 1]?.[0].after === '&' ? JUMPS : []
      readIf(
        true,
        () => (output = containGuesses(caughtJumps === JUMPS, () => catchJumps(caughtJumps, () => chain(statement)))),
      )
    }
    depth--
    return commands.slice(1).every(({ after }) => after === '|') ? output : UNKNOWN
  }

  /**
   * @param {Command[]} commands pipelines that `&&` and `||` join
   * @returns {string}
   */
  function chain(commands) {
    const parts = partsOf(commands, /^(&&|\|\|)/)
    /** @param {Command[]} part */
    function run(part) {
      const isNegated = part[0].words[0] === '!'
      const questionsBefore = questions.length
      const isAsked = mode.isAsked || isNegated || part !== parts.at(-1)
      const output = withMode({ isAsked }, () => readPipeline(part.slice(Number(isNegated))))
      if (DECLARES.test(part[0].words[0]) || part[0].words[1] === '()') succeeded = true
      if (missingUsers && succeeded === undefined && seeksMissingUser(part)) succeeded = false
      if (isNegated) succeeded = not(succeeded)
      variables.set('?', [succeeded ? '0' : UNKNOWN])

      const [last] = part[part.length - 1].words
      const [flag = '+'] = variables.get('-e') ?? []
      const isCheck =
        TEST.test(last) || /grep$/.test(last) || functions.get(last)?.some((one) => /^return,[^0]/.test(`${one.words}`))
      if (flag === '+' || isAsked || succeeded || /^(fi|done|\})$/.test(last)) return output
      if (succeeded === false || isCheck || !assumesSuccess) readIf(not(succeeded), () => (jump = FAIL))
      else isGuess ||= questions.length > questionsBefore
      return output
    }

    const output = run(parts[0])
    for (let at = 1; at < parts.length;) {
      const isOr = parts[at][0].after === '||'
      const group = [parts[at++]]
      const runs = isOr ? not(succeeded) : succeeded
      // These see each other's variables.
      while (!isOr && !runs && parts[at]?.[0].after === '&&') group.push(parts[at++])
      readIf(runs, () => group.every((part) => (run(part), succeeded !== false && !jump)))
      if (runs === undefined && succeeded !== isOr) succeeded = undefined
    }
    return output
  }

  /**
   * True if the pipeline looks up a user whom the script adds later, as in `list_users | grep app || add_user app`.
   * @param {Command[]} pipeline
   */
  function seeksMissingUser(pipeline) {
    const [, name] = USER_LOOKUP.exec(pipeline.flatMap(({ words }) => words).join(' ')) ?? []
    return name && missingUsers?.has(textOf(name).replace(/^\^|\\[bs]|\[\[:space:\]\]|\$$/g, ''))
  }

  /**
   * An `if`, or one pass of a `while` or an `until`.
   * @param {string} keyword
   * @param {Command[]} body
   */
  function branch(keyword, body) {
    const [condition = [], then = [], ...others] = partsOf(body, /^\W+ (then|do|elif|else)$/)
    withMode({ isAsked: true }, () => walk(condition))
    const runs = keyword === 'until' ? not(succeeded) : succeeded
    const [next, ...rest] = others.flat()
    readIf(runs, () => walk(then.slice(1)))
    readIf(not(runs), () => walk(next?.words[0] === 'elif' ? [{ words: ['if'] }, ...rest, { words: ['fi'] }] : rest))
    if (runs === undefined) succeeded = undefined
  }

  /**
   * @param {Command[]} commands the commands of a pipeline
   * @returns {string}
   */
  function readPipeline(commands) {
    let output = UNKNOWN
    const questionsBefore = questions.length
    for (let at = 0, end; at < commands.length && budget > 0; at = end + 1) {
      const mayHaveFailed = at > 0 && !succeeded && variables.has('-o pipefail')
      end = endOf(commands, at)
      const { words } = commands[at]
      const body = commands.slice(at + 1, end)
      const input = inputOf(commands[end], output)
      budget -= COMMAND_COST + words.join().length
      // As in `curl … | sh`.
      if (SHELL.test(words[0]) && input === UNKNOWN && (at > 0 || commands[end]?.input))
        listing.programs.push([UNKNOWN])
      output = UNKNOWN
      if (end === commands.length || /^['"]$/.test(words[0])) {
        // A syntax error.
        forWarningOnly(() => walk(body))
        jump = FAIL
      } else if (words[1] === '()') functions.set(words[0], commands.slice(at + 1, end + 1))
      else if (!ENDS.has(words[0])) output = simpleCommand(words, input)
      else if (ENDS.get(words[0]) === 'done') catchJumps(at > 0 ? JUMPS : ['break'], () => loop(words, body, input))
      else if (words[0] === '(') inSubshell(() => walk(body))
      else if (words[0] === 'if') branch('if', body)
      else if (words[0] === 'case') withMode({ isUnlikely: true }, () => walk([...body, commands[end]]))
      else walk(body)

      const copies = /^(cp|mv|tee)$/.test(words[0]) || (words[0] === 'sed' && words.includes('-i'))
      const target = copies ? words.at(-1) : commands[end]?.output?.word
      if (target && !target.startsWith('/dev/')) {
        recordEdit(target, commands, input)
        listing.passedOn.push(output)
      }

      const isProbe = !assumesSuccess && /\/(?!dev\/|null|std)/.test(`${target} ${commands[end]?.input?.word}`)
      if (succeeded && (mayHaveFailed || isProbe)) succeeded = undefined
      // A filter of the broker's answer is no further question.
      if (at > 0 && questions[questionsBefore] === '?') questions.length = questionsBefore + 1
    }
    return output
  }

  /**
   * @param {string} target a file
   * @param {Command[]} commands that write it
   * @param {string} input
   */
  function recordEdit(target, commands, input) {
    const words = commands.flatMap((one) => [...one.words, one.input?.document ?? ''])
    const texts = words.filter((word) => word !== target).map((word) => (/\$\(|`/.test(word) ? word : textOf(word)))
    const read = texts.filter((text) => /^[\w./-]+$/.test(text)).map((path) => contentsOf(path, ''))
    budget -= words.join().length
    listing.edits.push([textOf(target), [...texts, input, ...read].join('\n')])
  }

  /**
   * @param {string[]} words the words of its first command
   * @param {Command[]} body
   * @param {string} input
   */
  function loop([keyword, ...head], body, input) {
    const isRead = keyword === 'while' && body[0]?.words.includes('read')
    const mayHaveFailed = possibleJumps.has(FAIL)
    const questionsBefore = questions.length
    const firstAssignment = assigned.length
    if (keyword === 'for' || isRead) {
      const isCounted = /^\(\(| in (\$\(|`)seq | in \{\d/.test(head.join(' '))
      const list = head[1] === 'in' ? head.slice(2) : [isCounted ? UNKNOWN : '"$@"']
      const commands = body.slice(body.findIndex(({ words }) => words[0] === 'do') + 1)
      for (const text of isRead ? linesOf(input) : expandAll(list)) {
        if (jump || (budget -= COMMAND_COST + body.length) <= 0) break
        const item = /[*{]/.test(text) && head.includes(text) ? UNKNOWN : text
        if (isRead || list[0] === UNKNOWN) simpleCommand(isRead ? body[0].words : head, item)
        else assign(head[0], [item])
        // An unknown list may be empty.
        readIf(isCounted || item !== UNKNOWN || undefined, () => catchJumps(['continue'], () => walk(commands)))
      }
      if (!isCounted || !body.some(({ words }) => /^(break|return)$/.test(words[0]))) return
    } else
      // The number of passes is not known. The third one stands for all later ones.
      for (let pass = 0, from = -1; pass < 3 && from < assigned.length && !jump; pass++) {
        if (pass === 2) markUncertain(from)
        from = assigned.length
        catchJumps(['continue'], () => branch(keyword, body))
      }

    // A wait is assumed to end in time. That is a guess if it asks more than the broker, the clock and its own
    // variables.
    const harmless = new Set(['?', '(', 'SECONDS', ...assigned.slice(firstAssignment).map(([name]) => name)])
    const asksMore = questions.slice(questionsBefore).some((name) => !harmless.has(name))
    isGuess ||= asksMore && !assumesSuccess
    if (!assumesSuccess || !body.some(({ words }) => words[0] === 'sleep') || (jump && asksMore)) return
    if (!mayHaveFailed) possibleJumps.delete(FAIL)
    if (!jump) succeeded = true
  }

  /**
   * Reads a simple command with the assignments before it, and returns what it prints.
   * @param {string[]} words
   * @param {string} input
   */
  function simpleCommand(words, input) {
    budget -= words.join().length
    succeeded = true
    if (words[0]?.startsWith('((') || words[0] === 'let') {
      succeeded = undefined
      for (const [name] of words.join(' ').matchAll(/\b\w+(?=\s*(\+\+|--|[-+*/]?=(?!=)))|(?<=\+\+|--)\w+/g))
        assign(name, [UNKNOWN])
      return UNKNOWN
    }

    if (DECLARES.test(words[0])) {
      // As in `export $(cat FILE)`.
      if (/^"?\$\(/.test(words[1])) recordEdit('./environment', [{ words: words[1].split(/[\s()]/) }], UNKNOWN)
      words = words.slice(words[1]?.startsWith('-') ? 2 : 1)
    }
    // As with `${NAME:-}`, a script that asks whether a variable is set expects it from the file.
    if (TEST.test(words[0]) && /^-[nz]$/.test(words[1]))
      words = words.map((word) => word.replace(/^"?\$\{?(\w+)\}?"?$/, '"$${$1:-}"'))
    /** @type {[string, string[] | undefined][]} */
    const outer = []
    for (const [at, word] of words.entries()) {
      const [, name, index, adds, value] = ASSIGNMENT.exec(word) ?? []
      if (!name) {
        const output = visit(expandAll(words.slice(at)), input)
        if (TEST.test(word) && succeeded === undefined) questions.push(/\$\{?(\w+|[?(])/.exec(words.join())?.[1] ?? '')
        // As in `IFS=: read`, the assignments hold for this command only.
        for (const [one, values] of outer.reverse()) variables.set(one, values)
        return output
      }
      const old = variables.get(name)
      const kept = (adds && old) || []
      budget -= kept.join().length
      outer.push([name, old])
      if (words[at + 1] === '(') {
        assign(name, [...kept, ...expandAll(words.slice(at + 2))])
        break
      }
      assign(name, [index ? UNKNOWN : (kept[0] ?? '') + textOf(value)])
    }
    return UNKNOWN
  }

  /**
   * Follows the commands of the shell that change variables.
   * @param {string[]} words
   * @param {string} input
   */
  function applyBuiltin([name, ...rest], input) {
    const names = rest.filter((word) => /^[A-Za-z_]\w*$/.test(word))
    const flags = rest.filter((word) => word.startsWith('-')).join('')
    const lines = /[^-rat]/.test(flags) ? [UNKNOWN] : linesOf(input)
    const args = parameter('@')
    const errexit = /(?:^| )([-+])([a-z]*e|o errexit)/.exec(rest.join(' '))
    if (name === 'shift') assign('@', String(args) === UNKNOWN ? args : args.slice(Number(rest[0] ?? 1)))
    else if (name === 'cd') assign('PWD', [pathOf(rest[0] ?? UNKNOWN)])
    else if (name === 'set' && rest[0] === '--') assign('@', rest.slice(1))
    else if (name === 'set' && errexit) assign('-e', [errexit[1]])
    else if (name === 'trap') traps.push([rest.find((word) => word !== '--') ?? '', variables])
    else if (name === 'unset') for (const one of names) assign(one, [])
    else if (name === 'getopts') for (const one of [...names, 'OPTARG']) assign(one, [UNKNOWN])
    else if (name === 'printf' && rest[0] === '-v') assign(rest[1], [UNKNOWN])
    else if (name === 'mapfile' || name === 'readarray') assign(names[0] ?? 'MAPFILE', lines)
    else if (name === 'read') {
      const line = lines[0]?.trim() ?? ''
      if (flags.includes('a')) return assign(names[0], split(line).filter(Boolean))
      const fields = split(line, names.length)
      for (const [at, one] of (names.length > 0 ? names : ['REPLY']).entries())
        assign(one, [line.includes(UNKNOWN) ? UNKNOWN : (fields[at] ?? '')])
    }
  }

  /**
   * Lists a command whose words are expanded, and reads the function or script that it calls. Returns what it prints.
   * @param {string[]} words
   * @param {string} input
   * @returns {string}
   */
  function visit(words, input) {
    budget -= input.length + words.length * WORD_COST
    if (/(^|\/)xargs$/.test(words[0])) {
      for (const command of xargsCommands(words.slice(1), input))
        if ((budget -= COMMAND_COST + command.join().length) <= 0) break
        else if (!/xargs$/.test(command[0])) readIf(input !== UNKNOWN || undefined, () => visit(command, UNKNOWN))
      return UNKNOWN
    }
    if (JUMPS.includes(words[0]) || (words[0] === 'exec' && /^[^\d{]/.test(words[1] ?? '')))
      return startJump(words, input)

    const shell = words[0] === 'echo' ? -1 : words.findIndex((word) => SHELL.test(word))
    const flag = words.findIndex((word, at) => /^-[eilux]*c[eilux]*$/.test(word) && (shell < 0 ? at === 0 : at > shell))
    if (words.some((word) => /(^|\/)env$/.test(word)))
      for (const word of words) if (ASSIGNMENT.test(word)) listing.edits.push([word.split('=')[0], word])
    if (words.includes('pipefail')) variables.set('-o pipefail', [])

    if (words[0] === 'eval') return walk(parse(words.slice(1).join(' ')))
    if (flag >= 0) {
      const [script = '', ...args] = words.slice(flag + 1).filter((word, at) => at > 0 || word[0] !== '-')
      // Without quotes around a script, the shell runs only its first word.
      if (args.length > 0 && !script.includes('$')) listing.inCases.push([script, ...args])
      return spawn(parse(script), args.slice(1), ` ${words.slice(0, flag + 1).join(' ')}`)
    }

    listing[isSure() ? 'commands' : 'inCases'].push(words)
    lastAt.set(String(words), listing.commands.length + listing.inCases.length)
    if (isGuess) guessed.add(String(words))
    if (!mode.isUnlikely) listing.likely.push(words)
    if (!mode.isUnlikely) missingUsers?.delete(addedUser(words))
    applyBuiltin(words, input)

    const isSourced = words[0] === '.' || words[0] === 'source'
    const at = shell === 0 || isSourced ? words.findIndex((word, index) => index > 0 && !/^-|^pipefail$/.test(word)) : 0
    const path = words[at] ?? ''
    const text = at < 0 ? input : at > 0 || /\/|\.sh$/.test(path) ? contentsOf(path) : UNKNOWN
    const isScript = text !== UNKNOWN && (at !== 0 || path.endsWith('.sh') || /^#!.*sh\b/.test(text))
    const body = functions.get(words[0]) ?? (isScript ? parse(text) : undefined)

    if (!body) {
      listing.programs.push(words)
      if (!FOLLOWS_INPUT.test(words[0])) listing.passedOn.push(input)
      succeeded = statusOf(words)
      if (!RUNS_NO_FILE.test(words[0]) && hasTool(words)) return UNKNOWN
      if (!RUNS_NO_FILE.test(words[0])) for (const word of words) if (SCRIPT_NAME.test(word)) scriptNames.add(word)
      if (at > 0 || path.endsWith('.sh')) listing.unread.push(pathOf(path))
      return outputOf(words, input, (one) => contentsOf(one))
    }

    readScriptTexts.add(text)
    if (isScript && !isSourced) {
      const args = words.slice(at + 1)
      const flags = at === 0 ? String(/^#!.*/.exec(text)) : words.slice(0, at).join(' ')
      const output = containGuesses(STEP.test(path) && BROKER_PORT.test(words.join(' ')), () =>
        spawn(body, args, flags),
      )
      if (assumesSuccess) succeeded ??= statusOf([path, ...args])
      return output
    }

    const locals = body.flatMap((one) => (one.words[0] === 'local' ? one.words : [])).map((word) => word.split('=')[0])
    const outer = new Map(['@', ...locals].map((name) => [name, variables.get(name)]))
    budget -= body.length + locals.length
    variables.set('@', words.slice(at + 1))
    // A function that repeats its own call is a retry.
    if (!assumesSuccess && mode.call === String(words)) succeeded = undefined
    else withMode({ call: String(words) }, () => catchJumps(['return'], () => walk(body)))
    for (const [name, values] of outer) variables.set(name, values)
    return UNKNOWN
  }

  /**
   * @param {string[]} words the words of a program
   * @returns {MaybeBoolean}
   */
  function statusOf(words) {
    // Another file may be a marker that an earlier run in Docker has left.
    if (TEST.test(words[0])) return evalTest(words, (path) => /\.(json|sh)$/.test(path) && files.has(pathOf(path)))
    if (/^(\/.*\/)?(true|false|:|echo|printf|sleep|set|unset)$/.test(words[0])) return !words[0].endsWith('false')
    const text = words.join(' ')
    const step = LOOKUP.test(`${text} `) ? null : STEP.exec(text)
    if (BROKER_PORT.test(text) || hasTool(words)) questions.push('?')
    else if (step?.groups?.waits) isGuess = true
    else if (!step && !ROUTINE.test(text)) questions.push('')
    return assumesSuccess && step ? true : undefined
  }

  /**
   * @param {string[]} words the words of a jump, or of `exec`
   * @param {string} input
   */
  function startJump([name, ...rest], input) {
    const [status] = [...rest, ...parameter('?')]
    if (name === 'exec') visit(rest.slice(rest.lastIndexOf('exec') + 1), input)
    else if (name === 'exit' || name === 'return') succeeded = status === UNKNOWN ? undefined : status === '0'
    jump = name === 'exit' && succeeded === false ? FAIL : name.replace('exec', 'exit')
    return UNKNOWN
  }

  /**
   * Relative if the working folder is the image's, which is not known.
   * @param {string} path
   */
  const pathOf = (path) => (path.startsWith('/') ? path : posix.join(variables.get('PWD')?.[0] ?? '', path))

  /** @param {string} path */
  function contentsOf(path, otherwise = UNKNOWN) {
    if (budget <= 0 || path.includes(UNKNOWN)) return otherwise
    const mounted = files.has(pathOf(path))
      ? pathOf(path)
      : files.targets.find((target) => target.endsWith(posix.join('/', path)))
    budget -= COMMAND_COST + files.targets.length
    try {
      if (mounted === undefined) return otherwise
      const withoutComments = commentsByName(mounted, withoutShellComments)
      const text = files.read(mounted, undefined, (script) => withoutComments(withUnknownPrints(script)))
      budget -= text?.length ?? 0
      return text === undefined ? otherwise : withUnknownPrints(text)
    } catch (error) {
      // A binary file or a large file of data is no mistake, but text in another encoding may set a login.
      const isOtherText = error.cause instanceof TextError && !files.bytes(mounted ?? '')?.includes(0)
      if (isOtherText || path.endsWith('.sh')) throw error
      budget -= BUDGET / 100
      return otherwise
    }
  }

  function readTraps() {
    const outer = variables
    const count = traps.length
    const seen = new Set()
    for (const [at, [text, trapVariables]] of traps.entries()) {
      // A handler may set its own trap again.
      if (at >= count && seen.has(text)) continue
      seen.add(text)
      variables = trapVariables
      if ((budget -= text.length) > 0) forWarningOnly(() => walk(parse(text)))
    }
    traps.length = 0
    variables = outer
  }

  for (const { words, env, folder } of starts) {
    if ((budget -= COMMAND_COST + env.size) <= 0) break
    variables = new Map([...env].map(([name, value]) => [name, [value]]))
    variables.set('PWD', folder ? [folder] : undefined)
    if (words.length > 0) inSubshell(() => visit(words, UNKNOWN))
  }
  readTraps()

  // Any program may run a script that it is given, as `tini` does.
  for (const word of scriptNames) {
    if ((budget -= files.targets.length * WORD_COST) <= 0) break
    for (const text of files.find(word).map((path) => contentsOf(path, '')))
      if (!readScriptTexts.has(text)) forWarningOnly(() => spawn(parse(text), [UNKNOWN], ''))
    readTraps()
  }
  return { ...listing, scriptTexts: [...readScriptTexts], guessed, lastAt, isCut: budget <= 0 }
}

/**
 * The values of a flag, as `--flag VALUE` or `--flag=VALUE`.
 * @param {string[]} words
 * @param {string[]} names
 */
export const flagValues = (words, ...names) =>
  words.flatMap((word, at) => {
    const name = names.find((one) => word === one || word.startsWith(`${one}=`))
    return name === undefined ? [] : word === name ? (words[at + 1] ?? []) : word.slice(name.length + 1)
  })
