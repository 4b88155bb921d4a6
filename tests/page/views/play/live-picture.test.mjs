// Play: its picture, sentence, demo and traces. The first visit is in ../first-visit.test.mjs.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Spans } from '../../../../www/js/state/ledger/spans.js'
import { MOTION, openChromium, shareRenderer, startSite, until } from '../../../support/browser.mjs'
import { submit } from '../../../support/playground/forms.mjs'
import { open as openInNode, tabmq } from '../../../support/node.mjs'
import { becomes, closeDialogs, goTo, openPage, ready, says, violations } from '../../../support/page.mjs'
import { SENTENCE, api, texts } from '../queues/queue-tools.mjs'
import { services } from '../../../support/playground/services.mjs'

shareRenderer('kafka')

const LONG = { timeoutMs: 90_000 }

async function open(t, query = 'demo=off&lang=en', options = {}) {
  return openPage(await openChromium(t, { options }), await startSite(t), { query, view: 'play' })
}

async function send(page, text) {
  await page.fill('[name=message]', text)
  await page.press('[name=message]', 'Enter')
}

const arrives = (page, text) =>
  page.locator('.pic-received .own', { hasText: text }).first().waitFor({ timeout: 90_000 })
const create = (page, topic, numPartitions = 1, more = {}) =>
  page.evaluate((one) => globalThis.tabmq.admin.createTopics({ topics: [one] }), { topic, numPartitions, ...more })
const stored = (page, topic) =>
  page.evaluate(async (topic) => {
    const ends = await globalThis.tabmq.admin.fetchTopicOffsets(topic)
    return ends.reduce((sum, { high }) => sum + Number(high), 0)
  }, topic)

async function act(page, client, action) {
  await page.click(`[data-menu="${client}"]`)
  await page.click(`[data-client-do=${action}]`)
}

test('scattered offsets keep their count in bounded memory', { tags: ['ci'] }, () => {
  const spans = new Spans()
  for (let from = 0; from < 10_000; from += 10) spans.add(from, from + 5)
  assert.deepEqual([spans.count, spans.list.length], [5000, 64])
  assert.deepEqual(spans.unite(9993, 9998), [{ from: 9993, to: 9995 }])
  assert.deepEqual(spans.cut(9996), { removed: [{ from: 9996, to: 9998, count: 2 }], unsure: 0 })
  assert.ok(spans.cut(100).unsure > 0)
})

test('a message is seen in its order: chip, cell, copies, chip, arrival', async (t) => {
  const page = await open(t, undefined, MOTION)
  // All three wait for the one topic that the first creates.
  for (const text of ['one', 'two', 'three']) await send(page, text)
  await becomes(async () => (await texts(page, '.pic-received .own')).sort(), ['one', 'three', 'two'])
  assert.equal(await page.locator('.pic-lane:has(.own)').count(), 3, 'messages without a key take turns')
  assert.deepEqual(await page.evaluate(() => globalThis.tabmq.store.userTopics()), ['messages'])
  await page.evaluate(() => {
    const seen = (globalThis.seen = [])
    const count = (selector) =>
      [...document.querySelectorAll(selector)].filter((one) => /four/.test(one.textContent)).length
    new MutationObserver(() => {
      const state = ['.pic-flight', '.pic-cell', '.pic-received li'].map(count).join()
      if (state !== seen.at(-1)) seen.push(state)
    }).observe(document.querySelector('tabmq-picture'), { subtree: true, childList: true, characterData: true })
  })
  await send(page, 'four')
  await says(
    page,
    SENTENCE,
    /^Broker \d stored “four” in partition \d\. Brokers \d and \d copied it\. reader-1 received it\.$/,
  )
  await arrives(page, 'four')
  const seen = await page.evaluate(() => globalThis.seen)
  assert.match(seen.filter((state) => !/^0,.,0/.test(state)).join(' '), /^1,0,0 (1,1,0 )?2,1,0 (1,1,0 )+0,1,1$/)

  await t.test('the Enter that ends a Korean syllable sends once, and the whole word', async () => {
    const devtools = await page.context().newCDPSession(page)
    await devtools.send('Input.insertText', { text: '안' })
    await devtools.send('Input.imeSetComposition', { text: '녕', selectionStart: 1, selectionEnd: 1 })
    await devtools.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', key: 'Enter', windowsVirtualKeyCode: 229 })
    await devtools.send('Input.insertText', { text: '녕' })
    await page.keyboard.press('Enter')
    await page.keyboard.press('Enter')
    await arrives(page, /^\s*안녕\s*$/)
    assert.deepEqual([await stored(page, 'messages'), await page.inputValue('[name=message]')], [5, ''])
  })

  await t.test('a failed send keeps the text and says why', async () => {
    await send(page, 'x'.repeat(1_100_000))
    await says(page, '[data-note=send]', /^The send failed\. .*(large|bytes)/i)
    assert.equal((await page.inputValue('[name=message]')).length, 1_100_000)
  })

  await t.test('a send that waits says what for, can be cancelled, and goes on after the repair', async () => {
    const homes = () => page.$$eval('.pic-lane', (lanes) => lanes.map(({ dataset }) => dataset.lane))
    await page.click('[data-do=kill-1]')
    await says(page, SENTENCE, /took over/)
    const before = await homes()
    await page.click('[data-do=kill-2]')
    await says(page, SENTENCE, /needs a majority\. Start a broker/)
    assert.deepEqual(await homes(), before, 'a partition stays with its last leader')
    await send(page, 'patient')
    await says(page, '.play-form [data-waiting] [role=status]', /broker/i)
    await page.click('.play-form [data-do=give-up]')
    await becomes(() => page.inputValue('[name=message]'), 'patient')
    await page.press('[name=message]', 'Enter')
    for (const id of [1, 2]) await page.click(`[data-do=start-${id}]`)
    await until('it arrives', async () => (await texts(page, '.pic-received li')).includes('patient'), LONG)
  })
})

