// The docs site in dist/docs/, which both build profiles have.
import assert from 'node:assert/strict'
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { ManualIndex } from '../../docs-site/search-index.mjs'
import { serve } from '../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../support/browser.mjs'
import { pagesIn, read } from '../support/project/markdown.mjs'

const files = readdirSync(fromRoot('dist/docs'), { recursive: true, encoding: 'utf8' })
const pages = new Map(files.filter((name) => name.endsWith('.html')).map((name) => [name, read(`dist/docs/${name}`)]))

test('the site has each page of docs/ in its sidebar', () => {
  const [sidebar] = /<nav class="pages".*?<\/nav>/s.exec(pages.get('index.html'))
  for (const page of pagesIn('docs')) assert.ok(sidebar.includes(page.replace(/^docs\/(.*)\.md$/, '"$1.html"')), page)
})

test('the sidebar and the links to the next page show code without backticks', () => {
  for (const [name, html] of pages)
    for (const [links] of html.matchAll(/<(nav class="pages"|footer).*?<\/(nav|footer)>/gs))
      assert.doesNotMatch(links, /`/, name)
  assert.match(pages.get('index.html'), /<nav class="pages".*?profile <code>test<\/code>.*?<\/nav>/s)
})

test('the search finds a right page among the first three for most questions, and first for a name', (t) => {
  const index = new ManualIndex(JSON.parse(read('dist/docs/search.json')))
  const found = (question) => index.search(question).map(({ page }) => page.url.replace('.html', ''))
  const rows = read('tests/docs/questions.tsv')
    .match(/^[^#\n].*/gm)
    .map((row) => row.split('\t'))
  for (const set of ['tuning', 'test']) {
    const asked = rows.filter(([name]) => name === set)
    const missed = asked.filter(
      ([, right, question]) =>
        !found(question)
          .slice(0, 3)
          .some((url) => right.split(' ').includes(url)),
    )
    t.diagnostic(`${set}: ${asked.length - missed.length} of ${asked.length}`)
    assert.ok(missed.length <= asked.length * 0.2, missed.join('\n'))
  }

  for (const [typed, page] of [
    ['How do I use it with React?', 'browser/frameworks'],
    ['How do I back up my data?', 'operate/data'],
    ['forceTerminateTransaction', 'reference/api/tabmq/interfaces/Admin'],
    ['outbo', 'browser/outbox'],
    ['angulr', 'browser/frameworks'],
  ])
    assert.equal(found(typed)[0], page, typed)
  for (const typed of ['', 'how do I', '(.*', 'zzzzzz', '😀'.repeat(100)]) assert.deepEqual(found(typed), [], typed)
})

test('no two names differ only in case, which macOS and Windows ignore', () => {
  const names = files.map((name) => name.toLowerCase())
  assert.deepEqual(
    names.filter((name, at) => names.indexOf(name) !== at),
    [],
  )
})

test('each link of the site leads to a file and a heading', () => {
  const dead = []
  for (const [name, html] of pages) {
    assert.doesNotMatch(html, /<\w[^>]* style=|<style|<script>/, `${name} violates the CSP`)
    for (const [, tag, link] of html.matchAll(/<(\w+)[^>]* (?:href|src)="([^"]*)"/g)) {
      if (tag === 'a' && /^https?:/.test(link)) continue
      const [file, anchor] = decodeURI(link).split('#')
      const path = file ? join(dirname(name), file) : name
      const exists = !file.startsWith('/') && (path === '../' || files.includes(path))
      if (!exists || (anchor && !pages.get(path).includes(` id="${anchor}"`))) dead.push(`${name}: ${link}`)
    }
  }
  assert.deepEqual(dead, [])
})

test('the page links to the docs, except in the package', { timeout: 120_000, tags: ['more'] }, async (t) => {
  const site = await serve({ mounts: { '/some/path/': fromRoot('dist') } })
  defer(t, () => site.close())
  const base = `${site.url}/some/path/`
  const browser = await openChromium(t)

  await t.test('a reader navigates and searches at a subpath, under a strict CSP', async () => {
    const problems = []
    // The CSP turns a request to another host into such an error, too.
    browser.context.on('console', (message) => message.type() === 'error' && problems.push(message.text()))
    // This view starts no brokers.
    const page = await browser.open(`${base}?lang=en#/learn`)
    const [docs] = await Promise.all([
      browser.context.waitForEvent('page'),
      page.getByRole('link', { name: 'Docs', exact: true }).click(),
    ])
    await docs.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: 'Outbox' }).click()
    await docs.waitForURL(`${base}docs/browser/outbox.html`)

    await docs.getByRole('button', { name: 'Search' }).click()
    await docs.locator('dialog input').fill('socket.request.max.bytes')
    await docs.locator('dialog a[href*="configs.html#"]').first().click()
    await docs.waitForURL(`${base}docs/reference/configs.html#*`)
    await docs.goBack()
    await docs.locator('dialog a[href*="configs.html#"]').first().waitFor()
    assert.equal(await docs.locator('dialog input').inputValue(), 'socket.request.max.bytes')

    await docs.goto(`${base}docs/reference/api.html`)
    await docs.getByRole('article').getByRole('link', { name: 'tabmq/amqp', exact: true }).click()
    await docs.waitForURL(`${base}docs/reference/api/tabmq/amqp/index.html`)
    await docs.getByRole('button', { name: 'Search' }).click()
    await docs.locator('dialog input').fill('forceTerminateTransaction')
    await docs.locator('dialog a[href*="Admin.html#"]').first().click()
    await docs.waitForURL(`${base}docs/reference/api/tabmq/interfaces/Admin.html#*`)

    await docs.setViewportSize({ width: 375, height: 700 })
    await docs.getByRole('button', { name: 'Menu' }).click()
    await docs.getByRole('link', { name: 'Overview' }).click()
    await docs.waitForURL(`${base}docs/index.html`)
    assert.ok(await docs.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'it fits on a phone')
    assert.deepEqual(problems, [])
  })

  await t.test("the package's copy of the page has neither the site nor the link", async () => {
    assert.ok(!existsSync(fromRoot('dist/sdk/ui/docs')))
    const page = await browser.open(`${base}sdk/ui/?lang=en#/learn`)
    await page.getByRole('combobox', { name: 'Language' }).waitFor()
    assert.equal(await page.getByRole('link', { name: 'Docs', exact: true }).count(), 0)
  })
})
