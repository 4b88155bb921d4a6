// The page while the browser translates it. Chrome's service needs a network, so its changes to the DOM are imitated.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../support/browser.mjs'
import { openApp, openSite } from '../support/apps/devtools.mjs'
import { openPage, says, visit } from '../support/page.mjs'

/** Runs in the page. Replaces each text node, also a later one, with its capitals in two <font> elements. */
function translate() {
  const isSkipped = ({ data, parentElement }) =>
    !data.trim() || parentElement.closest('[translate=no], font, textarea, svg, select')
  const pass = () => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
    const nodes = []
    while (walker.nextNode()) nodes.push(walker.currentNode)
    for (const node of nodes.filter((one) => !isSkipped(one))) {
      const outer = document.createElement('font')
      outer.appendChild(document.createElement('font')).textContent = node.data.toUpperCase()
      node.before(outer)
      node.remove()
    }
    return nodes.length
  }
  Object.assign(globalThis, { translateNow: pass })
  setInterval(pass, 100)
}

/** The markup around each text in which one of the words was translated. */
async function translated(page, words) {
  // A text with names takes a second pass.
  for (let pass = 0; pass < 2; pass++) await page.evaluate(() => globalThis.translateNow())
  return page.$$eval(
    'font > font',
    (fonts, words) =>
      fonts
        .filter(({ textContent }) => words.some((word) => textContent.includes(word.toUpperCase())))
        .map((font) => font.parentElement.parentElement.outerHTML.replace(/<!--.*?-->/g, '').slice(0, 300)),
    words,
  )
}

test('figures, buttons and sentences stay true', async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'play', query: 'lang=en' })
  await says(page, 'main', /[1-9]\d* sent/)
  await page.evaluate(translate)
  const sent = async () => Number(/(\d+) SENT/.exec(await page.innerText('main'))?.[1])
  const before = await until('the count is translated', sent)
  await until('the count goes on', async () => (await sent()) > before)

  await page.locator('[data-do^=kill]').first().click()
  await says(page, '#status', /^2 OF 3 BROKERS UP$/)
  await says(page, '[data-do^=start]', /START/)
  await says(page, '[data-sentence]', /WAS KILLED/)
})

test('a binding before a translated text can change, and leaves that text alone', async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t))
  await page.evaluate(translate)
  const texts = await page.evaluate(async (path) => {
    const { html, render } = await import(path)
    const box = document.body.appendChild(document.createElement('div'))
    return ['one', html`<b>two</b>`, ['three', 'four'], '', 'five'].map((value) => {
      render(html`<p>${value} and <i>more</i></p>`, box)
      globalThis.translateNow()
      return box.textContent
    })
  }, '/vendor/lit.js')
  assert.deepEqual(
    texts,
    ['ONE', 'TWO', 'THREEFOUR', '', 'FIVE'].map((start) => `${start} AND MORE`),
  )
})

test('names, messages and configs are left as they are', async (t) => {
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'play' })
  await page.evaluate(async () => {
    const { admin, kafka } = globalThis.tabmq
    await admin.createTopics({ topics: [{ topic: 'apples', numPartitions: 2 }] })
    const messages = [{ key: 'plum', value: 'cherry', headers: { melon: 'grape' } }]
    await kafka.producer().send({ topic: 'apples', messages })
    const consumer = globalThis.tabmq.source.kafka({ clientId: 'lemon' }).consumer({ groupId: 'pears' })
    await consumer.subscribe({ topics: ['apples'], fromBeginning: true })
    await consumer.run({ eachMessage: async () => {} })
  })
  await page.evaluate(translate)
  await page.fill('[name=message]', 'mango')
  await page.keyboard.press('Enter')

  const words = ['apples', 'pears', 'plum', 'cherry', 'melon', 'grape', 'lemon', 'mango', 'retention.ms', 'acks=']
  const views = {
    'play/apples': /mango.*lemon/i,
    map: /pears/i,
    traffic: /cherry/i,
    topics: /apples/i,
    'topics/apples': /pears/i,
    'records?topic=apples': /cherry/i,
    groups: /pears/i,
    'groups/pears': /lemon/i,
    network: /apples/i,
    produce: /apples/i,
  }
  const found = {}
  for (const [view, shown] of Object.entries(views)) {
    await visit(page, `#/${view}`)
    await page.waitForSelector(`main > tabmq-${view.split(/\W/)[0]}`)
    await says(page, 'main', shown)
    if (view.startsWith('records')) {
      await page.getByText(/cherry/i).click()
      await says(page, 'main', /grape/i)
    }
    const wrong = await translated(page, words)
    if (wrong.length) found[view] = wrong
  }

  await visit(page, '#/rabbitmq')
  await page.fill('tabmq-rabbitmq [name=message]', 'mango')
  await page.keyboard.press('Enter')
  await says(page, '[data-sentence]', /mango/i)
  assert.deepEqual({ ...found, rabbitmq: await translated(page, words) }, { rabbitmq: [] })
})

test("the devtools follow the cluster while they are translated, and leave the app's prototypes alone", async (t) => {
  const { page, frame } = await openSite(t)
  const app = await openApp(page)
  await app.evaluate(({ cluster, mountDevtools }) => void mountDevtools(cluster, { view: 'topics' }))
  await frame.getByText('invoices').waitFor()
  await frame.locator('body').evaluate(translate)
  await frame.locator('#status', { hasText: /^\s*1 OF 1 BROKER UP/ }).waitFor({ state: 'attached' })
  await app.evaluate(({ cluster }) => cluster.addBroker())
  await frame.locator('#status', { hasText: /^\s*2 OF 2 BROKERS UP/ }).waitFor({ state: 'attached' })
  assert.equal(await page.evaluate(() => 'data' in HTMLFontElement.prototype), false)
})
