// The frame of the page: the header; keyboard shortcuts; the pause.
import assert from 'node:assert/strict'
import en from '../../www/js/i18n/en.js'
import ko from '../../www/js/i18n/ko.js'
import { openChromium, startSite, until } from '../support/browser.mjs'
import { withSources } from '../support/bundle.mjs'
import { becomes, goTo, openPage, says, violations } from '../support/page.mjs'
import { test, testMore } from '../support/tiers.mjs'

/** @typedef {import('playwright-core').Page} Page */

testMore('the header is slim, and has its five entries and its settings in reach at every width', async (t) => {
  const site = await startSite(t)
  const page = await openPage(await openChromium(t), site, { view: 'play' })
  for (const language of ['en', 'ko'])
    for (const width of [360, 639, 640, 1059, 1060, 1920]) {
      await page.setViewportSize({ width, height: 720 })
      if (await page.isVisible('.bar .more')) await page.click('.bar .more')
      await page.selectOption('select[name=lang]', language)
      await says(page, '[data-entry=play]', language === 'en' ? /Play/ : /해 보기/)
      const boxes = await page.$$eval('.bar :is(a, button, select)', (all) =>
        all.filter((one) => one.checkVisibility()).map((one) => one.getBoundingClientRect().toJSON()),
      )
      assert.ok(boxes.length >= 11 && boxes.every(({ left, right }) => left >= 0 && right <= width), `${width} px`)
      assert.ok((await page.locator('.bar').boundingBox()).height <= 52)
      await page.keyboard.press('Escape')
    }
  assert.equal(await page.evaluate(() => getComputedStyle(document.querySelector('footer')).wordBreak), 'keep-all')
  await page.evaluate(() => document.documentElement.classList.add('presenting'))
  assert.equal(await page.locator('.bar:visible, tabmq-shell > footer:visible').count(), 0)
})

testMore(
  'the first screen loads only the chosen language, and nothing of queues, Inspect, Learn or Share',
  async (t) => {
    const site = await startSite(t)
    const page = await (await openChromium(t)).context.newPage()
    const loaded = []
    page.on('request', (request) => loaded.push(request.url()))
    await page.goto(`${site.url}/?lang=ko`)
    await page.waitForSelector('tabmq-play [data-arrived]')
    assert.ok(withSources(loaded).includes('/www/js/i18n/ko.js'))
    const others =
      /\/en[./]|\/views\/(topics|records|groups|transactions|charts|network|learn|code|share)\/|uplot|^\/lab\/|\bqueues\b|amqp/
    assert.deepEqual(
      withSources(loaded).filter((path) => others.test(path)),
      [],
    )
  },
)

testMore(
  'the language changes at once, is in the address or remembered, and is said to the browser',
  { timeout: 60_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site, { query: 'demo=off&lang=ko', view: 'share' })
    assert.equal(await page.getAttribute('html', 'lang'), 'ko')
    await becomes(() => page.textContent('h1'), ko['nav.share'])
    await page.selectOption('select[name=lang]', 'en')
    await becomes(() => page.textContent('h1'), en['nav.share'])
    assert.equal(await page.getAttribute('html', 'lang'), 'en')
    await page.selectOption('select[name=lang]', 'ko')
    await page.goto(`${site.url}/?demo=off#/share`)
    await becomes(() => page.textContent('h1'), ko['nav.share'])
  },
)

testMore(
  'the whole page works with the keyboard: skip link, views by number, the list of keys, themes',
  { timeout: 60_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site, { view: 'share' })
    await page.keyboard.press('Tab')
    assert.equal(await page.evaluate(() => document.activeElement.className), 'skip')
    await page.keyboard.press('Enter')
    assert.equal(await page.evaluate(() => document.activeElement.id), 'main')
    await page.keyboard.press('Alt+Shift+Digit3')
    await page.waitForSelector('tabmq-topics')
    assert.equal(new URL(page.url()).hash, '#/topics')
    await until('its name is in the title', async () => /^Topics/.test(await page.title()))
    await page.keyboard.press('?')
    await page.waitForSelector('dialog[open]')
    await says(page, 'dialog', /Go to Inspect/)
    assert.deepEqual(await violations(page), [])
    // Shortcuts are off in dialogs and text fields.
    await page.keyboard.press('Alt+Shift+Digit1')
    await page.keyboard.press('Escape')
    await page.waitForSelector('dialog', { state: 'detached' })
    await page.focus('[name=topic]')
    await page.keyboard.press('Alt+Shift+Digit1')
    assert.equal(new URL(page.url()).hash, '#/topics')
    await page.evaluate(() => /** @type {HTMLElement} */ (document.activeElement).blur())
    const ink = () => page.evaluate(() => getComputedStyle(document.body).color)
    await page.emulateMedia({ colorScheme: 'light' })
    const light = await ink()
    await page.keyboard.press('Alt+Shift+KeyT')
    await page.keyboard.press('Alt+Shift+KeyT')
    await until('the dark theme is on', async () => (await ink()) !== light)
    await page.reload()
    await until('and is remembered', async () => (await ink()) !== light)
  },
)

