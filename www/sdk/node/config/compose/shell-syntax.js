// Splits a shell script into commands, and a command into words.

export const QUOTED = String.raw`'[^']*'|"[^"\\]*(?:\\.[^"\\]*)*"`
export const SUBSTITUTION = String.raw`\$\((?:[^()]|\([^()]*\))*\)|\x60[^\x60]*\x60`
const WORD = String.raw`(?:${QUOTED}|${SUBSTITUTION}|\$\{[^\${}]*\}|\\.|[^\s;&|()<>'"\\])+`
const REDIRECTION = String.raw`<{1,3}|[\d&]?>[>&|]?`
const IS_REDIRECTION = new RegExp(`^(?:${REDIRECTION})$`)
const TOKEN = new RegExp(String.raw`\\\n|#[^\n]*|\(\([^()]*\)\)|\(\)|${REDIRECTION}|\|\||[\n;&|()]|${WORD}`, 'gs')
const KEYWORDS = new Set('do then else elif if ! { exec export local declare readonly function -a'.split(' '))

/**
 * @typedef {Object} Command
 * @property {string[]} words with their quotes, and without redirections
 * @property {boolean} [isPiped] it reads the output of the command before it
 * @property {{ operator: string, word?: string }} [input] its `<`, `<<` or `<<<`
 */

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

/** @param {string} script */
export function parse(script) {
  /** @type {Command[]} */ const commands = [{ words: [] }]
  /** The redirection whose word comes next. @type {Command['input']} */ let redirection
  let isInArray = false
  for (const [token] of script.matchAll(TOKEN)) {
    const command = commands[commands.length - 1]
    const { words } = command
    if (token === '\\\n' || token[0] === '#' || (token === '\n' && (isInArray || words.length === 0))) continue
    const pending = redirection
    redirection = undefined
    if (token === '(' && words.at(-1)?.endsWith('=')) {
      isInArray = true
      words.push(token)
    } else if (/^([\n;&|()]|\|\|)$/.test(token)) {
      isInArray = false
      commands.push({ words: [], isPiped: token === '|' })
    } else if (IS_REDIRECTION.test(token)) {
      redirection = { operator: token }
      if (token[0] === '<') command.input = redirection
    } else if (pending) pending.word = token
    else if (token === '()') commands.push({ words: [...words.splice(0), token] }, { words: [] })
    else if (words.length > 0 || !KEYWORDS.has(token)) words.push(token)
  }
  return commands.filter(({ words }) => words.length > 0)
}
