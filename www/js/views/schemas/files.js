// Reads schema files, which come without their folders and in any order.
import { t } from '../../i18n/index.js'
import { fileText } from '../../kit/file-text.js'

/** @typedef {import('../../state/schemas.js').SchemaText} SchemaText */

export const ACCEPTED = '.avsc,.proto,.json'
const FILES_MAX = 50
const BYTES_MAX = 1 << 20

/**
 * @param {File[]} files
 * @param {SchemaText[]} [earlier] stay, unless a new file has their name
 * @returns {Promise<SchemaText[]>}
 */
export async function readFiles(files, earlier = []) {
  const kept = earlier.filter(({ name }) => !files.some((file) => file.name === name))
  if (kept.length + files.length > FILES_MAX || files.some(({ size }) => size > BYTES_MAX))
    throw new Error(t('schemas.tooLarge', { max: FILES_MAX, size: { bytes: BYTES_MAX } }))
  const read = (/** @type {File} */ file) =>
    fileText(file).then(
      (text) => ({ name: file.name, text }),
      (cause) => Promise.reject(new Error(`${file.name}: ${cause.message}`, { cause })),
    )
  return [...kept, ...(await Promise.all(files.map(read)))]
}

/**
 * Each file's schema or error by its name. A file comes after those that it needs, and the invalid ones come last.
 * @param {import('../../../sdk/registry/types.js').Codec} codec
 * @param {SchemaText[]} texts
 */
export function parseAll(codec, texts) {
  const paths = texts.flatMap(({ text }) =>
    [...text.matchAll(/\bimport\s+(?:\w+\s+)?["']([^"'\n]+)["']/g)].map(([, path]) => path),
  )
  const pathOf = (/** @type {string} */ name) =>
    paths.find((path) => !path.startsWith('google/protobuf/') && path.endsWith(`/${name}`)) ?? name
  const extension = (/** @type {SchemaText} */ { name }) => name.toLowerCase().split('.').at(-1)
  /** @type {Map<string, { schema?: ReturnType<typeof codec.fromFiles>, error?: string }>} */
  const results = new Map()
  /** @type {SchemaText[]} */
  const valid = []
  // The first round is without imports, because files that don't belong together may define the same names.
  for (let count = -1; count < valid.length;) {
    count = valid.length
    for (const { name, text } of texts.filter(({ name }) => !results.get(name)?.schema)) {
      const file = { name: pathOf(name), text }
      const imports = valid.slice(0, count).filter((other) => extension(other) === extension(file))
      results.delete(name)
      try {
        results.set(name, { schema: codec.fromFiles([file, ...imports]) })
        valid.push(file)
      } catch (error) {
        results.set(name, { error: error.message })
      }
    }
  }
  return results
}
