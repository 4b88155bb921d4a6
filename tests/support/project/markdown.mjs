// Reads the project's Markdown.
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

/** Folders that tools write. */
const MADE = /^(\.|node_modules$|target$|dist(-|$)|test-results$)/

/** @param {string} path from the root */
export const read = (path) => readFileSync(join(ROOT, path), 'utf8')

/**
 * The Markdown files in and below a folder, as paths from the root.
 * @param {string} folder
 * @returns {string[]}
 */
export function pagesIn(folder) {
  return readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) return MADE.test(entry.name) ? [] : pagesIn(path)
    return path.endsWith('.md') ? [path] : []
  })
}

const FENCED = /^ *```(\w*)\n(.*?)^ *```/gms

/**
 * The JavaScript samples of a page, in their order.
 * @param {string} page
 */
export const samplesOf = (page) =>
  [...read(page).matchAll(FENCED)].filter(([, language]) => language === 'js').map(([, , code]) => code)

/**
 * A page without its fenced code.
 * @param {string} page
 */
export const proseOf = (page) => read(page).replace(FENCED, '')

/**
 * What stands in backticks.
 * @param {string} text
 */
export const spansOf = (text) => [...text.matchAll(/`([^`\n]+)`/g)].map(([, span]) => span)

/**
 * The text under a heading of the second level.
 * @param {string} page
 * @param {string} title
 */
export function sectionOf(page, title) {
  const section = proseOf(page)
    .split(/^## /m)
    .find((text) => text.startsWith(`${title}\n`))
  if (section === undefined) throw new Error(`${page} has no section "${title}"`)
  return section
}
