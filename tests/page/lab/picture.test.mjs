// The picture: its layers, its lines, its size, and the commands on it in free play.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pack } from '../../../www/js/formats/packed-text.js'
import { animatedScene } from '../../../www/js/views/lab/flights.js'
import { MOTION, openChromium, shareRenderer, startSite } from '../../support/browser.mjs'
import { becomes, closeDialogs, says, violations, visit } from '../../support/page.mjs'
import { enter, open, overflows, reaches, scrub, shows } from './tools.mjs'

shareRenderer('lab')

const SHOP = [
  { do: 'topic', topic: 'tickets', partitions: 3 },
  { at: 100, do: 'producer', client: 'shop', topic: 'tickets', keys: ['ann', 'bob', 'eve'], count: 6 },
  { at: 100, do: 'consumer', client: 'ann', topic: 'tickets', group: 'billing' },
]
const address = (time, commands, version = 1) => `#/lab?t=${time}&script=${pack(JSON.stringify({ version, commands }))}`

async function openLab(t, time, commands) {
  const page = await (
    await openChromium(t, { options: MOTION })
  ).open(`${(await startSite(t)).url}/?lang=en${address(time, commands)}`)
  await reaches(page, time)
  return page
}

const count = (page, selector) => page.locator(`tabmq-picture ${selector}`).count()

/** The size of each text in the picture, in px. */
const typeSizes = (page) =>
  page
    .locator('tabmq-picture *')
    .evaluateAll((all) =>
      all
        .filter((one) => [...one.childNodes].some((node) => node.nodeType === 3 && node.data.trim()))
        .map((one) => parseFloat(getComputedStyle(one).fontSize)),
    )

test('each layer is off until it is asked for, and the type grows with the window from 13 px', async (t) => {
  const page = await openLab(t, 4000, SHOP)
  const layers = {
    replicas: '.pic-lane.follower',
    offsets: '.pic-cell small',
    acks: '.pic-client small:text("acks=all")',
    watermark: '.pic-watermark',
    commits: '.pic-commit',
    quorum: 'small:text("controller")',
    keys: '.pic-cell small:text("eve")',
  }
  for (const [layer, selector] of Object.entries(layers)) {
    assert.equal(await count(page, selector), 0, layer)
    await page.click(`[data-layer=${layer}]`)
    await page.locator(`tabmq-picture ${selector}`).first().waitFor({ state: 'attached' })
  }
  assert.deepEqual(await violations(page), [])
  const smallest = []
  for (const [width, height] of [
    [360, 700],
    [1280, 720],
    [1920, 1080],
    [2560, 1440],
  ]) {
    await page.setViewportSize({ width, height })
    await becomes(() => overflows(page), false)
    smallest.push(Math.min(...(await typeSizes(page))))
  }
  assert.ok(smallest[0] >= 13 && smallest[1] >= 13 && smallest[2] > 16 && smallest[3] > smallest[2], `${smallest}`)
})

test('the lines to a group drop and return in a rebalance, and lanes are shaded meanwhile', async (t) => {
  const page = await openLab(t, 4000, SHOP)
  const readers = () =>
    page
      .locator('.pic-lines .reads:not(.dropped, .broken)')
      .evaluateAll((paths) => paths.map((path) => /data-node="(.*?)"/.exec(path.dataset.line)[1]).sort())
  await becomes(readers, ['ann', 'ann', 'ann'])
  await page.click('[data-group=billing] [data-quick=consumer]')
  await page.waitForSelector('[data-node=consumer-1]')
  await page.click('[data-do=until]')
  await page.selectOption('dialog [name=figure]', 'revoked')
  await page.fill('dialog [name=value]', '0')
  await page.keyboard.press('Enter')
  await becomes(readers, [])
  assert.equal(await count(page, '.pic-lane.unread'), 3)
  await scrub(page, 9000)
  await becomes(async () => [...new Set(await readers())], ['ann', 'consumer-1'])
  assert.equal(await count(page, '.pic-lane.unread'), 0)
})

