// The sizes of the package and the page after gzip.
import { join } from 'node:path'
import { job, report } from '../harness/job.mjs'
import { gzipped, weigh } from './weigh.mjs'

export async function measure() {
  const weights = await weigh(job.dist)
  /** @param {string} name */
  const file = (name) => gzipped(join(job.dist, name))
  const parts = {
    "the package's `tabmq_bg.wasm`": await file('sdk/tabmq_bg.wasm'),
    "the package's `index.js`": await file('sdk/index.js'),
    "the page's scripts for the first screen, in Korean": weights.first,
    'the code editor': weights.editor,
    'the scripts of Learn and the Lab': weights.lab,
    "the page's other scripts and texts": weights.rest,
    "the queue server's wasm": await file('sdk/queues_bg.wasm'),
    "the schema registry's wasm": await file('sdk/schemas_bg.wasm'),
    "the Lab's wasm and its glue": (await file('lab/lab_bg.wasm')) + (await file('lab/lab.js')),
  }
  const rows = Object.entries(parts).map(([part, bytes]) => [part, Math.round(bytes / 1000).toLocaleString('en')])
  await report('sizes', ['part', 'kB, gzipped'], rows)
}
