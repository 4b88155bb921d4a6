// The peak memory of `tabmq salvage` for a data folder of 1 GB, with and without its index.
import { spawnSync } from 'node:child_process'
import { rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { whole } from '../harness/figures.js'
import { job, progress, report, scratchFolder } from '../harness/job.mjs'
import { RECORDS, largeFolder } from '../harness/large-folder.mjs'

const PRINT_PEAK = 'data:text/javascript,process.on("exit",()=>console.log("peak",process.resourceUsage().maxRSS))'

export async function measure() {
  const dataDir = await largeFolder()
  const rows = [await row('whole', dataDir)]
  rmSync(join(dataDir, 'broker-1/index'))
  rows.push(await row('without its index', dataDir))
  await report('salvage', ['folder', 'snapshot, MB', 'memory, MB'], rows)
}

/** @param {string} name @param {string} dataDir */
async function row(name, dataDir) {
  progress(name)
  const out = join(await scratchFolder(), 'salvaged.zip')
  const args = ['--import', PRINT_PEAK, join(job.dist, 'sdk/cli.js'), 'salvage', dataDir, out]
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  if (!stdout.includes(`records: ${RECORDS},`)) throw new Error(stdout + stderr)
  const sizes = [statSync(out).size, 1024 * Number(/^peak (\d+)/m.exec(stdout)?.[1])]
  rmSync(out)
  return [name, ...sizes.map((bytes) => whole(bytes / 1e6))]
}
