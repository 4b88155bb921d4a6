// What the docs site shows: the README, and every file that its links lead to. This needs no installed package.
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs'
import { dirname, extname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'

/**
 * @typedef {object} Source
 * @property {string} url its file name. The site is one folder, so that it works at any path
 * @property {string} [markdown] missing for an image
 */

export const ROOT = fileURLToPath(new URL('../', import.meta.url))
/** Other files of the repository that the site has, with their names there. */
export const ASSETS = { 'www/css/tokens.css': 'tokens.css' }

const IMAGE = /\.(png|jpe?g|gif|svg|webp)$/
/** @type {Record<string, string>} */
const LANGUAGES = { mjs: 'js', rs: 'rust', svelte: 'html', vue: 'html' }

const read = (/** @type {string} */ path) => readFileSync(join(ROOT, path), 'utf8')

/**
 * The path from the root that a link leads to. Undefined for another site, or for a heading of the same page.
 * @param {string} page @param {string} link
 */
export function targetOf(page, link) {
  if (/^(#|[a-z]+:)/.test(link)) return undefined
  return relative(ROOT, resolve(ROOT, dirname(page), link.split('#')[0]))
}

/** @param {string} path */
function urlOf(path) {
  if (path === 'README.md') return 'index.html'
  // Static hosts hide names that begin with a dot.
  const name = path.replace(/^docs\/|^\.|\.md$/g, '').replaceAll('/', '-')
  return IMAGE.test(path) ? name : `${name}.html`
}

/** A source file is shown as code, and a folder as a list. @param {string} path */
function markdownOf(path) {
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

/** @returns {Map<string, Source>} by path from the root */
export function collectSources() {
  const paths = new Set(['README.md'])
  for (const path of paths) {
    if (!path.endsWith('.md')) continue
    for (const [, link] of read(path).matchAll(/\](?:\(|: )([^)\s]+)/g)) {
      const target = targetOf(path, link)
      // Code can look like a link, so it is left to the Markdown parser to report dead ones.
      if (target && !target.startsWith('..') && existsSync(join(ROOT, target))) paths.add(target)
    }
  }
  return new Map(
    [...paths].map((path) => [path, { url: urlOf(path), markdown: IMAGE.test(path) ? undefined : markdownOf(path) }]),
  )
}

/** The sidebar's groups, from the table under "Documentation" in the README. */
export function navigation() {
  const groups = [{ title: 'Introduction', pages: [{ title: 'Getting started', url: 'index.html' }] }]
  const table = read('README.md').split('\n## Documentation\n')[1] ?? ''
  for (const [, group, title, path] of table.matchAll(/^\| (?:\*\*(.+?)\*\* )?\| \[(.+?)\]\((.+?)\)/gm)) {
    if (group) groups.push({ title: group, pages: [] })
    groups[groups.length - 1].pages.push({ title, url: urlOf(path) })
  }
  if (groups.length === 1) throw new Error('README.md has no table of pages under "Documentation"')
  return groups
}
