// The details of what the reader has clicked: a fact with its causes, a partition, a broker or a client.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { term, withTerms } from '../../kit/terms.js'
import { queuePart } from '../../lab/queue-part.js'
import { brokerControls, clientControls } from './controls.js'
import { factList, sentence } from './facts.js'
import { showMessage } from './message.js'
import { nodeName, partitionName } from '../picture/names.js'
import { ruleOf, seconds } from './words.js'

/**
 * @typedef {import('../../lab/session.js').Session} Session
 * @typedef {import('../../lab/types.js').RunSnapshot} RunSnapshot
 * @typedef {import('../../lab/types.js').Explanation} Explanation
 * @typedef {object} Details
 * @property {unknown} title
 * @property {unknown} body
 */

const BYTES_MAX = 2048

/**
 * @param {Session} session
 * @param {RunSnapshot} snapshot
 * @param {import('../../lab/types.js').Selection} selection
 * @param {boolean} isFree true if the reader may give commands
 * @returns {Details}
 */
export function details(session, { explanation, scene }, selection, isFree) {
  const absent = { title: t('lab.absent'), body: '' }
  const controls = (/** @type {unknown} */ buttons) =>
    isFree ? buttons : html`<p class="hint">${t('lab.onlyFree')}</p>`
  switch (selection.kind) {
    case 'fact':
      return explanation ? ofFact(session, explanation) : absent
    case 'record':
      return absent
    case 'partition': {
      const partition = scene.partitions.find((one) => partitionName(one) === partitionName(selection))
      return partition ? ofPartition(session, partition) : absent
    }
    case 'broker': {
      const broker = scene.brokers.find(({ id }) => id === selection.id)
      return broker ? { title: nodeName(broker.id), body: controls(brokerControls(session, broker, scene)) } : absent
    }
    case 'client': {
      const client = scene.clients.find(({ name }) => name === selection.name)
      if (!client) return absent
      const pace = t(client.group ? 'lab.pace.consumer' : 'lab.pace.producer', {
        topic: client.topic,
        ms: client.paceMs,
      })
      return {
        title: client.name,
        body: html`<p>${pace}</p>
          ${controls(clientControls(session, client, client.group ? [] : ['send', 'loseAck']))}`,
      }
    }
    default:
      return (scene.queues && queuePart?.details(session, scene.queues, selection, controls)) ?? absent
  }
}

/**
 * @param {Session} session
 * @param {Explanation} explanation
 */
function ofFact(session, { fact, causes, effects, frame, steps }) {
  const traces = fact.records
    .slice(0, 6)
    .map(
      (id, index) =>
        html`<button type="button" class="small" @click=${() => showMessage(session, { record: id })}>
          ${t('lab.trace', { number: String(fact.numbers[index]) })}
        </button>`,
    )
  const body = html`<div class="row">
      <button type="button" class="small" data-do="go" ?disabled=${fact.at < 0} @click=${() => session.jump(fact.at)}>
        ${t('lab.goTo', { time: seconds(fact.at) })}</button
      >${traces}
    </div>
    ${
      fact.kind === 'violation'
        ? html`<p>${withTerms(t(`lab.invariant.${ruleOf(fact)}`))}</p>
            <p class="note">${t('lab.fact.violation', fact)}</p>`
        : ''
    }
    ${fact.kind === 'stored' && fact.records.length > 1 ? html`<p>${t('lab.groupCommit', { count: fact.records.length })}</p>` : ''}
    ${frame ? ofFrame(session, frame) : ''}
    <h3>${t('lab.why')}</h3>
    <div data-list="causes">
      ${
        causes.length
          ? factList(
              session,
              causes.map((cause) => cause.fact),
              (index) => t(`lab.link.${causes[index].link}`),
            )
          : html`<p class="hint">${fact.kind === 'command' ? t('lab.why.command') : t('lab.why.none')}</p>`
      }
    </div>
    ${
      effects.length
        ? html`<h3>${t('lab.effects')}</h3>
            <div data-list="effects">${factList(session, effects)}</div>`
        : ''
    }
    ${
      steps
        ? html`<h3>${t('lab.trace', { number: String(fact.messages[0]) })}</h3>
            <div data-list="trace">${factList(session, steps)}</div>`
        : ''
    }`
  return { title: sentence(fact), body }
}

/**
 * @param {Session} session
 * @param {NonNullable<Explanation['frame']>} frame
 */
function ofFrame(session, { fields, bytes, request, response, awaited }) {
  const lines = bytes.slice(0, BYTES_MAX * 2).match(/.{1,32}/g) ?? []
  const hex = lines.map(
    (line, index) => `${(index * 16).toString(16).padStart(4, '0')}  ${line.replace(/..(?!$)/g, '$& ')}`,
  )
  const wait = !response
    ? t('lab.wait.open')
    : awaited
      ? t('lab.wait.parked', { ms: response.at - request.arrives })
      : t('lab.wait.none')
  return html`<div data-list="wait">
      <p>${withTerms(wait)}</p>
      ${factList(
        session,
        [request, awaited, response].filter((fact) => fact !== null),
      )}
    </div>
    <details>
      <summary>${t('lab.fields', { api: request.api, version: request.version })}</summary>
      <pre tabindex="0">${fields}</pre>
    </details>
    <details>
      <summary>${t('lab.bytes', { count: bytes.length / 2 })}</summary>
      <pre tabindex="0">${hex.join('\n')}${bytes.length > BYTES_MAX * 2 ? '\n…' : ''}</pre>
    </details>`
}

/**
 * @param {Session} session
 * @param {import('../../lab/types.js').Partition} partitionState
 */
function ofPartition(session, partitionState) {
  const { topic, partition, leader, leaderEpoch, isr, elr, highWatermark, committed } = partitionState
  const row = (/** @type {unknown} */ name, /** @type {unknown} */ value, /** @type {unknown} */ subject) => {
    const selectLastChange = async () =>
      session.select({ kind: 'fact', id: (await session.ask({ lastChange: { topic, partition, of: subject } })) ?? 0 })
    return html`<dt>${name}</dt>
      <dd>
        ${value}
        ${subject ? html`<button type="button" class="small" data-why=${subject} @click=${selectLastChange}>${t('lab.why')}</button>` : ''}
      </dd>`
  }
  const named = (/** @type {string} */ id) => term(id, t(`lab.figure.${id}`))
  const body = html`<dl class="facts-list">
    ${row(named('leader'), leader === null ? '–' : nodeName(leader), 'leader')}
    ${row(named('leaderEpoch'), leaderEpoch, null)} ${row(named('isr'), isr.join(', ') || '–', 'isr')}
    ${row(named('elr'), elr.join(', ') || '–', null)}
    ${row(named('highWatermark'), highWatermark, highWatermark && 'highWatermark')}
    ${Object.entries(committed).map(([group, offset]) => row(term('commit', `${t('picture.legend.commit')} (${group})`), offset, { group }))}
  </dl>`
  return { title: t('lab.partitionOf', { topic, partition: String(partition) }), body }
}
