// The syntax of a shell script: its words, commands and blocks.

const QUOTED = String.raw`'[^']*'|"[^"\\]*(?:\\.[^"\\]*)*"`
const OPERATOR =
  /\(\((?:[^()]|\([^()]*\))*\)\)|\([ \t]*\)|<<[<-]?|\d?<(?!\()|[\d&]?>(?!\()[>&|]?|&&|\|[|&]|;;?&|;;|[\n;&|()]/y
const SIMPLE_PART = /\\.|`[^`]*`|\$(?:[\d@*#?$!]|\w+)|[\w./=:,-]+|[^`]/sy
const ENDS_LIST = /^(then|elif|else|fi|do|done|esac|[})]|;[;&]+)$/
const DEPTH_MAX = 50

/** document: of `<<`. @typedef {{ text: string, isOperator?: boolean, document?: string }} Token */
/** @typedef {{ operator: string, word: string, document?: string }} Redirection */
/**
 * Words keep their quotes. An `unreadable` block has the commands from a syntax error on.
 * @typedef {{ redirections?: Redirection[] } & (
 *   | { kind: 'simple', words: string[] }
 *   | { kind: 'group' | 'subshell' | 'pipeline' | 'not' | 'unreadable', body: Command[] }
 *   | { kind: 'chain', body: Command[], operators: string[] }
 *   | { kind: 'function' | 'for', words: string[], body: Command[] }
 *   | { kind: 'while', condition: Command[], body: Command[] }
 *   | { kind: 'if', condition: Command[], body: Command[], otherwise: Command[] }
 *   | { kind: 'case', word: string, arms: { patterns: string[], body: Command[] }[] }
 * )} Command
 */