test("the demo's first message is shown without chips, by a consumer that has its partition", async (t) => {
  const page = await (await openChromium(t, { options: MOTION })).context.newPage()
  await page.addInitScript(() => {
    let hadChip = false
    new MutationObserver(() => {
      const consumer = document.querySelector('.pic-client:has(.pic-received li)')
      if (consumer) globalThis.firstArrival ??= { hadChip, consumer: consumer.textContent }
      hadChip ||= document.querySelector('.pic-flight') !== null
    }).observe(document, { subtree: true, childList: true })
  })
  await page.goto(`${(await startSite(t)).url}/?lang=en`)

  const first = await (await page.waitForFunction(() => globalThis.firstArrival)).jsonValue()
  assert.equal(first.hadChip, false)
  assert.doesNotMatch(first.consumer, /no partition/)
  await page.waitForSelector('.pic-flight', { state: 'attached' })
})

test('a slowed consumer reads all three partitions in turn', async (t) => {
  const page = await open(t, 'lang=en')
  await act(page, 'baristas/barista-2', 'stop')
  await act(page, 'baristas/barista-1', 'slow')

  // Without a backlog in each partition, the consumer would only follow the order of the sends.
  await page.evaluate(() => {
    const messages = [0, 1, 2].flatMap((partition) => Array(20).fill({ partition, value: `rush${partition}` }))
    return globalThis.tabmq.cluster.kafka().producer().send({ topic: 'coffee-orders', messages })
  })
  const lastThree = async () => (await texts(page, '.pic-client.running .pic-received li')).slice(-3).sort()
  await becomes(lastThree, ['rush0', 'rush1', 'rush2'])
})

