// Lists the commands of a container's shell scripts, without running any. It follows variables, arrays, loops,
// functions, pipes, `sh -c` and mounted scripts. Each branch of an `if` counts, and none of a `case`, which in an image's
// entrypoint lists what else the image can do.
import { posix } from 'node:path'
import { QUOTED, SUBSTITUTION, parse } from './shell-syntax.js'
import { UNKNOWN, fieldsOf, linesOf, modified, outputOf, xargsCommands } from './shell-text.js'

export { UNKNOWN }

/** @typedef {import('./shell-syntax.js').Command} Command */

/** The work for one service, in characters. The rest of a longer script is not read. */
const BUDGET = 5_000_000
const COMMAND_COST = 200
const WORD_COST = 20
const DEPTH_MAX = 20

const EXPANSION = String.raw`${SUBSTITUTION}|\$\{[^\${}]*\}|\$(?:\d|[@*]|\w+)`
const PART = new RegExp(String.raw`${QUOTED}|\\.|\$'[^']*'|${EXPANSION}|[^'"\\$\x60]+|.`, 'gs')
const IN_QUOTES = new RegExp(String.raw`\\[\n"\\$\x60]|${EXPANSION}`, 'gs')
const ASSIGNMENT = /^(\w+)(\[[^\]]*\])?(\+?)=(.*)$/s
const SHELL = /(^|\/)(ba|a|da|z)?sh$/
const LOOPS = ['for', 'select', 'while', 'until']

/**
 * @param {string[]} start the container's entrypoint and command
 * @param {Map<string, string>} env @param {import('./mounts.js').ContainerFiles} files
 * @returns {{ commands: string[][], inCases: string[][], isCut?: boolean }} the words of each command. inCases: of those
 *   that may not run. isCut: there are too many to read them all
 */
