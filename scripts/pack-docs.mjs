// Copies the manual and the READMEs into a package that has its types and examples: node scripts/pack-docs.mjs FOLDER.
// Pictures are left out, and a link to a file that only the repository has becomes its path.
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { ROOT, targetOf } from '../docs-site/sources.mjs'
import { slashed } from './lib/portable.mjs'

const out = process.argv[2]

/**
 * @param {string} base
 * @param {string} folder
 */
const pagesIn = (base, folder) =>
  readdirSync(join(base, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => slashed(join(folder, name)))

const pages = [
  'www/sdk/README.md',
  'CHANGELOG.md',
  'SECURITY.md',
  ...pagesIn(ROOT, 'docs'),
  ...pagesIn(out, 'examples'),
]

/** @param {string} path from the repository's root */
const inPackage = (path) => join(out, path.replace(/^www\/sdk\//, ''))

/** @param {string} path from the repository's root */
const isPacked = (path) =>
  pages.includes(path) ||
  (/^(examples\b|LICENSE$|NOTICE$|www\/sdk\/.*\.d\.ts$)/.test(path) && existsSync(inPackage(path)))

/** Code is matched too, so that what looks like a link inside it stays as it is. */
const CODE_OR_LINK = /```.*?```|`[^`\n]+`|(!?)\[((?:`[^`\n]+`|[^[\]`])*)\]\(([^)\s]+)\)/gs

for (const page of pages) {
  const folder = dirname(inPackage(page))
  const markdown = readFileSync(join(ROOT, page), 'utf8').replace(CODE_OR_LINK, (whole, picture, text, link) => {
    const target = link && targetOf(page, link)
    if (!target) return whole
    if (picture) return ''
    if (!isPacked(target)) return `${text} (\`${target}\` in the repository)`
    return `[${text}](${link.replace(/^[^#]*/, slashed(relative(folder, inPackage(target))) || '.')})`
  })
  mkdirSync(folder, { recursive: true })
  writeFileSync(inPackage(page), markdown)
}
