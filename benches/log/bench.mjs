// Runs the criterion benchmarks of benches/native, and reads their results.
//
// `cargo bench -p tabmq-benches` runs them for longer.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { figure, ratio } from '../harness/figures.js'
import { job, progress, report, scratchFolder, sized } from '../harness/job.mjs'
import { shell } from '../harness/tools.mjs'

/** The profile `bench` would inherit the release's optimization for size, and take minutes to link. */
const CARGO_BENCH = 'cargo bench --package tabmq-benches --profile sim --bench log'
const LIMIT = 'log/crc32c (the limit)'

/** By criterion's name for them. */
const OPERATIONS = {
  [LIMIT]: 'CRC-32C',
  'log/append': 'append as leader',
  'log/read from memory': 'read from memory',
  'log/read from storage': 'read from storage, seals checked',
  'log/recovery scan': 'recovery scan',
  'log/compaction': 'compaction',
  'lookup/a batch by offset': 'find a batch by offset',
  'lookup/an offset by time': 'find an offset by time',
}

export const prepare = () => shell(`${CARGO_BENCH} --no-run`)

export async function measure() {
  const home = await scratchFolder()
  const seconds = sized(0.7 * job.scale, 0.05)
  progress('criterion')
  shell(`${CARGO_BENCH} --quiet -- --warm-up-time ${seconds / 2} --measurement-time ${seconds} --nresamples 2000`, {
    CRITERION_HOME: home,
  })

  /** @param {string} name @returns {Promise<{ ns: number, bytes?: number }>} */
  async function resultOf(name) {
    const read = async (/** @type {string} */ file) => JSON.parse(await readFile(join(home, name, 'new', file), 'utf8'))
    return {
      ns: (await read('estimates.json')).median.point_estimate,
      bytes: (await read('benchmark.json')).throughput?.Bytes,
    }
  }
  const limit = await resultOf(LIMIT)
  const rows = []
  for (const [name, operation] of Object.entries(OPERATIONS)) {
    const { ns, bytes } = await resultOf(name)
    const speed = bytes ? [figure((bytes * 1e9) / ns / 2 ** 30), ratio(limit.ns / ns)] : ['', '']
    rows.push([operation, figure(ns / 1000), ...speed])
  }
  await report('log', ['', 'µs', 'GiB/s', "of the CRC's speed"], rows)
}
