// Checks values against a JSON Schema, for the page and the command. References are never fetched. A `pattern` or
// nested alternatives can take exponential time, so each caller runs the check where it can stop it.
import { Validator } from '@cfworker/json-schema'

/**
 * @typedef {object} Verdict
 * @property {string} [problem] how the value breaks the schema
 * @property {string} [unchecked] why the value could not be checked
 */

/** The base of the names that a schema imports, unless it has an `$id`. */
const BASE = 'https://registry.invalid/'
/** The errors that follow one of these are those of its alternatives. */
const CHOICES = ['anyOf', 'oneOf', 'contains']

/**
 * The validator does not know draft 6, to which draft 7 only adds keywords.
 * @param {string} text
 */
function parseSchema(text) {
  const schema = JSON.parse(text)
  if (typeof schema.$schema === 'string') schema.$schema = schema.$schema.replace('/draft-06/', '/draft-07/')
  return schema
}

/**
 * @param {string} text
 * @param {string[]} imports
 */
function validatorOf(text, imports) {
  const schema = parseSchema(text)
  // This draft has both the tuples of earlier ones and the keywords beside `$ref` of later ones.
  const validator = new Validator(schema, { defaultDraft: '2019-09', retrievalURI: BASE })
  const base = new URL(schema.$id ?? '', BASE)
  for (let at = 0; at < imports.length; at += 2)
    validator.addSchema(parseSchema(imports[at + 1]), { retrievalURI: new URL(imports[at], base).href })
  return validator
}

/**
 * Returns a function that checks the JSON text of a value.
 * @param {{ text: string, imports: string[] }} schema `imports` has the name and the text of each
 * @returns {(json: string) => Verdict}
 */
export function jsonChecker({ text, imports }) {
  /** @type {Validator | undefined} */
  let validator
  return (json) => {
    try {
      const { errors } = (validator ??= validatorOf(text, imports)).validate(JSON.parse(json))
      const found = errors.find(({ keyword }) => CHOICES.includes(keyword)) ?? errors.at(-1)
      if (!found) return {}
      return { problem: `${found.instanceLocation}: ${found.keyword === 'false' ? 'It is not allowed.' : found.error}` }
    } catch (error) {
      // Firefox has its own error for a full stack.
      const isTooDeep = ['RangeError', 'InternalError'].includes(error.name)
      return { unchecked: isTooDeep ? "the schema's references form a cycle, or the value is too deep" : error.message }
    }
  }
}
