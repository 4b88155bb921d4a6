// RabbitMQ's settings in Erlang's syntax, as in advanced.config or the runtime's arguments, under the keys of
// rabbitmq.conf.

/**
 * Atoms, numbers, strings and binaries are all texts.
 * @typedef {string | { isTuple: boolean, items: Term[] }} Term
 */
/**
 * A value is '' if rabbitmq.conf has no simple form for it.
 * @typedef {[key: string, value: string]} Setting
 */

const TOKEN = /%.*|"(?:[^"\\]|\\[^])*"?|'[^']*'|[[\]{}]|[^\s,[\]{}<>"'%#]+/g
const DEPTH_MAX = 20
/** @type {Map<string, string>} */
const RENAMED = new Map([
  ['tcp_listeners', 'listeners.tcp'],
  ['ssl_listeners', 'listeners.ssl'],
  ['tcp_config', 'tcp'],
  ['ssl_config', 'ssl'],
  ['local_path', 'local.path'],
])

/**
 * Parses Erlang terms. Returns undefined if the brackets don't match.
 * @param {string} text
 */
function termsIn(text) {
  /** @type {Exclude<Term, string>[]} */
  const stack = [{ isTuple: false, items: [] }]
  for (const [token] of text.matchAll(TOKEN)) {
    const { items } = stack[0]
    if (token === '[' || token === '{') {
      if (stack.unshift({ isTuple: token === '{', items: [] }) > DEPTH_MAX) return undefined
      items.push(stack[0])
    } else if (token === ']' || token === '}') {
      if (stack.shift()?.isTuple !== (token === '}') || stack.length === 0) return undefined
    } else if (/^["']/.test(token)) items.push(token.slice(1, -1).replace(/\\(.)/g, '$1'))
    else if (!/^(%|\.$|\/utf8$)/.test(token)) items.push(/^\d[\d_]*$/.test(token) ? token.replaceAll('_', '') : token)
  }
  return stack.length === 1 ? stack[0].items : undefined
}

/**
 * @param {Term} term
 * @returns {[string, Term] | undefined}
 */
function pairOf(term) {
  const [name, value, more] = typeof term !== 'string' && term.isTuple ? term.items : []
  return typeof name === 'string' && value !== undefined && more === undefined ? [name, value] : undefined
}

/**
 * @param {string[]} path the application and the names below it
 * @param {Term} term
 * @returns {Setting[]}
 */
function settingsAt(path, term) {
  const key = path
    .map((name) => RENAMED.get(name) ?? name)
    .join('.')
    .replace(/^rabbit(\.|mq_)/, '')
  if (typeof term === 'string') return [[key, term]]
  if (term.isTuple || key.length > 200) return [[key, '']]
  if (term.items.length === 0) return path.length > 1 ? [[key, 'none']] : []
  return term.items.flatMap((item, at) => {
    const pair = pairOf(item)
    if (pair && !/listeners\.|auth_backends$/.test(key) && /^[a-z]\w*$/.test(pair[0]))
      return settingsAt([...path, pair[0]], pair[1])
    // A pair has one backend for the login, and one or a list for the rights.
    if (pair && key === 'auth_backends')
      return [[`${key}.${at + 1}.authn`, pair[0]], ...settingsAt([key, String(at + 1), 'authz'], pair[1])]
    const text =
      typeof item === 'string'
        ? item
        : key.includes('listeners.') && typeof pair?.[1] === 'string'
          ? pair.join(':')
          : ''
    if (key === 'loopback_users') return [[`${key}.${text}`, 'true']]
    return [[`${key}.${at + 1}`, text.replace(/^rabbit_auth_backend_/, '')]]
  })
}

/**
 * Reads a `.config` file. Returns undefined unless it is a list of applications with their settings.
 * @param {string} text the text of a `.config` file
 */
export function settingsOfFile(text) {
  const terms = termsIn(text)
  const isValid = terms?.every((term) => typeof term !== 'string' && !term.isTuple && term.items.every(pairOf))
  return isValid ? terms?.flatMap((term) => settingsAt([], term)) : undefined
}

/**
 * Reads `-APPLICATION KEY VALUE…`. The other flags tune Erlang. Undefined if one is wrong.
 * @param {string} text
 */
export function settingsOfArguments(text) {
  /** @type {Setting[]} */
  const settings = []
  // Compose files often quote these arguments for a shell, so those quotes are removed.
  const plain = text
    .replace(/^\s*(["'])([-+].*)\1\s*$/s, '$2')
    .replaceAll('\\"', '"')
    .replace(/(?<!\S)'([["<][^']*)'|(?<!\S)"(\[[^"]*)"/g, '$1$2')
  for (const flag of plain.split(/(?:^|\s)[-+](?=[A-Za-z])/).filter((one) => one.startsWith('rabbit'))) {
    const [application, ...terms] = termsIn(flag) ?? []
    if (typeof application !== 'string' || terms.length % 2 === 1) return undefined
    for (let at = 0; at < terms.length; at += 2)
      for (const setting of settingsAt([application, String(terms[at])], terms[at + 1])) settings.push(setting)
  }
  return settings
}
