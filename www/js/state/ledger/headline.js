// The headline of the live ledger: the worst thing that happened to the records of this tab.

/** From the worst to the best, each with its tone. */
const FINDINGS = /** @type {const} */ ([
  ['lost', 'bad'],
  ['failed', 'bad'],
  ['inDoubt', 'warn'],
  ['unchecked', 'warn'],
  ['deliveredAgain', 'warn'],
  ['unconfirmed', 'warn'],
  ['acked', 'good'],
  ['sent', ''],
])

/** @param {Record<(typeof FINDINGS)[number][0], number>} counts */
export function headline(counts) {
  const [finding, tone] = FINDINGS.find(([name]) => counts[name]) ?? []
  return finding ? { finding, tone, count: counts[finding] } : { finding: 'nothing', tone: '', count: 0 }
}
