// All views in both languages and themes, narrow and wide.
import assert from 'node:assert/strict'
import { openChromium, startSite } from '../support/browser.mjs'
import { openPage, picture, violations } from '../support/page.mjs'
import { testMore } from '../support/tiers.mjs'

/** @typedef {import('playwright-core').Page} Page */

/** Every view, and the pages below some of them. The demo has this topic and this group. */
const addresses = ({ topic, group }) => [
  ...['play', 'produce', 'learn', 'lessons/acks-1?step=2', 'lessons/edit', 'lab', 'topics', `topics/${topic}`],
  ...['records', 'groups', `groups/${group}`, 'transactions', 'charts', 'network', 'network/link-1-2', 'code', 'share'],
  ...['rabbitmq', 'exchanges', 'exchanges/orders?vhost=cafe', 'queues', 'queues/kitchen?vhost=cafe', 'code/rabbitmq'],
  ...['activemq', 'destinations', 'destinations/cafe.orders', 'destinations/subscription://manager/urgent-news'],
]

/** The visible texts whose type is smaller than 13 px. @param {Page} page */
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
  ['light', 1280, 'en'],
  ['dark', 1280, 'ko'],
  ['dark', 360, 'en'],
  ['light', 360, 'ko'],
]))
  testMore(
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
      for (const address of addresses(demo)) {
        await page.evaluate((address) => void (location.hash = `#/${address}`), address)
        const view = address.split(/[/?]/)[0].replace('lessons', 'learn')
        await page.waitForSelector(`main > tabmq-${view} h1`, { state: 'attached' })
        if (/^(lab|lessons\/acks)/.test(address)) await page.waitForSelector('tabmq-picture [data-node]')
        if (/^(rabbit|active)mq$/.test(view)) await page.waitForSelector('.qp-consumer.running')
        if (/^(exchanges|queues|destinations)/.test(view)) await page.waitForSelector('main .panel')
        const found = [...(await violations(page)), ...(await tinyTexts(page))]
        const wide = await page.evaluate(() => document.documentElement.scrollWidth)
        if (wide > width) found.push(`${wide} px wide`)
        faults.push(...found.map((fault) => `${address}: ${fault.slice(0, 300)}`))
        await picture(page, `${address.replace(/\W/g, '-')}-${colorScheme}-${width}.png`)
      }
      for (const fault of faults) t.diagnostic(fault)
      assert.equal(faults.length, 0)
    },
  )
