// The sizes of the package and the page after gzip.
import { join } from 'node:path'
import { job, report } from '../harness/job.mjs'
import { gzipped, weigh } from './weigh.mjs'

export async function measure() {
  const weights = await weigh(job.dist)
  const parts = {
    'the package, as the page loads it': weights.package,
    '... of which `tabmq_bg.wasm`': await gzipped(join(job.dist, 'sdk/tabmq_bg.wasm')),
    '... of which `index.js`': await gzipped(join(job.dist, 'sdk/index.js')),
    'the page and its libraries, without the parts below': weights.page + weights.libraries,
    "the queue server's wasm": await gzipped(join(job.dist, 'sdk/queues_bg.wasm')),
    'the code editor': weights.editor,
    "the Lab's views and lessons": weights.lab,
    "the Lab's wasm and its glue": weights.labWasm,
  }
  const rows = Object.entries(parts).map(([part, bytes]) => [part, Math.round(bytes / 1000).toLocaleString('en')])
  await report('sizes', ['part', 'kB, gzipped'], rows)
}
