// Files that people give to the page are imported unchanged, or refused with the position of the error and advice.
import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { becomes, goTo, openPage, picture, says, violations } from '../../support/page.mjs'
import { openChromium, openWholeChromium, startSite, temporaryProfile, until } from '../../support/browser.mjs'

/** @typedef {import('playwright-core').Page} Page */

/**
 * @param {Page} page
 * @param {string} name
 * @param {string | Buffer} content
 */
const give = (page, name, content) =>
  page.setInputFiles('tabmq-from-file input[type=file]', {
    name,
    mimeType: 'text/plain',
    buffer: Buffer.from(/** @type {any} */ (content)),
  })

/**
 * Imports the file that was checked. Returns the keys and values in its topic.
 * @param {Page} page
 * @param {string} topic
 * @param {string} key
 */
async function produced(page, topic, key) {
  await page.fill('[data-form=file] [name=topic]', topic)
  await page.selectOption('[data-form=file] [name=key]', key)
  await page.click('[data-form=file] button.primary')
  await says(page, '[data-note=file].good', /^Done: /, { timeoutMs: 60_000 })
  return page.evaluate(async (topic) => {
    const { admin, kafka } = /** @type {any} */ (globalThis).tabmq
    const count = (await admin.fetchTopicOffsets(topic)).reduce((sum, { high }) => sum + Number(high), 0)
    const consumer = kafka.consumer({ groupId: topic })
    const found = []
    await consumer.subscribe({ topic, fromBeginning: true })
    await new Promise((resolve) =>
      consumer.run({
        eachMessage: async ({ message }) => {
          found.push([String(message.key), String(message.value)])
          if (found.length === count) resolve(undefined)
        },
      }),
    )
    await consumer.disconnect()
    return found.sort()
  }, topic)
}

test('files become records as they stand there, whoever saved them', { timeout: 180_000 }, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await openPage(browser, site, { view: 'produce', query: 'demo=off&lang=en&storage=memory' })

  // The header has a line break, and there are more rows than one slice of the file has.
  const rows = Array.from({ length: 30_000 }, (_, id) => `${id},${2 * id}`)
  await give(page, 'prices.csv', `id,"price\n(EUR)"\n${rows.join('\n')}\n`)
  await says(page, '[data-note=file].good', /^prices\.csv: 30,000 records\.$/, { timeoutMs: 60_000 })
  await page.click('[data-form=file] button.primary')
  await says(page, '[data-note=file].good', /^Done: 30,000 records acked/, { timeoutMs: 60_000 })

  // Numbers that don't fit a double, as values and as keys; one object per line in a file with the extension of a list.
  const lines = ['{"b":1,"id":73314510714175489,"2":1e400}', '{"b":2,"id":9223372036854775807,"2":1.0}']
  await give(page, 'ids.json', lines.join('\n'))
  await says(page, '[data-note=file].good', /^ids\.json: 2 records\.$/)
  assert.deepEqual(await produced(page, 'ids', 'id'), [
    ['73314510714175489', lines[0]],
    ['9223372036854775807', lines[1]],
  ])

  // Not UTF-8: the page shows the line in other encodings, and reads the file in the chosen one.
  await give(page, 'people.csv', Buffer.from('id,name\r\n1,Zo\xeb\r\n', 'latin1'))
  await says(page, '[data-note=file].bad', /^people\.csv, line 2: the file is not in UTF-8\.$/)
  await says(page, '[data-form=encoding] option', /windows-1252: 1,Zoë/)
  assert.equal(await page.locator('[data-form=file]').count(), 0)
  assert.deepEqual(await violations(page), [])
  await picture(page, 'encoding.png')
  await page.click('[data-form=encoding] button')
  await says(page, '[data-note=file].good', /^people\.csv: 1 record\.$/)
  assert.deepEqual(await produced(page, 'people', 'name'), [['Zoë', '{"id":"1","name":"Zoë"}']])
})

test('the first records and the skipped lines are shown before they are sent, and follow each choice', async (t) => {
  const query = 'demo=off&lang=en&storage=memory'
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'produce', query })
  const shown = () => page.locator('.file-preview td:last-child').allTextContents()
  const header = page.getByLabel('The first line is a header')
  await give(page, '주문 내역.csv', 'Iris\n5.0,setosa\n4.8,setosa\n6.1,a,b\n')
  await becomes(shown, ['{"column1":"5.0","column2":"setosa"}', '{"column1":"4.8","column2":"setosa"}'])
  assert.deepEqual([await header.isChecked(), await page.inputValue('[data-form=file] [name=topic]')], [false, 'file'])
  await says(page, '[data-skipped=above]', /^Skipped 1 line above the table: line 1: Iris$/)
  await says(page, '[data-skipped=cells]', /more cells.*: line 4: 6\.1,a,b$/)
  assert.deepEqual(await violations(page), [])
  await header.press('Space')
  await becomes(shown, ['{"5.0":"4.8","setosa":"setosa"}'])
  await says(page, '[data-header]', /not sent as a record: 5\.0, setosa$/)
  await page.keyboard.press('Space')
  await says(page, '[data-form=file] button.primary', /^Send 2 records$/)
  await page.selectOption('[name=format]', 'lines')
  await becomes(shown, ['Iris', '5.0,setosa', '4.8,setosa', '6.1,a,b'])

  await give(page, 'Café (1).json', '{"users":[{"id":1},{"id":2}],"teams":[{"id":3}]}')
  await becomes(shown, ['{"id":1}', '{"id":2}'])
  assert.equal(await page.inputValue('[data-form=file] [name=topic]'), 'Cafe-1')
  await page.selectOption('[name=list]', '.teams')
  await says(page, '[data-skipped=outside]', /line 1: \.users$/)
  assert.deepEqual(await produced(page, 'teams', 'id'), [['3', '{"id":3}']])
  await page.click('text=Show the records')
  await says(page, 'tabmq-records', /"id": ?3/)
})

