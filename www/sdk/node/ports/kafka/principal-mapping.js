// Kafka's `ssl.principal.mapping.rules` (KIP-371), which shorten a certificate's name to a user's. Their patterns are
// Java's, so only the part of that syntax is accepted that means the same in JavaScript.

const RULES_LENGTH_MAX = 10_000
const PART = String.raw`((?:\\.|[^\\/])*)`
const RULE = new RegExp(String.raw`\s*(?:(DEFAULT)|RULE:${PART}/${PART}/([LU]?))?\s*(?:,|$)`, 'gy')
const TOKEN = /\\.|\(\?.?|\[\^?\]?|&&|./gsu
/** What Java's `\s` and `.` match. JavaScript's differ outside ASCII. */
const SPACES = String.raw` \t\n\v\f\r`
const ANY = String.raw`[^\n\r\u0085\u2028\u2029]`

/** @typedef {(name: string) => string | undefined} Mapping undefined if no rule matches */

/**
 * Throws if a rule might give another name than in Kafka.
 * @param {string} rules
 * @returns {Mapping}
 */
export function principalMapping(rules = 'DEFAULT') {
  if (rules.length > RULES_LENGTH_MAX) throw new Error(`they have more than ${RULES_LENGTH_MAX} characters`)
  const matches = [...rules.matchAll(RULE)]
  if (matches.map(([text]) => text).join('') !== rules)
    throw new Error('a rule is neither DEFAULT nor RULE:pattern/replacement/')

  const mappings = matches.flatMap(([, isDefault, pattern, replacement, letterCase]) => {
    if (isDefault) return /** @type {Mapping} */ ((name) => name)
    return pattern === undefined ? [] : ruleOf(pattern, replacement, letterCase)
  })
  return (name) => mappings.map((apply) => apply(name)).find((user) => user !== undefined)
}

/**
 * @param {string} pattern
 * @param {string} replacement
 * @param {string} letterCase
 * @returns {Mapping}
 */
function ruleOf(pattern, replacement, letterCase) {
  const { source, groups } = translated(pattern)
  let whole
  try {
    // It is compiled alone first, because the parentheses around it could mend an unbalanced one.
    whole = new RegExp(`^(?:${new RegExp(source, 'u').source})$`, 'u')
  } catch (cause) {
    throw new Error('a pattern is invalid, or has syntax that only Java knows', { cause })
  }

  const parts = [...replacement.matchAll(/\\(.)|\$(\d*)|[^\\$]+/gs)].map(([text, escaped, digits]) => {
    if (digits === undefined) return escaped ?? text
    if (digits === '' || Number(digits) > groups) throw new Error(`a replacement's $${digits} is no group's number`)
    return Number(digits)
  })
  return (name) => {
    const match = whole.exec(name)
    if (!match) return undefined
    const user = parts.map((part) => (typeof part === 'number' ? (match[part] ?? '') : part)).join('')
    return letterCase === 'L' ? user.toLowerCase() : letterCase === 'U' ? user.toUpperCase() : user
  }
}

/**
 * A Java pattern in JavaScript's syntax, and the number of its groups.
 * @param {string} pattern
 */
function translated(pattern) {
  let source = ''
  let groups = 0
  let isInClass = false
  /**
   * For each open parenthesis, the number of groups up to and including it.
   * @type {number[]}
   */
  const open = []

  for (const { 0: token, index } of pattern.matchAll(TOKEN)) {
    const refusal = () => new Error(`a pattern has ${token}, which tabmq can't match as Java does`)
    if (token === '\\s') source += isInClass ? SPACES : `[${SPACES}]`
    else if (token === '\\S' && !isInClass) source += `[^${SPACES}]`
    else if (/^\\[dDwW]$/.test(token)) source += token
    else if (/^\\[A-Za-z\d]$/.test(token)) throw refusal()
    else if (token[0] === '\\') source += `\\u{${token.codePointAt(1)?.toString(16)}}`
    else if (isInClass) {
      if (/\[|&&|^\(\?./.test(token)) throw refusal()
      // After a class such as \w, a dash is no range.
      source += token === '-' && /\\[dDwWs]$/.test(pattern.slice(0, index)) ? '\\-' : token
      isInClass = token !== ']'
    } else {
      if (/^\[\^?\]|^\(\?[^:=!]/.test(token)) throw refusal()
      if (token[0] === '(') open.push(token === '(' ? ++groups : groups)
      // At each repetition, JavaScript forgets what inner groups have matched.
      if (token === ')' && open.pop() !== groups && /[*+{]/.test(pattern[index + 1] ?? ''))
        throw new Error('a pattern repeats a group that contains another')
      isInClass = token[0] === '['
      source += token === '.' ? ANY : token
    }
  }
  return { source, groups }
}