export function commandsOf(start, env, files) {
  /** @type {ReturnType<typeof commandsOf>} */ const found = { commands: [], inCases: [] }
  /** @type {Map<string, string[]>} */ const variables = new Map([...env].map(([name, value]) => [name, [value]]))
  /** @type {Map<string, Command[]>} */ const functions = new Map()
  /** @type {string[]} */ let positional = []
  let [budget, depth, assignments, isInCase] = [BUDGET, 0, 0, false]

  /** @param {string} name @param {string[]} values */
  function assign(name, values) {
    assignments++
    variables.set(name, isInCase ? [UNKNOWN] : values)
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
    return walk(parse(script.replace(/^\s*</, 'cat <'))).trimEnd()
  }

  /** @param {string} text between the braces */
  function parameter(text) {
    const [, name, index = '0', operation] = /^(\w+|[@*])(?:\[([@*]|\d+)\])?(.*)$/s.exec(text) ?? []
    if (!name) return [UNKNOWN]
    if (name === '@' || name === '*') return operation ? [UNKNOWN] : positional
    const all = /^\d$/.test(name) ? positional.slice(Number(name) - 1, Number(name)) : variables.get(name)
    const isWhole = /[@*]/.test(index) || all?.[0] === UNKNOWN
    const values = (isWhole ? all : all?.slice(Number(index), Number(index) + 1)) ?? []
    const [, otherwise] = /^:?[-=](.*)$/s.exec(operation) ?? []
    if (otherwise !== undefined) return values[0] ? values : [otherwise]
    budget -= values.join().length + values.length * operation.length
    return values.length > 0 && budget > 0 ? values.map((value) => modified(value, operation)) : [UNKNOWN]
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
    return words.filter((one) => one || /^(""|'')$/.test(word))
  }

  /** @param {string} part */
  const inQuotes = (part) => (part[0] === '\\' ? part.slice(1).trim() : valuesOf(part).join(' '))
  /** @param {string[]} words */
  const expandAll = (words) => words.flatMap((word) => expand(word))
  /** @param {string} word */
  const textOf = (word) => expand(word, false).join(' ')

  /** The index of the command that ends a block. @param {Command[]} commands @param {number} from @param {string} end */
  function endOf(commands, from, end) {
    for (let [at, open] = [from + 1, 1]; at < commands.length && budget-- > 0; at++) {
      const [first] = commands[at].words
      if (end === 'done' ? LOOPS.includes(first) : end === 'esac' && first === 'case') open++
      if (first === end && --open === 0) return at
    }
    return commands.length
  }

  /** @param {Command | undefined} command @param {string} piped */
  function inputOf(command, piped) {
    if (!command?.input) return piped
    const { operator, word } = command.input
    if (word === undefined || operator === '<<') return UNKNOWN
    return operator === '<' ? contentsOf(textOf(word)) : textOf(word)
  }

  /** Returns what the commands print, if they are one pipeline. @param {Command[]} commands */
  function walk(commands) {
    let output = UNKNOWN
    depth++
    for (let at = 0; at < commands.length && depth <= DEPTH_MAX && budget > 0; at++) {
      const { words, isPiped } = commands[at]
      budget -= COMMAND_COST + words.join().length
      const piped = isPiped ? output : UNKNOWN
      const last = words[1] === '()' ? '}' : words[0] === 'case' ? 'esac' : LOOPS.includes(words[0]) && 'done'
      if (!last) {
        output = simple(words, inputOf(commands[at], piped))
        continue
      }
      const end = endOf(commands, at, last)
      const body = commands.slice(at + 1, end)
      if (last === '}') functions.set(words[0], body)
      else if (last === 'done') loop(words, body, inputOf(commands[end], piped))
      else {
        const outer = isInCase
        isInCase = true
        walk(body)
        isInCase = outer
      }
      ;[at, output] = [end, UNKNOWN]
    }
    depth--
    return commands.slice(1).every(({ isPiped }) => isPiped) ? output : UNKNOWN
  }

  /** @param {string[]} words of its first command @param {Command[]} body @param {string} input */
  function loop([keyword, ...head], body, input) {
    /** False when the budget is spent. */
    const pass = () => (walk(body), (budget -= COMMAND_COST + body.length) > 0)
    if (head[0]?.startsWith('((')) {
      simple(head, UNKNOWN)
      pass()
    } else if (keyword === 'for' || keyword === 'select') {
      for (const item of head[1] === 'in' ? expandAll(head.slice(2)) : positional) {
        assign(head[0], [keyword === 'for' ? item : UNKNOWN])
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
      simple(head, UNKNOWN)
      if (pass() && assignments > before) pass()
    }
  }

  /** A command with the assignments before it. @param {string[]} words @param {string} input */
  function simple(words, input) {
    budget -= words.join().length
    if (words[0]?.startsWith('((') || words[0] === 'let') {
      for (const [name] of words.join(' ').matchAll(/\b\w+(?=\s*(\+\+|--|[-+*/]?=(?!=)))|(?<=\+\+|--)\w+/g))
        assign(name, [UNKNOWN])
      return UNKNOWN
    }
    /** @type {[string, string[] | undefined][]} */ const outer = []
    for (const [at, word] of words.entries()) {
      const [, name, index, adds, value] = ASSIGNMENT.exec(word) ?? []
      if (!name) {
        const output = visit(expandAll(words.slice(at)), input)
        // As in `IFS=: read`, they hold for this command only.
        for (const [one, values] of outer.reverse()) values ? variables.set(one, values) : variables.delete(one)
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
    if (name === 'shift') positional = positional.slice(Number(rest[0] ?? 1))
    else if (name === 'set' && rest[0] === '--') positional = rest.slice(1)
    else if (name === 'unset') for (const one of names) isInCase ? assign(one, []) : variables.delete(one)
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
    const shell = words.findIndex((word) => SHELL.test(word))
    const flag = words.findIndex((word, at) => /^-[eilux]*c[eilux]*$/.test(word) && (shell < 0 ? at === 0 : at > shell))
    if (flag >= 0 || words[0] === 'eval') return walk(parse(words.slice(Math.max(0, flag) + 1).join(' ')))
    found[isInCase ? 'inCases' : 'commands'].push(words)
    builtin(words, input)
    const isRead = shell === 0 || words[0] === '.' || words[0] === 'source'
    const at = isRead ? words.findIndex((word, index) => index > 0 && !word.startsWith('-')) : 0
    const path = words[at] ?? ''
    const body = functions.get(words[0]) ?? (path.endsWith('.sh') || at > 0 ? parse(contentsOf(path, '')) : undefined)
    if (!body) return outputOf(words, input, (one) => contentsOf(one))
    const outer = positional
    positional = words.slice(at + 1)
    walk(body)
    positional = outer
    return UNKNOWN
  }

  /** @param {string} path */
  function contentsOf(path, otherwise = UNKNOWN) {
    if (budget <= 0 || path.includes(UNKNOWN)) return otherwise
    // The working folder of the image is not known.
    const mounted = files.has(path) ? path : files.targets.find((target) => target.endsWith(posix.join('/', path)))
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

  if (start.length > 0) visit(start, UNKNOWN)
  return { ...found, isCut: budget <= 0 }
}

/** The values of a flag, as `--flag VALUE` or `--flag=VALUE`. @param {string[]} words @param {string[]} names */
export const flagValues = (words, ...names) =>
  words.flatMap((word, at) => {
    const name = names.find((one) => word === one || word.startsWith(`${one}=`))
    return name === undefined ? [] : word === name ? (words[at + 1] ?? []) : word.slice(name.length + 1)
  })
