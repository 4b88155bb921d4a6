// The site must work at any path and under the page's CSP, so it has only relative URLs, and no inline script or style.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import syntaxHighlight from '@11ty/eleventy-plugin-syntaxhighlight'
import { build } from 'esbuild'
import Slugger from 'github-slugger'
import { apiPages } from './api.js'
import { sectionsOf } from './sections.mjs'
import { API, ASSETS, IMAGE, collectSources, navigation, targetOf, urlOf } from './sources.mjs'

/** @typedef {import('markdown-it').StateCore} State */

const sources = collectSources()
for (const [path, markdown] of await apiPages()) sources.set(path, { url: urlOf(path), markdown })

/**
 * The relative URL of the site's root, from a page.
 * @param {string} url
 */
const rootOf = (url) => '../'.repeat(url.split('/').length - 1)

/**
 * Points links and images at the site's files.
 * @param {State} state
 */
function rewriteLinks({ tokens, env: { source, root } }) {
  for (const token of tokens.flatMap(({ children }) => children ?? [])) {
    const attribute = token.type === 'image' ? 'src' : 'href'
    const link = token.attrGet(attribute)
    const target = link && targetOf(source, link)
    if (!target) continue
    if (!sources.has(target)) throw new Error(`${source} links to ${link}, which is not in the repository`)
    token.attrSet(attribute, link.replace(/^[^#]*/, root + sources.get(target).url))
  }
}

/**
 * Gives the headings the same anchors as on GitHub.
 * @param {State} state
 */
function addAnchors({ tokens }) {
  const slugger = new Slugger()
  tokens.forEach((token, at) => {
    if (token.type === 'heading_open')
      token.attrSet('id', slugger.slug(tokens[at + 1].children.map(({ content }) => content).join('')))
  })
}

/**
 * The CSP forbids the `style` that aligns a column.
 * @param {State} state
 */
function alignCells({ tokens }) {
  for (const token of tokens) {
    const side = token.attrGet('style')?.split(':')[1]
    if (side) token.attrs = [['align', side]]
  }
}

/** @param {import('@11ty/eleventy/UserConfig').default} eleventy */
export default function configure(eleventy) {
  /** @type {Map<string, import('./search-index.mjs').Page>} */
  const searched = new Map()
  eleventy.addPlugin(syntaxHighlight)
  eleventy.amendLibrary('md', (markdown) => {
    // Eleventy turns indented code off.
    markdown.enable('code')
    for (const rule of [rewriteLinks, addAnchors, alignCells]) markdown.core.ruler.push(rule.name, rule)
    markdown.core.ruler.push('collectSections', ({ tokens, env: { permalink: url, isSearched, kind } }) => {
      if (isSearched) searched.set(url, { url, kind, sections: sectionsOf(tokens) })
    })
    // Long config names would push a table's last column out of sight.
    markdown.renderer.rules.code_inline = (tokens, at) =>
      `<code>${markdown.utils.escapeHtml(tokens[at].content).replace(/(?<=[a-z]{2}[._/,])(?=[a-z]{3})/gi, '<wbr>')}</code>`
  })
  // These may scroll sideways, which must work with a keyboard, too.
  eleventy.addTransform('focusable', (html) => html.replace(/<(pre|table)\b/g, '$& tabindex="0"'))
  eleventy.addFilter('withCode', (text) => text.replace(/`(.+?)`/g, '<code>$1</code>'))
  eleventy.addFilter('headings', (html) =>
    [...html.matchAll(/<h([1-3]) id="(.*?)">(.*?)<\/h\1>/g)].map(([, level, id, text]) => ({ level, id, text })),
  )

  eleventy.addTemplate('_includes/layout.njk', readFileSync('layout.njk', 'utf8'))
  const groups = navigation()
  const order = groups.flatMap(({ pages }) => pages)
  const userPages = groups.flatMap(({ title, pages }) => (title === 'Development' ? [] : pages.map(({ url }) => url)))
  for (const [source, { url, markdown }] of sources) {
    if (IMAGE.test(source)) eleventy.addPassthroughCopy({ [`../${source}`]: url })
    if (markdown === undefined) continue
    const at = order.findIndex((page) => page.url === url)
    const neighbours = at < 0 ? {} : { previous: order[at - 1], next: order[at + 1] }
    // Upgrade steps mention everything, and would crowd out the pages that explain it.
    const isSearched = source.endsWith('.md') && !['CHANGELOG.md', 'docs/reference/early-releases.md'].includes(source)
    const isGenerated = source.startsWith(API)
    const isForUsers = userPages.includes(url) || source.startsWith('examples/')
    const kind = isGenerated ? 'api' : isForUsers ? 'guide' : 'development'
    const place = { root: rootOf(url), current: isGenerated ? 'reference/api.html' : url, ...neighbours }
    const data = { layout: 'layout.njk', permalink: url, source, groups, isSearched, isGenerated, kind, ...place }
    eleventy.addTemplate(`${url}.md`, markdown, data)
  }

  for (const [path, url] of Object.entries(ASSETS)) eleventy.addPassthroughCopy({ [`../${path}`]: url })
  for (const name of ['docs.css', 'docs.js', 'icon.svg']) eleventy.addPassthroughCopy(name)
  eleventy.on('eleventy.after', async ({ directories: { output } }) => {
    writeFileSync(
      join(output, 'search.json'),
      JSON.stringify([...searched.keys()].sort().map((url) => searched.get(url))),
    )
    const outfile = join(output, 'search.js')
    await build({ entryPoints: ['search-dialog.mjs'], outfile, bundle: true, minify: true, format: 'esm' })
  })
  return { templateFormats: ['md'], markdownTemplateEngine: false }
}
