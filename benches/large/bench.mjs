// Whether memory and the time to open a cluster grow with its data.
//
// Random records are written in sends of 1 MB, and the cluster is opened 11 times. With one partition, each record has
// 50 kB. With 1,000, each send has a 1 kB record for every partition. Opening scans only the data after each log's
// checkpoint, which is about 1 MiB at most.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { spread, whole } from '../harness/figures.js'
import { progress, report, rounds, sized } from '../harness/job.mjs'

/** Megabytes and partitions. */
const SIZES = sized(
  [
    [10, 1],
    [1002, 1],
    [1002, 1000],
  ],
  [
    [2, 1],
    [4, 10],
  ],
)

export async function measure() {
  const logs = []
  for (const [megabytes, partitions] of SIZES) {
    progress(`writing ${megabytes} MB to ${partitions} partitions`)
    const browser = await openChromium()
    const page = await browser.open()
    /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
    const call = callsOf(page)
    logs.push({
      megabytes,
      partitions,
      browser,
      page,
      call,
      written: await call('write', megabytes, partitions),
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
  for (const { megabytes, partitions, browser, call, written, opened } of logs) {
    progress(`reading ${megabytes} MB`)
    const read = await call('read', megabytes, partitions)
    await browser.close()
    const seconds = [written, read].map(({ ms }) => (ms / 1000).toFixed(1))
    const memory = whole(Math.max(written.memoryBytes, read.memoryBytes) / 1e6)
    rows.push([
      ...[megabytes, partitions].map((count) => count.toLocaleString('en')),
      ...seconds,
      memory,
      spread(opened),
    ])
  }
  await report(
    'large',
    ['stored, MB', 'partitions', 'written in, s', 'read in, s', "the broker's wasm memory, MB", 'opened in, ms'],
    rows,
  )
}
