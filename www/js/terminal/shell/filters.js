// The commands that read lines and write others. Only `sort`, `tail` and `wc` wait for the end of their input.
import { t } from '../../i18n/index.js'
import { fail, lacks, refuse } from '../refusal.js'
import { outputTo } from './evaluate.js'
import { TEXT_MAX, WORDS_MAX, checkLength } from './limits.js'
import { countOf, inputsOf, optionsOf } from './options.js'
import { unescaped } from './texts.js'

/**
 * @import { Builtin, Context } from '../types.js'
 * @import { Input } from './streams.js'
 */

const utf8 = new TextEncoder()

/** @type {Record<string, string>} */
const CLASSES = { lower: 'a-z', upper: 'A-Z', digit: '0-9', alpha: 'A-Za-z', alnum: '0-9A-Za-z', space: ' \t\n\r' }

/** @param {string[]} lines */
export const joined = (lines) => (lines.length > 0 ? `${lines.join('\n')}\n` : '')

/**
 * Yields the lines of the files, or else of stdin, as many as are there.
 * @param {string[]} paths
 * @param {Context} context
 */
async function* linesOf(paths, context) {
  for (const { input } of await inputsOf(paths, context)) yield* input.lines(context.signal)
}

/** @type {Builtin} */
export async function cat(args, context) {
  const { flags, operands } = optionsOf('cat', args, 'n')
  let number = 0
  const numbered = (/** @type {string} */ line) => `${String(++number).padStart(6)}\t${line}`
  if (flags.n) for await (const lines of linesOf(operands, context)) await context.stdout(joined(lines.map(numbered)))
  else
    for (const { input } of await inputsOf(operands, context))
      for await (const chunk of input.chunks(context.signal)) await context.stdout(chunk)
}

/** @type {Builtin} */
export async function tee(args, context) {
  const { flags, operands } = optionsOf('tee', args, 'a', { append: 'a' })
  const files = operands.map((path) => outputTo(context.scope.resolve(path), Boolean(flags.a), context))
  for await (const chunk of context.stdin.chunks(context.signal))
    for (const write of [...files, context.stdout]) await write(chunk)
}

/**
 * @param {string} name
 * @param {(input: Input, count: string, context: Context) => Promise<void>} print
 * @returns {Builtin}
 */
const endOfFiles = (name, print) => async (args, context) => {
  const spelled = args.map((arg, at) => (/^-\d+$/.test(arg) && args[at - 1] !== '-n' ? `-n${arg.slice(1)}` : arg))
  const { flags, operands } = optionsOf(name, spelled, 'n:', { lines: 'n' })
  for (const [at, { path, input }] of (await inputsOf(operands, context)).entries()) {
    if (operands.length > 1) await context.stdout(`${at ? '\n' : ''}==> ${path} <==\n`)
    await print(input, flags.n ?? '10', context)
  }
}

export const head = endOfFiles('head', async (input, count, { signal, stdout }) => {
  let left = countOf('head', count)
  for (let lines; left > 0 && (lines = await input.readLines(signal, left)).length > 0; left -= lines.length)
    await stdout(lines.join(''))
})

export const tail = endOfFiles('tail', async (input, count, { signal, stdout }) => {
  const number = countOf('tail', count)
  if (count.startsWith('+')) {
    for (let left = number - 1; left > 0;) left -= (await input.readLines(signal, left)).length || left
    for await (const chunk of input.chunks(signal)) await stdout(chunk)
    return
  }

  /** @type {string[]} */
  let kept = []
  let first = 0
  let length = 0
  for (let lines; (lines = await input.readLines(signal)).length > 0;) {
    for (const line of lines) {
      length += line.length
      if (kept.push(line) - first > number) length -= kept[first++].length
    }
    checkLength(length, TEXT_MAX, 'tail')
    if (first <= number) continue
    kept = kept.slice(first)
    first = 0
  }
  await stdout(kept.slice(first).join(''))
})

/** @param {string} text */
function countOfBreaks(text) {
  let count = 0
  for (let at = 0; at < text.length; at++) if (text[at] === '\n') count++
  return count
}

/** @type {Builtin} */
export async function wc(args, context) {
  const { flags, operands } = optionsOf('wc', args, 'lwmc', { lines: 'l', words: 'w', chars: 'm', bytes: 'c' })
  /** @type {Record<string, (text: string) => number>} */
  const counters = {
    l: countOfBreaks,
    w: (text) => text.match(/\S+/g)?.length ?? 0,
    m: (text) => [...text].length,
    c: (text) => utf8.encode(text).length,
  }
  const asked = Object.keys(counters).filter((letter) => flags[letter])
  const letters = asked.length > 0 ? asked : ['l', 'w', 'c']
  /** @type {{ counts: number[], path: string }[]} */
  const rows = []
  for (const { path, input } of await inputsOf(operands, context)) {
    let counts = letters.map(() => 0)
    for (let text; (text = await input.readText(context.signal));)
      counts = letters.map((letter, at) => counts[at] + counters[letter](text))
    rows.push({ counts, path })
  }
  const totals = letters.map((_, at) => rows.reduce((sum, { counts }) => sum + counts[at], 0))
  if (rows.length > 1) rows.push({ counts: totals, path: 'total' })
  const width = operands.length > 0 ? String(Math.max(...totals)).length : letters.length > 1 ? 7 : 0
  for (const { counts, path } of rows)
    await context.stdout(
      `${counts.map((count) => String(count).padStart(width)).join(' ')}${operands.length ? ` ${path}` : ''}\n`,
    )
}

