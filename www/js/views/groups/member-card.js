// A member that this page runs: its partitions, its latest records, and actions on it.
import { html } from 'lit'
import { explain, number, t } from '../../i18n/index.js'
import { crash, pace, reject, remove, resume, start, stick, stop } from '../../work/members.js'
import { partitionsInWords } from '../partitions.js'

/** @typedef {import('../../kit/field.js').Entered} Entered */
/** @typedef {import('../../work/members.js').MemberFigures['latest'][number]} Latest */

const PACES = [0, 1, 10, 100, 1000, 10000]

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
 * @param {any} entry of work/members.js
 * @param {import('../../state/sources.js').Silence | null} silence of the group's coordinator
 * @param {import('../../../sdk/index.js').MemberDescription | undefined} described by the coordinator
 * @param {boolean} isMember true while the coordinator counts the member
 */
export function memberCard(entry, silence, described, isMember) {
  const { id, spec, state, error, figures, leads, assignment, stuck, out } = entry
  const runs = state === 'starting' || state === 'running'
  const paces = PACES.includes(spec.perSecond) ? PACES : [...PACES, spec.perSecond].sort((a, b) => a - b)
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
                (/** @type {Latest} */ { topic, partition, offset, key, value }) =>
                  html`<li>${topic}-${partition} @${offset} <bdi>${key ?? '–'}</bdi> <bdi>${value ?? '–'}</bdi></li>`,
              )}
            </ol>
            <div class="row">
              <label
                >${t('groups.paceOf')}
                <select
                  name="pace"
                  aria-label=${t('groups.paceOfMember', { name: spec.clientId })}
                  @change=${(/** @type {Entered} */ event) => pace(id, Number(event.target.value))}
                >
                  ${paces.map(
                    (perSecond) =>
                      html`<option value=${perSecond} .selected=${perSecond === spec.perSecond}>
                        ${perSecond ? t('produce.perSecond', { rate: number(perSecond, 2) }) : t('groups.pace.full')}
                      </option>`,
                  )}
                </select></label
              >
              <button type="button" data-do="stop" title=${t('groups.stopTitle')} @click=${() => stop(id)}>
                ${t('groups.stop')}
              </button>
              <button
                type="button"
                class="danger"
                data-do="crash"
                title=${t('groups.crashTitle')}
                @click=${() => crash(id)}
              >
                ${t('groups.crash')}
              </button>
              ${
                // A stuck member of a share group keeps its record: its client extends the lock.
                shares
                  ? html`<button
                      type="button"
                      data-do="reject"
                      title=${t('groups.rejectTitle')}
                      @click=${() => reject(id)}
                    >
                      ${t('groups.reject')}
                    </button>`
                  : stuck
                    ? html`<button type="button" data-do="resume" @click=${() => resume(id)}>
                        ${t('groups.resume')}
                      </button>`
                    : html`<button
                        type="button"
                        data-do="stick"
                        title=${t('groups.stickTitle', { ms: number(spec.maxPollInterval) })}
                        @click=${() => stick(id)}
                      >
                        ${t('groups.stick')}
                      </button>`
              }
            </div>`
        : html`<div class="row">
            <button type="button" data-do="again" ?disabled=${state === 'stopping'} @click=${() => start(spec, id)}>
              ${t('groups.start')}
            </button>
            <button type="button" data-do="remove" ?disabled=${state === 'stopping'} @click=${() => remove(id)}>
              ${t('produce.remove')}
            </button>
          </div>`
    }
  </article>`
}

/** @param {import('../../work/members.js').MemberSpec} spec */
function crashedHint({ kind, sessionTimeout }) {
  if (kind === 'classic') return t('groups.crashedHint', { ms: number(sessionTimeout) })
  const shares = kind === 'share'
  return t(shares ? 'groups.crashedShareHint' : 'groups.crashedNewHint')
}
