// Reads tests/schedule.txt, which says when each JavaScript test runs. Its head describes the format.
import { readFileSync, readdirSync } from 'node:fs'
import { basename, dirname, join, relative, resolve, sep } from 'node:path'

export const TIERS = ['quick', 'ci', 'more', 'tools', 'release', 'compare']

/**
 * @typedef {object} TestFile
 * @property {string} path absolute
 * @property {string} tier of the tests without a tag
 * @property {string[]} tags the other tiers that its tests have
 * @property {boolean} isAlone
 * @property {boolean} isSlow
 */

const ROW = /^(?<tier>\w+)\s+(?:(?<folder>\S+\/)|(?<name>\S+\.[cm]?js)(?:\s+(?<flag>alone|slow))?)(?:\s+#.*)?$/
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
  return paths.map((path) => {
    const { tier, flag } = files.get(path) ?? { tier: defaultTier(path) }
    const tags = tagsIn(readFileSync(path, 'utf8')).filter((tag) => tag !== tier)
    return { path, tier, tags, isAlone: flag === 'alone', isSlow: flag === 'slow' }
  })
}

/**
 * The tiers that a file has in the form `tags: ['more']`, also after a condition. Loading it to ask would run its
 * setup. ESLint refuses other forms (scripts/lint/tag-rules.mjs).
 * @param {string} source
 */
const tagsIn = (source) => TIERS.filter((tier) => new RegExp(`\\btags: [^}]*\\['${tier}'\\]`).test(source))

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
  /** @type {Map<string, { tier: string, flag?: string }>} */
  const files = new Map()
  /** @type {Map<string, string>} */
  const folders = new Map()
  for (const [index, line] of readFileSync(table, 'utf8').split('\n').entries()) {
    const row = line.trim()
    if (row === '' || row.startsWith('#')) continue
    const wrong = (/** @type {string} */ reason) => new Error(`${table}:${index + 1}: ${reason}`)
    const { tier, folder, name, flag } = ROW.exec(row)?.groups ?? {}
    if (!tier) throw wrong('expected TIER FOLDER/, or TIER FILE [alone|slow]')
    if (!TIERS.includes(tier)) throw wrong(`the tier must be one of ${TIERS.join(', ')}`)

    const path = resolve(dirname(table), folder ?? name)
    if (files.has(path) || folders.has(path)) throw wrong(`${folder ?? name} has a row already`)
    if (folder) {
      if (!paths.some((test) => test.startsWith(join(path, sep)))) throw wrong(`there is no test file in ${folder}`)
      folders.set(path, tier)
    } else {
      if (!paths.includes(path)) throw wrong(`there is no test file ${name}`)
      files.set(path, { tier, flag })
    }
  }
  return { files, folders }
}

/**
 * A file's own tier, and those of its tagged tests.
 * @param {TestFile} file
 */
export const tiersOf = ({ tier, tags }) => [tier, ...tags]

/**
 * The value of Node's --experimental-test-tag-filter that selects a file's tests of these tiers.
 * @param {TestFile} file one with tags
 * @param {string[]} tiers
 */
export function filterOf({ tier, tags }, tiers) {
  const untagged = tiers.includes(tier) ? [`not (${tags.join(' or ')})`] : []
  return [...tags.filter((tag) => tiers.includes(tag)), ...untagged].join(' or ')
}
