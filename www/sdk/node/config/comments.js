// Where the formats of config files have their comments, whose bytes need not be text. Each function is a
// `WithoutComments` of base/text.js.
import { Lexer } from 'yaml'
import { blanking, withoutPemComments, withoutPropertiesComments } from '../../base/index.js'
import { TOKEN } from './compose/shell-syntax.js'

/** @import { WithoutComments } from '../../base/text.js' */

export const withoutCommentLines = blanking(/^[ \t]*(#.*)/gm)
export const withoutEnvComments = blanking(
  /^(?:[^#\n=]*=[ \t]*(?:"(?:[^"\\]|\\[^])*"?|'(?:[^'\\]|\\[^])*'?|.*?(?= #|$)))?[ \t]*(#.*)?/gm,
)
export const withoutJaasComments = blanking(/"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'?|(\/\/.*|\/\*[^]*?(?:\*\/|(?![^])))/gm)
const withoutRabbitmqComments = blanking(/=[ \t]*'[^'\n]*'?|(#.*)/g)
const withoutErlangComments = blanking(/"(?:[^"\\]|\\[^])*"?|'[^']*'?|(%.*)/g)
const withoutXmlComments = blanking(/<!\[CDATA\[[^]*?(?:\]\]>|$)|(<!--[^]*?(?:-->|$))/g)

/**
 * Whole lines count inside quotes and here documents too, since those mostly hold other scripts and config files.
 * @type {WithoutComments}
 */
export const withoutShellComments = (text) =>
  withoutCommentLines(text).replace(TOKEN, (token) => (token[0] === '#' ? '' : token))

/**
 * Whole lines count inside a block of text too, which is mostly a script.
 * @type {WithoutComments}
 */
export const withoutYamlComments = (text) =>
  [...new Lexer().lex(withoutCommentLines(text))].filter((token) => token[0] !== '#').join('')

/** @type {[name: RegExp, withoutComments: WithoutComments][]} */
const BY_NAME = [
  [/\.properties$/, withoutPropertiesComments],
  [/\.xml$/, withoutXmlComments],
  [/\.ya?ml$/, withoutYamlComments],
  [/(\.sh|-env\.conf)$/, withoutShellComments],
  [/(jaas[^/\\]*\.conf(ig)?|login\.config)$/, withoutJaasComments],
  [/\.conf$/, withoutRabbitmqComments],
  [/\.config$/, withoutErlangComments],
]

/**
 * The function for the format that a file's name stands for.
 * @param {string} path
 * @param {WithoutComments} otherwise
 */
export const commentsByName = (path, otherwise = withoutPemComments) =>
  BY_NAME.find(([name]) => name.test(path))?.[1] ?? otherwise
