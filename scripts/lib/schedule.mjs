// Reads tests/schedule.txt, which says when each JavaScript test runs. Its head describes the format.
import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'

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

const ROW = /^(?<tier>\w+)\s+(?:"(?<words>.+?)"|(?<name>\S+\.mjs)(?:\s+(?<flag>alone|slow))?)(?:\s+#.*)?$/

/**
 * Throws if a row is malformed, or a file has two.
 * @param {string} table its path
 * @returns {TestFile[]}
 */
export function readSchedule(table) {
  /** @type {TestFile[]} */
  const files = []
  for (const [index, line] of readFileSync(table, 'utf8').split('\n').entries()) {
    const row = line.trim()
    if (row === '' || row.startsWith('#')) continue
    const wrong = (/** @type {string} */ reason) => new Error(`${table}:${index + 1}: ${reason}`)
    const { tier, words, name, flag } = ROW.exec(row)?.groups ?? {}
    if (!tier) throw wrong('expected TIER FILE [alone|slow], or TIER "WORDS"')
    if (!TIERS.includes(tier)) throw wrong(`the tier must be one of ${TIERS.join(', ')}`)
    if (words) {
      if (files.length === 0) throw wrong('the words of a title must follow their file')
      files[files.length - 1].exceptions.push({ tier, words })
      continue
    }
    const path = resolve(dirname(table), name)
    if (files.some((file) => file.path === path)) throw wrong(`${name} has a row already`)
    files.push({ path, tier, exceptions: [], isAlone: flag === 'alone', isSlow: flag === 'slow' })
  }
  return files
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
    const has = `.*${words.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')}`
    pattern = tiers.includes(tier) ? `(?:${has}|${pattern})` : `(?!${has})${pattern}`
  }
  // Node runs all tests if the pattern matches their root, whose name is <root> or empty.
  return `^(?!<root>$|$)${pattern}`
}
