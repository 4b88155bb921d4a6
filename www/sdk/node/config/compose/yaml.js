// YAML as Compose reads it. Every scalar is a text, or null.
import { LineCounter, isAlias, isNode, isScalar, parseDocument, visit } from 'yaml'

/** Ends a key whose value has the tag `!override` or `!reset`, and so replaces that of an earlier file. */
export const REPLACES = '\0'
const ALIASES_MAX = 10_000
const KNOWN_TAG = /^(!|!reset|!override|tag:yaml\.org,2002:(str|int|float|bool|null|map|seq|merge|binary|timestamp))$/

/** @typedef {Record<string, unknown>} Mapping */

/** The mapping, or an empty one for any other value. @param {unknown} value @returns {Mapping} */
export const mappingOf = (value) => (isMapping(value) ? value : {})

/** @param {unknown} value @returns {value is Mapping} */
export const isMapping = (value) => typeof value === 'object' && value !== null && !Array.isArray(value)

/** Compose takes a single item in place of many lists. @param {unknown} value @returns {unknown[]} */
export const listOf = (value) => (Array.isArray(value) ? value : value ? [value] : [])

/** The text, or '' for any other value. @param {unknown} value */
export const scalarOf = (value) => (typeof value === 'string' ? value : '')

/**
 * An error or a warning names a line, never its text, which may be a secret.
 * @param {string} text @param {(sentence: string) => void} warn @returns {unknown}
 */
export function parseYaml(text, warn) {
  const lineCounter = new LineCounter()
  const document = parseDocument(text, {
    schema: 'failsafe',
    customTags: ['null'],
    merge: true,
    uniqueKeys: false,
    logLevel: 'silent',
    prettyErrors: false,
    lineCounter,
  })
  // A second document is usually empty, after a last `---`.
  const error = document.errors.find(({ code, pos }) => code !== 'MULTIPLE_DOCS' || /\w/.test(text.slice(pos[0])))
  if (error) {
    const { line } = lineCounter.linePos(error.pos[0])
    const hasOddSpace = /[\t\u00a0]/.test(text.split('\n')[line - 1] ?? '')
    throw new Error(`line ${line} is not YAML${hasOddSpace ? '. It has a tab or a non-breaking space' : ''}`)
  }
  /** @type {Set<string | undefined>} */ const anchors = new Set()
  visit(document, {
    Node(_, node) {
      const line = () => `line ${lineCounter.linePos(node.range?.[0] ?? 0).line}`
      if (isAlias(node) && !anchors.has(node.source))
        throw new Error(`${line()} has an alias without an anchor. Quote a value that begins with *`)
      if (node.tag && !KNOWN_TAG.test(node.tag))
        warn(`ignored the YAML tag in ${line()}. Quote a value that begins with !`)
      if (node.anchor && isScalar(node) && !node.source && node.type === 'PLAIN')
        warn(`${line()} has an anchor without a value. Quote a value that begins with &`)
      anchors.add(node.anchor)
    },
    Pair(_, pair) {
      const tag = isNode(pair.value) && pair.value.tag
      if (!isScalar(pair.key) || (tag !== '!reset' && tag !== '!override')) return
      pair.key.value += REPLACES
      if (tag === '!reset') pair.value = null
    },
  })
  try {
    return document.toJS({ maxAliasCount: ALIASES_MAX })
  } catch (error) {
    throw error instanceof RangeError ? new Error('a mapping merges itself, or is nested too deeply') : error
  }
}
