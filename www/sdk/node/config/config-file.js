// The configs of `--config-file`: a server.properties, an env file, or a compose file, whole or its `environment:`.
// An error names a line, never its text, which may be a secret.
import { Properties } from 'properties-file/parser'
import { LineCounter, parseDocument } from 'yaml'
import { jsonText } from './json-text.js'

const NAME = /^[A-Za-z_][\w.-]*$/
const VARIABLE = /^[A-Z\d_]+$/
/** A line that only YAML has. */
const YAML_LINE = /^[ \t]*(?:(?:environment|services):|- |["']?[A-Z][A-Z\d]*_[A-Z\d_]+["']?:(?:\s|$))/m
/** Other services of a compose file have variables with KAFKA_, too, but none of these. */
const OF_BROKER = /^KAFKA_(CFG_)?((ADVERTISED_)?LISTENERS|ZOOKEEPER_CONNECT|PROCESS_ROLES|NODE_ID|BROKER_ID)$/

/** @typedef {[name: string, value: string]} Config */

/** Throws if the file is none of these. @param {Buffer} bytes @param {NodeJS.ProcessEnv} env @returns {Config[]} */
export function configsIn(bytes, env) {
  let text
  try {
    text = jsonText(bytes)
  } catch {
    // Java's encoding for properties.
    text = bytes.toString('latin1')
  }
  text = text.replace(/\r\n?/g, '\n')
  return YAML_LINE.test(text) ? ofCompose(text, env) : ofProperties(text)
}

/** @param {string} text @returns {Config[]} */
function ofProperties(text) {
  // A Windows path such as C:\users is no escape. Java refuses it, but the folders of Kafka mean nothing here.
  const plain = text.replace(/^[ \t]*export +/gm, '').replace(/\\\\|\\(?=u(?![\da-f]{4}))/gi, '\\\\')
  return new Properties(plain).getProperties().map(({ key, value, separatorChar, startingLineNumber }) => {
    // A word alone, or one with a colon or a space after it, is rather a part of a value that has lost its backslash.
    if (!NAME.test(key) || !(separatorChar === '=' || key.includes('.')))
      throw new Error(`line ${startingLineNumber} is not NAME=VALUE`)
    return [key, VARIABLE.test(key) ? unquoted(value) : value.trim()]
  })
}

/** A value of an env file. @param {string} value */
const unquoted = (value) => /^(['"])(.*)\1(?:\s+#.*)?$/.exec(value.trim())?.[2] ?? value.split(/(?:^|\s)#/)[0].trim()

/** @param {string} text @param {NodeJS.ProcessEnv} env @returns {Config[]} */
function ofCompose(text, env) {
  const root = yamlOf(text)
  const services = Object.values(root.services ?? root).filter((service) => Object(service).environment)
  const variables = services.length > 0 ? ofBroker(services) : variablesOf(root.environment ?? root)
  return variables.flatMap(([name, value]) => {
    if (!NAME.test(name) || typeof (value ?? '') !== 'string')
      throw new Error('it has no `environment:` of NAME: VALUE')
    // As in Compose, a variable without a value has that of this process, or is not set.
    const given = value ? substituted(String(value), env).trim() : env[name]
    return given ? [/** @type {Config} */ ([name, given])] : []
  })
}

/** @param {string} text @returns {Record<string, unknown>} */
function yamlOf(text) {
  const lineCounter = new LineCounter()
  const options = { schema: 'failsafe', merge: true, uniqueKeys: false, logLevel: /** @type {const} */ ('silent') }
  const whole = parseDocument(text, { ...options, lineCounter, prettyErrors: false })
  if (whole.errors.length === 0) return Object(whole.toJS())
  // Pasting often spoils the indentation. Where each line is a variable, that is harmless.
  const flat = text.replace(/^[ \t]+/gm, '').replace(/^environment:[ \t]*(#.*)?$/m, '')
  const lines = parseDocument(flat, { ...options, prettyErrors: false })
  if (lines.errors.length === 0 && !/^services:/m.test(flat)) return Object(lines.toJS())
  throw new Error(`line ${lineCounter.linePos(whole.errors[0].pos[0]).line} is not YAML`)
}

/** The variables of the first service that is a broker. @param {unknown[]} services */
function ofBroker(services) {
  const all = services.map((service) => variablesOf(Object(service).environment))
  const isBroker = (/** @type {[string, unknown][]} */ variables) =>
    variables.some(([name]) => OF_BROKER.test(name)) &&
    !variables.some(([name, value]) => name.endsWith('_PROCESS_ROLES') && value === 'controller')
  const found = all.length === 1 ? all[0] : all.find(isBroker)
  if (!found) throw new Error('none of its services is a Kafka broker')
  return found
}

/** @param {unknown} environment a map, or a list of NAME=VALUE @returns {[string, unknown][]} */
function variablesOf(environment) {
  if (!Array.isArray(environment)) return Object.entries(Object(environment))
  return environment.map((item) => {
    const [name, ...value] = String(item).split('=')
    return [name, value.join('=')]
  })
}

/** Compose's `$NAME`, `${NAME}`, `${NAME:-default}` and `$$`. @param {string} value @param {NodeJS.ProcessEnv} env */
function substituted(value, env) {
  return value.replace(
    /\$(?:\$|(\w+)|\{(\w+)(?:(:?)([-?])([^${}]*))?\})/g,
    (_, bare, braced, colon, kind, otherwise) => {
      const name = bare ?? braced
      if (!name) return '$'
      const found = colon ? env[name] || undefined : env[name]
      if (found === undefined && kind === '?') throw new Error(`it needs the environment variable ${name}`)
      if (found === undefined && !kind)
        console.warn(`tabmq: the environment variable ${name} is not set, so it is empty`)
      return found ?? otherwise ?? ''
    },
  )
}
