// The progress of compaction on each broker, with Cancel. Kafka has no call that stops a compaction. Cancel changes the
// topic's configs so that none would start, which also stops the current one.
import { html } from 'lit'
import { app, atRewind } from '../../app.js'
import { number, t } from '../../i18n/index.js'
import { attempt, toast } from '../../kit/toasts.js'
import { TOPIC, configsOf, isOwn } from './configs.js'
import { LISTED_MAX } from './facts.js'

const RATIO = 'min.cleanable.dirty.ratio'
/** The dirty ratio of a log never exceeds 1. */
const NEVER = '1'

/** The ratios before Cancel, by topic; null: the default. @type {Map<string, string | null>} */
const before = new Map()
atRewind.add(() => before.clear())

/** @param {string} topic @param {import('../../../sdk/model.js').Partition[]} partitions */
export function compaction(topic, partitions) {
  const under = partitions.flatMap(({ progress }, index) => {
    const brokers = Object.entries(progress).flatMap(([id, { compacting }]) =>
      compacting === null ? [] : [{ id, compacting }],
    )
    return brokers.length ? [{ index, brokers }] : []
  })
  const entries = configsOf(topic)?.entries ?? []
  const entry = (/** @type {string} */ name) => entries.find(({ configName }) => configName === name)
  const off =
    !!entry('cleanup.policy')?.configValue?.includes('compact') && Number(entry(RATIO)?.configValue) === Number(NEVER)
  return html` ${
    under.length
      ? html`<section class="panel" data-compacting>
          <div class="row spread">
            <h2>${t('topics.compacting', { count: under.length })}</h2>
            <button
              type="button"
              class="danger"
              data-do="cancel-compaction"
              ?disabled=${off}
              @click=${() => cancel(topic, entry(RATIO))}
            >
              ${t('topics.cancelCompaction')}
            </button>
          </div>
          <ul class="moves">
            ${under.slice(0, LISTED_MAX).map(
              ({ index, brokers }) =>
                html`<li>
                  <b>${t('topics.partitionNumber', { partition: index })}</b> ${brokers.map(({ id, compacting }) => {
                    const said = t('topics.compactingAt', { id, percent: number(compacting / 10, 0) })
                    return html`<span class="copying"
                      ><progress aria-label=${said} max="1000" .value=${compacting}></progress> ${said}</span
                    >`
                  })}
                </li>`,
            )}
          </ul>
        </section>`
      : ''
  }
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
