// The docs site in dist/docs/, which both build profiles have.
import assert from 'node:assert/strict'
import { existsSync, readdirSync } from 'node:fs'
import { basename } from 'node:path'
import { test } from 'node:test'
import { serve } from '../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../support/browser.mjs'
import { pagesIn, read } from './pages.mjs'

test('the site has each page of docs/, and each of its links leads to a file and a heading', () => {
  const names = readdirSync(fromRoot('dist/docs')).filter((name) => name.endsWith('.html'))
  const pages = new Map(names.map((name) => [name, read(`dist/docs/${name}`)]))
  for (const page of pagesIn('docs')) assert.ok(pages.has(`${basename(page, '.md')}.html`), `${page} is not built`)
  for (const [name, html] of pages) {
    assert.doesNotMatch(html, /<\w[^>]* style=|<style|<script>/, `${name} violates the CSP`)
    for (const [, tag, link] of html.matchAll(/<(\w+)[^>]* (?:href|src)="([^"]*)"/g)) {
      if (tag === 'a' && /^https?:/.test(link)) continue
      const [file, anchor] = decodeURI(link).split('#')
      assert.ok(!file.startsWith('/') && existsSync(fromRoot(`dist/docs/${file}`)), `${name}: ${link}`)
      if (anchor) assert.ok(pages.get(file || name).includes(` id="${anchor}"`), `${name}: ${link}`)
    }
  }
})

test('the page links to the docs, except in the package', { timeout: 120_000 }, async (t) => {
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
    await docs.waitForURL(`${base}docs/OUTBOX.html`)

    await docs.getByRole('button', { name: 'Search' }).click()
    await docs.locator('dialog input').fill('socket.request.max.bytes')
    await docs.locator('dialog a[href*="CONFIGS.html#"]').first().click()
    await docs.waitForURL(`${base}docs/CONFIGS.html#*`)

    await docs.setViewportSize({ width: 375, height: 700 })
    await docs.getByRole('button', { name: 'Menu' }).click()
    await docs.getByRole('link', { name: 'Getting started' }).click()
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