testMore(
  'typing that has lost its focus changes nothing: not the view, the theme, the pause or a broker',
  async (t) => {
    const site = await startSite(t)
    const page = await openPage(await openChromium(t), site)
    const state = () =>
      page.evaluate(() => {
        const { store, actions } = /** @type {any} */ (globalThis).tabmq
        return [
          location.hash,
          document.documentElement.className,
          store.paused,
          actions.list.length,
          store.brokers().map(({ state }) => state),
        ]
      })
    const printable = String.fromCharCode(...Array.from({ length: 95 }, (_, n) => 32 + n)).replace('?', '')
    for (const view of [
      'play',
      'produce',
      'topics',
      'records',
      'groups',
      'transactions',
      'charts',
      'network',
      'share',
    ]) {
      await goTo(page, view)
      await page.focus('main')
      const before = await state()
      await page.keyboard.type(printable)
      for (const key of ['Backspace', 'Delete', 'Enter']) await page.keyboard.press(key)
      assert.deepEqual(await state(), before, view)
    }
  },
)

testMore(
  'a pause stops what changes by itself, says what waits, and the end of it shows the cluster as it is',
  { timeout: 60_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site)
    await page.waitForSelector('[data-broker="2"].running')
    await page.click('.pause')
    await page.waitForSelector('.pause[aria-pressed=true]')
    const before = await page.textContent('[data-broker="2"] .happened')
    await page.evaluate(() => /** @type {any} */ (globalThis).tabmq.cluster.kill(2))
    await says(page, '.paused', /\d+ events? (is|are) waiting/)
    assert.ok(await page.$('[data-broker="2"].running'), 'drawn as before the pause')
    assert.doesNotMatch(await page.textContent('.timeline'), /was killed/)
    assert.equal(await page.textContent('[data-broker="2"] .happened'), before)
    await page.click('.pause')
    await page.waitForSelector('[data-broker="2"].crashed')
    await says(page, '.timeline', /was killed/)
  },
)

testMore(
  'what was typed is kept beside what is wrong with it, and is still there after a look at another view',
  { timeout: 60_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site, { view: 'topics' })
    await page.fill('[name=topic]', '')
    await page.fill('[name=partitions]', '12')
    await page.click('text=Create topic')
    await says(page, '[data-field=topic] .error', /up to 249 letters/)
    await becomes(() => page.evaluate(() => document.activeElement.getAttribute('name')), 'topic')
    assert.equal(await page.getAttribute('[name=topic]', 'aria-invalid'), 'true')
    await goTo(page, 'produce')
    await goTo(page, 'topics')
    assert.equal(await page.inputValue('[name=partitions]'), '12')
  },
)

testMore('an error that was read goes with its view', { timeout: 60_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await openPage(browser, site)
  await page.evaluate(async () => {
    const { toast } = await import(/** @type {any} */ ('/js/kit/toasts.js'))
    toast('The disk is on fire', 'bad')
  })
  await says(page, 'tabmq-toasts', /The disk is on fire/)
  // Who leaves at once has not read it: it goes with the view after the next.
  const views = ['topics', 'groups']
  await until('it is gone', async () => {
    views.reverse()
    await goTo(page, views[0])
    return !/fire/.test(await page.textContent('tabmq-toasts'))
  })
})

testMore('an address without a view says so, and is forgotten with the next one', { timeout: 60_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await openPage(browser, site, { view: 'nonsense' })
  await says(page, '[data-note=unknown]', /There is no page “nonsense”/)
  await page.waitForSelector('tabmq-play')
  await goTo(page, 'topics')
  await page.waitForSelector('[data-note=unknown]', { state: 'detached' })
  await page.evaluate(() => {
    location.hash = '#/topic/orders'
  })
  await says(page, '[data-note=unknown]', /There is no page “topic”/)
  await page.evaluate(() => void (location.hash = `#/${'z'.repeat(3000)}`))
  await says(page, '[data-note=unknown]', /There is no page “z{30}… /)
  await page.evaluate(() => void (location.hash = `#/groups/${'z'.repeat(249)}`))
  await says(page, '.empty', /There is no group z/)
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth))
})

test('a view whose file does not arrive says so, and the others still open', async (t) => {
  const site = await startSite(t)
  const page = await openPage(await openChromium(t), site)
  await page.route('**/js/code-*.js', (route) => route.abort())
  await page.click('[data-entry=code]')
  await says(page, '.toast.bad', /could not be loaded/)
  await goTo(page, 'share')
})

testMore('a view that is not shown is not drawn', { timeout: 60_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await openPage(browser, site)
  await page.evaluate(() => {
    const card = /** @type {any} */ (document.querySelector('tabmq-broker'))
    const update = card.requestUpdate.bind(card)
    Object.assign(globalThis, { drawn: 0 })
    card.requestUpdate = (...args) => {
      ;/** @type {any} */ (globalThis).drawn++
      return update(...args)
    }
  })
  await goTo(page, 'charts')
  await page.evaluate(async () => {
    Object.assign(globalThis, { drawn: 0 })
    await /** @type {any} */ (globalThis).tabmq.cluster.kill(2)
  })
  await says(page, '.timeline', /was killed/)
  assert.equal(await page.evaluate(() => /** @type {any} */ (globalThis).drawn), 0)
  await goTo(page, 'network')
  await page.waitForSelector('[data-broker="2"].crashed')
})