/** Splits a line by quotes and spaces, and no more. @param {string} text */
export function splitWords(text) {
  const words = text.match(new RegExp(String.raw`(?:${QUOTED}|\\.|[^\s\\])+`, 'gs')) ?? []
  return words.map((word) =>
    word.replace(new RegExp(String.raw`${QUOTED}|\\.`, 'gs'), (part) => {
      if (part[0] === '\\') return part[1] === '\n' ? '' : part[1]
      return part[0] === "'" ? part.slice(1, -1) : part.slice(1, -1).replace(/\\(["\\])/g, '$1')
    }),
  )
}

/** @param {RegExp} sticky @param {string} text @param {number} at */
function matchAt(sticky, text, at) {
  sticky.lastIndex = at
  return sticky.exec(text)?.[0] ?? ''
}

/**
 * Where the quotation, expansion or plain text ends that begins at `at`. Infinity if it never does.
 * @param {string} text @param {number} at @param {boolean} isQuoted @returns {number}
 */
export function endOfPart(text, at, isQuoted, depth = 0) {
  const opening = matchAt(isQuoted ? /\$[({]/y : /\$[({']|[<>]\(|['"]/y, text, at)
  if (!opening) return at + (matchAt(SIMPLE_PART, text, at).length || Infinity)
  if (depth > DEPTH_MAX) return Infinity
  if (opening.endsWith("'")) return at + (matchAt(/'[^']*'|\$'[^'\\]*(?:\\.[^'\\]*)*'/sy, text, at).length || Infinity)
  at += opening.length
  if (opening.endsWith('(')) return tokenize(text, at, depth + 1).end
  while (at < text.length && text[at] !== (opening === '"' ? '"' : '}'))
    at = endOfPart(text, at, isQuoted || opening === '"', depth + 1)
  return at < text.length ? at + 1 : Infinity
}

/** With a `depth`, it stops after the `)` of a substitution. @param {string} text */
function tokenize(text, at = 0, depth = 0) {
  /** @type {Token[]} */ const tokens = []
  let [open, lineStart, isInTest] = [0, 0, false]
  while ((at += matchAt(/(?:[^\S\n]|\\\n)*(?:#.*)?/y, text, at).length) < text.length) {
    const [from, operator] = [at, isInTest ? matchAt(/\n/y, text, at) : matchAt(OPERATOR, text, at)]
    at += operator.length
    const boundary = isInTest && !text.startsWith(']]', at) ? /\s/y : /[\s;&|()]|[<>](?!\()/y
    while (!operator && at < text.length && !matchAt(boundary, text, at)) at = endOfPart(text, at, false, depth)
    if (at === Infinity) return { tokens, end: at, rest: text.slice(from) }
    const token = text.slice(from, at)
    if (token === '(') open++
    if (token === ')' && open-- === 0 && depth > 0) return { tokens, end: at }
    if (token === '[[' || token === ']]') isInTest = token === '[['
    if (isInTest && operator) continue
    tokens.push({ text: token.replace(/^\(\s+\)$/, '()'), isOperator: Boolean(operator) && !token.startsWith('((') })
    // Here-documents follow the line that announces them.
    for (; token === '\n' && lineStart < tokens.length; lineStart++) {
      const redirection = tokens[lineStart]
      if (!/^<<-?$/.test(redirection.text)) continue
      const last = tokens[lineStart + 1].text.replace(/['"\\]/g, '')
      for (redirection.document = ''; at < text.length;) {
        const whole = matchAt(/[^\n]*/y, text, at)
        const line = redirection.text === '<<-' ? whole.replace(/^\t+/, '') : whole
        at += whole.length + 1
        if (line === last) break
        redirection.document += `${line}\n`
      }
    }
  }
  return { tokens, end: Infinity }
}

/** @param {string} script @returns {Command[]} */
export function parse(script) {
  const { tokens, rest } = tokenize(script)
  // No rule accepts this token.
  if (rest) tokens.push({ text: ` ${rest}`, isOperator: true })
  let [at, depth] = [0, 0]
  const peek = () => tokens[at]?.text ?? ''
  const isWord = () => at < tokens.length && !tokens[at].isOperator
  const take = (/** @type {string[]} */ ...texts) => (texts.includes(peek()) ? tokens[at++].text : '')
  const word = () => (isWord() ? tokens[at++].text : fail())
  /** @returns {never} */
  function fail() {
    throw new SyntaxError()
  }
  /** @param {string[]} texts */
  function skip(...texts) {
    while (texts.includes(peek())) at++
  }

  /** @param {string} [end] the word that must follow */
  function list(end) {
    /** @type {Command[]} */ const body = []
    for (skip('\n'); peek() && !ENDS_LIST.test(peek()); skip('\n')) body.push(chain())
    return !end || take(end) ? body : fail()
  }

  /** @returns {Command} */
  function chain() {
    const [body, operators] = [[pipeline()], ['']]
    for (let operator; (operator = take('&&', '||')); body.push(pipeline())) operators.push(operator)
    /** @type {Command} */ const whole = body.length > 1 ? { kind: 'chain', body, operators } : body[0]
    const end = take(';', '&', '\n')
    if (!end && peek() && !ENDS_LIST.test(peek())) fail()
    return end === '&' ? { kind: 'subshell', body: [whole] } : whole
  }

  /** @returns {Command} */
  function pipeline() {
    skip('\n', 'time')
    const [isNegated, body] = [take('!'), [command()]]
    while (take('|', '|&')) body.push(command())
    /** @type {Command} */ const whole = body.length > 1 ? { kind: 'pipeline', body } : body[0]
    return isNegated ? { kind: 'not', body: [whole] } : whole
  }

  /** @returns {Command} */
  function command() {
    skip('\n')
    const [from, compound] = [at, block()]
    /** @type {string[]} */ const words = []
    /** @type {Redirection[]} */ const redirections = []
    for (;;) {
      if (!isWord() && /^[\d&]?[<>]/.test(peek())) {
        const { text: operator, document } = tokens[at++]
        redirections.push({ operator, word: word(), document })
      } else if (isWord() && !compound) words.push(word())
      else if (words.at(-1)?.endsWith('=') && take('(', '()')) {
        words.push('(')
        if (tokens[at - 1].text === '(') for (skip('\n'); !take(')'); skip('\n')) words.push(word())
      } else return at > from ? { ...(compound ?? { kind: 'simple', words }), redirections } : fail()
    }
  }

  function block(keyword = take('{', '(', 'if', 'while', 'until', 'for', 'case', 'function')) {
    if (++depth > DEPTH_MAX) fail()
    const result = blockAfter(keyword)
    depth--
    return result
  }

  /** @param {string} keyword @returns {Command | undefined} */
  function blockAfter(keyword) {
    if (keyword === '{') return { kind: 'group', body: list('}') }
    if (keyword === '(') return { kind: 'subshell', body: list(')') }
    if (keyword === 'while') return { kind: 'while', condition: list('do'), body: list('done') }
    if (keyword === 'until')
      return { kind: 'while', condition: [{ kind: 'not', body: list('do') }], body: list('done') }
    if (keyword === 'if') {
      const [condition, body, next] = [list('then'), list(), take('elif', 'else')]
      return { kind: 'if', condition, body, otherwise: next === 'elif' ? [block('if') ?? fail()] : list('fi') }
    }
    if (keyword === 'for') {
      const words = [word()]
      while (isWord() && peek() !== 'do') words.push(word())
      skip(';', '\n')
      return take('do') ? { kind: 'for', words, body: list('done') } : fail()
    }
    if (keyword === 'case') {
      const subject = word()
      const arms = []
      for (skip('\n', 'in'); !take('esac'); skip('\n', ';;')) {
        take('(')
        const patterns = [word()]
        while (take('|')) patterns.push(word())
        arms.push({ patterns, body: take(')') ? list() : fail() })
      }
      return { kind: 'case', word: subject, arms }
    }
    if (!keyword && (tokens[at + 1]?.text !== '()' || peek().endsWith('='))) return undefined
    const words = [word()]
    take('()')
    return { kind: 'function', words, body: [command()] }
  }

  /** @type {Command[]} */ const commands = []
  for (skip('\n'); peek(); skip('\n')) {
    const from = at
    try {
      commands.push(ENDS_LIST.test(peek()) ? fail() : chain())
    } catch {
      const text = tokens.slice(from).map((token) => token.text)
      const lines = text
        .join(' ')
        .replace(/\\\n|['"`]/g, '')
        .split(/[\n;&|()]/)
      /** @type {Command[]} */ const body = lines.map((line) => ({ kind: 'simple', words: line.match(/\S+/g) ?? [] }))
      return [...commands, { kind: 'unreadable', body }]
    }
  }
  return commands
}
