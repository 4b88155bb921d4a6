// The frame of the page: the header, its broker switch and its dialogs; keyboard shortcuts; the pause.
import assert from 'node:assert/strict'
import { readFile, readdir } from 'node:fs/promises'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import en from '../../www/js/i18n/en.js'
import ko from '../../www/js/i18n/ko.js'
import { fromRoot, openChromium, shareRenderer, startSite, temporaryProfile, until } from '../support/browser.mjs'
import { openApp, openSite } from '../support/apps/devtools.mjs'
import { withSources } from '../support/playground/bundle.mjs'
import { tabmq } from '../support/node.mjs'
import {
  becomes,
  closeDialogs,
  goTo,
  openPage,
  ready,
  says,
  togglePause,
  switchTo,
  violations,
} from '../support/page.mjs'
import { withOneBroker } from './one-broker.mjs'

shareRenderer('kafka')

/** @typedef {import('playwright-core').Page} Page */

test('the broker switch keeps the entry, follows the address, and survives a reload', async (t) => {
  const site = await startSite(t)
  const page = await openPage(await openChromium(t), site, { view: 'play', query: 'demo=off&lang=en&storage=memory' })
  const texts = (selector) => page.locator(selector).allTextContents()
  const state = async () => [
    ...(await texts('.entries [aria-current], .broker-switch [aria-current]')),
    new URL(page.url()).hash.split('?')[0],
  ]
  const tabs = () => texts('.inspect-tabs a')
  await says(page, '.tagline', /message-queue playground/)
  await switchTo(page, 'activemq')
  await becomes(state, ['Play', 'ActiveMQ', '#/activemq'])
  assert.deepEqual(await texts('.tagline, tabmq-shell > footer'), [''])
  await page.click('[data-entry=inspect]')
  await becomes(state, ['Inspect', 'ActiveMQ', '#/traffic/activemq'])
  await becomes(tabs, ['Traffic', 'Queues', 'Topics'])
  await switchTo(page, 'rabbitmq')
  await becomes(state, ['Inspect', 'RabbitMQ', '#/traffic/rabbitmq'])
  await becomes(tabs, ['Traffic', 'Queues', 'Exchanges'])
  await goTo(page, 'exchanges')
  await switchTo(page, 'kafka')
  await becomes(state, ['Inspect', 'Kafka', '#/topics'])
  await becomes(tabs, ['Traffic', 'Topics', 'Records', 'Groups', 'Schemas', 'Cluster'])
  await page.click('.inspect-tabs >> text=Cluster')
  await becomes(() => texts('.inspect-views a'), ['Network', 'Charts', 'Transactions'])
  await page.keyboard.press('Alt+Shift+KeyB')
  await becomes(state, ['Inspect', 'RabbitMQ', '#/exchanges'])
  await page.goBack()
  await becomes(state, ['Inspect', 'Kafka', '#/network'])
  await page.evaluate(() => void (location.hash = '#/destinations'))
  await becomes(state, ['Inspect', 'ActiveMQ', '#/destinations'])
  await page.click('[data-entry=code]')
  await becomes(state, ['Code', 'ActiveMQ', '#/code/activemq'])

  // Share opens above the view, and gives the focus back.
  await goTo(page, 'share')
  await says(page, 'dialog h2', /Share · ActiveMQ/)
  await page.keyboard.press('Escape')
  await page.waitForSelector('[data-entry=share]:focus')
  await becomes(state, ['Code', 'ActiveMQ', '#/code/activemq'])
  await goTo(page, 'cluster')
  await says(page, 'dialog', /Storage.*Clusters in this browser.*Connect ActiveMQ clients.*--stomp-port/)

  // A drag across the dialog's edge leaves it open, and a click beside it closes it.
  const inside = () => page.hover('dialog .body [name=name]')
  const beside = () => page.mouse.move(2, 2)
  for (const { from, to, staysOpen } of [
    { from: inside, to: beside, staysOpen: true },
    { from: beside, to: inside, staysOpen: true },
    { from: beside, to: beside, staysOpen: false },
  ]) {
    await from()
    await page.mouse.down()
    await to()
    await page.mouse.up()
    assert.equal(await page.isVisible('dialog[open]'), staysOpen, `from ${from.name} to ${to.name}`)
  }

  // The course has no switch, and its address names no broker.
  await goTo(page, 'learn')
  await becomes(state, ['Learn', '#/learn'])
  await page.reload()
  await page.click('[data-entry=share]')
  assert.match(await page.inputValue('dialog [name=link]'), /\?lang=en#\/learn$/)
  await closeDialogs(page)
  await page.click('[data-entry=play]')
  await becomes(state, ['Play', 'ActiveMQ', '#/activemq'])
})

test('a source without queues has no broker switch, whatever was chosen before', async (t) => {
  const site = await startSite(t)
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  await page.evaluate(() => localStorage.setItem('tabmq.broker', 'rabbitmq'))
  await page.goto(`${site.url}/?source=lab&lang=en`)
  await ready(page)
  await says(page, '.inspect-tabs', /Topics ?Records/)
  assert.equal(await page.locator('.broker-switch').count(), 0)
  await goTo(page, 'play')
})

test('no file of the page asks which kind of source it has', { tags: ['ci'] }, async () => {
  const files = (await readdir(fromRoot('www/js'), { recursive: true })).filter((name) => /\.[jt]s$/.test(name))
  const asking = []
  for (const file of files) {
    const source = await readFile(fromRoot(`www/js/${file}`), 'utf8')
    if (
      /\.is(Far|Lab)\b|source\??\.isKafka|\bis(Far|Kafka|Lab)\b.*\} = (app\.)?source|instanceof (Live|Kafka|Lab)Source\b/.test(
        source,
      )
    )
      asking.push(file)
  }
  assert.deepEqual(asking, [], 'use source.can(…), from www/js/source/capabilities.js')
})

