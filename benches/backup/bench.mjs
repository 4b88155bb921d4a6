// The memory that backing up and loading 1 GB add to a command with a data folder.
//
// One broker has a million records of 1,000 bytes in four partitions. Each step runs once, in a new process. "Idle" is
// the resident memory when the command is ready, or that of an empty cluster for `--load`. "Peak" is `VmHWM`.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream, createWriteStream, readFileSync, rmSync, statSync } from 'node:fs'
import { get, request } from 'node:http'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { until, whole } from '../harness/figures.js'
import { Skip, job, progress, report, scratchFolder } from '../harness/job.mjs'
import { RECORDS, largeFolder } from '../harness/large-folder.mjs'

export async function measure() {
  if (process.platform !== 'linux') throw new Skip('it reads /proc')
  const file = join(await scratchFolder(), 'backup.zip')
  const saved = await memoryOf(await largeFolder(), [], async (url) => {
    const [response] = await once(get(`${url}/snapshot`), 'response')
    await pipeline(response, createWriteStream(file))
  })
  const posted = await memoryOf(await scratchFolder(), [], async (url) => {
    const [response] = await once(
      createReadStream(file).pipe(request(`${url}/restore`, { method: 'POST' })),
      'response',
    )
    checkRecords(String(await response.toArray()))
  })
  const loaded = await memoryOf(await scratchFolder(), ['--load', file], (_, printed) => checkRecords(printed))
  const steps = { '`GET /snapshot`': saved, '`--load`': { ...loaded, idle: posted.idle }, '`POST /restore`': posted }
  await report(
    'backup',
    ['step', 'snapshot, MB', 'idle, MB', 'peak, MB', 'added, MB'],
    Object.entries(steps).map(([name, { idle, peak }]) => [
      name,
      ...[statSync(file).size, idle, peak, peak - idle].map((bytes) => whole(bytes / 1e6)),
    ]),
  )
}

/** @param {string} text */
function checkRecords(text) {
  if (!new RegExp(`records\\W+${RECORDS},`).test(text)) throw new Error(text)
}

/**
 * The command's resident bytes when it is ready, and their peak up to the end of `work`. Removes the folder.
 * @param {string} dataDir
 * @param {string[]} flags
 * @param {(url: string, printed: string) => unknown} work
 */
async function memoryOf(dataDir, flags, work) {
  progress(['tabmq', ...flags].join(' '))
  const args = [join(job.dist, 'sdk/cli.js'), '--port', '0', '--control-port', '0', '--data-dir', dataDir, ...flags]
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  const closed = once(child, 'close')
  const bytesOf = (/** @type {string} */ field) =>
    1024 * parseInt(readFileSync(`/proc/${child.pid}/status`, 'utf8').split(`${field}:`)[1])
  let printed = ''
  child.stdout.on('data', (text) => (printed += text))
  try {
    await until(() => /^ready$/m.test(printed) || child.exitCode !== null)
    const idle = bytesOf('VmRSS')
    await work(String(/control port is at (\S+)/.exec(printed)?.[1]), printed)
    return { idle, peak: bytesOf('VmHWM') }
  } finally {
    child.kill('SIGKILL')
    await closed
    rmSync(dataDir, { recursive: true })
  }
}
