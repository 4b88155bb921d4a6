// Lists the commands of a container's shell scripts, without running any. It follows variables, arrays, `for` loops,
// functions, `sh -c` and mounted scripts. Each branch of an `if` counts, and none of a `case`, which in an image's
// entrypoint lists what else the image can do.
import { posix } from 'node:path'

/** Stands in a word for what only running the script would tell. */
export const UNKNOWN = '\0'

/** The work for one service, in characters. The rest of a longer script is not read. */
const BUDGET = 5_000_000
const COMMAND_COST = 200
const DEPTH_MAX = 20

const QUOTED = String.raw`'[^']*'|"[^"\\]*(?:\\.[^"\\]*)*"`
const SUBSTITUTION = String.raw`\$\((?:[^()]|\([^()]*\))*\)|\x60[^\x60]*\x60`
const WORD = String.raw`(?:${QUOTED}|${SUBSTITUTION}|\$\{[^\${}]*\}|\\.|[^\s;&|()'"\\])+`
const TOKEN = new RegExp(String.raw`\\\n|#[^\n]*|\(\)|[\n;&|()]|${WORD}`, 'gs')
const EXPANSION = String.raw`${SUBSTITUTION}|\$\{[^\${}]*\}|\$(?:\d|[@*]|\w+)`
const PART = new RegExp(String.raw`${QUOTED}|\\.|${EXPANSION}|[^'"\\$\x60]+|.`, 'gs')
const IN_QUOTES = new RegExp(String.raw`\\[\n"\\$\x60]|${EXPANSION}`, 'gs')
const KEYWORDS = new Set([
  'do',
  'then',
  'else',
  'elif',
  'if',
  '!',
  '{',
  'exec',
  'export',
  'local',
  'declare',
  'function',
])
const SHELL = /(^|\/)(ba|a|da|z)?sh$/

