// All views and the header's dialogs in both languages and themes, narrow and wide.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../support/browser.mjs'
import { VIEWS, closeDialogs, goTo, openPage, picture, says, tagOf, violations } from '../support/page.mjs'

/** @typedef {import('playwright-core').Page} Page */

/** Every view, and the pages below some of them. The demo has this topic and this group, and the café the rest. */
const addresses = ({ topic, group }) => [
  ...VIEWS,
  ...[
    'learn',
    'lessons/acks-1?step=2',
    'lessons/edit',
    'lab',
    `topics/${topic}`,
    `groups/${group}`,
    'network/link-1-2',
  ],
  ...[
    'exchanges/orders?vhost=cafe',
    'queues/kitchen?vhost=cafe',
    'destinations/cafe.orders',
    'destinations/subscription://manager/urgent-news',
  ],
]
/**
 * The visible texts whose type is smaller than 13 px.
 * @param {Page} page
 */
const tinyTexts = (page) =>
  page.evaluate(() => {
    const found = new Set()
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
    while (texts.nextNode()) {
      const { textContent, parentElement: element } = texts.currentNode
      if (!textContent.trim() || !element.checkVisibility() || element.closest('.hidden')) continue
      const scale = element instanceof SVGGraphicsElement ? element.getScreenCTM().a : 1
      const size = parseFloat(getComputedStyle(element).fontSize) * scale
      if (size < 12.95) found.add(`${element.localName}.${element.getAttribute('class') ?? ''} ${size.toFixed(1)} px`)
    }
    return [...found]
  })

for (const [colorScheme, width, language] of /** @type {['light' | 'dark', number, string][]} */ ([
  ['light', 1280, 'ko'],
  ['dark', 360, 'en'],
]))
  test(
    `no view has an accessibility violation or tiny text, or scrolls sideways: ${colorScheme}, ${width} px, ${language}`,
    { timeout: 480_000 },
    async (t) => {
      const site = await startSite(t)
      const options = { colorScheme, viewport: { width, height: 720 } }
      const page = await openPage(await openChromium(t, { options }), site, { view: 'play', query: `lang=${language}` })
      await page.waitForSelector('tabmq-play [data-arrived]')
      const demo = await page.evaluate(() => {
        const { topic, group } = /** @type {any} */ (globalThis).tabmq.demo
        return { topic, group }
      })
      const faults = []
      /** @param {string} name */
      const check = async (name) => {
        const found = [...(await violations(page)), ...(await tinyTexts(page))]
        const wide = await page.evaluate(() => document.documentElement.scrollWidth)
        if (wide > width) found.push(`${wide} px wide`)
        if (await page.$$eval('dialog', (all) => all.some((one) => one.scrollWidth > one.clientWidth)))
          found.push('the dialog scrolls sideways')
        faults.push(...found.map((fault) => `${name}: ${fault.slice(0, 300)}`))
        await picture(page, `${name.replace(/\W/g, '-')}-${colorScheme}-${width}.png`)
      }
      for (const address of addresses(demo)) {
        const [name, param] = address.split(/[/?]/)
        await page.evaluate((address) => void (location.hash = `#/${address}`), address)
        const view = name.replace('lessons', 'learn')
        if (/^(code|traffic)$/.test(view)) await page.waitForSelector(`[data-switch=${param ?? 'kafka'}][aria-current]`)
        const tag = tagOf(address.includes('subscription:') ? 'subscriptions' : view)
        await page.waitForSelector(`main > ${tag} h1`, { state: 'attached' })
        if (/^(lab|lessons\/acks)/.test(address)) await page.waitForSelector('tabmq-picture [data-node]')
        if (/^(rabbit|active)mq$/.test(view)) await page.waitForSelector('.qp-consumer.running')
        if (/^(exchanges|queues|destinations|subscriptions|traffic)/.test(view))
          await page.waitForSelector('main .panel')
        if (view === 'code') await page.waitForSelector('tabmq-code:has(.cm-content):has(.pic)')
        await check(address)
        // The café has the most to show, also in the views that follow.
        if (/^(rabbit|active)mq$/.test(view)) {
          await page.click('tabmq-presets button')
          await page.click('[data-preset=cafe]')
          await page.waitForSelector('.qp-consumer.running >> nth=2')
          await page.waitForSelector('dialog', { state: 'detached' })
          await check(`${address} with the café`)
        }
        // Both dialogs differ by broker, but those of the two queue brokers only in their words.
        for (const dialog of { topics: ['share', 'cluster'], queues: ['share'] }[address] ?? []) {
          await goTo(page, dialog)
          await check(`${dialog} above ${address}`)
          await closeDialogs(page)
        }
      }
      await page.evaluate(() => void (location.hash = '#/map'))
      await page.click('tabmq-map [data-do=presets]')
      await page.click('[data-preset=saga]')
      await page.waitForSelector('[data-hint]')
      await says(page, '[data-count=completed]', /[1-9]/)
      await check('map with the saga')
      await page.click('[data-node="service:saga"] .map-face')
      await page.waitForSelector('.map-state')
      await check('map with the state of a handler')
      await page.click('.map-dock [data-do=edit]')
      await page.waitForSelector('dialog [name=handler]')
      await check('the form of a handler')
      await closeDialogs(page)
      await page.click('[data-node="topic:orders"] .map-face')
      await page.fill('.map-dock input', '{"order":0,"item":"piano"}')
      await page.keyboard.press('Enter')
      await page.waitForSelector('.map-card[data-route]')
      await check('map with a route')
      for (const fault of faults) t.diagnostic(fault)
      assert.equal(faults.length, 0)
    },
  )
