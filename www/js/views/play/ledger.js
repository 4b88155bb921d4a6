// The live ledger of one topic.
import { html } from 'lit'
import { app } from '../../app.js'
import { t, time } from '../../i18n/index.js'
import { useStyles } from '../../kit/styles.js'
import { lagOf } from '../../state/lag.js'
import { headline } from '../../state/ledger/headline.js'
import { ledgerView } from '../lab/ledger.js'
import { partitionName } from '../picture/names.js'
import { lastKnown } from '../last-known.js'

useStyles('../lab/lab.css', import.meta.url)

/**
 * @typedef {import('../../state/ledger/book.js').Book} Book
 * @typedef {import('../../lab/types.js').Count} Count
 * @typedef {{ count: number, toString: () => string }} Counted
 */

/** The most partitions whose offsets are listed behind a figure. */
const LISTED_MAX = 6

const plain = (/** @type {number} */ value) => ({ value, offsets: '' })
/** @param {string} name @param {Record<string, Count>} figures */
const row = (name, figures) => ({ name, figures: Object.entries(figures) })

/** @param {import('../../state/ledger/ledger.js').LiveLedger} ledger @param {string} topic */
export function liveLedger(ledger, topic) {
  const books = ledger.books(topic).sort((a, b) => a.partition - b.partition)
  const partitions = app.store.sources.partitions(topic)
  const counts = ledger.counts(topic)
  const producers = [...ledger.accounts(topic)].map(([name, account]) => producerRow(name, account, books))
  const inLog = placed(books, ({ partition }) => {
    const known = partitions[partition]
    if (!known) return undefined
    const furthest = () => Object.values(known.progress).sort((a, b) => b.logEnd - a.logEnd)[0]
    const { logStart = 0, logEnd = 0 } = known.progress[known.ledBy ?? -1] ?? furthest() ?? {}
    return { count: logEnd - logStart, toString: () => `${logStart}–${logEnd - 1}` }
  })
  const topics = [row(topic, { offsetsInLog: inLog, lost: plain(counts.lost) })]
  const names = [...new Set(books.flatMap((book) => [...book.groups.keys()]))]
  const groups = names.map((name) => groupRow(name, topic, books))
  const silence = [...partitions, ...names.map(lagOf)].find((one) => one.silence)?.silence ?? null
  const { finding, tone, count } = headline(counts)
  const offsets = placed(books, ({ producers }) => lostOf(producers)).offsets
  const verdict = html`<p class="ledger-verdict ${tone}">
    ${t(`live.headline.${finding}`, { count })} ${finding === 'lost' ? offsets : ''}
    ${t('live.ledger.scope', { since: time(ledger.since) })} ${lastKnown(silence)}
  </p>`
  return html`${ledgerView({ producers, topics, groups }, verdict)}
    <p class="hint">${t('live.ledger.limits')}</p>`
}

/** @param {Book['producers']} producers @returns {Counted} */
function lostOf(producers) {
  const all = [...producers.values()].map(({ lost }) => lost).filter(({ count }) => count)
  return { count: all.length, toString: () => all.join(', ') }
}

/** @param {string} name @param {import('../../state/ledger/ledger.js').Account} account @param {Book[]} books */
function producerRow(name, { sent, acked, failed, unplaced, acks }, books) {
  if (acks === 0 && !acked) return row(name, { sent: plain(sent), acked: plain(0), failed: plain(failed) })
  const of = (/** @type {'acked' | 'kept' | 'lost'} */ fate) =>
    placed(books, ({ producers }) => producers.get(name)?.[fate])
  const kept = of('kept')
  return row(name, {
    sent: plain(sent),
    acked: { ...of('acked'), value: acked },
    reachedLog: { ...kept, value: books.reduce((sum, book) => sum + book.appended(name), kept.value) },
    lost: of('lost'),
    failed: plain(failed),
    unchecked: plain(books.reduce((sum, { producers }) => sum + (producers.get(name)?.unchecked ?? 0), unplaced)),
  })
}

/** @param {string} name @param {string} topic @param {Book[]} books */
function groupRow(name, topic, books) {
  const value = books.reduce((sum, { groups }) => sum + (groups.get(name)?.delivered ?? 0), 0)
  const lags = lagOf(name).places.flatMap((place) => (place.topic === topic ? (place.lag ?? []) : []))
  return row(name, {
    delivered: { ...placed(books, ({ groups }) => groups.get(name)?.seen), value },
    deliveredAgain: placed(books, ({ groups }) => groups.get(name)?.again),
    ...(lags.length && { lag: plain(lags.reduce((sum, lag) => sum + lag)) }),
  })
}

/** A sum over partitions, with their offsets. @param {Book[]} books @param {(book: Book) => Counted | undefined} of */
function placed(books, of) {
  let value = 0
  const places = []
  for (const book of books) {
    const spans = of(book)
    if (!spans?.count) continue
    value += spans.count
    if (places.length <= LISTED_MAX) places.push(places.length < LISTED_MAX ? `${partitionName(book)}: ${spans}` : '…')
  }
  return { value, offsets: places.join('; ') }
}
