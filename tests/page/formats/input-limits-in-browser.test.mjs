// The page names the limit that a file or a link is over, and goes on. input-limits.test.mjs has each limit to the
// byte.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pack } from '../../../www/js/formats/packed-text.js'
import { zip } from '../../../www/sdk/zip/format.js'
import { openChromium, startSite } from '../../support/browser.mjs'
import { openPage, says, visit } from '../../support/page.mjs'

test('what is too large or damaged is refused in words', { timeout: 120_000 }, async (t) => {
  const query = 'demo=off&lang=en&storage=memory'
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'produce', query })
  const drop = (input, name, contents) =>
    page.setInputFiles(input, { name, mimeType: 'application/octet-stream', buffer: Buffer.from(contents) })
  const columns = (count) => `${Array(count).fill('a')}\n${Array(count).fill('1')}\n`
  await drop('input[type=file]', 'wide.csv', columns(100_001))
  await says(page, '[data-note=file]', /wide\.csv, line 1: this row has more than 100,000 columns/)
  await drop('input[type=file]', 'wide.csv', columns(20_000))
  await says(page, '[data-note=file]', /wide\.csv: 1 record\..* a_20, …/)
  assert.equal(await page.locator('[data-form=file] [name=key] option').count(), 1001)
  await page.click('[data-form=file] button.primary')
  await says(page, '[data-note=file].good', /^Done: 1 /)

  const damaged = zip([[Buffer.from('t-0/0.log'), Buffer.from('records')]])
  damaged[40] ^= 1
  await drop('input[type=file]', 'a.zip', damaged)
  await says(page, '[data-note=file]', /can’t be read.*a\.zip, byte 39: t-0\/0\.log is damaged: its checksum is wrong/)

  const large = pack(' '.repeat(5e6))
  for (const [hash, place, words] of /** @type {[string, string, RegExp][]} */ ([
    [`share?scenario=1.${large}`, '[data-scenario=bad]', /too large: the limit is 256 KiB/],
    [
      `share?scenario=1.${pack('{"brokers":3,"generators":[{"producers":1e9}]}')}`,
      '[data-scenario=bad]',
      /generators\[0\]\.producers\. It must be a whole number from 1 to 16/,
    ],
    [`lessons/own?lesson=${large}`, '.lab-error', /too large: it unpacks to more than 4 MB/],
    [
      `lessons/edit?lesson=${pack(JSON.stringify({ steps: Array(1e5).fill({}) }))}`,
      '.lab-error',
      /steps: .* 100 entries/,
    ],
    [`lab?script=${large}`, '.lab-error', /too large: it unpacks to more than 4 MB/],
  ])) {
    await visit(page, `#/${hash}`)
    await says(page, place, words)
  }

  await visit(page, '#/share')
  await page.click('[data-do=snapshots]')
  await page.waitForSelector('[name=import-zip]', { state: 'attached' })
  await page.evaluate(() => {
    const part = new Blob([new Uint8Array(1e6)])
    const dataTransfer = new DataTransfer()
    dataTransfer.items.add(new File(Array(2001).fill(part), 'huge.zip'))
    document.querySelector('tabmq-keep .drop').dispatchEvent(new DragEvent('drop', { dataTransfer, cancelable: true }))
  })
  await says(page, '[data-note=keep]', /Nothing was imported\. The file can’t be read.*huge\.zip: more than 2 GB/)
})