test("the demo leaves the user's message in sight, and its clients can be controlled", async (t) => {
  const page = await open(t, 'lang=en', MOTION)
  // Before the demo has its topic.
  await send(page, 'mine')
  await arrives(page, 'mine')
  const said = await page.textContent(SENTENCE)
  await page.locator('.pic-cell.pinned', { hasText: 'mine' }).waitFor({ timeout: 90_000 })
  assert.deepEqual([await texts(page, '.pic-received .own'), await page.textContent(SENTENCE)], [['mine'], said])

  await page.click('[data-do=add-group]')
  await says(page, SENTENCE, /reader-1 is alone in group readers/)
  await becomes(() => page.locator('.pic-lines .reads:not(.dropped)').count(), 6)
  assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), 'all fits 1280 x 720')
  assert.deepEqual(await violations(page), [])

  await page.click('.pic-cell.pinned')
  const steps = () => page.$$eval('[data-step]', (all) => [...new Set(all.map((one) => one.dataset.step))].sort())
  const whole = ['acked', 'appended', 'committed', 'copied', 'delivered', 'partitioned', 'sent', 'watermark']
  await becomes(steps, whole)
  await closeDialogs(page)
  await page.locator('.pic-received .own button').first().click()
  await says(page, 'dialog tabmq-record', /mine/)
  await closeDialogs(page)

  await act(page, 'readers/reader-1', 'stop')
  await says(page, SENTENCE, /group readers is empty/)
  assert.equal(await page.locator('.pic-lane.unread').count(), 0, 'the other group reads on')
  await act(page, 'readers/reader-1', 'remove')
  await says(page, SENTENCE, /group readers is empty/)
  await page.click('[data-group=readers] [data-do=delete-group]')
  await submit(page)
  await page.waitForSelector('[data-group=readers]', { state: 'detached' })
  await act(page, 'baristas/barista-1', 'slow')
  await says(page, SENTENCE, /barista-1 is slow/)
  await act(page, 'baristas/barista-1', 'crash')
  await page.waitForSelector('.pic-lane.unread')
  await says(page, SENTENCE, /barista-1 is gone. The rest of group baristas took over/)
  await act(page, 'baristas/barista-1', 'start')
  await says(page, SENTENCE, /barista-1 joined group baristas, and the partitions were shared out/)

  await page.click('[data-do=stop-demo]')
  await page.waitForSelector('[data-node="/demo"]', { state: 'detached' })
  await send(page, 'afterwards')
  await arrives(page, 'afterwards')
})

test('Play is true in a second tab and after a reload, and draws nothing while hidden', async (t) => {
  const page = await open(t, 'lang=en', MOTION)
  await send(page, 'first')
  await arrives(page, 'first')
  const isTrue = async (tab, text, ofDemo) => {
    await ready(tab)
    await tab.waitForSelector(ofDemo)
    await tab
      .locator('.pic-cell', { hasText: /latte|mocha|tea|cocoa|chai/ })
      .first()
      .waitFor()
    await send(tab, text)
    await arrives(tab, text)
  }

  const second = await page.context().newPage()
  await second.goto(page.url())
  await says(second, '[data-node="baristas/barista-1"]', /runs elsewhere/)
  await says(second, '[data-node="/demo"]', /\d+ sent.*runs elsewhere/)
  // A change moves all services to its tab.
  await second.click('[data-do=add-group]')
  await isTrue(second, 'from the second tab', '[data-demo=running]')
  await says(page, '[data-node="readers/reader-1"]', /0 1 2 runs elsewhere/)
  await second.close()
  await page.waitForSelector('[data-demo=running]')

  // A headless browser hides no tab.
  const hide = (hidden) =>
    page.evaluate((hidden) => {
      Object.defineProperty(document, 'hidden', { value: hidden, configurable: true })
      document.dispatchEvent(new Event('visibilitychange'))
    }, hidden)
  await hide(true)
  await page.waitForFunction(() => !document.getAnimations().length && !document.querySelector('.pic-flight, .dropped'))
  await page.evaluate(() => {
    globalThis.drawn = []
    const all = { subtree: true, childList: true, attributes: true, characterData: true }
    new MutationObserver(([{ target }]) => globalThis.drawn.push(target.nodeName)).observe(document.body, all)
  })
  const before = await stored(page, 'coffee-orders')
  await until('the demo has gone on', async () => (await stored(page, 'coffee-orders')) > before + 2)
  assert.deepEqual(await page.evaluate(() => [globalThis.drawn, document.getAnimations().length]), [[], 0])
  await hide(false)
  await page.waitForSelector('.pic-flight', { state: 'attached' })

  await page.click('[data-do=stop-demo]')
  await page.waitForSelector('[data-demo=stopped]')
  await page.reload()
  await isTrue(page, 'after the reload', '[data-do=start-demo]')
})

test('Play works on a run of the Lab, on a cluster in Node, and through a pipe', async (t) => {
  const browser = await openChromium(t, { options: MOTION })
  const lab = await openPage(browser, await startSite(t), { query: 'source=lab&lang=en', view: 'play' })
  await send(lab, 'simulated')
  await arrives(lab, 'simulated')
  await lab.close()

  const [address] = await (await openInNode(t)).listen()
  for (const { command, kills } of [
    { command: ['--port', '0', '--brokers', '3', '--ui'], kills: 3 },
    { command: ['pipe', '--to', address, '--ui'], kills: 0 },
  ]) {
    const { printed } = tabmq(t, ...command)
    const url = () => /^the page is at (.*)$/m.exec(printed.out)?.[1]
    await until('the command has printed its page', url)
    const page = await browser.open(`${url()}&lang=en#/play`)
    await ready(page)
    await send(page, 'from afar')
    await arrives(page, 'from afar')
    assert.equal(await page.locator('.play-kill').count(), kills)
    await page.close()
  }
})

