// Whether memory and the time to open a cluster grow with its data.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { spread, whole } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'

/** Opening scans the last segment of a log. With both sizes it has 2 MB; with 1,000 MB it would be full. */
const MEGABYTES = sized([10, 1002], [2, 10])

export async function measure() {
  const logs = []
  for (const megabytes of MEGABYTES) {
    progress(`writing ${megabytes} MB`)
    const browser = await openChromium()
    const page = await browser.open()
    /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
    const call = callsOf(page)
    logs.push({
      megabytes,
      browser,
      page,
      call,
      written: await call('write', megabytes),
      opened: /** @type {number[]} */ ([]),
    })
  }
  progress('opening')
  for (const round of rounds(11)) {
    for (const { page, call, opened } of round % 2 ? logs : logs.toReversed()) {
      await page.reload()
      opened.push((await call('open')).ms)
    }
  }
  const rows = []
  for (const { megabytes, browser, call, written, opened } of logs) {
    progress(`reading ${megabytes} MB`)
    const read = await call('read', megabytes)
    await browser.close()
    const seconds = [written, read].map(({ ms }) => (ms / 1000).toFixed(1))
    const memory = whole(Math.max(written.memoryBytes, read.memoryBytes) / 1e6)
    rows.push([megabytes.toLocaleString('en'), ...seconds, memory, spread(opened)])
  }
  await report(
    'large',
    ['log, MB', 'written in, s', 'read in, s', "the broker's wasm memory, MB", 'opened in, ms'],
    rows,
  )
}
