// Measures a cluster of three brokers in Node: `make build && node benches/node/measure.mjs`. Prints the medians of nine new
// processes: time until ready, time of a reset, and the memory of the whole process after that.
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { createCluster } from '../../dist/sdk/node.js'

const ROUNDS = 9

async function measure() {
  const begun = performance.now()
  const cluster = await createCluster({ brokers: 3 })
  const ready = performance.now() - begun
  const kafka = cluster.kafka()
  let reset = 0
  // The first resets open connections.
  for (let round = 0; round < 5; round++) {
    await kafka.producer().send({ topic: 'orders', messages: [{ value: 'two apples' }] })
    const before = performance.now()
    await cluster.reset()
    reset = performance.now() - before
  }
  console.log(JSON.stringify({ readyMs: ready, resetMs: reset, megabytes: process.memoryUsage().rss / 1e6 }))
}

if (process.argv[2] === 'once') await measure()
else {
  const self = fileURLToPath(import.meta.url)
  const rounds = Array.from({ length: ROUNDS }, () =>
    JSON.parse(execFileSync(process.execPath, [self, 'once'], { encoding: 'utf8' })),
  )
  for (const name of Object.keys(rounds[0])) {
    const sorted = rounds.map((round) => round[name]).sort((a, b) => a - b)
    console.log(name.padEnd(10), sorted[Math.floor(ROUNDS / 2)].toFixed(0))
  }
}