test('Play stays usable with large things, also on a phone', { timeout: 280_000 }, async (t) => {
  const page = await open(t, 'demo=off&lang=en&storage=memory', { ...MOTION, viewport: { width: 390, height: 740 } })
  const fits = async (text) => {
    await arrives(page, text)
    // The page scrolls smoothly, so only a position that lasts counts.
    let lastY
    await until('the arrival rests between the header and the sentence', async () => {
      const { y, height } = await page.locator('.pic-received .own').first().boundingBox()
      const isAtRest = y === lastY
      lastY = y
      return isAtRest && y > 100 && y + height < (await page.locator(SENTENCE).boundingBox()).y
    })
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390)
    assert.ok((await page.locator('tabmq-play *').count()) < 1500)
  }
  await create(page, 'n'.repeat(249), 1000, { replicationFactor: 1 })
  await page.waitForSelector('[data-capped]')
  await page.fill('[name=key]', 'far')
  await send(page, `שלום ${'x'.repeat(900_000)}`)
  await fits('שלום')
  await page.locator('.pic-cell.own', { hasText: 'שלום' }).waitFor()

  await create(page, 'speed', 3)
  await page.selectOption('[name=play-topic]', 'speed')
  await services(page).put({
    name: 'load',
    outputs: [{ name: 'speed' }],
    rate: 50_000,
    key: '{n}',
    options: { size: 100 },
  })
  await until('there is a flood', async () => (await stored(page, 'speed')) > 20_000, LONG)
  await send(page, 'in the flood')
  await fits('in the flood')
  await page.locator('.pic-cell.pinned', { hasText: 'in the flood' }).waitFor()
})

test('on a phone, a message travels from top to bottom, and its partition and its arrival come into sight', async (t) => {
  const page = await open(t, undefined, { viewport: { width: 390, height: 844 } })
  await create(page, 'orders', 3)
  await page.waitForSelector('.pic-lane.leader[data-partition="2"]')

  for (const text of ['one', 'two', 'three']) {
    await send(page, text)
    await arrives(page, text)
    const stops = [
      page.locator('.play-form'),
      page.locator('.pic-lane.leader .own', { hasText: text }),
      page.locator('.pic-received .own', { hasText: text }),
      page.locator(SENTENCE),
    ]
    const [form, cell, arrival, sentence] = await Promise.all(stops.map((stop) => stop.boundingBox()))
    assert.ok(form.y < cell.y && cell.y < arrival.y, `${text} has gone down`)
    assert.ok(cell.y > 100 && arrival.y + arrival.height < sentence.y, `${text} is in sight`)
  }
})

test('Play shows the topic that the user made or sent to elsewhere', async (t) => {
  const page = await open(t, 'lang=en')
  const shows = (topic) => becomes(() => page.inputValue('[name=play-topic]'), topic)
  const elsewhere = async (work, topic) => {
    await goTo(page, 'code')
    await work()
    await goTo(page, 'play')
    await shows(topic)
  }
  const known = (topic) => page.waitForFunction((topic) => globalThis.tabmq.store.model.topics.has(topic), topic)
  await page.waitForSelector('[data-arrived]')
  await says(page, '[data-do=stop-demo]', /^Stop the demo$/)
  await elsewhere(() => create(page, 'payments').then(() => known('payments')), 'payments')
  await says(page, '[data-do=stop-demo]', /^Stop the demo on coffee-orders$/)
  await elsewhere(() => create(page, 'refunds').then(() => known('refunds')), 'refunds')
  await elsewhere(async () => {
    await page.evaluate(() =>
      globalThis.tabmq.kafka.producer().send({ topic: 'payments', messages: [{ value: '9 €' }] }),
    )
    await page.waitForFunction(() =>
      Object.values(globalThis.tabmq.store.model.topics.get('payments')[0].progress).every((one) => one.highWatermark),
    )
  }, 'payments')
  await says(page, '.pic-cell', /9 €/)
  await elsewhere(() => {}, 'payments')

  await page.click('[data-do=new-topic]')
  await page.locator('.play-new-topic input').fill('주문')
  await page.keyboard.press('Enter')
  await says(page, '.play-new-topic .error', /249/)
  await page.keyboard.press('Escape')
  await page.selectOption('[name=play-topic]', 'refunds')
  await page.reload()
  await shows('refunds')
  await send(page, 'still')
  await arrives(page, 'still')
  await page.evaluate(() => globalThis.tabmq.admin.deleteTopics({ topics: ['refunds'] }))
  await shows('payments')
  await page.evaluate(() => (location.hash = '#/topics'))
  await page.waitForSelector('tabmq-topics')
  await page.evaluate(() => (location.hash = '#/play/nosuch'))
  await says(page, SENTENCE, /^There is no topic “nosuch”. Your messages go to \S+\.$/)
})