/** Splits a `command:` that is a text, as Compose does: by quotes and spaces, and no more. @param {string} text */
export function splitWords(text) {
  const words = text.match(new RegExp(String.raw`(?:${QUOTED}|\\.|[^\s\\])+`, 'gs')) ?? []
  return words.map((word) =>
    word.replace(new RegExp(String.raw`${QUOTED}|\\.`, 'gs'), (part) => {
      if (part[0] === '\\') return part[1] === '\n' ? '' : part[1]
      return part[0] === "'" ? part.slice(1, -1) : part.slice(1, -1).replace(/\\(["\\])/g, '$1')
    }),
  )
}

/** The commands of a script, each as its words with their quotes. @param {string} script */
function parse(script) {
  /** @type {string[][]} */ const commands = [[]]
  let isInArray = false
  for (const [token] of script.matchAll(TOKEN)) {
    const words = commands[commands.length - 1]
    if (token === '\\\n' || token[0] === '#' || (isInArray && token === '\n')) continue
    if (token === '(' && words.at(-1)?.endsWith('=')) {
      isInArray = true
      words.push(token)
    } else if (/^[\n;&|()]$/.test(token)) {
      isInArray = false
      commands.push([])
    } else if (token === '()') commands.push([...words.splice(0), token], [])
    else if (words.length > 0 || !(KEYWORDS.has(token) || token === '-a')) words.push(token)
  }
  return commands.filter((words) => words.length > 0)
}

/**
 * @param {string[]} start the container's entrypoint and command
 * @param {Map<string, string>} env @param {import('./mounts.js').ContainerFiles} files
 * @returns {string[][]} the words of each command
 */
export function commandsOf(start, env, files) {
  /** @type {string[][]} */ const found = []
  /** @type {Map<string, string[]>} */ const variables = new Map([...env].map(([name, value]) => [name, [value]]))
  /** @type {Map<string, string[][]>} */ const functions = new Map()
  /** @type {string[]} */ let positional = []
  let budget = BUDGET

  /** @param {string} expansion such as `$1`, `${NAME:-default}` or `${LIST[@]}` @returns {string[]} */
  function valuesOf(expansion) {
    const [, name, all, otherwise] = /^\$\{?(\w+|[@*])(\[[@*]\])?(?::?[-=]([^}]*))?\}?$/.exec(expansion) ?? []
    if (name === '@' || name === '*') return positional
    const values = /^\d$/.test(name) ? positional.slice(Number(name) - 1, Number(name)) : variables.get(name)
    const result = values?.[0] ? values.slice(0, all ? undefined : 1) : [otherwise ?? values?.[0] ?? UNKNOWN]
    budget -= result.join().length
    return budget > 0 ? result : [UNKNOWN]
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
      else if (part.length > 1 && /^[$`]/.test(part)) {
        const value = valuesOf(part).join(' ')
        pieces = splits ? value.split(/\s+/) : [value]
      }
      words[words.length - 1] += pieces[0]
      for (const piece of pieces.slice(1)) words.push(piece)
    }
    return words.filter(Boolean)
  }

  /** @param {string} part */
  const inQuotes = (part) => (part[0] === '\\' ? part.slice(1).trim() : valuesOf(part).join(' '))

  /** The index of the command that ends a block. @param {string[][]} commands @param {number} from @param {string} end */
  function endOf(commands, from, end) {
    for (let [at, open] = [from + 1, 1]; at < commands.length && budget-- > 0; at++) {
      if (end === 'done' && ['for', 'while', 'until'].includes(commands[at][0])) open++
      if (commands[at][0] === end && --open === 0) return at
    }
    return commands.length
  }

  /** @param {string[][]} commands @param {number} depth */
  function walk(commands, depth) {
    for (let at = 0; at < commands.length && depth < DEPTH_MAX && budget > 0; at++) {
      const words = commands[at]
      budget -= COMMAND_COST + words.join().length
      const [, assigned, value] = /^(\w+)=(.*)$/s.exec(words[0]) ?? []
      if (words[1] === '()') {
        const end = endOf(commands, at, '}')
        functions.set(words[0], commands.slice(at + 1, end))
        at = end
      } else if (words[0] === 'for' && words[2] === 'in') {
        const end = endOf(commands, at, 'done')
        const body = commands.slice(at + 1, end)
        for (const item of expandAll(words.slice(3))) {
          variables.set(words[1], [item])
          walk(body, depth + 1)
        }
        at = end
      } else if (words[0] === 'case') at = endOf(commands, at, 'esac')
      else if (words[0] === 'shift') positional = positional.slice(1)
      else if (assigned && words[1] === '(') variables.set(assigned, expandAll(words.slice(2)))
      else if (assigned) {
        variables.set(assigned, [expand(value, false).join(' ')])
        if (words.length > 1) walk([words.slice(1)], depth + 1)
      } else visit(expandAll(words), depth)
    }
  }

  /** @param {string[]} words */
  const expandAll = (words) => words.flatMap((word) => expand(word))

  /** @param {string[]} words @param {number} depth */
  function visit(words, depth) {
    const shell = words.findIndex((word) => SHELL.test(word))
    const flag = words.findIndex((word, at) => /^-[eilux]*c[eilux]*$/.test(word) && (shell < 0 ? at === 0 : at > shell))
    if (flag >= 0) return walk(parse(words.slice(flag + 1).join(' ')), depth + 1)
    found.push(words)
    const at = shell === 0 || words[0] === '.' || words[0] === 'source' ? 1 : 0
    const body = functions.get(words[0]) ?? scriptAt(words[at] ?? '')
    if (!body) return
    const outer = positional
    positional = words.slice(at + 1)
    walk(body, depth + 1)
    positional = outer
  }

  /** @param {string} path */
  function scriptAt(path) {
    if (!path.endsWith('.sh')) return undefined
    // The working folder of the image is not known.
    const mounted = files.has(path) ? path : files.targets.find((target) => target.endsWith(posix.join('/', path)))
    const script = mounted && files.read(mounted)
    budget -= files.targets.length + (script?.length ?? 0)
    return script ? parse(script) : undefined
  }

  if (start.length > 0) visit(start, 0)
  return found
}

/** The values of a flag, as `--flag VALUE` or `--flag=VALUE`. @param {string[]} words @param {string[]} names */
export const flagValues = (words, ...names) =>
  words.flatMap((word, at) => {
    const name = names.find((one) => word === one || word.startsWith(`${one}=`))
    return name === undefined ? [] : word === name ? (words[at + 1] ?? []) : word.slice(name.length + 1)
  })
