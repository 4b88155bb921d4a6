// Facts, commands and figures as sentences.
import { html } from 'lit'
import { reasonOf, t } from '../../i18n/index.js'
import { fieldsOf, typed } from '../../lab/commands.js'
import { ScriptError, LabNotBuiltError } from '../../lab/engine.js'
import { queuePart } from '../../lab/queue-part.js'
import { inWords } from '../../state/timeline.js'
import { nodeName, partitionName } from '../picture/names.js'

/** @typedef {import('../../lab/types.js').Fact} Fact */

/**
 * Formats a time in seconds, such as “2.304 s”.
 * @param {number} ms
 */
export const seconds = (ms) => t('lab.seconds', { time: (ms / 1000).toFixed(3) })

/** The engine's name of the queue server (lab/src/queues/ledger.rs). */
const QUEUE_SERVER = 'queue server'

/** @param {import('../../lab/types.js').Node} node */
export const actorName = (node) => (node === QUEUE_SERVER ? t('queues.server') : nodeName(node))

/**
 * Lists records by their numbers, such as “#4, #5”.
 * @param {number[]} numbers
 */
export function recordNames(numbers) {
  if (numbers.length > 3) return `#${numbers[0]} … #${numbers.at(-1)}`
  return numbers.map((number) => `#${number}`).join(', ')
}

/** @param {{ state: string, outputs?: { name: string }[] }} client */
export const outputWords = ({ outputs = [] }) => outputs.map(({ name }) => `→\u00a0${name}`).join(' ')

/**
 * The label of a figure, such as `lag:billing`.
 * @param {string} figure
 */
export function figureName(figure) {
  const [name, subject] = figure.split(':')
  return t(`lab.figure.${name}`) + (subject ? ` (${subject})` : '')
}

/**
 * The note that says why no run is shown yet.
 * @param {import('../../lab/session.js').Session} session
 */
export const loadingNote = ({ engine }) =>
  html`<p class="note" role="status" data-loading>${t(engine.isBuilding ? 'lab.building' : 'lab.loading')}</p>`

/**
 * The note that says why an action has failed.
 * @param {Error | null} error
 */
export function errorNote(error) {
  if (!error) return ''
  const text =
    error instanceof LabNotBuiltError
      ? t('lab.notBuilt')
      : t(error instanceof ScriptError ? 'lab.mistake' : 'lab.failure', { reason: error.message })
  return html`<p class="lab-error" role="alert">${text}</p>`
}

/**
 * Describes a command as a sentence with its required fields, followed by the optional ones in parentheses.
 * @param {import('../../lab/types.js').Command} command
 */
export function commandWords(command) {
  const values = Object.fromEntries(Object.entries(command).map(([name, value]) => [name, typed(value)]))
  const optional = fieldsOf(command.do).flatMap(({ name, isRequired }) => (isRequired ? [] : name))
  const given = optional
    .filter((name) => values[name] && name !== 'replaces')
    .map((name) => (name === 'config' ? values[name] : `${name}=${values[name]}`))
  return (
    t(command.replaces ? 'lab.changed' : `lab.do.${command.do}`, values) +
    (given.length ? ` (${given.join(', ')})` : '')
  )
}

/**
 * What is written on a frame's arrow.
 * @param {Fact} frame
 */
export function frameLabel({ api, answers, numbers, error }) {
  const isAck = api === 'Produce' && answers !== null && !error
  return [api, isAck && t('lab.frame.ack'), recordNames(numbers), error].filter(Boolean).join(' ')
}

/**
 * The key of the text that explains a broken invariant. A user can break some invariants on purpose.
 * @param {Fact} violation
 */
export function ruleOf({ invariant }) {
  if (invariant === 'group_offsets_monotonic') return 'rewind'
  return ['leader_completeness', 'replicas_agree', 'high_watermark_monotonic', 'isr_members'].includes(invariant)
    ? 'history'
    : 'other'
}

/**
 * What a fact's node did.
 * @param {Fact} fact
 * @returns {{ text: string, tone?: string }}
 */
