// Reads tests/schedule.txt, which says when each JavaScript test runs. Its head describes the format.
import { readFileSync, readdirSync } from 'node:fs'
import { basename, dirname, join, relative, resolve, sep } from 'node:path'

export const TIERS = ['quick', 'ci', 'more', 'tools', 'release', 'compare']

/**
 * @typedef {object} TestFile
 * @property {string} path absolute
 * @property {string} tier of the tests that no exception names
 * @property {{ tier: string, words: string }[]} exceptions a test has the tier of the first one whose words are in its
 *   title
 * @property {boolean} isAlone
 * @property {boolean} isSlow
 */

const ROW =
  /^(?<tier>\w+)\s+(?:"(?<words>.+?)"|(?<folder>\S+\/)|(?<name>\S+\.[cm]?js)(?:\s+(?<flag>alone|slow))?)(?:\s+#.*)?$/
const COMPARISON = 'compare.mjs'

/**
 * All test files in the table's folder and below it. Throws if a row is wrong, or a file gets no tier.
 * @param {string} table its path
 * @returns {TestFile[]}
 */
export function readSchedule(table) {
  const root = resolve(dirname(table))
  const paths = findTestFiles(root)
  const { files, folders } = readRows(table, paths)

  /** @param {string} path */
  const defaultTier = (path) => {
    if (basename(path) === COMPARISON) return 'compare'
    for (let folder = dirname(path); ; folder = dirname(folder)) {
      const tier = folders.get(folder)
      if (tier) return tier
      if (folder === root) throw new Error(`${table}: no row gives a tier to ${relative(root, path)} or its folder`)
    }
  }
  return paths.map(
    (path) => files.get(path) ?? { path, tier: defaultTier(path), exceptions: [], isAlone: false, isSlow: false },
  )
}

/**
 * @param {string} folder
 * @returns {string[]}
 */
function findTestFiles(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : findTestFiles(path)
    return /\.test\.[cm]?js$/.test(entry.name) || entry.name === COMPARISON ? [path] : []
  })
}

/**
 * The files that have a row, and the tiers of the folders that have one, both by their absolute paths.
 * @param {string} table
 * @param {string[]} paths of all test files
 */
function readRows(table, paths) {
  /** @type {Map<string, TestFile>} */
  const files = new Map()
  /** @type {Map<string, string>} */
  const folders = new Map()
  /** @type {TestFile | undefined} */
  let file
  for (const [index, line] of readFileSync(table, 'utf8').split('\n').entries()) {
    const row = line.trim()
    if (row === '' || row.startsWith('#')) continue
    const wrong = (/** @type {string} */ reason) => new Error(`${table}:${index + 1}: ${reason}`)
    const { tier, words, folder, name, flag } = ROW.exec(row)?.groups ?? {}
    if (!tier) throw wrong('expected TIER FOLDER/, TIER FILE [alone|slow], or TIER "WORDS"')
    if (!TIERS.includes(tier)) throw wrong(`the tier must be one of ${TIERS.join(', ')}`)

    if (words) {
      if (!file) throw wrong('the words of a title must follow their file')
      file.exceptions.push({ tier, words })
      continue
    }

    const path = resolve(dirname(table), folder ?? name)
    if (files.has(path) || folders.has(path)) throw wrong(`${folder ?? name} has a row already`)
    if (folder) {
      if (!paths.some((test) => test.startsWith(join(path, sep)))) throw wrong(`there is no test file in ${folder}`)
      folders.set(path, tier)
      file = undefined
    } else {
      if (!paths.includes(path)) throw wrong(`there is no test file ${name}`)
      file = { path, tier, exceptions: [], isAlone: flag === 'alone', isSlow: flag === 'slow' }
      files.set(path, file)
    }
  }
  return { files, folders }
}

/**
 * The rows of a file in the order in which they apply. The last one matches every title.
 * @param {TestFile} file
 */
export const rowsOf = ({ exceptions, tier }) => [...exceptions, { tier, words: '' }]

/**
 * The value of Node's --test-name-pattern that selects a file's tests of these tiers.
 * @param {TestFile} file
 * @param {string[]} tiers
 */
export function patternOf(file, tiers) {
  let pattern = '(?!)'
  for (const { tier, words } of rowsOf(file).reverse()) {
    const has = `.*${RegExp.escape(words)}`
    pattern = tiers.includes(tier) ? `(?:${has}|${pattern})` : `(?!${has})${pattern}`
  }
  // Node runs all tests if the pattern matches their root, whose name is <root> or empty.
  return `^(?!<root>$|$)${pattern}`
}