/** @type {Builtin} */
export async function sort(args, context) {
  const { flags, all, operands } = optionsOf('sort', args, 'nrusVk:t:', { reverse: 'r', unique: 'u' })
  const given = all.flatMap(([letter, value]) => (letter === 'k' ? value : []))
  const keys = (given.length > 0 ? given : ['1']).map((key) => {
    const [, from, first, to, second] = /^([1-9]\d*)([nrV]*)(?:,(\d+)([nrV]*))?$/.exec(key) ?? lacks('sort', `-k${key}`)
    const modes = first + (second ?? '') || [flags.n, flags.r, flags.V].join('')
    return { from: Number(from) - 1, to: to ? Number(to) : undefined, modes, isReversed: modes.includes('r') }
  })
  /** @param {string} line */
  const keysOf = (line) =>
    keys.map(({ from, to, modes }) => {
      const text =
        from === 0 && to === undefined
          ? line
          : line
              .split(flags.t || /(?<=\S)(?=\s)/)
              .slice(from, to)
              .join(flags.t ?? '')
      if (modes.includes('n')) return Number(/^\s*-?\d+(\.\d+)?/.exec(text)?.[0] ?? 0)
      return modes.includes('V') ? text.replace(/\d+/g, (digits) => digits.padStart(20, '0')) : text
    })

  /** @type {{ line: string, values: (string | number)[] }[]} */
  const rows = []
  let length = 0
  for await (const lines of linesOf(operands, context))
    for (const line of lines) {
      checkLength((length += (line.length + 1) * keys.length), TEXT_MAX, 'sort')
      // Sorting can't pause for the page.
      if (rows.push({ line, values: keysOf(line) }) > WORDS_MAX) refuse(t('commands.tooManyLines', { max: WORDS_MAX }))
    }

  /** @type {(a: string | number, b: string | number, isReversed: unknown) => number} */
  const order = (a, b, isReversed) => (a < b ? -1 : a > b ? 1 : 0) * (isReversed ? -1 : 1)
  /** @type {(a: (typeof rows)[0], b: (typeof rows)[0]) => number} */
  const byKeys = (a, b) =>
    keys.reduce((found, { isReversed }, at) => found || order(a.values[at], b.values[at], isReversed), 0)
  rows.sort((a, b) => byKeys(a, b) || (flags.u || flags.s ? 0 : order(a.line, b.line, flags.r)))
  const kept = rows.filter((row, at) => !flags.u || at === 0 || byKeys(rows[at - 1], row))
  await context.stdout(joined(kept.map(({ line }) => line)))
}

/** @type {Builtin} */
export async function uniq(args, context) {
  const { flags, operands } = optionsOf('uniq', args, 'cdu', { count: 'c' })
  if (operands.length > 1) lacks('uniq', operands[1])
  let last = ''
  let count = 0
  const isShown = () => count > 0 && !(count > 1 ? flags.u : flags.d)
  const shown = () => (isShown() ? `${flags.c ? `${String(count).padStart(7)} ` : ''}${last}\n` : '')
  for await (const lines of linesOf(operands, context)) {
    let text = ''
    for (const line of lines) {
      if (line !== last) {
        text += shown()
        last = line
        count = 0
      }
      count++
    }
    if (text) await context.stdout(text)
  }
  await context.stdout(shown())
}

/** @type {Builtin} */
export async function cut(args, context) {
  const { flags, operands } = optionsOf('cut', args, 'd:f:c:', { delimiter: 'd', fields: 'f', characters: 'c' })
  const list = flags.f ?? flags.c ?? fail('cut: you must specify a list of characters or fields')
  const ranges = list.split(',', 100).map((range) => {
    const [, from, dash, to] = /^(?=.*\d)(\d*)(-?)(\d*)$/.exec(range) ?? lacks('cut', range)
    return { from: Number(from), to: dash ? Number(to || Infinity) : Number(from) }
  })
  const delimiter = flags.f ? (flags.d ?? '\t') : ''
  /** @type {(part: string, at: number) => boolean} */
  const isKept = (_, at) => ranges.some(({ from, to }) => from <= at + 1 && at < to)
  const cutLine = (/** @type {string} */ line) =>
    line.includes(delimiter) ? (delimiter ? line.split(delimiter) : [...line]).filter(isKept).join(delimiter) : line
  for await (const lines of linesOf(operands, context)) await context.stdout(joined(lines.map(cutLine)))
}

/** @type {Builtin} */
export async function tr(args, { stdin, stdout, signal }) {
  const { flags, operands } = optionsOf('tr', args, 'ds')
  if (operands.length < (flags.d || flags.s ? 1 : 2)) fail('tr: missing operand')
  const [from, to = []] = operands.map(lettersOf)
  const replacements = new Map(from.map((letter, at) => [letter, flags.d ? '' : (to[at] ?? to.at(-1) ?? letter)]))
  const squeezed = new Set(flags.s ? (to.length > 0 ? to : from) : [])
  let last = ''
  for await (const chunk of stdin.chunks(signal)) {
    let text = ''
    for (const letter of chunk) {
      const next = replacements.get(letter) ?? letter
      if (next && !(next === last && squeezed.has(next))) text += last = next
    }
    await stdout(text)
  }
}

/** @param {string} set such as `a-z` or `[:upper:]` */
function lettersOf(set) {
  const spelled = set.replace(/\[:(\w+):\]/g, (all, name) =>
    Object.hasOwn(CLASSES, name) ? CLASSES[name] : lacks('tr', all),
  )
  /** @type {(all: string, first: string, last: string) => string} */
  const range = (_, first, last) =>
    String.fromCharCode(...Array(128).keys()).slice(first.charCodeAt(0), last.charCodeAt(0) + 1)
  if (set.length > 1000) lacks('tr', set)
  return [...unescaped('tr', spelled).replace(/([ -~])-([ -~])/g, range)]
}
