// Measures the Lab on a minute of a busy cluster: `make build && node benches/browser/lab-speed.mjs`. The native figure is
// from `make sim RUN=…`, or from the program that LAB names.
import { execFileSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { chromium } from 'playwright-core'
import { serve } from '../../scripts/serve.mjs'
import { pack } from '../../www/js/formats/packed-text.js'
import { CHROMIUM, fromRoot, resultFile } from '../../tests/support/browser.mjs'

const script = JSON.stringify({
  version: 1,
  until: 60000,
  commands: [
    { do: 'topic', topic: 'orders', partitions: 3 },
    { at: 100, do: 'producer', client: 'shop', topic: 'orders', everyMs: 200 },
    { at: 100, do: 'consumer', client: 'ann', topic: 'orders', group: 'billing' },
    { at: 20000, do: 'crash', broker: 1 },
    { at: 30000, do: 'start', broker: 1 },
  ],
})
const file = await resultFile('minute.json')
await writeFile(file, script)
const [program, ...args] = process.env.LAB ? [process.env.LAB, file] : ['make', '-s', 'sim', `RUN=${file}`]
console.log('native:', execFileSync(program, args, { encoding: 'utf8' }).trim().split('\n').at(-1))

const site = await serve({ mounts: { '/': fromRoot('dist') } })
const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--disable-gpu'] })
const page = await browser.newPage({ viewport: { width: 1280, height: 800 } })
await page.goto(`${site.url}/#/lab?t=60000&script=${pack(script)}`)
await page.waitForSelector('[data-now="60000"]')
const figures = await page.evaluate(async (script) => {
  const { session } = /** @type {any} */ (document.querySelector('tabmq-bench'))
  const took = async (work) => {
    const begun = performance.now()
    await work()
    return performance.now() - begun
  }
  const megabytes = async () => Math.round((await session.engine.memoryBytes()) / 1e6)
  const { events, digest } = session.run.sight.clock
  const memoryMB = await megabytes()
  const eventsPerSecond = Math.round((1000 * events) / (await took(() => session.open(script))))
  const seeks = []
  for (let to = 59900; to > 0; to -= 1300) seeks.push(Math.round(await took(() => session.scrub(to))))
  seeks.sort((a, b) => a - b)

  await session.scrub(15000)
  let frames = 0
  session.watch(() => frames++)
  session.play()
  await new Promise((resolve) => setTimeout(resolve, 10000))
  const framesPerSecond = frames / 10
  await session.scrub(300000)
  return {
    events,
    digest,
    eventsPerSecond,
    seekMedianMs: seeks[seeks.length >> 1],
    seekMaxMs: seeks.at(-1),
    framesPerSecond,
    memoryMB,
    memoryAtTheLimitMB: await megabytes(),
  }
}, script)
console.log('browser:', figures)
await browser.close()
await site.close()
