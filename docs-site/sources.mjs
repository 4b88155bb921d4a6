// What the docs site shows: the README, and every file that its links lead to. This needs no installed package.
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs'
import { dirname, extname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { slashed } from '../scripts/lib/portable.mjs'

/**
 * @typedef {object} Source
 * @property {string} url its path from the site's root
 * @property {string} [markdown] missing for an image, and for types, whose `url` is a page of the API reference
 */

export const ROOT = fileURLToPath(new URL('../', import.meta.url))
/** Other files of the repository that the site has, with their names there. */
export const ASSETS = { 'www/css/tokens.css': 'tokens.css' }

/** Where the generated API reference would be in the repository. */
export const API = 'docs/reference/api/'

export const IMAGE = /\.(png|jpe?g|gif|svg|webp)$/
/** @type {Record<string, string>} */
const LANGUAGES = { mjs: 'js', rs: 'rust', svelte: 'html', vue: 'html' }

const read = (/** @type {string} */ path) => readFileSync(join(ROOT, path), 'utf8')

/** @type {{ types?: string }[]} */
const entries = Object.values(JSON.parse(read('www/sdk/package.json')).exports)
/** The types of the package's entries. */
export const ENTRY_TYPES = [
  ...new Set(entries.flatMap(({ types }) => (types ? [slashed(join('www/sdk', types))] : []))),
]

/**
 * The page of the API reference that the site shows in place of a file with types.
 * @param {string} path
 */
function referenceOf(path) {
  if (path === 'www/sdk/events.d.ts') return `${API}tabmq/interfaces/ClusterEventFacts.md`
  if (!ENTRY_TYPES.includes(path)) return undefined
  const name = /@module (\S+)/.exec(read(path))?.[1]
  if (!name) throw new Error(`${path} needs a @module tag with the name of its entry`)
  return `${API}${name}/index.md`
}

/**
 * The path from the root that a link leads to. Undefined for another site, or for a heading of the same page.
 * @param {string} page
 * @param {string} link
 */
export function targetOf(page, link) {
  if (/^(#|[a-z]+:)/.test(link)) return undefined
  return slashed(relative(ROOT, resolve(ROOT, dirname(page), link.split('#')[0])))
}

/** @param {string} path */
export function urlOf(path) {
  if (path === 'README.md') return 'index.html'
  if (path.startsWith('docs/')) return path.slice('docs/'.length).replace(/\.md$/, '.html')
  // Static hosts hide names that begin with a dot.
  const name = path.replace(/^\.|\.md$/g, '').replaceAll('/', '-')
  return IMAGE.test(path) ? name : `${name}.html`
}

/** The README begins with how to build the page, which a reader of the site has open already. */
const BUILD_STEPS = /^You need .*?\n\n {4}npm start\b.*?\n\n.*?\n\n/ms
const FIRST_STEPS = `To try it, click **Playground** above, and take the [tour](docs/start/playground.md). You can also
[install the package](docs/start/install.md) or [host this site yourself](docs/start/install.md#host-the-page).\n\n`

/**
 * A source file is shown as code, and a folder as a list.
 * @param {string} path
 */
function markdownOf(path) {
  if (path === 'README.md') return read(path).replace(BUILD_STEPS, FIRST_STEPS)
  if (path.endsWith('.md')) return read(path)
  if (statSync(join(ROOT, path)).isDirectory()) {
    const names = readdirSync(join(ROOT, path)).filter((name) => !/^(\.|node_modules$|__pycache__$)/.test(name))
    const list = names.sort().map((name) => `- \`${name}\`\n`)
    return `# \`${path}/\`\n\nThis folder of the repository contains:\n\n${list.join('')}`
  }
  const extension = extname(path).slice(1)
  const fence = '~'.repeat(10)
  return `# \`${path}\`\n\n${fence}${LANGUAGES[extension] ?? extension}\n${read(path).trimEnd()}\n${fence}\n`
}

/**
 * @param {string} path
 * @returns {Source}
 */
function sourceOf(path) {
  const reference = referenceOf(path)
  return { url: urlOf(reference ?? path), markdown: reference || IMAGE.test(path) ? undefined : markdownOf(path) }
}

/** @returns {Map<string, Source>} by path from the root */
export function collectSources() {
  // Other sites may show a picture that no page has.
  const pictures = readdirSync(join(ROOT, 'docs')).filter((name) => IMAGE.test(name))
  const paths = new Set(['README.md', ...pictures.sort().map((name) => `docs/${name}`)])
  for (const path of paths) {
    if (!path.endsWith('.md')) continue
    for (const [, link] of read(path).matchAll(/\](?:\(|: )([^)\s]+)/g)) {
      const target = targetOf(path, link)
      // Code can look like a link, so it is left to the Markdown parser to report dead ones.
      if (target && !target.startsWith('..') && existsSync(join(ROOT, target))) paths.add(target)
    }
  }
  return new Map([...paths].map((path) => [path, sourceOf(path)]))
}

/** The sidebar's groups, from the table under "Documentation" in the README. */
export function navigation() {
  const groups = [{ title: 'Introduction', pages: [{ title: 'Overview', url: 'index.html' }] }]
  const table = read('README.md').split('\n## Documentation\n')[1] ?? ''
  for (const [, group, cell] of table.matchAll(/^\| \*\*(.+?)\*\* \|(.*)/gm)) {
    const pages = [...cell.matchAll(/\[(.+?)\]\((.+?)\)/g)].map(([, title, path]) => ({ title, url: urlOf(path) }))
    groups.push({ title: group, pages })
  }
  if (groups.length === 1) throw new Error('README.md has no table of pages under "Documentation"')
  return groups
}