test("the cluster's menu says whether brokers in Node keep their data in a folder or in memory", async (t) => {
  const browser = await openChromium(t)
  for (const [flags, words] of /** @type {[string[], RegExp][]} */ ([
    [['--data-dir', await temporaryProfile(t)], /^(?!.*memory).*in a folder on disk\. It holds [1-9]/],
    [[], /data is in memory/],
  ])) {
    const { printed } = tabmq(t, '--port', '0', '--ui', ...flags)
    await until('the command is ready', () => /^ready$/m.test(printed.out))
    const page = await browser.open(`${/^the page is at (.*)$/m.exec(printed.out)[1]}&lang=en`)
    await ready(page)
    assert.equal(new URL(page.url()).hash, '#/traffic')
    await goTo(page, 'cluster')
    await says(page, '[data-usage]', words)
    assert.deepEqual(await page.locator('dialog h3').allTextContents(), ['Storage', 'Snapshots and imports'])
  }
})

test('the devtools open on Traffic, return to their last view after a reload, and warn of an unknown view', async (t) => {
  const { page, frame } = await openSite(t)
  await page.setViewportSize({ width: 390, height: 720 })
  const warnings = []
  page.on('console', (message) => message.type() === 'warning' && warnings.push(message.text()))
  const mount = (app, options) =>
    app.evaluate(({ cluster, mountDevtools }, options) => void mountDevtools(cluster, options), options)
  await mount(await openApp(page), {})
  await frame.locator('main > tabmq-traffic').waitFor()
  const right = await frame
    .locator('.bar > *')
    .evaluateAll((all) => Math.max(...all.map((one) => one.getBoundingClientRect().right)))
  assert.ok(right <= 390 - 44, `the header leaves room for the dock's button, but ends at ${right} px`)
  await frame.locator('.inspect-tabs [href="#/groups"]').click()
  await frame.locator('main > tabmq-groups').waitFor()

  await page.reload()
  const app = await openApp(page)
  await mount(app, {})
  await frame.locator('main > tabmq-groups').waitFor()
  await mount(app, { view: 'topics' })
  await frame.locator('main > tabmq-topics').waitFor()
  assert.deepEqual(warnings, [])
  await mount(app, { view: 'topicz' })
  await frame.locator('[data-note=unknown]').waitFor()
  await until('it warns', () => /there is no view 'topicz'.* topics,/.test(warnings.join()))
})