test(
  'records, filters and charts take what others chose: long numbers, large values, long names',
  { timeout: 180_000 },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await openPage(browser, site, { view: 'records', query: 'demo=off&lang=en&storage=memory' })
    const size = await page.evaluate(async () => {
      const { admin, kafka } = /** @type {any} */ (globalThis).tabmq
      const configEntries = [{ name: 'max.message.bytes', value: '4000000' }]
      await admin.createTopics({ topics: [{ topic: 'numbers', numPartitions: 1, configEntries }] })
      const large = JSON.stringify(Array.from({ length: 130_000 }, (_, i) => ({ i, s: 'abcdef' })))
      const messages = [{ value: '{"id":73314510714175489,"e":1e400}' }, { value: '{"id":73314510714175488}' }]
      const producer = kafka.producer({ batchSize: 4_000_000 })
      await producer.send({ topic: 'numbers', messages })
      await producer.send({ topic: 'numbers', messages: [{ value: large }] })
      const image = '<img src="x" onerror="document.title = this.src">'
      await producer.send({ topic: 'numbers', messages: [{ key: image, value: image, headers: { [image]: image } }] })
      const consumer = kafka.consumer({ groupId: 'g'.repeat(400) })
      await consumer.subscribe({ topic: 'numbers', fromBeginning: true })
      await consumer.run({ eachMessage: async () => {} })
      return large.length
    })
    await page.selectOption('tabmq-records [name=topic]', 'numbers')
    await page.selectOption('tabmq-records [name=order]', 'oldest')
    await says(page, '.virtual-row', /73314510714175489/)
    await page.click('.virtual-row >> nth=0')
    await says(page, '[data-part=value] pre', /^\{\s+"id": 73314510714175489,\s+"e": 1e400\s+\}$/)
    await page.click('.virtual-row >> nth=2')
    await says(page, '[data-part=value]', /The first 66 kB of 3\.3 MB\./)
    assert.ok((await page.textContent('[data-part=value] pre')).length < size / 10)

    // HTML is text.
    await page.click('.virtual-row >> nth=3')
    await says(page, '[data-part=value] pre', /^<img src="x" onerror=/)
    assert.match((await page.textContent('.virtual-row >> nth=3')) ?? '', /<img src="x"/)
    assert.equal(await page.locator('img[src=x]').count(), 0)

    await page.click('[data-do=go-to]')
    await page.fill('dialog [name=time]', `${Date.parse('2024-10-29T04:34:22Z')}000000`)
    await page.press('dialog [name=time]', 'Enter')
    await says(page, '[data-part=value] pre', /73314510714175489/)

    await page.selectOption('tabmq-records [name=kind]', 'filter')
    await page.fill('tabmq-records [name=text]', 'value.id = 73314510714175488')
    await page.click('[data-do=search]')
    await says(page, 'tabmq-records', /1 record found among 4 /)
    await says(page, '.virtual-row', /73314510714175488/)

    // The lag of that group has a chart of its own.
    await goTo(page, 'charts')
    await says(page, '[data-chart=lag]', /g{400}/)
    for (const width of [1280, 360]) {
      await page.setViewportSize({ width, height: 800 })
      await becomes(() => page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0)
    }
  },
)

test(
  'in a frame of another site the page says that storage is refused, and opens without it',
  { timeout: 120_000 },
  async (t) => {
    const site = await startSite(t)
    // Private windows, and the settings of many people, do this.
    const profile = await temporaryProfile(t)
    await mkdir(join(profile, 'Default'))
    await writeFile(
      join(profile, 'Default', 'Preferences'),
      JSON.stringify({ profile: { cookie_controls_mode: 1, block_third_party_cookies: true } }),
    )
    const browser = await openWholeChromium(t, { profile, options: { bypassCSP: true } })
    const page = await browser.open(`${site.url}/pages/blank.html`)
    const other = new URL(site.url)
    other.hostname = 'localhost'
    await page.evaluate((src) => {
      document.body.append(Object.assign(document.createElement('iframe'), { src, width: 900, height: 700 }))
    }, `${other.origin}/?demo=off&lang=en`)
    const frame = await until('the frame is there', () =>
      page.frames().find((one) => one.url().startsWith(other.origin)),
    )
    await frame.waitForSelector('[data-failure=frame]')
    const said = await frame.innerText('.failure')
    assert.match(said, /gives this page no storage, because the page is in a frame of another site/)
    assert.doesNotMatch(said, /private window|disk space/, 'what does not help here')
    assert.equal(await frame.getAttribute('[data-do=tab]', 'href'), frame.url())
    await picture(page, 'failure-frame.png')
    await frame.click('[data-do=memory]')
    await frame.waitForFunction(() => document.body.dataset.ready, null, { timeout: 60_000 })
  },
)
