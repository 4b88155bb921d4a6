// Tells the formats of `--config-file` apart: a compose file, or only configs, as in a server.properties, an env file
// or a pasted `environment:`. An error names a line, never its text, which may be a secret.
import { Properties } from 'properties-file/parser'
import { withoutPropertiesComments } from '../../base/index.js'
import { withoutEnvComments, withoutYamlComments } from './comments.js'
import { variablesOf } from './compose/declaration.js'
import { interpolate } from './compose/interpolate.js'
import { servicesIn } from './compose/project.js'
import { notSet } from './compose/service.js'
import { mappingOf, parseYaml } from './compose/yaml.js'

const NAME = /^[A-Za-z_][\w.-]*$/
export const VARIABLE = /^[A-Z\d_]+$/
/** A line that only YAML has. */
const YAML_LINE =
  /^[ \t]*(?:\{|["']?(?:environment|services|include|image|build|networks|volumes|configs|secrets|version|name|x-[\w-]+)["']?[ \t]*:|- |["']?[A-Z][A-Z\d]*_[A-Z\d_]+["']?:(?:\s|$))/m

/** @typedef {[name: string, value: string]} Config with the name as it was written */

/**
 * The continued lines of a property may look like YAML.
 * @param {string} text
 */
const isYaml = (text) => YAML_LINE.test(text.replace(/^([\w.-]+=.*\\\n)(?:.*\\\n)*.*/gm, '$1'))

/** @type {import('../../base/text.js').WithoutComments} */
export const withoutConfigComments = (text) =>
  isYaml(text)
    ? withoutYamlComments(text)
    : withoutPropertiesComments(text).replace(/^[ \t]*(?:export +)?[A-Z\d_]+=.*/gm, withoutEnvComments)

/**
 * Throws if the text has none of the formats.
 * @param {string} text
 * @param {NodeJS.ProcessEnv} env
 * @param {(sentence: string) => void} warn
 * @returns {Omit<import('./compose/project.js').ComposeFile, 'path'> | { configs: Config[] }}
 */
export function parseConfigFile(text, env, warn) {
  if (text.trim() === '') warn('a file of --config-file is empty')
  if (!isYaml(text)) return { configs: parseProperties(text) }
  const documents = yamlOf(text, warn)
  const [root = {}, ...later] = documents.map(mappingOf)
  if ([root, ...later].some(servicesIn)) return { root, later }

  const variables = documents.flatMap((one) => Object.entries(variablesOf(mappingOf(one).environment ?? one)))
  const lookup = {
    get: (/** @type {string} */ name) => env[name],
    unset: (/** @type {string} */ name) => warn(notSet(name)),
  }
  const configs = variables.flatMap(([name, value]) => {
    if (!NAME.test(name) || typeof (value ?? '') !== 'string')
      throw new Error('it has neither `services:` nor an `environment:` of NAME: VALUE')
    const given = value === null ? env[name] : interpolate(String(value), lookup).trim()
    return given ? [/** @type {Config} */ ([name, given])] : []
  })
  return { configs }
}

/**
 * @param {string} text
 * @returns {Config[]}
 */
export function parseProperties(text) {
  // A Windows path such as C:\users is no escape. Java refuses it, but the folders of Kafka mean nothing here.
  const plain = text.replace(/^[ \t]*export +/gm, '').replace(/\\\\|\\(?=u(?![\da-f]{4}))/gi, '\\\\')
  return new Properties(plain).getProperties().map(({ key, value, separatorChar, startingLineNumber }) => {
    // A word alone, or one with a colon or a space after it, is probably a part of a value that has lost its backslash.
    if (!NAME.test(key) || !(separatorChar === '=' || key.includes('.')))
      throw new Error(`line ${startingLineNumber} is not NAME=VALUE`)
    return [key, VARIABLE.test(key) ? unquoted(value) : value.trim()]
  })
}

/**
 * A value of an env file.
 * @param {string} value
 */
const unquoted = (value) => /^(['"])(.*)\1(?:\s+#.*)?$/.exec(value.trim())?.[2] ?? value.split(/(?:^|\s)#/)[0].trim()

/**
 * @param {string} text
 * @param {(sentence: string) => void} warn
 */
function yamlOf(text, warn) {
  try {
    return parseYaml(text, warn)
  } catch (error) {
    // Pasting often spoils the indentation. Where each line is a variable, that is harmless.
    const flat = text.replace(/^[ \t]+/gm, '').replace(/^environment:[ \t]*(#.*)?$/m, '')
    if (/^(services|image):/m.test(flat)) throw error
    try {
      return parseYaml(flat, warn)
    } catch {
      throw error
    }
  }
}
