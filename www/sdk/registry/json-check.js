// Checks a value against the common keywords of a JSON Schema. The result is only a warning, so it names the keywords
// that it has skipped instead of guessing.

const NOT_CHECKED =
  /^(pattern|patternProperties|format|multipleOf|uniqueItems|prefixItems|contains|propertyNames|not|if|(dependen|unevaluated).*|\$(dynamic|recursive)Ref)$/
/** The other keywords that limit a value. */
const CHECKED = /^(type|enum|const|required|properties|additionalProperties|items|\w+Of|(exclusiveM|m)(in|ax)\w+)$/
/** References can form cycles, and nested alternatives take exponential time. */
const DEPTH_MAX = 200
const STEPS_MAX = 1_000_000

/** @typedef {null | boolean | number | string | Json[] | { [name: string]: Json }} Json */
/**
 * @typedef {boolean | { $ref?: string, type?: string | string[], enum?: Json[], const?: Json, required?: string[],
 *   properties?: Record<string, Node>, patternProperties?: object, additionalProperties?: Node, items?: Node | Node[],
 *   prefixItems?: Node[], allOf?: Node[], anyOf?: Node[], oneOf?: Node[] }} Node
 */

/** @param {Json} value */
const typeOf = (value) => (value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value)

/**
 * The keywords that limit a value, with its size for each.
 * @param {Json} value
 * @returns {Record<string, number>}
 */
function sizesOf(value) {
  if (typeof value === 'number')
    return { minimum: value, maximum: value, exclusiveMinimum: value, exclusiveMaximum: value }
  const unit = typeof value === 'string' ? 'Length' : Array.isArray(value) ? 'Items' : 'Properties'
  if (value === null || typeof value === 'boolean') return {}
  const { length } = typeof value === 'string' ? [...value] : Object.keys(value)
  return { [`min${unit}`]: length, [`max${unit}`]: length }
}

/**
 * @param {Node} root a valid schema
 * @param {Json} json
 * @returns {{ problem?: string, unchecked: string[] }}
 */
export function checkJson(root, json) {
  /** @type {Set<string>} */
  const unchecked = new Set()
  let steps = 0
  // Up to draft 7, a reference replaces the keywords beside it.
  const isOldDraft = /draft-0\d/.test(Object(root).$schema)
  /** @param {string} keyword */
  const markUnchecked = (keyword) => void unchecked.add(keyword)

  /**
   * @param {Node} node
   * @param {Json} value
   * @param {string} path
   * @param {number} depth
   * @returns {string | undefined}
   */
  function check(node, value, path, depth) {
    if (typeof node === 'boolean') return node ? undefined : `${path} is not allowed`
    if (depth > DEPTH_MAX || ++steps > STEPS_MAX) return markUnchecked('…')
    const checkNested = (/** @type {Node} */ other, part = value, step = '') =>
      check(other, part, path + step, depth + 1)
    for (const keyword of Object.keys(node)) if (NOT_CHECKED.test(keyword)) markUnchecked(keyword)
    if (node.$ref !== undefined) {
      const [start, ...names] = node.$ref.split('/')
      const target = start === '#' ? names.reduce((outer, name) => Object(outer)[name], root) : undefined
      const problem = target === undefined || target === null ? markUnchecked('$ref') : checkNested(target)
      if (isOldDraft)
        for (const keyword of Object.keys(node)) if (CHECKED.test(keyword)) markUnchecked(`${keyword} beside $ref`)
      if (problem || isOldDraft) return problem
    }

    const type = typeOf(value)
    const types = [node.type ?? []].flat()
    if (types.length > 0 && !types.includes(type) && !(types.includes('integer') && Number.isInteger(value)))
      return `${path} must be of the type ${types.join(' or ')}`
    for (const allowed of [node.enum, node.const !== undefined && [node.const]])
      if (allowed && (type === 'object' || type === 'array')) markUnchecked('enum')
      else if (allowed && !allowed.includes(value)) return `${path} is none of the allowed values`
    for (const [keyword, size] of Object.entries(sizesOf(value))) {
      const limit = Reflect.get(node, keyword)
      if (limit === true) markUnchecked(keyword)
      if (typeof limit !== 'number') continue
      const margin = /min/i.test(keyword) ? size - limit : limit - size
      if (margin < 0 || (margin === 0 && keyword.startsWith('exclusive'))) return `${path} breaks ${keyword} ${limit}`
    }

    for (const branches of [node.anyOf, node.oneOf]) {
      const matchCount = branches?.filter((branch) => !checkNested(branch)).length
      if (matchCount === 0) return `${path} fits none of the alternatives`
      if (matchCount && matchCount > 1 && branches === node.oneOf) markUnchecked('oneOf')
    }
    const problems = (node.allOf ?? []).map((part) => checkNested(part))
    const { items = true, required = [], properties = {}, additionalProperties = true } = node
    if (Array.isArray(value)) {
      if (Array.isArray(items)) markUnchecked('items')
      else if (!node.prefixItems)
        problems.push(value.map((item, at) => checkNested(items, item, `[${at}]`)).find(Boolean))
    } else if (value && typeof value === 'object') {
      const missing = required.find((name) => !Object.hasOwn(value, name))
      if (missing !== undefined) return `${path}.${missing} is missing`
      const others = Boolean(node.patternProperties) || additionalProperties
      for (const [name, member] of Object.entries(value))
        problems.push(checkNested(Object.hasOwn(properties, name) ? properties[name] : others, member, `.${name}`))
    }
    return problems.find(Boolean)
  }
  return { problem: check(root, json, '$', 0), unchecked: [...unchecked] }
}
