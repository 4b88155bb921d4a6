// A reporter for `node --test`, which by itself passes if tests are skipped or none matches. This one prints the totals, notes each skip
// for scripts/test.sh, and fails an empty run.
import { appendFileSync, existsSync } from 'node:fs'

/** @param {AsyncIterable<import('node:test/reporters').TestEvent>} events */
export default async function* totals(events) {
  let [passed, failed, skipped] = [0, 0, 0]
  for await (const { type, data } of events) {
    if (type === 'test:fail') failed++
    // Node reports a file without tests as a passed test.
    if (type !== 'test:pass' || (data.name.endsWith('.mjs') && existsSync(data.name))) continue
    if (data.skip === undefined) passed++
    else {
      skipped++
      appendFileSync(String(process.env.TABMQ_SKIPS), `${data.name} (${data.skip})\n`)
    }
  }
  if (passed + skipped === 0) process.exitCode = 1
  yield `tests: ${passed} passed; ${failed} failed\n`
}