test('the common commands are on the picture, and forms have switches and choices', async (t) => {
  const page = await openLab(t, 4000, SHOP)
  await page.click('[data-quick=send]')
  await says(page, '[data-quick=producer]', /^\+ Producer$/)
  await says(page, '.pic-group [data-quick=consumer]', /^\+ Consumer$/)
  await page.click('.pic-groups > div > p [data-quick=consumer]:text("+ Group")')
  await says(page, 'dialog', /^New consumer/)
  await enter(page, 'output', 'printed')
  await page.click('[data-node=reader-1]')
  await page.click('[data-do=change]')
  await enter(page, 'instances', '2')
  await says(page, '.pic-client:has([data-node=reader-1-2])', /→\sprinted/)
  await page.click('[data-broker="2"] [data-quick=crash]')
  await page.click('[data-broker="2"] [data-quick=start]')
  await page.click('[data-quick=producer]')
  await page.click('dialog summary')
  await page.selectOption('dialog [name=acks]', '1')
  await page.click('dialog button.primary')
  await page.click('[data-quick=topic]')
  await page.keyboard.press('Enter')
  await page.click('[data-do=command]')
  await page.selectOption('dialog [name=do]', 'link')
  await page.fill('dialog [name=from]', '1')
  await page.fill('dialog [name=to]', '3')
  await page.check('dialog [name=cut]')
  assert.deepEqual(await violations(page), [])
  await page.click('dialog button.primary')
  await says(page, '[data-node="1"]', /cut from 3/)
  await page.click('[data-quick=heal]')
  await page.click('[data-panel=script]')
  await says(
    page,
    '.command-list',
    /send one.*reader-1 on tickets in group reader-1.*Restart reader-1.*Kill broker 2.*Start broker 2.*\(acks=1.*topic topic-1.*cut=true.*Heal/,
  )
})

test("the ledger's headline is the worst thing that happened, and names whose records it counts", async (t) => {
  const topic = { ...SHOP[0], partitions: 1 }
  const shop = SHOP[1]
  const ann = { ...SHOP[2], crashAfter: 2 }
  const late = (commit) => [topic, shop, { ...ann, at: 3500, commit }, { at: 6000, do: 'startClient', client: 'ann' }]
  /** @type {[object[], string, RegExp][]} */
  const cases = [
    [SHOP, 'good', /^Nothing that was acknowledged to shop is lost\.$/],
    [late('before'), 'bad', /^Group billing never processed \d records \(#\d.*\)\.$/],
    [late('after'), 'bad', /^Group billing processed .* again.*\(#1.*\)\.$/],
    [
      [topic, { ...shop, idempotent: false }, { at: 900, do: 'loseAck', client: 'shop' }],
      'bad',
      /duplicates? from shop/,
    ],
  ]
  const page = await openLab(t, 1, SHOP)
  await page.click('[data-panel=ledger]')
  for (const [commands, tone, words] of cases) {
    await visit(page, address(20000, commands))
    await says(page, `.ledger-verdict.${tone}`, words)
    assert.equal(await page.locator('[data-row=tickets]').count(), 0, "the topic's row repeats the producer's")
  }
})

/** The messages that can be seen, as one reads them. */
const inReadingOrder = (page, selector) =>
  page.locator(selector).evaluateAll((all) =>
    all
      .filter((one) => one.checkVisibility())
      .map((one) => ({ box: one.getBoundingClientRect(), text: one.textContent.trim() }))
      .sort((a, b) => Math.round((a.box.y - b.box.y) / 10) || a.box.x - b.box.x)
      .map(({ text }) => text),
  )

test('messages run from left to right in both pictures, and each opens by mouse and by keyboard', async (t) => {
  const page = await openLab(t, 5000, [{ ...SHOP[0], partitions: 1 }, { ...SHOP[1], count: 4 }, SHOP[2]])
  await page.evaluate(() => {
    globalThis.opened = []
    document.addEventListener('open-message', (event) => globalThis.opened.push(Reflect.get(event, 'detail')), true)
  })
  /** Closes the viewer, and tells which message it was opened for. */
  const lastOpened = async () => {
    await page.waitForSelector('dialog[open]')
    await closeDialogs(page)
    return page.evaluate(() => globalThis.opened.at(-1))
  }
  const focused = () => page.evaluate(() => document.activeElement.textContent.trim())
  for (const selector of ['.pic-cell', '.pic-received li'])
    await becomes(() => inReadingOrder(page, selector), ['#1', '#2', '#3', '#4'])
  await page.click('.pic-cell:has-text("#2")')
  const { topic, partition, offset, record } = await lastOpened()
  assert.deepEqual([topic, partition, offset], ['tickets', 0, 1])
  await page.click('.pic-received >> text=#2')
  assert.deepEqual([(await lastOpened()).record, await page.evaluate(() => globalThis.opened.length)], [record, 2])

  const commands = [
    { do: 'exchange', exchange: 'payment.events', type: 'fanout' },
    { do: 'queue', queue: 'printing', ttlMs: 60_000 },
    { do: 'queue', queue: 'unused' },
    { do: 'bind', exchange: 'payment.events', queue: 'printing' },
    { do: 'publisher', client: 'shop', exchange: 'payment.events', count: 30, everyMs: 10 },
    { do: 'worker', client: 'printer', queue: 'printing', workMs: 2000, prefetch: 1 },
    { at: 6000, do: 'crashQueueServer' },
    { at: 6100, do: 'crashClient', client: 'printer' },
    { at: 6500, do: 'startQueueServer' },
  ]
  await visit(page, address(5500, commands, 2))
  await reaches(page, 5500)
  const waiting = '[data-node="queue:printing"] li'
  const atPrinter = '.qp-consumer li'
  await becomes(() => inReadingOrder(page, atPrinter), ['✓ #1', '✓ #2', '#3'])
  assert.deepEqual((await inReadingOrder(page, waiting)).slice(0, 3), ['#4', '#5', '#6'])
  await says(page, '[data-node="queue:printing"]', /27 ready.*TTL 1 min/)
  assert.doesNotMatch(await page.textContent('.qp-groups'), /\b0 |no key/)

  await t.test('the messages are one stop for Tab, and none that is cut off takes the focus', async () => {
    assert.equal(await page.locator('[data-message]:visible:not([tabindex="-1"])').count(), 1)
    await page.focus('[data-node="queue:printing"] .pic-head')
    for (const key of ['ArrowRight', 'ArrowRight']) await page.keyboard.press(key)
    assert.equal(await focused(), '#5')
    await page.keyboard.press('End')
    assert.equal(await focused(), '#3')
    await page.keyboard.press('Enter')
    const { queue, text } = await lastOpened()
    assert.deepEqual([queue, text], ['printing', '#3'])
    const isCutOff = (list) => list.scrollHeight > list.clientHeight + 2
    await becomes(() => page.locator('[data-node="queue:printing"] ol').evaluate(isCutOff), false)
  })

  await t.test('a restart of the server marks no message that nobody has had', async () => {
    await visit(page, address(12_000, commands, 2))
    await reaches(page, 12_000)
    await says(page, '[data-node="queue:printing"] ol', /#3 #4 #5/)
    assert.doesNotMatch(await page.textContent('[data-node="queue:printing"] ol'), /↻ #(?!3\b)/)
  })
})

test("while the clock runs, a record's legs are drawn in turn, and each place shows it after its chip", () => {
  const frame = (node, to, api, answers) => ({
    kind: 'frame',
    node,
    to,
    api,
    answers,
    at: 0,
    arrives: 1,
    records: [7],
    numbers: [1],
  })
  const flights = [frame('shop', 1, 'Produce', null), frame(1, 2, 'Fetch', 1), frame(1, 'ann', 'Fetch', 2)]
  const scene = {
    partitions: [{ replicas: [1, 2].map((broker) => ({ broker, cells: [{ record: 7 }] })) }],
    clients: [{ name: 'ann', received: [{ record: 7 }] }],
  }
  const seen = (now, speed = 1) => {
    const drawn = animatedScene(/** @type {any} */ ({ scene, flights, clock: { now } }), speed, true)
    const places = [...drawn.scene.partitions[0].replicas.map(({ cells }) => cells), drawn.scene.clients[0].received]
    return `${drawn.flights.map(({ to }) => to)} ${places.map(({ length }) => length).join('')}`
  }
  assert.deepEqual(
    [100, 400, 700, 1000].map((now) => seen(now)),
    ['1 000', '2 100', 'ann 110', ' 111'],
  )
  assert.equal(seen(100, 0), ' 111', 'a clock that stands shows the state as it is')
})

test('a preset opens in the Lab, and its run becomes a lesson', async (t) => {
  const page = await open(t, '#/map/rabbitmq')
  await page.click('[data-do=presets]')
  await page.click('[data-preset=retries]')
  await page.waitForSelector('dialog', { state: 'detached' })
  await page.click('[data-entry=share]')
  await page.click('[data-do=open-in-lab]')
  await page.click('[data-do=run-in-lab]')
  await page.click('[data-view=brokers]')
  await says(page, '.qp', /mailer\.dlq/)
  await page.click('[data-do=to-lesson]')
  await page.click('[data-do=try]')
  await shows(page, 0)
})
