// `npm start` serves the page before the Lab's wasm is built.
import assert from 'node:assert/strict'
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { defer, fromRoot, openChromium, startSite } from '../../support/browser.mjs'
import { wording } from '../../support/playground/catalogues.mjs'

/**
 * The site as `scripts/build.mjs quick dist page` leaves it.
 * @param {import('node:test').TestContext} t
 */
async function withoutLab(t, locale = 'en') {
  const lab = await mkdtemp(join(tmpdir(), 'tabmq-lab-'))
  defer(t, () => rm(lab, { recursive: true }))
  await cp(fromRoot('scripts/pending-lab.js'), join(lab, 'lab.js'))
  const status = join(lab, 'status.txt')
  await writeFile(status, 'building\n')
  const { url } = await startSite(t, { '/lab/': lab })
  const browser = await openChromium(t, { options: { locale } })
  return {
    /** Opens a page, clicks the selectors, and waits until it says that the Lab is being built. */
    async open(address, ...selectors) {
      const page = await browser.open(`${url}/${address}`)
      for (const selector of selectors) await page.click(selector)
      await page.getByText(wording(locale, 'lab.building')).waitFor()
      return page
    },
    async finish() {
      await cp(fromRoot('dist/lab'), lab, { recursive: true })
      await rm(status)
    },
    fail: () => writeFile(status, 'failed\n'),
  }
}

test('what needs the Lab says that it is being built, and starts once it is there', async (t) => {
  const site = await withoutLab(t)
  // With a time, a run stands still.
  const lesson = await site.open('#/lessons/keys?t=0')
  const lab = await site.open('#/lab?t=0')
  const editor = await site.open('#/lessons/edit')
  const views = await site.open('?source=lab&demo=off#/network?t=0')
  await site.finish()
  for (const page of [lesson, lab, views]) await page.locator('tabmq-bench').waitFor()
  await editor.getByText(wording('en', 'lab.building')).waitFor({ state: 'detached' })
  assert.equal(await editor.locator('.lab-error').count(), 0)
})

test('Open in the Lab says that the Lab is being built, and then offers the run', async (t) => {
  const site = await withoutLab(t)
  const page = await site.open('?lang=en', '[name=message]', '[data-entry=share]', '[data-do=open-in-lab]')
  await site.finish()
  await page.click('[data-do=run-in-lab]')
  await page.locator('tabmq-bench').waitFor()
})

test('a lesson that waits for the Lab says that its build has failed', async (t) => {
  const site = await withoutLab(t, 'ko')
  const page = await site.open('#/lessons/keys')
  await site.fail()
  assert.match(await page.locator('.lab-error').innerText(), wording('ko', 'lab.notBuilt'))
})