test('the frame around the views', { timeout: 420_000 }, async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'nonsense' })

  await t.test('an address without a view says so, and is forgotten with the next one', async () => {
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

  await t.test(
    'what was typed is kept beside what is wrong with it, and is still there after a look at another view',
    async () => {
      await goTo(page, 'topics')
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

  await t.test('an error that was read goes with its view', async () => {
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

  await t.test('a toast can be read and closed while a dialog is open, and outlasts the dialog', async () => {
    await goTo(page, 'share')
    await page.evaluate(async () => {
      const { toast } = await import(/** @type {any} */ ('/js/kit/toasts.js'))
      toast('first', 'bad')
    })
    await page.click('.toast:has-text("first") button')
    await goTo(page, 'cluster')
    await page.evaluate(async () => (await import(/** @type {any} */ ('/js/kit/toasts.js'))).toast('third', 'bad'))
    await closeDialogs(page)
    await page.click('.toast:has-text("third") button')
    await says(page, 'tabmq-toasts', /^(?!.*(first|third))/)
  })

  await t.test(
    'the header is slim, and has its entries, its switch and its settings in reach at every width',
    async () => {
      await goTo(page, 'play')
      for (const language of ['en', 'ko'])
        for (const width of [360, 390, 779, 780, 1239, 1240, 1920]) {
          await page.setViewportSize({ width, height: 720 })
          if (await page.isVisible('.bar .more')) await page.click('.bar .more')
          await page.selectOption('select[name=lang]', language)
          await says(page, '[data-entry=play]', language === 'en' ? /Play/ : /해 보기/)
          const boxes = await page.$$eval('.bar :is(a, button, select)', (all) =>
            all.filter((one) => one.checkVisibility()).map((one) => one.getBoundingClientRect().toJSON()),
          )
          assert.ok(boxes.length >= 14 && boxes.every(({ left, right }) => left >= 0 && right <= width), `${width} px`)
          assert.ok((await page.locator('.bar').boundingBox()).height <= (width < 780 ? 76 : 52))
          await page.keyboard.press('Escape')
          const parts = await page.$$eval('.bar > *', (all) =>
            all.filter((one) => one.checkVisibility()).map((one) => one.getBoundingClientRect().toJSON()),
          )
          const overlap = (a, b) =>
            a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom
          assert.ok(!parts.some((a) => parts.some((b) => overlap(a, b))), `${width} px, ${language}`)
        }
      assert.equal(await page.evaluate(() => getComputedStyle(document.querySelector('footer')).wordBreak), 'keep-all')
      await page.evaluate(() => document.documentElement.classList.add('presenting'))
      assert.equal(await page.locator('.bar:visible, tabmq-shell > footer:visible').count(), 0)
    },
  )
})

test('the first screen loads only the chosen language, and nothing of queues, Inspect, Learn or Share', async (t) => {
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
})

test(
  'the language changes at once, is in the address or remembered, and is said to the browser',
  { timeout: 60_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(withOneBroker(browser), site, { query: 'demo=off&lang=ko', view: 'topics' })
    assert.equal(await page.getAttribute('html', 'lang'), 'ko')
    await becomes(() => page.textContent('h1'), ko['topics.title'])
    await page.selectOption('select[name=lang]', 'en')
    await becomes(() => page.textContent('h1'), en['topics.title'])
    assert.equal(await page.getAttribute('html', 'lang'), 'en')
    await page.selectOption('select[name=lang]', 'ko')
    await page.goto(`${site.url}/?demo=off#/topics`)
    await becomes(() => page.textContent('h1'), ko['topics.title'])
  },
)

test(
  'the whole page works with the keyboard: skip link, views by number, the list of keys, themes',
  { timeout: 60_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(withOneBroker(browser), site, { view: 'topics' })
    await page.keyboard.press('Tab')
    assert.equal(await page.evaluate(() => document.activeElement.className), 'skip')
    await page.keyboard.press('Enter')
    assert.equal(await page.evaluate(() => document.activeElement.id), 'main')
    await page.keyboard.press('Alt+Shift+Digit4')
    await page.waitForSelector('tabmq-code')
    await page.keyboard.press('Alt+Shift+Digit5')
    await page.waitForSelector('dialog tabmq-share')
    await page.keyboard.press('Escape')
    await page.waitForSelector('dialog', { state: 'detached' })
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

test('typing that has lost its focus changes nothing: not the view, the theme, the pause or a broker', async (t) => {
  const site = await startSite(t)
  const page = await openPage(await openChromium(t), site)
  const state = () =>
    page.evaluate(() => {
      const { store } = /** @type {any} */ (globalThis).tabmq
      return [
        location.hash,
        document.documentElement.className,
        store.paused,
        store.userTopics(),
        [...store.links].filter(([, { cut }]) => cut),
        store.brokers().map(({ state }) => state),
      ]
    })
  const printable = String.fromCharCode(...Array.from({ length: 95 }, (_, n) => 32 + n)).replace('?', '')
  for (const view of ['play', 'produce', 'topics', 'records', 'groups', 'transactions', 'charts', 'network', 'code']) {
    await goTo(page, view)
    await page.focus('main')
    const before = await state()
    await page.keyboard.type(printable)
    for (const key of ['Backspace', 'Delete', 'Enter']) await page.keyboard.press(key)
    assert.deepEqual(await state(), before, view)
  }
})

test('a killed broker is drawn only when it can be seen', { timeout: 120_000 }, async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t))

  await t.test(
    'a pause stops what changes by itself, says what waits, and the end of it shows the cluster as it is',
    async () => {
      await page.waitForSelector('[data-broker="2"].running')
      await togglePause(page)
      await page.waitForSelector('.pause[aria-pressed=true]', { state: 'attached' })
      const before = await page.textContent('[data-broker="2"] .happened')
      await page.evaluate(() => /** @type {any} */ (globalThis).tabmq.cluster.kill(2))
      await says(page, '.paused', /\d+ events? (is|are) waiting/)
      assert.ok(await page.$('[data-broker="2"].running'), 'drawn as before the pause')
      assert.doesNotMatch(await page.textContent('.timeline'), /was killed/)
      assert.equal(await page.textContent('[data-broker="2"] .happened'), before)
      await page.click('[data-do=resume]')
      await page.waitForSelector('[data-broker="2"].crashed')
      await says(page, '.timeline', /was killed/)
    },
  )

  await t.test('a view that is not shown is not drawn', async () => {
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
      await /** @type {any} */ (globalThis).tabmq.cluster.kill(3)
    })
    await says(page, '.timeline', /Broker 3 ?was killed/)
    assert.equal(await page.evaluate(() => /** @type {any} */ (globalThis).drawn), 0)
    await goTo(page, 'network')
    await page.waitForSelector('[data-broker="3"].crashed')
  })
})

test('opened from the disk, the page says how to start it', async (t) => {
  const page = await (await openChromium(t)).open(pathToFileURL(fromRoot('dist/index.html')).href)
  await says(page, 'body', /can't run from a file\. Run npm start/)
})

test('a view whose file is late shows it, one whose file does not arrive says so, and the others still open', async (t) => {
  const site = await startSite(t)
  const page = await openPage(await openChromium(t), site)
  const failure = Promise.withResolvers()
  await page.route('**/js/code-*.js', (route) => failure.promise.then(() => route.abort()))
  const look = () =>
    page.evaluate(() => [
      getComputedStyle(document.querySelector('[data-entry=code]')).cursor,
      getComputedStyle(document.querySelector('main > .view')).opacity,
    ])
  await page.click('[data-entry=code]')
  await becomes(look, ['progress', '0.5'])
  failure.resolve(null)
  await says(page, '.toast.bad', /could not be loaded/)
  await becomes(look, ['pointer', '1'])
  await goTo(page, 'share')
})
