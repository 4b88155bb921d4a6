// Texts about a group, for every view that shows it.
import { html } from 'lit'
import { t } from '../../i18n/index.js'

/** @typedef {import('../../../sdk/model.js').Group['kind']} Kind */

/**
 * What a group's state means.
 * @param {Kind} kind
 * @param {string} state
 */
export const meaningOf = (kind, state) => (kind === 'share' ? t(`groups.share.${state}`) : t(`groups.state.${state}`))

/**
 * Kafka's name for a group's state, with its meaning.
 * @param {Kind} kind
 * @param {string} state
 * @param {import('../../state/sources.js').Silence | null} silence the silence of its coordinator
 */
export function stateOf(kind, state, silence) {
  const tone = silence ? '' : ({ Stable: 'good', Empty: '', Dead: '' }[state] ?? 'warn')
  return html`<span class="group-state ${tone}" title=${silence ? '' : meaningOf(kind, state)}>${state}</span>`
}

/**
 * Kafka's name of a group's type, with its meaning.
 * @param {Kind} kind
 */
export const kindOf = (kind) =>
  html`<span class="tag" data-kind=${kind} title=${t(`groups.kindText.${kind}`)}>${t(`groups.kind.${kind}`)}</span>`

/**
 * The facts that groups of a kind have: the generation of a classic group, the epochs of the others, the assignor.
 * @param {Kind} kind
 * @param {number} generation -1 if it is not known
 * @param {number} count the number of members
 * @param {import('../../../sdk/index.js').GroupDescription | null} described
 */
export function factsOf(kind, generation, count, described) {
  const params = { generation, count }
  const isClassic = kind === 'classic'
  const assigned = described?.assignmentEpoch ?? null
  return [
    generation < 0 ? t('kafka.members', { count }) : t(isClassic ? 'groups.facts' : 'groups.factsNew', params),
    kind === 'consumer' && assigned !== null ? t('groups.assignmentEpoch', { epoch: assigned }) : '',
    described?.protocol ? t('groups.byAssignor', { name: described.protocol }) : '',
  ]
    .filter(Boolean)
    .join(' · ')
}
