// Splits a shell script into commands, and a command into words.

export const SUBSTITUTION = String.raw`\$\((?:[^()]|\([^()]*\))*\)|\x60[^\x60]*\x60`
export const BRACED = String.raw`\$\{(?:[^{}]|\{[^{}]*\})*\}`
export const QUOTED = String.raw`'[^']*'|"(?:[^"\\$]|\\.|\$\([^()]*\)|\$(?!\([^()]*\)))*"`
const WORD = String.raw`(?:${QUOTED}|${SUBSTITUTION}|${BRACED}|\\.|[^\s;&|()<>'"\\])+`
const REDIRECTION = String.raw`<<-|<{1,3}|[\d&]?>[>&|]?`
const IS_REDIRECTION = new RegExp(`^(?:${REDIRECTION})$`)
export const TOKEN = new RegExp(
  String.raw`\\\n|#[^\n]*|\(\([^()]*\)\)|\(\)|${REDIRECTION}|&&|\|\||[\n;&|()]|${WORD}|['"]`,
  'gs',
)
/** Each of these is a command of its own. */
const KEYWORDS = new Set('if then elif else while until do ! {'.split(' '))

/**
 * @typedef {Object} Command
 * @property {string[]} words with their quotes, and without redirections
 * @property {string} [after] the operator before it, such as `|` or `&&`
 * @property {Redirection} [input] its `<`, `<<` or `<<<`
 * @property {Redirection} [output] its `>` or `>>`
 */
/**
 * @typedef {object} Redirection
 * @property {string} operator
 * @property {string} [word]
 * @property {string} [document]
 */

/**
 * Splits a line by quotes and spaces, and no more.
 * @param {string} text
 */
export function splitWords(text) {
  const words = text.match(new RegExp(String.raw`(?:${QUOTED}|\\.|[^\s\\])+`, 'gs')) ?? []
  return words.map((word) =>
    word.replace(new RegExp(String.raw`${QUOTED}|\\.`, 'gs'), (part) => {
      if (part[0] === '\\') return part[1] === '\n' ? '' : part[1]
      return part[0] === "'" ? part.slice(1, -1) : part.slice(1, -1).replace(/\\(["\\])/g, '$1')
    }),
  )
}

/**
 * Splits a script into commands. A quote that doesn't end is a command of its own, as is a parenthesis.
 * @param {string} script
 */
export function parse(script) {
  /** @type {Command[]} */
  const commands = [{ words: [] }]
  /**
   * The redirection whose word comes next.
   * @type {Redirection | undefined}
   */
  let redirection
  /**
   * The here documents whose texts follow the current line.
   * @type {Redirection[]}
   */
  const pendingDocuments = []
  let isInArray = false
  const tokens = new RegExp(TOKEN)
  for (let token; (token = tokens.exec(script)?.[0]);) {
    const command = commands[commands.length - 1]
    const { words } = command
    for (const one of token === '\n' ? pendingDocuments.splice(0) : []) {
      const delimiter = RegExp.escape((one.word ?? '').replace(/['"\\]/g, ''))
      const [text = ''] = script
        .slice(tokens.lastIndex)
        .split(new RegExp(`^\t${one.operator === '<<' ? '{0}' : '*'}${delimiter}$`, 'm'), 1)
      one.document = text
      tokens.lastIndex = script.indexOf('\n', tokens.lastIndex + text.length) + 1 || script.length
    }
    if (token === '\\\n' || token[0] === '#' || (token === '\n' && (isInArray || words.length === 0))) continue

    const pending = redirection
    redirection = undefined
    if (pending && words.length === 0 && token.includes('/dev/tcp/')) words.push(':')
    if (token[0] === '(' && words.at(-1)?.endsWith('=')) {
      isInArray = token === '('
      words.push('(')
    } else if (token === ')' && isInArray) isInArray = false
    else if (/^([\n;&|]|&&|\|\|)$/.test(token)) {
      // `[[ a || b ]]` becomes two tests.
      const isInTest = token.length === 2 && words.includes('[[') && !words.includes(']]')
      if (isInTest) words.push(']]')
      commands.push({ words: isInTest ? ['[['] : [], after: token })
    } else if (IS_REDIRECTION.test(token)) {
      // `exec` without a program only redirects the rest of the script.
      if (words.length === 1 && words[0] === 'exec') words[0] = ':'
      redirection = { operator: token }
      if (token[0] === '<') command.input = redirection
      if (/^>>?$/.test(token)) command.output = redirection
      if (/^<<-?$/.test(token)) pendingDocuments.push(redirection)
    } else if (pending) pending.word = token
    else if (token === '()' || words[0] === 'function') {
      if (words.length > 0) command.words = [words[0] === 'function' ? token : words[0], '()']
      commands.push({ words: [] })
    } else if (/^[()'"]$/.test(token) || (words.length === 0 && KEYWORDS.has(token)))
      commands.push({ words: [token], after: command.after }, { words: [] })
    else words.push(token)
  }
  return commands.filter(({ words }) => words.length > 0)
}
