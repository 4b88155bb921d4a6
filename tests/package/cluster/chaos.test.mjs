// Random faults from a fixed seed, in a cluster under load, in each browser: kills (silent or not), stops, starts,
// cut links (one way or both), delays, repairs. Afterwards every acked record must be there once, in order.
//
//   TABMQ_CHAOS_ROUNDS=30 node --test tests/package/cluster/chaos.test.mjs     the full run (10 rounds in WebKit)
//   TABMQ_CHAOS_SEED=7 ...                                             another choice of faults
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startSite } from '../../support/browser.mjs'
import { BROWSERS, runPage } from '../../support/every-browser.mjs'
import { numberFrom } from '../../support/variables.mjs'

const ROUNDS = numberFrom('TABMQ_CHAOS_ROUNDS', 6)
const SEED = numberFrom('TABMQ_CHAOS_SEED', 1)

for (const [name, open] of Object.entries(BROWSERS)) {
  const rounds = name === 'WebKit' ? Math.min(10, ROUNDS) : ROUNDS
  const timeoutMs = 120_000 + rounds * 20_000
  test(
    `in ${name} every acked record is there once and in order after ${rounds} rounds of faults`,
    { timeout: timeoutMs + 60_000, tags: name === 'Chromium' ? [] : ['tools'] },
    async (t) => {
      const site = await startSite(t)
      const browser = await open(t)
      if (!browser) return
      const report = await runPage(browser, site.url, {
        module: 'cluster/chaos',
        call: 'chaos',
        options: { seed: SEED, rounds },
        timeoutMs,
      })
      t.diagnostic(report.did.join('; '))
      t.diagnostic(
        `${name} ${browser.version}: ${report.did.length} rounds in ${report.ms} ms, ${report.acked} records acked, ${report.unknown} unknown, ${report.total} there`,
      )
      assert.deepEqual(report.wrong, [], report.did.join('\n'))
      // At least one send per round: a busy machine does not get much further.
      assert.ok(
        report.acked >= 5 * report.did.length,
        `only ${report.acked} records were acked:\n${report.did.join('\n')}`,
      )
    },
  )
}
