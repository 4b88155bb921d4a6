// The process of one step of a benchmark. supervise.mjs starts it.
import { Skip, job, send } from './job.mjs'

// Playwright kills its browsers on `exit`, which a signal alone would not cause.
process.on('SIGTERM', () => process.exit(1))
process.on('disconnect', () => process.kill(-process.pid, 'SIGTERM'))

try {
  const benchmark = await import(`../${job.name}/bench.mjs`)
  await benchmark[job.step]()
} catch (error) {
  const skipped = error instanceof Skip
  if (!skipped) console.error(error)
  await send({ outcome: skipped ? 'skipped' : 'failed', reason: String(error.message).split('\n')[0] })
}
process.exit(0)
