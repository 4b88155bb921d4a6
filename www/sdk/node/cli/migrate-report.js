// The texts of `npx tabmq migrate`: the plan, the progress, and the report.
import { JOURNAL_TOPIC } from '../../base/index.js'
import { printable } from './arguments.js'

/** A table with more rows of one kind shows only their first ones. `--json` has all. */
const ROWS_MAX = 50
/** Findings with the same text share a line, with up to this many names. */
const NAMES_MAX = 10
/** The time between two lines of progress on a terminal and in a log file, in ms. */
const TERMINAL_MS = 100
const LOG_MS = 2000
const ACTIONS = { create: 'create', reuse: 'use existing', resume: 'resume', none: 'up to date' }
/** @type {Record<string, string | undefined>} */
const UNITS = { topics: 'records', queues: 'messages' }
export const ANOTHER_RUN =
  'Another run is needed, because the source is still in use. Stop its applications, and run this command again.'
/** An application may write only now and then, so a quiet source proves nothing. */
const IF_IN_USE = 'If applications still use the source, another run is needed: stop them, and run this command again.'
const SIDES = { source: 'the source', kafka: 'Kafka', rabbitmq: 'RabbitMQ' }

/**
 * @typedef {import('../../index.js').MigrationPlan} Plan
 * @typedef {import('./migrate-flags.js').Flags} Flags
 * @typedef {Parameters<NonNullable<import('../../index.js').MigrateOptions['onProgress']>>[0]} Progress
 */

/**
 * Like `printable`, but also replaces Unicode's line separators and the marks that reverse a line's direction.
 * @param {string} text
 */
export const shown = (text) => printable(text).replace(/[\u202a-\u202e\u2066-\u2069\u2028\u2029]/g, '\ufffd')

const formatCount = (/** @type {number} */ count) => count.toLocaleString('en-US')
/**
 * @param {number} count
 * @param {string} plural
 */
const counted = (count, plural) => `${formatCount(count)} ${count === 1 ? plural.replace(/s$/, '') : plural}`
/**
 * @param {string} title
 * @param {string[]} lines
 */
const section = (title, lines) => (lines.length > 0 ? ['', `${title}:`, ...lines.map((line) => `  ${line}`)] : [])
/** @param {string[]} lines */
const textOf = (lines) => lines.map(shown).join('\n')

/**
 * Returns the URL without its login.
 * @param {string} url
 */
function placeOf(url) {
  const { protocol, host, pathname } = new URL(url)
  return `${protocol}//${host}${pathname}`
}

/**
 * @param {Plan} plan
 * @param {Flags} flags
 */
export function planText(plan, { kafka, rabbitmq, options }) {
  const losses = plan.leftOut.filter(({ losesMessages }) => losesMessages)
  const createsTopics = plan.items.some(
    ({ kind, action }) => ['topic', 'journal'].includes(kind) && action === 'create',
  )
  const replicas = createsTopics ? ` (replication factor ${plan.replicationFactor} for new topics)` : ''
  return textOf([
    `From: ${plan.source}`,
    ...(kafka ? [`To:   Kafka at ${kafka.brokers.join(', ')}${replicas}`] : []),
    ...(rabbitmq ? [`To:   RabbitMQ at ${placeOf(rabbitmq)}`] : []),
    ...section('Plan', plan.items.length > 0 ? table(plan.items) : ['nothing is selected, or the source is empty']),
    ...section('Not moved', findingLines(plan.leftOut.filter(({ losesMessages }) => !losesMessages))),
    ...section('Warnings', plan.warnings),
    ...section(
      `Loses messages or settings (${options.allowLoss ? 'accepted with' : 'needs'} --allow-loss)`,
      findingLines(losses),
    ),
    ...section('Conflicts', findingLines(plan.conflicts)),
    ...Object.entries(SIDES).flatMap(([side, name]) =>
      section(
        `Missing permissions on ${name}`,
        permissionLines(plan.missingPermissions.filter(({ on }) => on === side)),
      ),
    ),
    '',
  ])
}

/** @param {Plan['items']} items */
function table(items) {
  /** @type {Map<string, number>} */
  const totals = new Map()
  const rows = items.flatMap(({ kind, name, action, counts }) => {
    const total = (totals.get(kind) ?? 0) + 1
    totals.set(kind, total)
    const bound = (/** @type {string} */ unit) =>
      kind === 'topic' && unit === 'records' && counts[unit] ? 'up to ' : ''
    // An item that is up to date shows no zero counts: they say what is left to copy, but would read as its size.
    const sizes = Object.entries(counts).filter(([, count]) => action !== 'none' || count > 0)
    const amounts = sizes.map(([unit, count]) => bound(unit) + counted(count, unit))
    return total > ROWS_MAX ? [] : [[ACTIONS[action], kind, name, amounts.join(', ')]]
  })
  // One long name must not push all other rows aside.
  const widths = [0, 1, 2].map((at) => Math.max(...rows.map((row) => (row[at].length > 40 ? 0 : row[at].length))))
  return [
    ...rows.map((row) =>
      row
        .map((cell, at) => cell.padEnd(widths[at] ?? 0))
        .join('  ')
        .trimEnd(),
    ),
    ...[...totals].flatMap(([kind, total]) =>
      total > ROWS_MAX ? [`and ${formatCount(total - ROWS_MAX)} more of kind ${kind} (--json lists all)`] : [],
    ),
  ]
}

