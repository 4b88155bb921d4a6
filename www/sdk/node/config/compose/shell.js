// Lists the commands of a container's shell scripts, without running any. It follows variables, arrays, loops,
// functions, pipes, `sh -c` and mounted scripts. A command whose condition the files don't decide is listed apart, for a
// warning.
import { posix } from 'node:path'
import { LISTING, QUESTION, TEST, and, asksBroker, isLookup, not, or, succeeds } from './shell-conditions.js'
import { BRACED, QUOTED, SUBSTITUTION, parse } from './shell-syntax.js'
import { UNKNOWN, fieldsOf, linesOf, modified, outputOf, xargsCommands } from './shell-text.js'

export { UNKNOWN }

/** @typedef {import('./shell-syntax.js').Command} Command */
/** @typedef {import('./shell-conditions.js').Answer} Answer */
/**
 * The fields are those of a service. edits: the variables and files that it changes, each with what may get into it
 * @typedef {{ commands: string[][], inCases: string[][], hereDocuments: string[], edits: string[][], unread: string[],
 *   likely: string[][], isCut?: boolean }} Script
 */

/** The work for one service, in characters. The rest of a longer script is not read. */
const BUDGET = 5_000_000
const COMMAND_COST = 200
const WORD_COST = 20
const DEPTH_MAX = 50

