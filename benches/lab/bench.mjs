// The Lab with a minute of a busy cluster.
import { callsOf, openChromium } from '../harness/browser.mjs'
import { spread, whole } from '../harness/figures.js'
import { report, rounds, sized } from '../harness/job.mjs'

export async function measure() {
  const browser = await openChromium()
  const page = await browser.open('/?demo=off&lang=en#/network')
  await page.waitForFunction(() => document.body?.dataset.ready)
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  const found = await call('exercise', {
    runMs: sized(60_000, 6000),
    replays: rounds(3).length,
    playMs: sized(3000, 300),
  })
  await browser.close()
  await report(
    'lab',
    ['', 'measured'],
    [
      ['events in the run', found.events.toLocaleString('en')],
      ['replay, events/s', spread(found.rates)],
      ['a seek back, ms', spread(found.seeksMs)],
      ['frames/s while it plays', whole(found.framesPerSecond)],
      ["the wasm's memory after the run, MB", whole(found.memoryBytes / 1e6)],
      ["... and at a run's limit, MB", whole(found.memoryBytesAtLimit / 1e6)],
    ],
  )
}
