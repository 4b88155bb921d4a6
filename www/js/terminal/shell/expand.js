// Turns the words of a command into its arguments: braces, variables, `$(…)`, arithmetic, splitting and globs.
import { parse } from 'unbash'
import { t } from '../../i18n/index.js'
import { Refusal, refuse, shortened } from '../refusal.js'
import { calculate } from './arithmetic.js'
import { writeFile } from './files.js'
import { ANY, ONE, pathsOf } from './globs.js'
import { DEPTH_MAX, EXPANSION_MAX, PATH_MAX, checkLength, checkWords, giveWay } from './limits.js'
import { remembered } from './remembered.js'
import { afresh, waitFor } from './steps.js'

/**
 * @import { ArithmeticExpression, CommandArgument, ParameterExpansionPart, ParsedScript, Word, WordPart } from 'unbash'
 * @import { Context, Field } from '../types.js'
 * @import { Steps } from './steps.js'
 */

/**
 * @typedef {object} Piece a part of a word, with its value filled in
 * @property {string} text
 * @property {boolean} [splits] white space in it separates arguments
 * @property {boolean} [begins] it begins an argument, as each element of `"${list[@]}"` does
 * @property {symbol} [wildcard]
 * @property {string} [unset]
 */

/** Any server means this cluster, so the value of such a flag may be unknown. */
const SERVER_FLAG = /--(bootstrap-server|bootstrap-controller|broker-list|zookeeper)(=|\s+)["']?$/
const SERVER = 'localhost'
/** How far it looks back for such a flag, in characters. */
const FLAG_LENGTH = 40
/** Courses for Windows print such paths without quotes, and bash would drop their backslashes. */
const WINDOWS_PATH =
  /^(--[\w-]+=)?([A-Z]:|\.\.?|[\w-]*(?=.*\.(log|index|timeindex|properties|config|json|txt|csv)$))(\\(\.\.|[\w*][\w*.,:-]*))+\\?$/i
const WILDCARD = /([*?])/
const RANGE = /^\{(-?\d{1,15}|[a-z])\.\.(-?\d{1,15}|[a-z])(?:\.\.-?(\d{1,15}))?\}$/i

let temporaryCount = 0

/**
 * @param {string} text
 * @returns {never}
 */
function unsupported(text) {
  refuse(t('commands.syntaxLacks', { text: shortened(text) }))
}

/**
 * @param {Pick<Word, 'parts' | 'text' | 'value'>} word
 * @returns {readonly WordPart[]}
 */
const partsOf = ({ parts, text, value }) => parts ?? [{ type: 'Literal', text, value, pos: 0, end: 0 }]

/** @param {Pick<Word, 'parts' | 'text' | 'value'>} word */
function partsOfWord(word) {
  const { text } = word
  if (text.includes('\\') && text.length < PATH_MAX && WINDOWS_PATH.test(text)) return partsOf({ text, value: text })
  return text.startsWith('~') ? withHome(partsOf(word)) : partsOf(word)
}

/**
 * Replaces the `~` with which a word begins. The home folder is the root.
 * @param {readonly WordPart[]} parts
 * @returns {readonly WordPart[]}
 */
function withHome(parts) {
  const [first] = parts
  if (first?.type !== 'Literal') return parts
  const isHome = first.text.startsWith('~/') || (first.text === '~' && parts.length === 1)
  return isHome ? parts.with(0, { ...first, text: '', value: first.value.slice(1) || '/' }) : parts
}

/** Parses the text of one word. */
const partsOfText = remembered((text) => {
  const node = parse(`: ${text}`).commands[0].command
  const [word, other] = node.type === 'Command' ? node.args : unsupported(text)
  return !word ? [] : word.type === 'Word' && !other ? partsOf(word) : unsupported(text)
})

export class Expander {
  #context
  #capture
  #temporaries
  /** What it has expanded, or the end of that, to see a server's flag. */
  #before = ''
  #length = 0

  /**
   * @param {Context} context
   * @param {(script: ParsedScript, context: Context) => Promise<string>} capture runs the script of a `$(…)`
   * @param {string[]} [temporaries] gets the files of `<(…)`, which the caller must remove
   */
  constructor(context, capture, temporaries) {
    this.#temporaries = temporaries
    this.#context = context
    this.#capture = capture
  }

  /**
   * @param {readonly CommandArgument[]} words
   * @returns {Steps<Field[]>}
   */
  *fields(words) {
    /** @type {Field[]} */
    const fields = []
    for (let at = 0; at < words.length; at++) {
      const word = words[at]
      const { text } = word
      if (word.type === 'Assignment') {
        const value = word.value.type === 'Word' ? yield* this.text(word.value) : unsupported(text)
        fields.push({ text, value: `${word.name}=${value}` })
        continue
      }
      const parts = partsOfWord(word)
      for (const choice of parts.some(isBraces) ? withoutBraces(parts) : [parts]) {
        if (fields.length % 1000 === 999) yield* waitFor(giveWay(this.#context.signal))
        if (!this.#addPlain(choice, text, fields)) yield* this.#addFields(choice, text, fields)
      }
    }
    return fields
  }

  /**
   * A word that is neither split nor matched against files.
   * @param {Pick<Word, 'parts' | 'text' | 'value'>} word
   * @returns {Steps<string>}
   */
  *text(word) {
    const pieces = yield* this.#pieces(partsOfWord(word), true)
    return pieces.reduce((all, { text, begins }) => all + (begins ? ` ${text}` : text), '')
  }

  /** @param {Word} word */
  *pattern(word) {
    return patternOf(yield* this.#pieces(partsOf(word), true))
  }

  /** @param {ArithmeticExpression | undefined} expression */
  number(expression) {
    /** @param {string} text */
    const expand = (text) => {
      const steps = this.text({ parts: partsOfText(text), text, value: text })
      // It may have more arithmetic.
      return /[([]/.test(text) ? afresh(steps) : steps
    }
    return calculate(expression, this.#context.scope, expand)
  }

  /** @param {Word} index of an array */
  *index(index) {
    const [part] = partsOfText(`$((${index.text}))`)
    return Number(yield* this.number(part.type === 'ArithmeticExpansion' ? part.expression : unsupported(index.text)))
  }

  /**
   * Most words have only texts and variables, and make one argument. Returns false for any other.
   * @param {readonly WordPart[]} parts
   * @param {string} text
   * @param {Field[]} fields
   */
  #addPlain(parts, text, fields) {
    const value = plainValueOf(parts, false, this.#context.scope)
    if (!value) return false
    this.#count(value)
    this.#before += ' '
    checkWords(fields.push({ value, text, unset: undefined }))
    return true
  }

  /**
   * @param {readonly WordPart[]} parts
   * @param {string} text
   * @param {Field[]} fields
   */
  *#addFields(parts, text, fields) {
    const pieces = yield* this.#pieces(parts, false)
    const unset = pieces.find((piece) => piece.unset)?.unset
    const groups = groupsOf(pieces, this.#context.scope)
    this.#before += ' '
    checkWords(fields.length + groups.length)
    if (groups.length === 0) fields.push({ value: '', text, unset, isVoid: true })
    const add = (/** @type {string} */ value) => fields.push({ value, text, unset })
    for (const group of groups) {
      const isPattern = group.some(({ wildcard }) => wildcard)
      const paths = isPattern ? yield* waitFor(pathsOf(patternOf(group), this.#context)) : []
      if (paths.length > 0) paths.forEach(add)
      else add(group.reduce((all, piece) => all + piece.text, ''))
    }
  }

  /**
   * @param {readonly WordPart[]} parts
   * @param {boolean} isQuoted
   * @param {Piece[]} all gets the pieces
   * @returns {Steps<Piece[]>}
   */
  *#pieces(parts, isQuoted, all = []) {
    for (let at = 0; at < parts.length; at++) {
      const part = parts[at]
      const before = this.#before
      const plain = plainValueOfPart(part, isQuoted, this.#context.scope)
      if (plain === undefined && (part.type === 'DoubleQuoted' || part.type === 'LocaleString')) {
        yield* this.#pieces(part.parts, true, all)
        continue
      }
      /** @type {Piece[]} */
      let pieces
      try {
        pieces = plain === undefined ? yield* this.#substituted(part, !isQuoted) : [{ text: plain }]
        if (pieces[0]?.unset && this.#isServerFlag(before)) pieces = [{ text: SERVER }]
      } catch (error) {
        if (!(error instanceof Refusal && this.#isServerFlag(before))) throw error
        pieces = [{ text: SERVER }]
      }
      pieces.forEach((piece) => {
        this.#count(piece.text)
        all.push(piece)
      })
    }
    return all
  }

  /** @param {string} text that it has expanded */
  #count(text) {
    checkLength((this.#length += text.length), EXPANSION_MAX, '$…')
    this.#before += text
  }

  /** @param {string} before */
  #isServerFlag(before) {
    // Reading the end of a joined text copies all of it.
    this.#before = this.#before.slice(-FLAG_LENGTH)
    return SERVER_FLAG.test(before.slice(-FLAG_LENGTH))
  }

  /**
   * @param {WordPart} part
   * @param {boolean} splits
   * @returns {Steps<Piece[]>}
   */
  *#substituted(part, splits) {
    switch (part.type) {
      case 'Glob':
        if (part.kind === 'bracket') return [{ text: `[${yield* this.text(part)}]` }]
        return [{ text: part.text, wildcard: part.kind === 'star' ? ANY : ONE }]
      case 'BraceExpansion':
        return [{ text: part.parts ? `{${yield* this.text({ ...part, value: '' })}}` : part.text }]
      case 'SimpleExpansion':
        return yield* this.#parameter({ text: part.text, parameter: part.text.slice(1) }, splits)
      case 'ParameterExpansion':
        return yield* this.#parameter(part, splits)
      case 'ArithmeticExpansion':
        return [{ text: String(yield* this.number(part.expression)) }]
      case 'CommandExpansion':
        return [{ text: yield* waitFor(this.#capture(part.script ?? unsupported(part.text), this.#context)), splits }]
      case 'ProcessSubstitution': {
        if (part.operator !== '<' || !part.script || !this.#temporaries) return unsupported(part.text)
        const text = yield* waitFor(this.#capture(part.script, this.#context))
        const path = `/dev/fd/${++temporaryCount}`
        writeFile(path, text && `${text}\n`)
        this.#temporaries.push(path)
        return [{ text: path }]
      }
      default:
        return unsupported(part.text)
    }
  }

  /**
   * @param {Pick<ParameterExpansionPart, 'text' | 'parameter'> & Partial<ParameterExpansionPart>} part
   * @param {boolean} splits
   * @returns {Steps<Piece[]>}
   */
  *#parameter({ text, parameter, prefix, index, operation }, splits) {
    const { scope } = this.#context
    if (prefix === '!' || parameter === '!') unsupported(text)
    const all = scope.get(parameter)
    const whole = [index?.text, parameter].find((one) => one === '@' || one === '*')
    if (whole) {
      if (operation) unsupported(text)
      if (prefix) return [{ text: String(all?.length ?? 0) }]
      if (whole === '*') return [{ text: all?.join(' ') ?? '', splits }]
      return (all ?? []).map((one, at) => ({ text: one, splits, begins: at > 0 }))
    }

    const value = all?.at(index ? yield* this.index(index) : 0)
    if (prefix) return [{ text: String([...(value ?? '')].length) }]
    if (!operation) return [{ text: value ?? '', splits, unset: value === undefined ? text : undefined }]
    if (operation.type !== 'Default') return unsupported(text)

    const { operator, operand } = operation
    const isMissing = operator.startsWith(':') ? !value : value === undefined
    if (isMissing === operator.endsWith('+')) return [{ text: isMissing ? '' : (value ?? ''), splits }]
    if (operator.endsWith('?')) refuse(t('commands.unset', { text: `$${parameter}`, name: parameter }))
    const other = yield* this.text(operand)
    if (operator.endsWith('=')) scope.set(parameter, [other])
    return [{ text: other, splits: splits && !/['"]/.test(operand.text) }]
  }
}

/** @param {Piece[]} pieces */
const patternOf = (pieces) =>
  pieces.flatMap(
    ({ text, wildcard }) => /** @type {import('./globs.js').Pattern} */ (wildcard ? [wildcard] : [...text]),
  )

/** A text that is split at it keeps the letters, in every other place. */
const anyOf = remembered((letters) => new RegExp(`([${letters.replace(/[\\\]^-]/g, '\\$&')}])`))

/**
 * The value of texts and variables. Undefined if one is unset, empty, split or a pattern, and for any other part.
 * @param {readonly WordPart[]} parts
 * @param {boolean} isQuoted
 * @param {Context['scope']} scope
 * @returns {string | undefined}
 */
function plainValueOf(parts, isQuoted, scope) {
  let all = ''
  for (const part of parts) {
    const value = plainValueOfPart(part, isQuoted, scope)
    if (value === undefined) return undefined
    checkLength((all += value).length, EXPANSION_MAX, '$…')
  }
  return all
}

/**
 * @param {WordPart} part
 * @param {boolean} isQuoted
 * @param {Context['scope']} scope
 */
function plainValueOfPart(part, isQuoted, scope) {
  switch (part.type) {
    case 'Literal':
    case 'SingleQuoted':
    case 'AnsiCQuoted':
      return part.value
    case 'DoubleQuoted':
    case 'LocaleString':
      return plainValueOf(part.parts, true, scope)
    case 'SimpleExpansion': {
      const value = scope.variable(part.text.slice(1))
      if (!value) return undefined
      return isQuoted || !(anyOf(scope.separators).test(value) || WILDCARD.test(value)) ? value : undefined
    }
    default:
      return undefined
  }
}

/**
 * The pieces of each argument that a word makes.
 * @param {Piece[]} pieces
 * @param {Context['scope']} scope
 */
function groupsOf(pieces, scope) {
  /** @type {Piece[][]} */
  const groups = []
  let begins = true
  /** White space has ended an argument, and the next other separator belongs to it. */
  let isAfterSpace = false
  /** @param {Piece} piece */
  function add(piece) {
    if (begins) groups.push([piece])
    else groups[groups.length - 1].push(piece)
    begins = isAfterSpace = false
  }
  /** @param {string} separator */
  function separate(separator) {
    const isSpace = /\s/.test(separator)
    if (begins && !isSpace && !isAfterSpace) add({ text: '' })
    isAfterSpace = isSpace && (isAfterSpace || !begins)
    begins = true
  }
  /** @param {string} word */
  function addPattern(word) {
    for (const text of word.split(WILDCARD))
      if (text) add({ text, wildcard: text === '*' ? ANY : text === '?' ? ONE : undefined })
  }

  for (const piece of pieces) {
    if (piece.begins) begins = true
    if (!piece.splits) add(piece)
    else piece.text.split(anyOf(scope.separators)).forEach((text, at) => (at % 2 ? separate(text) : addPattern(text)))
  }
  return groups
}

/** @param {WordPart} part */
const isBraces = ({ type }) => type === 'BraceExpansion'

/**
 * The words for which a word with `{a,b}` or `{1..3}` stands.
 * @param {readonly WordPart[]} parts
 * @returns {Generator<readonly WordPart[]>}
 */
function* withoutBraces(parts, depth = 0) {
  const at = parts.findIndex(isBraces)
  if (at < 0) return yield withHome(parts)
  if (depth > DEPTH_MAX) refuse(t('commands.tooDeep', { max: DEPTH_MAX }))
  for (const choice of choicesOf(parts[at].text))
    yield* withoutBraces([...parts.slice(0, at), ...choice, ...parts.slice(at + 1)], depth + 1)
}

/**
 * @param {string} text with its braces
 * @returns {Generator<readonly WordPart[]>}
 */
function* choicesOf(text) {
  const literal = (/** @type {string} */ value) => partsOf({ text: '', value })
  const [, from, to, by] = RANGE.exec(text) ?? []
  const isLetter = /[a-z]/i.test(from)
  if (from && isLetter === /[a-z]/i.test(to)) {
    const first = isLetter ? from.charCodeAt(0) : Number(from)
    const last = isLetter ? to.charCodeAt(0) : Number(to)
    const step = (Number(by) || 1) * (last < first ? -1 : 1)
    const width = [from, to].some((end) => /^0\d/.test(end)) ? Math.max(from.length, to.length) : 0
    checkWords(Math.floor((last - first) / step) + 1)
    for (let value = first; (last - value) * step >= 0; value += step)
      yield literal(isLetter ? String.fromCharCode(value) : String(value).padStart(width, '0'))
    return
  }

  const choices = ['']
  let depth = 0
  for (const [token] of text.slice(1, -1).matchAll(/\\.|'[^']*'|"(?:\\.|[^"\\])*"|./gs)) {
    depth += Number('{('.includes(token)) - Number('})'.includes(token))
    // Each level is parsed on its own, with all that is inside it.
    if (depth > DEPTH_MAX) refuse(t('commands.tooDeep', { max: DEPTH_MAX }))
    if (token === ',' && depth === 0) choices.push('')
    else choices[choices.length - 1] += token
  }
  if (choices.length === 1) return yield [...literal('{'), ...partsOfText(choices[0]), ...literal('}')]
  for (const choice of choices) yield partsOfText(choice)
}
