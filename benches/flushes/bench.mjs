// Counts the browser's calls of fsync and fdatasync on IndexedDB's files, with and without `flush.messages=1`.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ENGINES, callsOf, openChromium } from '../harness/browser.mjs'
import { Skip, progress, report, scratchFolder, sized } from '../harness/job.mjs'
import { isInstalled } from '../harness/tools.mjs'

const SENDS = sized(100, 10)

export async function measure() {
  if (!isInstalled('strace')) throw new Skip('strace is missing: install it, on Linux.')
  const rows = []
  for (const engine of ENGINES) {
    progress(engine)
    const browser = await openChromium(engine)
    /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
    const call = callsOf(await browser.open())
    const [main] = (await browser.processes()).filter(({ type }) => type === 'browser')
    const counts = []
    for (const isStrict of [false, true]) {
      await call('open', isStrict)
      counts.push(await flushesDuring(main.id, () => call('send', SENDS)))
      await call('destroy')
    }
    await browser.close()
    rows.push([engine, ...counts])
  }
  await report('flushes', [`flushes for ${SENDS} acks`, 'relaxed (default)', 'strict (`flush.messages=1`)'], rows)
}

/** @param {number} pid @param {() => Promise<unknown>} work */
async function flushesDuring(pid, work) {
  const file = join(await scratchFolder(), 'calls')
  const strace = spawn('strace', ['-f', '-y', '-e', 'trace=fsync,fdatasync', '-o', file, '-p', `${pid}`])
  const ended = once(strace, 'close')
  const [said] = await once(strace.stderr, 'data')
  if (!String(said).includes('attached')) throw new Skip('strace may not attach to the browser: run this as root.')
  await work()
  strace.kill('SIGINT')
  await ended
  return (await readFile(file, 'utf8')).match(/f(data)?sync\(.*IndexedDB/g)?.length ?? 0
}