/** @param {{ kind: string, name: string, text: string }[]} findings */
function findingLines(findings) {
  /** @type {Map<string, { kind: string, text: string, names: string[] }>} */
  const byText = new Map()
  for (const { kind, name, text } of findings) {
    const line = byText.get(`${kind} ${text}`) ?? { kind, text, names: [] }
    byText.set(`${kind} ${text}`, line)
    if (name) line.names.push(`'${name}'`)
  }
  return [...byText.values()].map(({ kind, text, names }) => {
    const more = names.length > NAMES_MAX ? ` and ${formatCount(names.length - NAMES_MAX)} more` : ''
    return names.length > 0
      ? `${kind}${names.length > 1 && !kind.endsWith('s') ? 's' : ''} ${names.slice(0, NAMES_MAX).join(', ')}${more}: ${text}`
      : text
  })
}

/** @param {Plan['missingPermissions']} missing */
function permissionLines(missing) {
  const byResource = Map.groupBy(missing, ({ resourceType, name }) => `${resourceType} '${name}'`)
  const lines = [...byResource].map(
    ([resource, group]) => `${group.map(({ operation }) => operation).join(', ')} on ${resource}`,
  )
  const isForProgress = missing.some(
    ({ resourceType, name }) => resourceType !== 'Topic' && name.startsWith('tabmq-migrate.'),
  )
  const creates = missing.some(({ operation }) => operation === 'Create')
  return [
    ...lines,
    ...(isForProgress
      ? ["Names that begin with 'tabmq-migrate.' hold the progress. ACLs for that prefix cover them all."]
      : []),
    ...(creates
      ? ["Create is needed only for a topic that does not exist. Without it, the target's policy can't be checked."]
      : []),
  ]
}

/**
 * @param {import('../../index.js').MigrationReport} report
 * @param {Set<string>} warned the warnings that have been printed
 * @param {Flags} flags
 */
export function reportText({ copied, items, leftOut, warnings, needsAnotherRun }, warned, flags) {
  const { kafka, rabbitmq, source } = flags
  const has = (/** @type {string} */ wanted) => items.some(({ kind }) => kind === wanted)
  const parts = [
    ...(has('topic') ? [counted(copied.records, 'records')] : []),
    ...(has('group') || has('share group') ? [`the offsets of ${counted(copied.groups, 'groups')}`] : []),
    ...(has('journal') ? ["the queues' journal"] : []),
    ...(rabbitmq ? [`${counted(copied.messages, 'messages')} to RabbitMQ`] : []),
  ]
  const isIdle = items.every(({ action }) => action === 'none') && Object.values(copied).every((count) => count === 0)
  const hasLosses = leftOut.some(({ losesMessages }) => losesMessages)
  const switchOver = [
    ...(kafka && has('topic') ? [`Point your Kafka clients at ${kafka.brokers.join()}.`] : []),
    ...(has('journal') ? ['Serve the queues from their journal on Kafka:', `    ${journalCommand(flags)}`] : []),
    ...(rabbitmq ? [`Point your queues' clients at ${placeOf(rabbitmq)}.`] : []),
    'Keep the source until your applications work on the target.',
    ...(source ? [IF_IN_USE] : []),
  ]
  return textOf([
    ...warnings.flatMap((warning) => (warned.has(warning) ? [] : `warning: ${warning}`)),
    `Migrated and verified: ${isIdle ? 'nothing was left to do' : parts.join(', ') || 'nothing'}.${hasLosses ? ' The accepted losses were left out.' : ''}`,
    ...section('Next', [
      ...(warnings.length > 0 ? [`Read the ${warnings.length > 1 ? 'warnings' : 'warning'} above.`] : []),
      ...(needsAnotherRun ? [ANOTHER_RUN] : switchOver),
    ]),
  ])
}

/** @param {Flags} flags */
function journalCommand({ kafka, caFile }) {
  const quoted = (/** @type {string} */ word) =>
    /^[\w./:,@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
  const { brokers = [], sasl, ssl } = kafka ?? {}
  return [
    ssl && caFile && `NODE_EXTRA_CA_CERTS=${quoted(caFile)}`,
    sasl && 'TABMQ_JOURNAL_PASSWORD=…',
    `npx tabmq --journal ${quoted(brokers.join())}`,
    ssl && '--journal-tls',
    sasl && `--journal-user ${quoted(sasl.username)} --journal-mechanism ${sasl.mechanism}`,
    '--amqp-port 5672',
  ]
    .filter(Boolean)
    .join(' ')
}

/** Rewrites one line on a terminal, and writes a line every few seconds elsewhere. */
export class ProgressLine {
  #stream
  #last = { activity: '', text: '', at: 0 }

  /** @param {NodeJS.WriteStream} stream */
  constructor(stream) {
    this.#stream = stream
  }

  /** @param {Progress} progress */
  show({ phase, step, name, done, of }) {
    if (phase !== 'opening' && of === 0) return
    const { isTTY, columns } = this.#stream
    const activity = `${phase} ${step}`
    const total = UNITS[step] ? counted(of, UNITS[step]) : formatCount(of)
    const percent = `${Math.floor((100 * done) / of)}%`
    // The journal is counted in its entries, which are neither queues nor messages.
    const amount = name === JOURNAL_TOPIC ? percent : `${formatCount(done)} of ${total} (${percent})`
    const text = shown(phase === 'opening' ? (name ?? activity) : `${activity}: ${amount}`)
    const isComplete = of > 0 && done >= of
    const isDue = performance.now() - this.#last.at >= (isTTY ? TERMINAL_MS : LOG_MS)
    if (text === this.#last.text || (activity === this.#last.activity && !isComplete && !isDue)) return
    this.#last = { activity, text, at: performance.now() }
    this.#stream.write(isTTY ? `\r${text.slice(0, (columns || 80) - 1)}\x1b[K` : `${text}\n`)
  }

  /** Makes room for other output. */
  clear() {
    if (this.#stream.isTTY && this.#last.text) this.#stream.write('\r\x1b[K')
    this.#last = { activity: '', text: '', at: 0 }
  }
}