const EXPANSION = String.raw`${SUBSTITUTION}|${BRACED}|\$(?:\d|[@*#?]|\w+)`
const PART = new RegExp(String.raw`${QUOTED}|\\.|\$'[^']*'|${EXPANSION}|[^'"\\$\x60]+|.`, 'gs')
const IN_QUOTES = new RegExp(String.raw`\\[\n"\\$\x60]|${EXPANSION}`, 'gs')
const ASSIGNMENT = /^(\w+)(\[[^\]]*\])?(\+?)=(.*)$/s
const SHELL = /(^|\/)(ba|a|da|z)?sh$/
/** The word that ends each block. */
const ENDS = new Map(
  Object.entries({ for: 'done', while: 'done', until: 'done', if: 'fi', case: 'esac', '{': '}', '(': ')' }),
)
const JUMPS = ['exit', 'return', 'break', 'continue']
const SCRIPT_NAME = /(^|\/)\w[\w-]*$|\.(sh|bash|env)$/
const RUNS_NO_FILE = /^(echo|printf|cat|grep|sed|test|\[\[?|ls|chmod|chown)$/

/** @returns {Script} */
export const emptyScript = () => ({ commands: [], inCases: [], likely: [], hereDocuments: [], edits: [], unread: [] })

/**
 * @param {{ words: string[], env: Map<string, string>, folder?: string }[]} starts the container's command, or its hooks
 * @param {import('./mounts.js').ContainerFiles} files @returns {Script}
 */
export function commandsOf(starts, files) {
  const found = emptyScript()
  /** @type {Map<string, string[] | undefined>} */ let variables = new Map()
  /** @type {Map<string, Command[]>} */ const functions = new Map()
  /** @type {string[]} */ let positional = []
  /** The jumps that are or may be under way. @type {Map<string, Answer>} */ const jumps = new Map()
  /** Whether the last command has succeeded. @type {Answer} */ let holds = true
  /** `isAssumed`: this statement has taken a lookup for failed, because the brokers start empty. */
  let [budget, depth, assignments, isUnsure, isAssumed] = [BUDGET, 0, 0, false, false]
  /** In a `case`, after an error, or in a script that is only named. */ let isUnlikely = false
  /** These values hold only until their undecided branch ends. @type {[string, string[]][]} */ const passing = []
  /** The words that may name a script, and the texts of the scripts that were read. @type {Set<string>[]} */
  const [named, followed] = [new Set(), new Set()]

  /** @param {string} name @param {string[]} values */
  function assign(name, values) {
    assignments++
    found.edits.push([name, `${name}=${values}`])
    variables.set(name, isUnlikely ? [UNKNOWN] : values)
    if (isUnsure) passing.push([name, values])
  }

  /** @param {number} from an index of `passing` */
  function forget(from) {
    for (const [name, values] of passing.splice(from))
      if (variables.get(name) === values) variables.set(name, [UNKNOWN])
  }

  /** @param {string} text @param {number} [most] */
  function split(text, most) {
    const separators = variables.get('IFS')?.[0] ?? ' \t\r\n'
    budget -= separators.length
    return fieldsOf(text, separators, most)
  }

  /** @param {string} expansion such as `$1`, `${NAME:-default}`, `${LIST[@]}` or `$(cat FILE)` @returns {string[]} */
  function valuesOf(expansion) {
    const result = /^(\$\(|`)/.test(expansion)
      ? [substituted(expansion.slice(expansion[0] === '`' ? 1 : 2, -1))]
      : parameter(expansion.replace(/^\$\{?|\}$/g, ''))
    budget -= result.join().length
    return budget > 0 ? result : [UNKNOWN]
  }

  /** @param {string} script */
  function substituted(script) {
    if (script.startsWith('(')) return UNKNOWN
    return apart(() => walk(parse(script.replace(/^\s*</, 'cat <')))).trimEnd()
  }

  /** @param {string} text between the braces @returns {string[]} */
  function parameter(text) {
    const [, name, index = '0', operation] = /^(\w+|[@*])(?:\[([@*]|\d+)\])?(.*)$/s.exec(text) ?? []
    if (!name) return [UNKNOWN]
    if (name === '@' || name === '*') return operation ? [UNKNOWN] : positional
    const all = /^\d$/.test(name) ? positional.slice(Number(name) - 1, Number(name)) : variables.get(name)
    const isWhole = /[@*]/.test(index) || all?.[0] === UNKNOWN
    const values = (isWhole ? all : all?.slice(Number(index), Number(index) + 1)) ?? []
    const [, colon, otherwise] = /^(:?)[-=](.*)$/s.exec(operation) ?? []
    if (otherwise !== undefined) return (colon ? values[0] : values.length > 0) ? values : [textOf(otherwise)]
    budget -= values.join().length + values.length * operation.length
    return values.length > 0 && budget > 0 && !operation.includes('$')
      ? values.map((value) => modified(value, operation))
      : [UNKNOWN]
  }

  /** The words that one becomes. @param {string} word */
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

  /** The index of a block's last command. @param {Command[]} commands @param {number} from */
  function endOf(commands, from) {
    /** @type {string[]} */ const open = []
    for (let at = from; at < commands.length && budget-- > 0; at++) {
      const [first, second] = commands[at].words
      if (ENDS.has(first)) open.push(String(ENDS.get(first)))
      else if (first === open.at(-1)) open.pop()
      if (open.length === 0 && second !== '()') return at
    }
    return commands.length
  }

  /** @param {Command | undefined} command @param {string} piped */
  function inputOf(command, piped) {
    if (!command?.input) return piped
    const { operator, word = UNKNOWN, document } = command.input
    if (document === undefined) return operator === '<' ? contentsOf(textOf(word)) : textOf(word)
    const text = /['"\\]/.test(word) ? document : document.replace(IN_QUOTES, inQuotes)
    budget -= text.length
    if (!isUnsure) found.hereDocuments.push(text)
    return text
  }

  /** Reads a block that these jumps leave. @template T @param {string[]} names @param {() => T} read */
  function leftBy(names, read) {
    const own = names.filter((name) => !jumps.has(name))
    const result = read()
    if (own.some((name) => jumps.has(name) && !jumps.get(name))) holds = undefined
    for (const name of own) jumps.delete(name)
    return result
  }

  /** Reads commands whose variables and jumps don't affect the rest. @param {() => string} read */
  function apart(read, args = positional) {
    const outer = { variables, positional }
    ;[variables, positional] = [new Map(variables), args]
    budget -= variables.size
    const output = leftBy([...JUMPS, 'error'], read)
    ;({ variables, positional } = outer)
    return output
  }

  /** Returns what the commands print, if they are one pipeline. @param {Command[]} commands */
  function walk(commands, isIf = false) {
    const outer = { isUnsure, isAssumed, isUnlikely, passing: passing.length }
    let output = UNKNOWN
    /** Whether this branch of an `if` runs, and whether an earlier one has. @type {Answer[]} */
    let [branch, taken] = [true, false]
    if (++depth > DEPTH_MAX) budget = 0
    for (let at = 0, end; at < commands.length && budget > 0 && ![...jumps.values()].includes(true); at = end + 1) {
      const {
        words: [first],
        after,
      } = commands[at]
      end = endOf(commands, first === '!' ? at + 1 : at)
      while (commands[end + 1]?.after === '|') end = endOf(commands, end + 1)
      if (first === 'then') [branch, taken] = [and(not(taken), holds), or(taken, holds)]
      else if (first === 'elif' || first === 'else') branch = not(taken)
      // After a syntax error, nothing is certain.
      else if (end === commands.length || /^['"]$/.test(first)) jumps.set('error', undefined)
      if (first === 'elif' || first === 'else') forget(outer.passing)
      if (/^(then|elif|else|do|['"])$/.test(first)) continue

      const [before, assigned] = [holds, passing.length]
      const runs = and(branch, after === '&&' ? holds : after !== '||' || not(holds))
      if (!isIf && after !== '&&' && after !== '||') isAssumed = outer.isAssumed
      isUnsure = outer.isUnsure || !runs || jumps.size > 0
      isUnlikely = outer.isUnlikely || runs === false || jumps.has('error')
      const pipeline = commands.slice(first === '!' ? at + 1 : at, end + 1)
      if (runs !== false) output = leftBy(commands[end + 1]?.after === '&' ? JUMPS : [], () => piped(pipeline))
      else if (isAssumed) apart(() => piped(pipeline))
      if (after === '&&' || after === '||') forget(assigned)
      if (first === '!') holds = not(holds)
      const isStep = commands[end + 1]?.after === '&&' && !(isIf && taken === false)
      if (isStep && !pipeline.some(({ words }) => QUESTION.test(words[0]) || functions.has(words[0]))) holds ??= true
      if (!runs) holds = runs === false ? before : (after === '||' ? or : and)(undefined, holds)
    }
    depth--
    forget(outer.passing)
    ;({ isUnsure, isUnlikely } = outer)
    return commands.slice(1).every(({ after }) => after === '|') ? output : UNKNOWN
  }

  /** @param {Command[]} commands of a pipeline @returns {string} */
  function piped(commands) {
    let output = UNKNOWN
    for (let at = 0, end; at < commands.length && budget > 0; at = end + 1) {
      end = endOf(commands, at)
      const [{ words }, body, input] = [commands[at], commands.slice(at + 1, end), inputOf(commands[end], output)]
      budget -= COMMAND_COST + words.join().length
      output = UNKNOWN
      if (words[0] === 'case') isUnsure = isUnlikely = true
      if (words[1] === '()') functions.set(words[0], commands.slice(at + 1, end + 1))
      else if (!ENDS.has(words[0])) output = simple(words, input)
      else if (ENDS.get(words[0]) === 'done') leftBy(['break'], () => loop(words, body, input))
      else if (words[0] === '(') apart(() => walk(body))
      else walk(body, words[0] === 'if')
      const copies = /^(cp|mv|tee)$/.test(words[0]) || (words[0] === 'sed' && words.includes('-i'))
      const target = copies ? words.at(-1) : commands[end]?.output?.word
      if (target && !target.startsWith('/dev/')) noteEdit(target, commands, input)
    }
    return output
  }

  /** @param {string} target a file @param {Command[]} commands that write it @param {string} input */
  function noteEdit(target, commands, input) {
    const words = commands.flatMap((one) => [...one.words, one.input?.document ?? ''])
    const texts = words.filter((word) => word !== target).map((word) => (/\$\(|`/.test(word) ? word : textOf(word)))
    const read = texts.filter((text) => /^[\w./-]+$/.test(text)).map((path) => contentsOf(path, ''))
    budget -= words.join().length
    found.edits.push([textOf(target), [...texts, input, ...read].join('\n')])
  }

  /** @param {string[]} words of its first command @param {Command[]} body @param {string} input */
  function loop([keyword, ...head], body, input) {
    /** False when the budget is spent. */
    const pass = () => (leftBy(['continue'], () => walk(body)), (budget -= COMMAND_COST + body.length) > 0)
    if (head[0]?.startsWith('((')) {
      simple(head, UNKNOWN)
      pass()
    } else if (keyword === 'for') {
      for (const item of head[1] === 'in' ? expandAll(head.slice(2)) : positional) {
        if (jumps.get('break')) break
        assign(head[0], [/[*{]/.test(item) && head.includes(item) ? UNKNOWN : item])
        if (!pass()) break
      }
    } else if (head.includes('read')) {
      for (const line of linesOf(input)) {
        simple(head, line)
        if (!pass()) break
      }
    } else {
      // The number of passes is not known. A second one shows which commands depend on a counter.
      const before = assignments
      const isNegated = head[0] === '!'
      simple(head.slice(Number(isNegated)), UNKNOWN)
      // A wait loop's body is not needed, unless more of its condition follows.
      if (holds === (isNegated !== (keyword === 'until')) && body[0]?.after !== '&&' && !isAssumed) return
      if (pass() && assignments > before) pass()
    }
  }

  /** A command with the assignments before it. @param {string[]} words @param {string} input */
  function simple(words, input) {
    budget -= words.join().length
    holds = undefined
    if (words[0]?.startsWith('((') || words[0] === 'let') {
      for (const [name] of words.join(' ').matchAll(/\b\w+(?=\s*(\+\+|--|[-+*/]?=(?!=)))|(?<=\+\+|--)\w+/g))
        assign(name, [UNKNOWN])
      return UNKNOWN
    }
    if (/^(export|local|declare|readonly)$/.test(words[0])) {
      // As in `export $(cat FILE)`.
      if (/^"?\$\(/.test(words[1])) noteEdit('./environment', [{ words: words[1].split(/[\s()]/) }], UNKNOWN)
      words = words.slice(words[1]?.startsWith('-') ? 2 : 1)
    }
    // As with `${NAME:-}`, a script that asks whether a variable is set expects it from the file.
    if (TEST.test(words[0]) && /^-[nz]$/.test(words[1]))
      words = words.map((word) => word.replace(/^"?\$\{?(\w+)\}?"?$/, '"$${$1:-}"'))
    /** @type {[string, string[] | undefined][]} */ const outer = []
    for (const [at, word] of words.entries()) {
      const [, name, index, adds, value] = ASSIGNMENT.exec(word) ?? []
      if (!name) {
        const output = visit(expandAll(words.slice(at)), input)
        // As in `IFS=: read`, they hold for this command only.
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

  /** Follows the commands of the shell that change variables. @param {string[]} words @param {string} input */
  function builtin([name, ...rest], input) {
    const names = rest.filter((word) => /^[A-Za-z_]\w*$/.test(word))
    const flags = rest.filter((word) => word.startsWith('-')).join('')
    const lines = /[^-rat]/.test(flags) ? [UNKNOWN] : linesOf(input)
    if (name === 'shift') positional = isUnsure ? [UNKNOWN] : positional.slice(Number(rest[0] ?? 1))
    else if (name === 'cd') assign('PWD', [pathOf(rest[0] ?? UNKNOWN)])
    else if (name === 'set' && rest[0] === '--') positional = rest.slice(1)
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

  /** Returns what it prints. @param {string[]} words @param {string} input @returns {string} */
  function visit(words, input) {
    budget -= input.length + words.length * WORD_COST
    if (/(^|\/)xargs$/.test(words[0])) {
      for (const command of xargsCommands(words.slice(1), input))
        if ((budget -= COMMAND_COST + command.join().length) <= 0) break
        else if (!/xargs$/.test(command[0])) visit(command, UNKNOWN)
      return UNKNOWN
    }
    if (JUMPS.includes(words[0]) || (words[0] === 'exec' && /^[^\d{]/.test(words[1] ?? ''))) return leave(words, input)
    const shell = words[0] === 'echo' ? -1 : words.findIndex((word) => SHELL.test(word))
    const flag = words.findIndex((word, at) => /^-[eilux]*c[eilux]*$/.test(word) && (shell < 0 ? at === 0 : at > shell))
    if (words.some((word) => /(^|\/)env$/.test(word)))
      for (const word of words) if (ASSIGNMENT.test(word)) found.edits.push([word.split('=')[0], word])
    if (words[0] === 'eval') return walk(parse(words.slice(1).join(' ')))
    if (flag >= 0) {
      const [script = '', ...args] = words.slice(flag + 1).filter((word, at) => at > 0 || word[0] !== '-')
      // Without quotes around a script, the shell runs only its first word.
      if (args.length > 0 && !script.includes('$')) found.inCases.push([script, ...args])
      return apart(() => walk(parse(script)), args.slice(1))
    }
    found[isUnsure ? 'inCases' : 'commands'].push(words)
    if (isUnsure && !isUnlikely) found.likely.push(words)
    builtin(words, input)
    isAssumed ||= isLookup(words, input)
    holds = !isLookup(words, input) && succeeds(words)
    const isSourced = words[0] === '.' || words[0] === 'source'
    const at = shell === 0 || isSourced ? words.findIndex((word, index) => index > 0 && !/^-|^pipefail$/.test(word)) : 0
    const path = words[at] ?? ''
    const text = at < 0 ? input : at > 0 || /\/|\.sh$/.test(path) ? contentsOf(path) : UNKNOWN
    const isScript = text !== UNKNOWN && (at !== 0 || path.endsWith('.sh') || /^#!.*sh\b/.test(text))
    const body = functions.get(words[0]) ?? (isScript ? parse(text) : undefined)
    if (!body) {
      if (asksBroker(words)) return LISTING
      if (!RUNS_NO_FILE.test(words[0])) for (const word of words) if (SCRIPT_NAME.test(word)) named.add(word)
      if (at > 0 || path.endsWith('.sh')) found.unread.push(pathOf(path))
      return outputOf(words, input, (one) => contentsOf(one))
    }
    followed.add(text)
    if (isScript && !isSourced) return apart(() => walk(body), words.slice(at + 1))
    const locals = body.flatMap((one) => (one.words[0] === 'local' ? one.words : [])).map((word) => word.split('=')[0])
    const outer = { positional, values: locals.map((name) => variables.get(name)) }
    budget -= body.length + locals.length
    positional = words.slice(at + 1)
    leftBy(['return'], () => walk(body))
    for (const [index, name] of locals.entries()) variables.set(name, outer.values[index])
    positional = outer.positional
    return UNKNOWN
  }

  /** @param {string[]} words of a jump, or of `exec` @param {string} input */
  function leave([name, ...rest], input) {
    if (name === 'exec') visit(rest.slice(rest.lastIndexOf('exec') + 1), input)
    else if (/^\d+$/.test(rest[0])) holds = rest[0] === '0'
    const givesUp = name === 'exit' && rest.length > 0 && !holds
    // Scripts give up when a broker doesn't come up, which is not the case here.
    if (!givesUp || !(isUnsure || isAssumed))
      jumps.set(givesUp ? 'error' : name === 'exec' ? 'exit' : name, (!isUnsure && !givesUp) || undefined)
    return UNKNOWN
  }

  /** Relative if the working folder is the image's, which is not known. @param {string} path */
  const pathOf = (path) => (path.startsWith('/') ? path : posix.join(variables.get('PWD')?.[0] ?? '', path))

  /** @param {string} path */
  function contentsOf(path, otherwise = UNKNOWN) {
    if (budget <= 0 || path.includes(UNKNOWN)) return otherwise
    const mounted = files.has(pathOf(path))
      ? pathOf(path)
      : files.targets.find((target) => target.endsWith(posix.join('/', path)))
    budget -= COMMAND_COST + files.targets.length
    try {
      const text = mounted === undefined ? undefined : files.read(mounted)
      budget -= text?.length ?? 0
      return text ?? otherwise
    } catch (error) {
      // A large file of data is no mistake.
      if (path.endsWith('.sh')) throw error
      budget -= BUDGET / 100
      return otherwise
    }
  }

  for (const { words, env, folder } of starts) {
    if ((budget -= COMMAND_COST + env.size) <= 0) break
    variables = new Map([...env].map(([name, value]) => [name, [value]]))
    variables.set('PWD', folder ? [folder] : undefined)
    if (words.length > 0) apart(() => visit(words, UNKNOWN))
  }
  // Any program may run a script that it is given, as `tini` does.
  isUnsure = isUnlikely = true
  for (const word of named) {
    if ((budget -= files.targets.length * WORD_COST) <= 0) break
    for (const text of files.find(word).map((path) => contentsOf(path, '')))
      if (!followed.has(text)) apart(() => walk(parse(text)), [UNKNOWN])
  }
  // A retry changes nothing more.
  const applied = new Set(found.commands.map(String))
  return { ...found, inCases: found.inCases.filter((words) => !applied.has(String(words))), isCut: budget <= 0 }
}

/** The values of a flag, as `--flag VALUE` or `--flag=VALUE`. @param {string[]} words @param {string[]} names */
export const flagValues = (words, ...names) =>
  words.flatMap((word, at) => {
    const name = names.find((one) => word === one || word.startsWith(`${one}=`))
    return name === undefined ? [] : word === name ? (words[at + 1] ?? []) : word.slice(name.length + 1)
  })
