// The progress of compaction on each broker, with Cancel. Kafka has no call that stops a compaction. Cancel changes the
// topic's configs so that none would start, which also stops the current one.
import { html } from 'lit'
import { app, atRewind } from '../../app.js'
import { number, t } from '../../i18n/index.js'
import { attempt, toast } from '../../kit/toasts.js'
import { TOPIC, configsOf, isOwn } from './configs.js'
import { progressPanel } from './progress.js'

const RATIO = 'min.cleanable.dirty.ratio'
/** The dirty ratio of a log never exceeds 1. */
const NEVER = '1'

/** The ratios before Cancel, by topic; null: the default. @type {Map<string, string | null>} */
const before = new Map()
atRewind.add(() => before.clear())

/** @param {string} topic @param {import('../../../sdk/model.js').Partition[]} partitions */
export function compaction(topic, partitions) {
  const under = partitions.flatMap(({ progress }, index) => {
    const bars = Object.entries(progress).flatMap(([id, { compacting: done }]) =>
      done === null ? [] : [{ done, of: 1000, text: t('topics.compactingAt', { id, percent: number(done / 10, 0) }) }],
    )
    return bars.length ? [{ index, bars }] : []
  })
  const entries = configsOf(topic)?.entries ?? []
  const entry = (/** @type {string} */ name) => entries.find(({ configName }) => configName === name)
  const off =
    !!entry('cleanup.policy')?.configValue?.includes('compact') && Number(entry(RATIO)?.configValue) === Number(NEVER)
  const stop = () => cancel(topic, entry(RATIO))
  const button = html`<button type="button" class="danger" data-do="cancel-compaction" ?disabled=${off} @click=${stop}>
    ${t('topics.cancelCompaction')}
  </button>`
  return html`${progressPanel('compacting', t('topics.compacting', { count: under.length }), button, under)}
  ${
    off
      ? html`<p class="note" data-not-compacted>
          ${t('topics.notCompacted', { config: RATIO })}
          <button
            type="button"
            class="small"
            data-do="compact-again"
            @click=${() => alter(topic, before.get(topic) ?? null)}
          >
            ${t('topics.compactAgain')}
          </button>
        </p>`
      : ''
  }`
}

/** @param {string} topic @param {import('./configs.js').Entry | undefined} entry */
async function cancel(topic, entry) {
  if (entry) before.set(topic, isOwn(entry) ? entry.configValue : null)
  if (await alter(topic, NEVER)) toast(t('topics.compactionCancelled', { topic }), 'good')
}

/** @param {string} topic @param {string | null} value */
const alter = (topic, value) =>
  attempt(`${topic}: ${RATIO}…`, () =>
    app.admin.alterConfigs({ resources: [{ type: TOPIC, name: topic, configEntries: [{ name: RATIO, value }] }] }),
  )