export function factWords(fact) {
  const { kind, place } = fact
  const params = { records: recordNames(fact.numbers), place: place && partitionName(place), offset: place?.offset }
  switch (kind) {
    case 'command':
      return { text: commandWords(fact.command), tone: 'command' }
    case 'queue':
      return queuePart?.stepWords(fact) ?? { text: fact.step }
    case 'event':
      return eventWords(fact.event)
    case 'frame':
      return frameWords(fact)
    case 'stored':
      return {
        text: t(`lab.stored.${fact.op}`, {
          what: params.records || (fact.partition ? partitionName(fact.partition) : t('lab.metadata')),
          ms: fact.at - fact.since,
        }),
      }
    case 'process':
      return { text: t(`lab.process.${fact.state}`), tone: fact.state === 'crashed' ? 'bad' : '' }
    case 'acked':
      return { text: t(place ? 'lab.fact.acked' : 'lab.fact.written', params), tone: 'good' }
    case 'failed':
      return {
        text: t(fact.error === 'poison' ? 'lab.fact.poison' : 'lab.fact.failed', {
          ...params,
          error: `${fact.error} ${params.records}`,
        }),
        tone: 'bad',
      }
    case 'violation':
      return { text: t(`lab.broken.${ruleOf(fact)}`), tone: 'bad' }
    case 'lost':
      return { text: t('lab.fact.lost', { ...params, acked: fact.acked }), tone: fact.acked ? 'bad' : '' }
    case 'assigned':
      return {
        text: t(fact.partitions.length ? 'lab.fact.assigned' : 'lab.fact.unassigned', {
          partitions: fact.partitions.join(', '),
          count: fact.partitions.length,
        }),
      }
    case 'delivered':
      return {
        text: t(fact.times > 1 ? 'lab.fact.deliveredAgain' : 'lab.fact.delivered', { ...params, times: fact.times }),
      }
    default:
      return {
        text: t(`lab.fact.${kind}`, { ...fact, ...params, reason: reasonOf(fact) }),
        tone: ['refused', 'dropped'].includes(kind) ? 'bad' : '',
      }
  }
}

/** @param {Fact} frame */
function frameWords(frame) {
  const { answers, api, numbers, arrives, error } = frame
  const params = { what: frameLabel(frame), to: actorName(frame.to), records: recordNames(numbers) }
  const kind = answers !== null ? 'response' : api === 'Fetch' && numbers.length ? 'confirms' : 'request'
  const text = t(`lab.frame.${kind}`, params)
  return { text: arrives === null ? t('lab.frame.lost', { text }) : text, tone: arrives === null || error ? 'bad' : '' }
}

/** @param {any} event */
function eventWords(event) {
  if (event.type === 'groupState') return { text: groupWords(event) }
  if (event.type === 'partitionRole')
    return {
      text: t('lab.fact.learnt', {
        place: partitionName(event),
        leader: event.leader ?? '–',
        isr: event.isr.join(', '),
      }),
    }
  const words = inWords(event)
  if (event.unclean && words) return { text: t('lab.fact.unclean', { text: t(words.key, words.params) }), tone: 'bad' }
  if (words) return { text: t(words.key, words.params), tone: words.tone }
  if (event.group)
    return {
      text: t('lab.fact.groupCommit', {
        group: event.group,
        place: partitionName(event),
        offset: event.offset ?? event.start,
      }),
    }
  return { text: `${event.type} ${event.role ?? ''}` }
}

/**
 * Names members by their clients, and not by their long ids.
 * @param {import('../../../sdk/index.js').ClusterEventFacts['groupState']} event
 */
function groupWords({ group, state, members }) {
  const params = {
    group,
    members: members
      .map(({ clientId }) => clientId)
      .sort()
      .join(', '),
  }
  const phase = !members.length ? 'empty' : state === 'Stable' ? 'stable' : 'changing'
  return t(`lab.groupState.${phase}`, params)
}
