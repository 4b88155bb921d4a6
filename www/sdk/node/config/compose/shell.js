// Lists the commands of a container's shell scripts, without running any. A command is applied only if the files tell that
// it runs in a first start that succeeds. One that may or may not run is listed apart, for a warning.
import { posix } from 'node:path'
import { allOf, anyOf, matches, not, resultOf, tested } from './shell-conditions.js'
import { endOfPart, parse } from './shell-syntax.js'
import { UNKNOWN, fieldsOf, linesOf, modified, outputOf, xargsCommands } from './shell-text.js'

export { UNKNOWN }

/** @typedef {import('./shell-syntax.js').Command} Command */
/** @typedef {import('./shell-conditions.js').Answer} Answer */
/** @typedef {Map<string, string[] | undefined>} Variables */
/**
 * @typedef {Object} Script
 * @property {string[][]} commands the words of each command that runs
 * @property {string[][]} inCases those of the commands that may or may not run
 * @property {string[]} hereDocuments
 * @property {[target: string, text: string][]} edits the variables that it exports, and the files that it writes
 * @property {string[]} unread the scripts that it calls, and that are not at hand
 * @property {boolean} [isCut] there are too many commands to read them all
 */

/** The work for one service, in characters. The rest of a longer script is not read. */
const BUDGET = 5_000_000
const COMMAND_COST = 200
const WORD_COST = 20
const DEPTH_MAX = 100

