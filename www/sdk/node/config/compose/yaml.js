// YAML as Compose reads it. Every scalar is a text, or null.
import { LineCounter, Scalar, isAlias, isCollection, isNode, isScalar, parseAllDocuments, visit } from 'yaml'

/** Ends a key whose value has the tag `!override` or `!reset`, and so replaces that of an earlier file. */
export const REPLACES = '\0'
const ALIASES_MAX = 10_000
const DOCUMENTS_MAX = 100
const DEPTH_MAX = 100
const TOO_DEEP = `is nested more than ${DEPTH_MAX} levels deep`
const KNOWN_TAG = /^(!|!reset|!override|tag:yaml\.org,2002:(str|int|float|bool|null|map|seq|merge|binary|timestamp))$/

/** @typedef {Record<string, unknown>} Mapping */

/**
 * The mapping, or an empty one for any other value.
 * @param {unknown} value
 * @returns {Mapping}
 */
export const mappingOf = (value) => (isMapping(value) ? value : {})

/**
 * @param {unknown} value
 * @returns {value is Mapping}
 */
export const isMapping = (value) => typeof value === 'object' && value !== null && !Array.isArray(value)

/**
 * Compose takes a single item in place of many lists.
 * @param {unknown} value
 * @returns {unknown[]}
 */
export const listOf = (value) => (Array.isArray(value) ? value : value ? [value] : [])

/**
 * The text, or '' for any other value.
 * @param {unknown} value
 */
export const scalarOf = (value) => (typeof value === 'string' ? value : '')

/**
 * The documents that are not empty. An error or a warning names a line, never its text, which may be a secret.
 * @param {string} text
 * @param {(sentence: string) => void} warn
 * @returns {unknown[]}
 */
export function parseYaml(text, warn) {
  const lineCounter = new LineCounter()
  const documents = parseAllDocuments(text, {
    schema: 'failsafe',
    customTags: ['null'],
    merge: true,
    uniqueKeys: false,
    logLevel: 'silent',
    prettyErrors: false,
    lineCounter,
  })
  if (documents.length > DOCUMENTS_MAX) throw new Error(`it has more than ${DOCUMENTS_MAX} YAML documents`)
  const [error] = documents.flatMap(({ errors }) => errors)
  if (error) {
    const { line } = lineCounter.linePos(error.pos[0])
    if (error.code === 'RESOURCE_EXHAUSTION') throw new Error(`line ${line} ${TOO_DEEP}`)
    const hasOddSpace = /[\t\u00a0]/.test(text.split('\n')[line - 1] ?? '')
    throw new Error(`line ${line} is not YAML${hasOddSpace ? '. It has a tab or a non-breaking space' : ''}`)
  }
  return documents.map((document) => valueOf(document, lineCounter, warn)).filter(Boolean)
}

/**
 * A number or a boolean without quotes reaches the container as Go prints it.
 * @param {string} text
 */
function asGoPrints(text) {
  if (/^(True|TRUE|False|FALSE)$/.test(text)) return text.toLowerCase()
  const [, sign, digits = ''] = (/^[-+.\d].{0,99}$/.test(text) && /^\+?(-?)(.*)$/.exec(text.replaceAll('_', ''))) || []
  if (/^(0x[\da-f]+|0o?[0-7]+|0b[01]+|0|[1-9]\d*)$/i.test(digits)) {
    const integer = BigInt(digits.replace(/^0(?=\d)/, '0o'))
    if (integer < 2n ** 64n) return String(sign ? -integer : integer)
  }
  const number = /^(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i.test(digits) ? Number(digits) : NaN
  if (!Number.isFinite(number)) return text
  const isPlain = number === 0 || (number >= 1e-4 && number < 1e6)
  return sign + (isPlain ? number : number.toExponential().replace(/(?<=e.)\d$/, '0$&'))
}

/**
 * @param {import('yaml').Document} document
 * @param {LineCounter} lineCounter
 * @param {(sentence: string) => void} warn
 */
function valueOf(document, lineCounter, warn) {
  /** @type {Set<string | undefined>} */
  const anchors = new Set()
  /**
   * The tag of each anchored node, by its anchor.
   * @type {Map<string, string>}
   */
  const tags = new Map()
  visit(document, {
    Node(key, node, path) {
      const line = () => `line ${lineCounter.linePos(node.range?.[0] ?? 0).line}`
      if (isCollection(node) && path.filter(isCollection).length >= DEPTH_MAX) throw new Error(`${line()} ${TOO_DEEP}`)
      if (isAlias(node) && !anchors.has(node.source))
        throw new Error(`${line()} has an alias without an anchor. Quote a value that begins with *`)
      if (node.tag && !KNOWN_TAG.test(node.tag))
        warn(`ignored the YAML tag in ${line()}. Quote a value that begins with !`)
      if (node.anchor && isScalar(node) && !node.source && node.type === 'PLAIN')
        warn(`${line()} has an anchor without a value. Quote a value that begins with &`)
      anchors.add(node.anchor)
      if (node.anchor && node.tag) tags.set(node.anchor, node.tag)
      if (key !== 'key' && isScalar(node) && node.type === 'PLAIN' && !node.tag && typeof node.value === 'string')
        node.value = asGoPrints(node.value)
      return typeof key === 'number' && node.tag === '!reset' ? visit.REMOVE : undefined
    },
    Pair(_, pair) {
      const tag = isAlias(pair.value) ? tags.get(pair.value.source) : isNode(pair.value) && pair.value.tag
      if (!isScalar(pair.key) || (tag !== '!reset' && tag !== '!override')) return
      pair.key.value += REPLACES
      if (tag === '!reset') pair.value = Object.assign(new Scalar(null), { tag, anchor: Object(pair.value).anchor })
    },
  })
  try {
    return document.toJS({ maxAliasCount: ALIASES_MAX })
  } catch (error) {
    throw error instanceof RangeError ? new Error(`a mapping merges itself, or ${TOO_DEEP}`) : error
  }
}
