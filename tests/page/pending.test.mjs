// `npm start` serves the page before the queue server and the schema registry are built.
import assert from 'node:assert/strict'
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { defer, fromRoot, openChromium, startSite } from '../support/browser.mjs'
import { openPage, says } from '../support/page.mjs'
import { wording } from '../support/playground/catalogues.mjs'
import { withOneBroker } from './one-broker.mjs'
import { visit } from './views/messages/message-tools.mjs'

const SCRIPTS = { queues: 'amqp.js', registry: 'registry.js' }

/**
 * Opens the site as `scripts/build.mjs quick dist page` leaves it.
 * @param {import('node:test').TestContext} t
 * @param {string} lang
 */
async function openUnfinished(t, lang) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-pending-'))
  defer(t, () => rm(folder, { recursive: true }))
  for (const [part, script] of Object.entries(SCRIPTS)) {
    await cp(fromRoot('scripts/pending-sdk.js'), join(folder, 'sdk', script))
    await mkdir(join(folder, part))
    await writeFile(join(folder, part, 'status.txt'), 'building\n')
  }
  const site = await startSite(t, { '/': [folder, fromRoot('dist')] })
  const browser = withOneBroker(await openChromium(t))
  const page = await openPage(browser, site, { view: 'play', query: `demo=off&lang=${lang}` })
  return {
    page,
    /** @param {string} key */
    notice: (key) => page.locator('.toast', { hasText: wording(lang, key) }),
    async finish(part) {
      await rm(join(folder, 'sdk', SCRIPTS[part]))
      await rm(join(folder, part), { recursive: true })
    },
    fail: (part) => writeFile(join(folder, part, 'status.txt'), 'failed\n'),
    stop: site.close,
  }
}

test('what needs the queue server or the registry says that it is being built, and then continues', async (t) => {
  const { page, notice, finish } = await openUnfinished(t, 'en')
  assert.equal(await page.locator('.toast').count(), 0)

  await visit(page, '#/activemq')
  await notice('pending.queues').waitFor()
  await finish('queues')
  await notice('pending.queues').waitFor({ state: 'detached' })
  await page.click('[data-do=presets]')
  await page.click('[data-preset=cafe]')
  await page.waitForSelector('dialog', { state: 'detached' })
  await says(page, 'tabmq-activemq', /barista/)

  /** @param {string} value */
  const send = (value) =>
    page.evaluate(async (value) => {
      const { kafka } = Reflect.get(globalThis, 'tabmq')
      await kafka.producer().send({ topic: 'drinks', messages: [{ partition: 0, value }] })
    }, value)
  // An Avro string of five letters, with schema 1.
  await send('\0\0\0\0\x01\x0alatte')
  await visit(page, '#/play/drinks')
  await notice('pending.registry').waitFor()
  await send('tea')
  await says(page, 'tabmq-play', /latte.*\btea\b/)
  // Reads that time out are made again, although the topic is quiet.
  await page.evaluate(() => {
    const { source } = Reflect.get(globalThis, 'tabmq')
    const fetchBatches = source.fetchBatches.bind(source)
    let failures = 6
    source.fetchBatches = (request) => (failures-- > 0 ? Promise.reject(new Error('timeout')) : fetchBatches(request))
  })
  await send('chai')
  await says(page, 'tabmq-play', /\bchai\b/)
  await visit(page, '#/records/drinks')
  await page.waitForSelector('.record-list')
  await finish('registry')
  await says(page, '.record-list', /schema 1\? .*latte/)
  await notice('pending.registry').waitFor({ state: 'detached' })
  assert.equal(await page.locator('.toast.bad').count(), 0)
})

test('a view that waits says that the build has failed or was stopped', async (t) => {
  const { page, notice, fail, stop } = await openUnfinished(t, 'ko')
  await visit(page, '#/queues')
  await notice('pending.queues').waitFor()
  await fail('queues')
  await says(page, 'main .condition', wording('ko', 'pending.failed.queues'))
  await notice('pending.queues').waitFor({ state: 'detached' })

  await visit(page, '#/schemas')
  await page.click('[data-do=new-subject]')
  await page.click('[data-do=register]')
  await notice('pending.registry').waitFor()
  await stop()
  await says(page, 'tabmq-schema-editor', wording('ko', 'pending.failed.registry'))
})
