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
 * The drafts by a part of their `$schema`, which generators spell in many ways. Draft 7 only adds keywords to draft 6.
 * @type {[RegExp, import('@cfworker/json-schema').SchemaDraft][]}
 */
const DRAFTS = [
  [/draft-04/, '4'],
  [/draft-0[67]/, '7'],
  [/2019-09/, '2019-09'],
  [/2020-12/, '2020-12'],
]

/** Java's `\A`, `\p{Lower}` and nested classes, among others, which would mean something else without the flag u. */
const MISREAD = /\\[^\W\dbBdDsSwWfnrtux_]|&&|\]\]/

/**
 * Null if JavaScript can't run the pattern. The flag u refuses `\-` and `[\w-.]`, which Java accepts.
 * @param {string} pattern
 */
function regExpOf(pattern) {
  for (const flags of MISREAD.test(pattern) ? ['u'] : ['u', '']) {
    try {
      return new RegExp(pattern, flags)
    } catch {
      // It is invalid with these flags.
    }
  }
  return null
}

/**
 * @param {string} text
 * @param {string[]} imports
 * @param {(pattern: string) => { test: (text: string) => boolean }} regExp
 */
function validatorOf(text, imports, regExp) {
  const documents = [text, ...imports.filter((_, at) => at % 2)].map((each) => JSON.parse(each))
  const named = documents.map(({ $schema }) => DRAFTS.find(([name]) => name.test($schema))?.[1])
  // The validator takes one draft for all documents, and refuses one that keeps another `$schema`. 2019-09 has both the
  // tuples of earlier drafts and the keywords beside `$ref` of later ones.
  const defaultDraft = named.find(Boolean) ?? '2019-09'
  for (const [at, document] of documents.entries())
    if ((named[at] ?? defaultDraft) === defaultDraft) delete document.$schema

  const [schema, ...imported] = documents
  const validator = new Validator(schema, { defaultDraft, retrievalURI: BASE, regExp })
  const base = new URL(schema.$id ?? '', BASE)
  for (const [at, document] of imported.entries())
    validator.addSchema(document, { retrievalURI: new URL(imports[2 * at], base).href })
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
  /** @type {Map<string, RegExp | null>} */
  const patterns = new Map()
  let skipped = ''
  let doesSkippedMatch = true

  /** @param {string} pattern */
  function regExp(pattern) {
    if (!patterns.has(pattern)) patterns.set(pattern, regExpOf(pattern))
    const skip = () => {
      skipped = pattern
      return doesSkippedMatch
    }
    return patterns.get(pattern) ?? { test: skip }
  }

  return (json) => {
    try {
      const value = JSON.parse(json)
      skipped = ''
      doesSkippedMatch = true
      const { valid, errors } = (validator ??= validatorOf(text, imports, regExp)).validate(value)
      // A match can itself be the error, as under `not`, so the value must fail both ways.
      doesSkippedMatch = false
      if (skipped && (valid || validator.validate(value).valid))
        return { unchecked: `JavaScript can't run the pattern ${skipped}, so only the rest is checked` }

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
