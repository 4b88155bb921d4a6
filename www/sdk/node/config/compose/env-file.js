// The format of Compose's `.env` and `env_file`. An error names a line, never its text, which may be a secret.
import { interpolate } from './interpolate.js'

/** @type {Record<string, string>} */
const ESCAPES = { n: '\n', r: '\r', t: '\t', $: '$$', '"': '"', '\\': '\\' }

/**
 * @param {string} text
 * @param {import('./interpolate.js').Variables} outer where a value refers to a variable, these override the file's own
 * @returns {Map<string, string>}
 */
export function parseEnvFile(text, outer) {
  /** @type {Map<string, string>} */
  const parsed = new Map()
  const variables = { ...outer, get: (/** @type {string} */ name) => outer.get(name) ?? parsed.get(name) }
  let at = 0
  const take = (/** @type {RegExp} */ pattern) => {
    pattern.lastIndex = at
    const match = pattern.exec(text)
    if (match) at = pattern.lastIndex
    return match
  }
  const wrong = (/** @type {string} */ why) => new Error(`line ${text.slice(0, at).split('\n').length} ${why}`)

  function value() {
    const single = take(/'([^'\\]*(?:\\.[^'\\]*)*)'/sy)?.[1]
    if (single !== undefined) return single.replaceAll("\\'", "'")
    const double = take(/"([^"\\]*(?:\\.[^"\\]*)*)"/sy)?.[1]
    if (double === undefined && take(/['"]/y)) throw wrong('has a quote that does not end')
    const raw = double?.replace(/\\(.)/g, (whole, letter) => ESCAPES[letter] ?? whole)
    return interpolate(
      raw ??
        String(take(/[^\n]*/y))
          .split(' #')[0]
          .trimEnd(),
      variables,
    )
  }

  while (at < text.length) {
    if (take(/\s+|#[^\n]*/y)) continue
    const [, name, separator] = take(/(?:export[ \t]+)?([\p{L}\p{N}_.[\]-]+)[ \t]*(?:([=:])[ \t]*|\n|$)/uy) ?? []
    if (!name) throw wrong('is not NAME=VALUE')
    const resolved = separator ? value() : outer.get(name)
    if (resolved !== undefined) parsed.set(name, resolved)
  }
  return parsed
}

/**
 * An `env_file` with `format: raw`, whose quotes and dollar signs are part of the values.
 * @param {string} text
 */
export const parseRawEnvFile = (text) =>
  new Map([...text.matchAll(/^[ \t]*([^\s#=]+)=(.*)$/gm)].map(([, name, value]) => [name, value]))