const ASSIGNMENT = /^(\w+)(\[[^\]]*\])?(\+?)=(.*)$/s
const TEST = /^(test|\[\[?)$/
const SHELL = /(^|\/)(ba|a|da|z)?sh$/

/** @returns {Script} */
export const emptyScript = () => ({ commands: [], inCases: [], hereDocuments: [], edits: [], unread: [] })

/**
 * @param {{ words: string[], env: Map<string, string>, folder?: string }[]} starts the container's command and its hooks
 * @param {import('./mounts.js').ContainerFiles} files
 * @param {string[]} [foreign] names that something else may have created in a broker @returns {Script}
 */
export function commandsOf(starts, files, foreign) {
  const found = emptyScript()
  /** What a subshell can't change for its parent. */
  let shell = {
    /** @type {Variables} */ variables: new Map(),
    /** @type {Set<string>} */ exported: new Set(),
    /** @type {string[]} */ positional: [],
    /** The letters of `set`. */ options: '',
  }
  /** @type {Map<string, Command[]>} */ const functions = new Map()
  /** The values that the running function hides. @type {Variables} */ let hidden = new Map()
  /** @type {Map<string, string>} */ const written = new Map()
  /** The names that a broker may have by now. */ const mentioned = new Set(['guest', ...(foreign ?? [])])
  /** @type {Set<string>} */ const sought = new Set()
  /** Of the last command. @type {Answer | 'expected'} */ let status = true
  /** The `exit`, `return`, `break` or `continue` that is under way. */ let jump = ''
  /** Those that may be under way. @type {Set<string>} */ const possibleJumps = new Set()
  let [budget, depth, assignments, undecided, conditions] = [BUDGET, 0, 0, 0, 0]

  const isUnsure = () => undecided > 0 || possibleJumps.size > 0
  const answer = () => (status === 'expected' ? undefined : status)

  /** @param {string} name @param {string[]} values */
  function assign(name, values) {
    assignments++
    if (shell.options.includes('a')) shell.exported.add(name)
    const isSame = shell.variables.get(name)?.join() === values.join()
    if (shell.exported.has(name) && !isSame) found.edits.push([name, `${name}=${values}`])
    shell.variables.set(name, isUnsure() && !isSame ? [UNKNOWN] : values)
  }

  /** @param {string} text @param {number} [most] */
  function split(text, most) {
    const separators = shell.variables.get('IFS')?.[0] ?? ' \t\r\n'
    budget -= separators.length
    return fieldsOf(text, separators, most)
  }

  /** @param {string} expansion such as `$1`, `${NAME:-default}`, `${LIST[@]}` or `$(cat FILE)` @returns {string[]} */
  function valuesOf(expansion) {
    const result = /^(.\(|`)/.test(expansion)
      ? [substituted(expansion.slice(expansion[0] === '`' ? 1 : 2, -1))]
      : parameter(expansion.replace(/^\$\{?|\}$/g, ''))
    budget -= result.join().length
    return budget > 0 && !/^[<>]/.test(expansion) ? result : [UNKNOWN]
  }

  /** @param {string} script */
  function substituted(script) {
    if (script.startsWith('(')) return calculate(script)
    return inSubshell(() => walk(parse(script.replace(/^\s*</, 'cat <')))).trimEnd()
  }

  /** Arithmetic is not evaluated. @param {string} text */
  function calculate(text) {
    for (const [name] of text.matchAll(/\b\w+(?=\s*(\+\+|--|[-+*/]?=(?!=)))|(?<=\+\+|--)\w+/g)) assign(name, [UNKNOWN])
    status = undefined
    return UNKNOWN
  }

  /** @param {string} text between the braces @returns {string[]} */
  function parameter(text) {
    const { variables, positional } = shell
    const isCounted = !positional.includes(UNKNOWN)
    if (text === '?' && answer() !== undefined) return [status ? '0' : '1']
    if (text === '#' && isCounted) return [String(positional.length)]
    const [, name, index = '0', operation] = /^(\w+|[@*])(?:\[([@*]|\d+)\])?(.*)$/s.exec(text) ?? []
    if (!name) return [UNKNOWN]
    if (name === '@' || name === '*') return operation ? [UNKNOWN] : positional
    const isArgument = /^[1-9]/.test(name)
    const all = isArgument ? positional.slice(Number(name) - 1, Number(name)) : variables.get(name)
    const isWhole = /[@*]/.test(index) || all?.[0] === UNKNOWN
    const values = (isWhole ? all : all?.slice(Number(index), Number(index) + 1)) ?? []
    const [, colon, operator, otherwise] = /^(:?)([-=])(.*)$/s.exec(operation) ?? []
    if (operator) {
      if (colon ? values[0] : values.length > 0) return values
      const value = textOf(otherwise)
      if (operator === '=') assign(name, [value])
      return [value]
    }
    budget -= values.join().length + values.length * operation.length
    // The image may set a variable that the file doesn't.
    if (!all || budget <= 0 || operation.includes('$') || (isArgument && !isCounted && !values[0])) return [UNKNOWN]
    return values.map((value) => modified(value, operation))
  }

  /** The words that one becomes. @param {string} word @returns {string[]} */
  function expand(word, splits = true, isQuoted = false) {
    if (/^"\$(@|\{\w+\[@\]\})"$/.test(word)) return valuesOf(word.slice(1, -1))
    if (splits && /^[^'"${]*\{[\w-]*(,|\.\.)[\w.,-]*\}/.test(word)) return [UNKNOWN]
    const words = ['']
    for (let at = 0, end; at < word.length; at = end) {
      if ((end = endOfPart(word, at, isQuoted)) === Infinity) return [UNKNOWN]
      const part = word.slice(at, end)
      let pieces = [part]
      if (/^'./s.test(part)) pieces = [part.slice(1, -1)]
      else if (/^"./s.test(part)) pieces = expand(part.slice(1, -1), false, true)
      else if (isQuoted ? /^\\[\n"\\$`]/.test(part) : part[0] === '\\') pieces = [part.slice(1).trim()]
      else if (part.startsWith("$'")) pieces = [part.slice(2, -1).replaceAll('\\n', '\n').replaceAll('\\t', '\t')]
      else if (/^[$`<>]./s.test(part))
        pieces = splits ? valuesOf(part).flatMap((value) => split(value)) : [valuesOf(part).join(' ')]
      words[words.length - 1] += pieces[0] ?? ''
      for (const piece of pieces.slice(1)) words.push(piece)
    }
    // Empty quotes are an argument, too.
    return words.filter((one) => one || /^["']/.test(word))
  }

  /** @param {string[]} words */
  const expandAll = (words) => words.flatMap((word) => expand(word))
  /** @param {string} word */
  const textOf = (word) => expand(word, false).join(' ')

  /** Reads a block that these jumps leave. @template T @param {string[]} jumps @param {() => T} read */
  function leftBy(jumps, read) {
    const own = jumps.filter((one) => !possibleJumps.has(one))
    const result = read()
    if (jumps.includes(jump)) jump = ''
    for (const one of own) if (possibleJumps.delete(one)) status = undefined
    return result
  }

  /** @param {() => string} read @param {string[]} [args] of a new process, which gets only the exported variables */
  function inSubshell(read, args) {
    const outer = shell
    budget -= outer.variables.size + outer.exported.size
    const variables = new Map([...outer.variables].filter(([name]) => !args || outer.exported.has(name)))
    shell = { ...outer, variables, exported: new Set(outer.exported), ...(args && { positional: args, options: '' }) }
    const output = leftBy(['exit', 'return', 'break', 'continue'], read)
    shell = outer
    return output
  }

  /** @param {Answer} runs @param {Command[]} commands @param {string} [input] */
  function branch(runs, commands, input) {
    if (runs === false) return
    if (!runs) undecided++
    walk(commands, input)
    if (!runs) undecided--
  }

  /** @param {Command[]} condition @param {string} [input] @param {{ runs: Answer }} when */
  function ask(condition, input, when = { runs: true }) {
    conditions++
    branch(when.runs, condition, input)
    conditions--
    return answer()
  }

  /** Returns what the commands print. @param {Command[]} commands */
  function walk(commands, input = UNKNOWN) {
    let output = ''
    if (++depth > DEPTH_MAX) budget = 0
    for (const [at, command] of commands.entries()) {
      if (jump || (budget -= COMMAND_COST) <= 0) break
      output += redirected(command, at === 0 ? input : UNKNOWN)
      const hasFailed = status === false && command.kind === 'simple' && !jump && conditions === 0
      if (hasFailed && shell.options.includes('e') && !isUnsure()) possibleJumps.add('exit')
    }
    depth--
    return output
  }

  /** @param {Command} command @param {string} input */
  function redirected(command, input) {
    const { redirections = [] } = command
    for (const { operator, word, document = '' } of redirections) {
      budget -= word.length + document.length
      if (operator === '<') input = contentsOf(textOf(word))
      else if (operator === '<<<') input = textOf(word)
      else if (operator.startsWith('<<')) {
        input = /['"\\]/.test(word) ? document : expand(document, false, true).join('')
        if (!isUnsure()) found.hereDocuments.push(input)
      }
    }
    const before = [found.commands.length, found.inCases.length]
    const output = run(command, input)
    const file = redirections.findLast(({ operator }) => /^[1&]?>/.test(operator))
    if (!file) return output
    const path = pathOf(textOf(file.word))
    if (file.operator === '>&' || path.startsWith('/dev/')) return ''
    const words = [...found.commands.slice(before[0]), ...found.inCases.slice(before[1])].flat()
    found.edits.push([path, output.includes(UNKNOWN) ? sourcesOf(words, input) : output])
    written.set(path, isUnsure() ? UNKNOWN : (file.operator.endsWith('>>') ? contentsOf(path, '') : '') + output)
    return ''
  }

  /** @param {Command} command @param {string} input @returns {string} */
  function run(command, input) {
    switch (command.kind) {
      case 'simple':
        return simple(command.words, input)
      case 'group':
        return walk(command.body, input)
      case 'subshell':
        return inSubshell(() => walk(command.body, input))
      case 'pipeline':
        return command.body.reduce((piped, one) => inSubshell(() => walk([one], piped)), input)
      case 'not':
        status = not(ask(command.body, input))
        break
      case 'unreadable':
        branch(undefined, command.body)
        break
      case 'function':
        functions.set(command.words[0], isUnsure() ? [{ kind: 'unreadable', body: command.body }] : command.body)
        break
      case 'chain':
        for (const [at, operator] of command.operators.entries()) {
          const before = status
          const runs = operator === '||' ? not(answer()) : !operator || status === 'expected' || status
          const last = ask([command.body[at]], operator ? UNKNOWN : input, { runs })
          if (runs === undefined) status = (operator === '||' ? anyOf : allOf)([undefined, last])
          if (before === 'expected' && (operator === '||' ? !status : operator && status)) status = before
        }
        break
      case 'if': {
        const holds = ask(command.condition)
        status = true
        branch(holds, command.body)
        branch(not(holds), command.otherwise)
        if (holds === undefined) status = 'expected'
        break
      }
      case 'case': {
        const value = textOf(command.word)
        /** @type {Answer} */ let isDone = false
        for (const { patterns, body } of command.arms) {
          if ((budget -= patterns.length * value.length + patterns.join().length) <= 0) break
          const fits = anyOf(patterns.map((pattern) => matches(value, textOf(pattern))))
          branch(allOf([not(isDone), fits]), body)
          isDone = anyOf([isDone, fits])
        }
        if (!isDone) status = 'expected'
        break
      }
      default:
        leftBy(['break'], () => loop(command, input))
        if (!jump) status = 'expected'
    }
    return UNKNOWN
  }

  /** @param {{ words?: string[], condition?: Command[], body: Command[] }} command @param {string} input */
  function loop({ words: [name, ...head] = [], condition = [], body }, input) {
    /** False if no further pass can follow. @param {Answer} runs */
    function pass(runs) {
      leftBy(['continue'], () => branch(runs, body))
      return (budget -= COMMAND_COST) > 0 && !jump && runs !== false
    }
    const first = condition[0]?.kind === 'chain' ? condition[0].body[0] : condition[0]
    budget -= [name, ...head].join().length
    if (name?.startsWith('((')) {
      calculate(name)
      pass(true)
    } else if (name) {
      for (const item of head[0] === 'in' ? expandAll(head.slice(1)) : shell.positional) {
        assign(name, [item.includes('*') && head.includes(item) ? UNKNOWN : item])
        if (!pass(true)) break
      }
    } else if (first?.kind === 'simple' && first.words.includes('read')) {
      const isLimited = condition[0].kind === 'chain' && condition[0].operators.includes('&&')
      for (const line of linesOf(input)) {
        ask([first], line)
        if (!pass(isLimited ? undefined : true)) break
      }
    } else {
      // The number of passes is not known. Further ones show which commands depend on a counter.
      const before = assignments
      if (pass(ask(condition)) && assignments > before && pass(undefined)) pass(undefined)
    }
  }

  /** A command with the assignments before it. @param {string[]} words @param {string} input */
  function simple(words, input) {
    budget -= words.join().length
    if (words[0]?.startsWith('((') || words[0] === 'let') return calculate(words.join(' '))
    // As with `${NAME:-}`, a script that asks whether a variable is set expects it from the file.
    if (TEST.test(words[0]))
      words = words.map((word, at) =>
        /^-[nz]$/.test(words[at - 1]) ? word.replace(/^("?)\$\{?(\w+)\}?\1$/, '$1$${$2:-}$1') : word,
      )
    if (words[0] === '[[') return visit(words.map(textOf), input)
    const { variables, exported } = shell
    const declares = /^(export|local|declare|readonly)$/.test(words[0])
    const end = declares || words.includes('(') ? -1 : words.findIndex((word) => !ASSIGNMENT.test(word))
    const command = end < 0 ? [] : expandAll(words.slice(end))
    /** @type {Variables} */ const outer = new Map()
    for (const [at, word] of words.slice(0, end < 0 ? undefined : end).entries()) {
      if (declares && (at === 0 || word.startsWith('-'))) continue
      const [, name = word, index, adds, value] = ASSIGNMENT.exec(word) ?? []
      if (!/^\w+$/.test(name)) {
        // As in `export $(cat FILE)`.
        for (const [, one] of sourcesOf(word.split(/[\s()`]/), textOf(word)).matchAll(/^(\w+)=/gm)) {
          exported.add(one)
          assign(one, [UNKNOWN])
        }
        continue
      }
      const old = variables.get(name)
      const kept = (adds && old) || []
      budget -= kept.join().length
      outer.set(name, old)
      if (/^(local|declare)$/.test(words[0]) && !hidden.has(name)) hidden.set(name, old)
      if ((words[0] === 'export' || end > 0) && !exported.has(name)) {
        exported.add(name)
        if (old) found.edits.push([name, `${name}=${old}`])
      }
      if (words[at + 1] === '(') {
        assign(name, words.includes('-A') ? [UNKNOWN] : [...kept, ...expandAll(words.slice(at + 2))])
        break
      }
      if (value !== undefined) assign(name, [index ? UNKNOWN : (kept[0] ?? '') + textOf(value)])
      else if (words[0] === 'local') assign(name, [])
    }
    if (command.length === 0) {
      if (declares || !/\$\((?!\()|`/.test(words.join())) status = true
      else status ??= 'expected'
      return ''
    }
    const output = visit(command, input)
    // As in `IFS=: read`, they hold for this command only.
    for (const pair of outer) variables.set(...pair)
    return output
  }

  /** Follows the commands that change the shell's own state. @param {string[]} words @param {string} input */
  function builtin([name, ...rest], input) {
    const names = rest.filter((word) => /^[A-Za-z_]\w*$/.test(word))
    const flags = rest.filter((word) => word.startsWith('-')).join('')
    const lines = /[^-rat]/.test(flags) ? [UNKNOWN] : linesOf(input)
    if (name === 'shift' || (name === 'set' && rest[0] === '--')) {
      assignments++
      const next = name === 'set' ? rest.slice(1) : shell.positional.slice(Number(rest[0] ?? 1))
      shell.positional = isUnsure() ? [UNKNOWN] : next
    } else if (name === 'set')
      shell.options = (shell.options + flags).replace(/./g, (letter, at, all) =>
        all.indexOf(letter) < at || rest.includes(`+${letter}`) ? '' : letter,
      )
    else if (name === 'cd') assign('PWD', [pathOf(rest[0] ?? UNKNOWN)])
    else if (name === 'unset') for (const one of names) isUnsure() ? assign(one, []) : shell.variables.delete(one)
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

  /** @param {string} name `exit`, `return`, `break` or `continue` @param {string} [code] */
  function leave(name, code) {
    const isOfLoop = name === 'break' || name === 'continue'
    if (isOfLoop) status = true
    else if (code) status = code.includes(UNKNOWN) ? undefined : code === '0'
    // Scripts give up when a broker doesn't come up. If one seems bound to, a warning names the commands that follow.
    if ((name === 'exit' && code && !status) || (isOfLoop && code)) {
      if (isOfLoop || !isUnsure()) possibleJumps.add('exit')
    } else if (isUnsure()) possibleJumps.add(name)
    else jump = name
  }

  /** Returns what it prints. @param {string[]} words @param {string} input @returns {string} */
  function visit(words, input) {
    const [name = '', ...rest] = words
    budget -= input.length + words.length * WORD_COST
    if (/^(exit|return|break|continue)$/.test(name)) leave(name, rest[0])
    else if (TEST.test(name)) status = tested(name === 'test' ? rest : rest.slice(0, -1), name === '[[', isFile)
    else if (name === 'trap') inSubshell(() => walk([{ kind: 'unreadable', body: parse(rest[0] ?? '') }]))
    else if (name === 'eval') return walk(parse(rest.join(' ')))
    else if (name === 'exec' && rest.length > 0) {
      program(rest, input)
      leave('exit')
    } else if (/(^|\/)xargs$/.test(name)) {
      for (const command of xargsCommands(rest, input))
        if ((budget -= COMMAND_COST + command.join().length) > 0) program(command, UNKNOWN)
        else break
    } else if (functions.has(name)) {
      const outer = { hidden, positional: shell.positional }
      ;[hidden, shell.positional] = [new Map(), rest]
      const output = leftBy(['return'], () => walk(functions.get(name) ?? [], input))
      for (const pair of hidden) shell.variables.set(...pair)
      ;[hidden, shell.positional] = [outer.hidden, outer.positional]
      return output
    } else return program(words, input)
    return UNKNOWN
  }

  /** @param {string[]} words @param {string} input @returns {string} */
  function program(words, input) {
    const [name = ''] = words
    const mentions = /^(echo|printf|which|type|command|chmod|chown|ls|cat|cp|mv|rm|sed|apk|apt(-get)?)$/.test(name)
    const sh = mentions ? -1 : words.findIndex((word) => SHELL.test(word))
    const flag = words.findIndex((word, at) => /^-[eilux]*c[eilux]*$/.test(word) && (sh < 0 ? at === 0 : at > sh))
    const operandAfter = (/** @type {number} */ from) =>
      words.findIndex((word, at) => at > from && !/^-|^pipefail$/.test(word))
    if (flag >= 0) {
      const [script = '', ...args] = words.slice(operandAfter(flag))
      // Without quotes around a script, the shell runs only its first word.
      if (args.length > 0 && !/\$\{?[\d@*]/.test(script)) found.inCases.push([script, ...args])
      return inSubshell(() => walk(parse(script), input), args.slice(1))
    }
    if (name !== ':') found[isUnsure() ? 'inCases' : 'commands'].push(words)
    builtin(words, input)
    if (/^(cp|mv|tee)$/.test(name) || (name === 'sed' && words.some((word) => word.startsWith('-i')))) {
      const path = pathOf(words[words.length - 1])
      found.edits.push([path, sourcesOf(words.slice(0, -1), input)])
      if (name === 'cp' && words.length === 3) written.set(path, isUnsure() ? UNKNOWN : contentsOf(words[1]))
    }
    const result = resultOf(words, input, (one) => (sought.add(one), mentioned.has(one)))
    status = result.status
    if (/create|declare|add_/.test(words.join()) && !mentions)
      for (const word of words) mentioned.add(word.replace(/^[\w-]+=/, ''))

    const isSourced = name === '.' || name === 'source'
    const isCalled = isSourced || sh >= 0
    // A wrapper such as `timeout` or `wait-for-it.sh` takes a script as its argument.
    const wrapped = /^(timeout|nohup|env|sudo|gosu|tini|dumb-init|dockerize)$|wait-for/.test(posix.basename(name))
      ? words.findLastIndex((word) => word.endsWith('.sh'))
      : 0
    const at = isCalled ? operandAfter(Math.max(0, sh)) : Math.max(0, wrapped)
    const path = words[at] ?? ''
    const isScript = isSourced || sh === 0 || path.endsWith('.sh')
    const text = at < 0 ? input : isScript || path.includes('/') ? contentsOf(path) : UNKNOWN
    if (text === UNKNOWN && isScript && path && result.status === 'expected') found.unread.push(pathOf(path))
    if (text === UNKNOWN || !(isScript || /^#!.*sh\b/.test(text)))
      return result.output ?? outputOf(words, input, (one) => contentsOf(one))
    if (isSourced) return leftBy(['return'], () => walk(parse(text)))
    const args = at < 0 ? [] : words.slice(at + 1)
    return inSubshell(() => walk(parse(text)), args)
  }

  /** Relative if the working folder is the image's, which is not known. @param {string} path */
  const pathOf = (path) => (path.startsWith('/') ? path : posix.join(shell.variables.get('PWD')?.[0] ?? '', path))

  /** Kafka's data folder is not formatted at the first start. @param {string} path */
  const isFile = (path) => contentsOf(path) !== UNKNOWN || (path.endsWith('/meta.properties') ? false : undefined)

  /** All that may get into a file which a command writes. @param {string[]} words @param {string} input */
  function sourcesOf(words, input) {
    budget -= words.join().length
    const paths = words.filter((word) => /^[\w./-]+$/.test(word) && /[./]/.test(word))
    return [...words, input, ...paths.map((path) => contentsOf(path, ''))].join('\n')
  }

  /** @param {string} name */
  function contentsOf(name, otherwise = UNKNOWN) {
    const path = pathOf(name)
    if (budget <= 0 || name.includes(UNKNOWN)) return otherwise
    const isExact = files.has(path) || (path.startsWith('/') && name.includes('/'))
    const mounted = isExact ? path : files.targets.find((target) => target.endsWith(posix.join('/', name)))
    budget -= COMMAND_COST + files.targets.length
    try {
      const text = written.get(path) ?? (mounted === undefined ? undefined : files.read(mounted))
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
    shell.variables = new Map([...env].map(([name, value]) => [name, [value]]))
    for (const name of ['HOME', 'HOSTNAME', 'PATH']) if (!env.has(name)) shell.variables.set(name, [UNKNOWN])
    shell.variables.set('PWD', folder ? [folder] : undefined)
    shell.exported = new Set(shell.variables.keys())
    if (words.length > 0) inSubshell(() => visit(words, UNKNOWN))
  }
  // A script that looks for something without creating it expects that from elsewhere.
  const expected = [...sought].filter((name) => !mentioned.has(name))
  if (expected.length > 0 && !foreign) return commandsOf(starts, files, expected)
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
