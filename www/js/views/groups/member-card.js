// A member that this page runs: its partitions, its latest records, and actions on it.
import { html } from 'lit'
import { explain, number, t } from '../../i18n/index.js'
import { instanceButtons } from '../instance-buttons.js'
import { partitionsInWords } from '../partitions.js'
import { printable } from '../picture/captions.js'
import { recordLabel } from '../schemas/labels.js'

/**
 * The partitions that a member of a consumer group will have, and how far it is on the way there.
 * @param {import('../../../sdk/index.js').MemberDescription | undefined} member as the coordinator describes it
 */
export function targetOf(member) {
  if (!member?.targetAssignment) return ''
  const target = partitionsInWords(member.targetAssignment) || t('groups.nothing')
  return html`<p class="hint" data-target>${t('groups.target', { target, epoch: member.memberEpoch })}</p>`
}

/**
 * @param {import('../../work/members.js').Entry} entry
 * @param {import('../../state/sources.js').Silence | null} silence of the group's coordinator
 * @param {import('../../../sdk/index.js').MemberDescription | undefined} described by the coordinator
 * @param {boolean} isMember true while the coordinator counts the member
 */
export function memberCard(entry, silence, described, isMember) {
  const { spec, state, error, figures, leads, assignment, stuck, out } = entry
  const runs = state === 'starting' || state === 'running'
  const inHandler = stuck === 'handler'
  const shares = spec.kind === 'share'
  // Without a coordinator, nothing has removed the member: it stopped reading by itself.
  const alone = out && silence !== null
  const shown = !runs ? state : alone ? 'alone' : out ? 'out' : inHandler ? 'stuck' : state
  const isGhost = state === 'crashed' && isMember
  const partitions = runs ? assignment : isGhost && described?.assignment
  return html`<article
    class="worker ${state} ${stuck ? 'stuck' : ''} ${out ? 'out' : ''}"
    data-consumer=${spec.clientId}
    aria-label=${t('groups.member', { name: spec.clientId })}
  >
    <header class="row spread">
      <h3><bdi>${spec.clientId}</bdi></h3>
      ${leads && runs && !out ? html`<span class="badge" title=${t('groups.leadsTitle')}>${t('groups.leads')}</span>` : ''}<span
        class="state"
        >${isGhost ? t('groups.ghost') : t(shown === 'crashed' ? 'state.killed' : shown === 'stuck' ? 'state.frozen' : `work.${shown}`)}</span
      >
    </header>
    ${
      partitions
        ? html`<p>
              ${t(shares ? 'groups.sharesPartitions' : 'groups.has')}
              <b data-assignment>${partitionsInWords(partitions) || t('groups.nothing')}</b>
            </p>
            ${targetOf(described)}`
        : ''
    }
    <p>
      ${t('groups.read')} <b class="number" data-count>${number(figures?.read ?? 0)}</b>
      <span class="rate">(${t('produce.perSecond', { rate: runs ? (figures?.perSecond ?? 0) : 0 })})</span>
    </p>
    ${state === 'crashed' ? html`<p class="hint">${crashedHint(spec)}</p>` : ''}
    ${isGhost ? html`<p class="hint">${t(shares ? 'groups.ghostShareHint' : 'groups.ghostHint')}</p>` : ''}
    ${
      out && runs
        ? html`<p class="hint">
            ${alone ? t('groups.aloneHint', { ms: number(spec.sessionTimeout) }) : stuck ? t('groups.outHint', { ms: number(spec.maxPollInterval) }) : t('groups.lostHint')}
          </p>`
        : stuck && runs
          ? html`<p class="hint">
              ${t(inHandler ? 'groups.stuckHint' : 'groups.stickingHint', { ms: number(spec.maxPollInterval) })}
            </p>`
          : ''
    }
    <p class="note bad" role="status">${error ? explain(error) : ''}</p>
    ${
      runs
        ? html`<ol class="records mono" aria-label=${t('groups.latest', { name: spec.clientId })}>
              ${(figures?.latest ?? []).map(
                ({ topic, partition, offset, key, value }) =>
                  html`<li>
                    ${topic}-${partition} @${offset}
                    <bdi>${printable(recordLabel({ topic, partition, offset }, key, 'key') ?? '–')}</bdi>
                    <bdi>${printable(recordLabel({ topic, partition, offset }, value) ?? '–')}</bdi>
                  </li>`,
              )}
            </ol>
            <div class="row">
              ${instanceButtons(entry)}
              ${
                // A stuck member of a share group keeps its record: its client extends the lock.
                shares
                  ? html`<button
                      type="button"
                      data-do="reject"
                      title=${t('groups.rejectTitle')}
                      @click=${() => entry.disturb('reject')}
                    >
                      ${t('groups.reject')}
                    </button>`
                  : stuck
                    ? html`<button type="button" data-do="resume" @click=${() => entry.disturb('resumed')}>
                        ${t('groups.resume')}
                      </button>`
                    : html`<button
                        type="button"
                        data-do="stick"
                        title=${t('groups.stickTitle', { ms: number(spec.maxPollInterval) })}
                        @click=${() => entry.disturb('stuck')}
                      >
                        ${t('groups.stick')}
                      </button>`
              }
            </div>`
        : html`<div class="row">${instanceButtons(entry)}</div>`
    }
  </article>`
}

/** @param {import('../../work/specs.js').MemberSpec} spec */
function crashedHint({ kind, sessionTimeout }) {
  if (kind === 'classic') return t('groups.crashedHint', { ms: number(sessionTimeout) })
  const shares = kind === 'share'
  return t(shares ? 'groups.crashedShareHint' : 'groups.crashedNewHint')
}
