// The flags of `npx tabmq` that name files, configs and users. A wrong one ends the process.
import { readFileSync, statSync } from 'node:fs'
import { getProperties } from 'properties-file'
import { refuse } from './arguments.js'
import { jsonText } from './json-text.js'

const SETTINGS_BYTES_MAX = 1_000_000

/** @param {string} flag @param {string} path */
export function contentsOf(flag, path, bytesMax = SETTINGS_BYTES_MAX) {
  try {
    const stats = statSync(path)
    if (stats.isCharacterDevice()) throw new Error(`${path} is no file`)
    if (stats.size > bytesMax) throw new Error(`${path} has more than ${bytesMax} bytes`)
    return readFileSync(path)
  } catch (error) {
    refuse(`${flag}: ${error.message}`, 2)
  }
}

/** The configs of `--config-file`, and over them those of `--config`. @param {string | undefined} path @param {string[]} pairs */
export function configOf(path, pairs) {
  const given = pairs.map((pair) => {
    const [, name, value] = /^([^=]+)=(.*)$/s.exec(pair) ?? refuse(`--config needs NAME=VALUE, not '${pair}'`, 2)
    return [name, value]
  })
  return Object.fromEntries([...(path === undefined ? [] : configsIn(contentsOf('--config-file', path))), ...given])
}

/** A server.properties, or the lines below `environment:` in a compose file. @param {Buffer} bytes */
function configsIn(bytes) {
  let text
  try {
    text = jsonText(bytes)
  } catch {
    // Java's encoding for properties.
    text = bytes.toString('latin1')
  }
  const lines = text.replace(/^\s*environment:\s*$/gm, '').replace(/^[ \t]*- +(['"]?)(.*?)\1[ \t]*$/gm, '$2')
  return Object.entries(getProperties(lines)).map(([name, value]) => {
    const isVariable = /^[A-Z\d_]+$/.test(name)
    return [
      name,
      isVariable
        ? value
            .replace(/(^|\s+)#.*$/, '')
            .trim()
            .replace(/^(['"])(.*)\1$/, '$2')
        : value.trim(),
    ]
  })
}

/** The options `users` and `tls`. @param {{ user?: string[], 'tls-cert'?: string, 'tls-key'?: string }} flags */
export function securityOf({ user, 'tls-cert': cert, 'tls-key': key }) {
  if ((cert === undefined) !== (key === undefined)) refuse('--tls-cert and --tls-key: give both, or neither', 2)
  const pairs = user?.map((pair) => /^([^:]+):(.+)$/s.exec(pair)?.slice(1) ?? refuse('--user needs NAME:PASSWORD', 2))
  const users = pairs && Object.fromEntries(pairs)
  if (pairs && Object.keys(users).length < pairs.length) refuse('--user: a name is given twice', 2)
  if (cert === undefined || key === undefined) return { users }
  return { users, tls: { cert: contentsOf('--tls-cert', cert), key: contentsOf('--tls-key', key) } }
}
