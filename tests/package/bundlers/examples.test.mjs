// The examples for pages, as their readers run them: installed with the packed package, built, and opened in two tabs.
import assert from 'node:assert/strict'
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { serve } from '../../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../../support/browser.mjs'
import { becomes } from '../../support/page.mjs'
import { testByName } from '../../support/tiers.mjs'
import { run } from './tools.mjs'

/** @param {import('playwright-core').Page} page */
const listOf = (page) => () =>
  page.$$eval('li label', (all) => all.map((one) => `${one.textContent.trim()} ${one.querySelector('input').checked}`))

for (const name of ['react', 'svelte'])
  testByName(`examples/${name} shows the same list in two tabs, and after a reload`, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'tabmq-examples-'))
    defer(t, () => rm(folder, { recursive: true }))
    const filter = (/** @type {string} */ path) => !path.endsWith('node_modules')
    for (const path of [`examples/${name}`, 'dist/tabmq.tgz'])
      await cp(fromRoot(path), join(folder, path), { recursive: true, filter })
    const cwd = join(folder, 'examples', name)
    for (const command of ['install --no-audit --no-fund --prefer-offline', 'run build']) {
      const { code, output } = await run('npm', command.split(' '), { cwd })
      assert.equal(code, 0, output)
    }
    const site = await serve({ mounts: { '/': join(cwd, 'dist') } })
    defer(t, () => site.close())
    const browser = await openChromium(t)

    const first = await browser.open(site.url)
    await first.getByLabel('Item').fill('apples')
    await first.getByText('Add').click()
    const second = await browser.open(site.url)
    await second.getByLabel('apples').click()
    await second.getByLabel('Item').fill('bread')
    await second.getByText('Add').click()
    await becomes(listOf(first), ['apples true', 'bread false'])
    await first.close()
    await second.getByText('Remove').last().click()
    await becomes(listOf(second), ['apples true'])
    await second.reload()
    await becomes(listOf(second), ['apples true'])
  })
