// Finds what brokers and clients say in the English catalogue, so that the page can say it in the reader's language.
// Each sentence of theirs is a `reason.*` (why something happened) or an `error.*` with values put in. Other sentences,
// such as a browser's own, are in no catalogue.
import en from './en/errors.js'

/**
 * What a parameter may be; the others are names and numbers. An `error` may be another such sentence.
 * @type {Record<string, string>}
 */
const WHAT = { count: '\\d+', error: '.+', value: '.*', words: '.+' }

const KNOWN = Object.entries(en).flatMap(([key, entry]) => {
  const [, kind, name] = /^(reason|error)\.(\w+)$/.exec(key) ?? []
  if (!name) return []
  return (typeof entry === 'string' ? [entry] : Object.values(entry)).map((text) => ({
    kind,
    name,
    pattern: patternOf(text),
  }))
})

/** @param {string} text */
function patternOf(text) {
  const parts = text
    .split(/\{(\w+)\}/)
    .map((part, index) =>
      index % 2 === 0 ? part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&') : `(?<${part}>${WHAT[part] ?? '\\S+'})`,
    )
  return new RegExp(`^${parts.join('')}$`, 's')
}

/**
 * The entry of a sentence, and the values in it.
 * @param {string} said @returns {{ kind: string, name: string, values: Record<string, string> } | null}
 */
export function entryOf(said) {
  for (const { kind, name, pattern } of KNOWN) {
    const found = pattern.exec(said)
    if (found) return { kind, name, values: { ...found.groups } }
  }
  return null
}