test('with all links cut Play says why a message waits, and a cluster with own topics gets no demo', async (t) => {
  const page = await open(t)
  const cutAll = (cut) =>
    page.evaluate((cut) => {
      for (const from of [1, 2, 3])
        for (const to of [1, 2, 3]) if (from !== to) globalThis.tabmq.source.setLink(from, to, { cut })
    }, cut)
  await send(page, 'before')
  await arrives(page, 'before')
  await cutAll(true)
  await says(page, SENTENCE, /^Too few brokers reach each other/)
  await send(page, 'meanwhile')
  await says(page, '.play-form [data-waiting] [role=status]', /can't reach/)
  await cutAll(false)
  await until('it arrives', async () => (await texts(page, '.pic-received li')).includes('meanwhile'), LONG)

  await page.goto(page.url().replace('demo=off&', ''))
  await ready(page)
  await page.evaluate(() => globalThis.tabmq.demo.begun)
  assert.deepEqual(
    await page.evaluate(() => globalThis.tabmq.admin.listTopics().then((all) => all.filter((one) => one[0] !== '_'))),
    ['messages'],
  )
})

test('acknowledged records that a new leader lacks are counted as lost, by offset', async (t) => {
  const page = await open(t, 'demo=off&lang=en')
  const [first, second] = await page.evaluate(async () => {
    const replicas = [1, 2, 3].filter((id) => id !== globalThis.tabmq.cluster.model.controller)
    const configEntries = [
      { name: 'unclean.leader.election.enable', value: 'true' },
      { name: 'min.insync.replicas', value: '1' },
    ]
    await globalThis.tabmq.admin.createTopics({
      topics: [{ topic: 'risky', replicaAssignment: [{ partition: 0, replicas }], configEntries }],
    })
    return replicas
  })
  const send = (count, acks) =>
    page.evaluate(
      async ([length, acks]) => {
        const producer = globalThis.tabmq.kafka.producer({ idempotent: false })
        await producer.send({
          topic: 'risky',
          acks,
          messages: Array.from({ length }, () => ({ value: crypto.randomUUID() })),
        })
        await producer.disconnect()
      },
      [count, acks],
    )
  const source = (name, ...given) =>
    page.evaluate(([name, given]) => globalThis.tabmq.source[name](...given), [name, given])

  const loses = (count) => becomes(() => page.evaluate(() => globalThis.tabmq.ledger.counts('risky').lost), count)

  await send(3, -1)
  await source('setLink', first, second, { cut: true })
  await send(5, 1)
  await page.waitForFunction(
    (id) => globalThis.tabmq.store.model.topics.get('risky')[0].progress[id].logEnd === 8,
    first,
  )
  // Their texts can't be read yet, and their offsets must not pass for them.
  await says(page, '.pic-cell.pending', /^…$/)
  await source('kill', first)
  // Other records take the offsets of the lost ones.
  await send(7, -1)
  await loses(5)
  await page.waitForSelector('.pic-lost .pic-cell')

  // An unclean election loses committed records, too.
  await source('kill', second)
  await source('start', first)
  await loses(12)
})

test('queues keep their colours through a reload, and a name of spaces can be seen', async (t) => {
  const page = await (await openChromium(t)).open(`${(await startSite(t)).url}/?lang=en#/rabbitmq`)
  const colours = () =>
    page.$$eval('.qp-row', (rows) =>
      rows.map((row) => `${row.querySelector('.qp-queue b')?.textContent} ${/lane-\d/.exec(row.className)}`),
    )
  await page.waitForSelector('.qp-consumer.running')
  await api(page, 'PUT', 'queues/play/%20', { durable: true })
  await becomes(colours, ['“␣” lane-1', 'hello lane-0'])
  await page.reload()
  await page.waitForSelector('.qp-consumer.running')
  await becomes(colours, ['“␣” lane-1', 'hello lane-0'])
})
