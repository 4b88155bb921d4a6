// What the docs point to exists: pages, headings, files, make targets and steps of the tests.
import assert from 'node:assert/strict'
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { collectSources } from '../../docs-site/sources.mjs'
import { STEPS, TIERS } from '../../scripts/lib/test-steps.mjs'
import { ROOT, pagesIn, proseOf, read, sectionOf } from '../support/project/markdown.mjs'

const PAGES = pagesIn('.')
const exists = (/** @type {string} */ path) => existsSync(join(ROOT, path))

/**
 * The targets of links and images, without those on other sites.
 * @param {string} text
 */
const linksOf = (text) =>
  [...text.replace(/`[^`\n]+`/g, '').matchAll(/\]\((?!https?:)([^)]+)\)/g)].map(([, target]) => target)

/**
 * The anchors that GitHub gives to the headings.
 * @param {string} page
 */
const anchorsOf = (page) =>
  [...proseOf(page).matchAll(/^#+ (.+)$/gm)].map(([, title]) =>
    title
      .toLowerCase()
      .replace(/[^\p{L}\d _-]/gu, '')
      .replaceAll(' ', '-'),
  )

/**
 * @param {string[]} pages
 * @param {string} [within] the folder that links must not leave
 */
function brokenLinks(pages, within = '') {
  return pages.flatMap((page) =>
    linksOf(proseOf(page))
      .filter((link) => {
        const [file, anchor] = link.split('#')
        const path = file ? join(dirname(page), file) : page
        if (!path.startsWith(within) || !exists(path)) return true
        return anchor !== undefined && !anchorsOf(path).includes(anchor)
      })
      .map((link) => `${page}: ${link}`),
  )
}

/**
 * What `pattern` captures in the pages, and `isKnown` refuses. Fails if it captures nothing at all.
 * @param {RegExp} pattern
 * @param {(found: string, page: string) => boolean} isKnown
 */
function unknown(pattern, isKnown) {
  const all = PAGES.flatMap((page) => [...proseOf(page).matchAll(pattern)].map(([, found]) => ({ page, found })))
  assert.notEqual(all.length, 0)
  return all.filter(({ page, found }) => !isKnown(found, page)).map(({ page, found }) => `${page}: ${found}`)
}

test('each link leads to a file, and to a heading in it', () => {
  assert.ok(PAGES.includes('README.md') && PAGES.includes('docs/reference/api.md'))
  assert.deepEqual(brokenLinks(PAGES), [])
})

test("each link of the package's guides leads to a file of the package", () => {
  const guides = pagesIn('dist/sdk')
  for (const page of pagesIn('docs')) assert.ok(guides.includes(`dist/sdk/${page}`), `the package lacks ${page}`)
  assert.deepEqual(brokenLinks(guides, 'dist/sdk/'), [])
})

test('each path of the repository that a page names exists', () => {
  const path = /(?<![\w./-])((?:src|www|lab|tests|benches|fuzz|scripts|docs|examples|\.ci|\.github|\.cargo)\/[\w./-]*)/g
  // Capitals stand for a part that varies.
  const varies = /\b[A-Z]+\b(?!\.md)/
  const isFile = (/** @type {string} */ found) => varies.test(found) || exists(found.replace(/\.$/, ''))
  assert.deepEqual(unknown(path, isFile), [])
})

test('each page that a message or a comment names exists', () => {
  const files = ['src', 'www'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.(rs|js|ts)$/.test(name))
      .map((name) => join(folder, name)),
  )
  const named = files.flatMap((file) =>
    (read(file).match(/\bdocs\/[\w/-]+\.md/g) ?? []).map((page) => ({ file, page })),
  )
  assert.notEqual(named.length, 0)
  assert.deepEqual(
    named.filter(({ page }) => !exists(page)),
    [],
  )
})

test('each make target and each step of the tests that a page names exists', () => {
  const targets = [...read('Makefile').matchAll(/^([a-z-]+):/gm)].map(([, target]) => target)
  assert.deepEqual(
    unknown(/(?:`|^ {4})make ([a-z-]+)/gm, (target) => targets.includes(target)),
    [],
  )
  const areSteps = (/** @type {string} */ steps) => steps.split(' ').every((step) => step in STEPS || step in TIERS)
  assert.deepEqual(unknown(/(?:`|^ {4})npm test ([a-z-]+(?: [a-z-]+)*)/gm, areSteps), [])
})

test('the site begins with how to try and host the page, not with how to build it', () => {
  const [start] = collectSources().get('README.md').markdown.split('\n## ')
  assert.match(start, /#host-the-page/)
  assert.doesNotMatch(start, /npm (start|test)/)
})

test("the README's table has each page of docs/", () => {
  const listed = linksOf(sectionOf('README.md', 'Documentation'))
  assert.deepEqual(
    pagesIn('docs').filter((page) => !listed.includes(page)),
    [],
  )
})

test('no page says npx tabmq before it says how to install the package', () => {
  // Without the package, npx would download whatever has that name on the registry.
  const isEarly = (/** @type {string} */ page) => {
    const [before, ...after] = read(page).split('npx tabmq')
    return after.length > 0 && !/npm install \S*(git\+|tabmq\.tgz)|install\.md[#)]/.test(before)
  }
  assert.deepEqual(PAGES.filter(isEarly), [])
})
