// Opens a message of a run in the page's message viewer, with its history up to the time on the clock.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { commandOf } from '../../lab/commands.js'
import { openMessage } from '../messages/open.js'
import { sentence } from './facts.js'
import { factWords, seconds } from './words.js'

/**
 * @typedef {import('../../lab/session.js').Session} Session
 * @typedef {import('../../lab/types.js').Fact} Fact
 * @typedef {import('../messages/open.js').ReadyMade} ReadyMade
 * @typedef {{ record?: number, id?: number, queue?: string, text?: string | null }} Ref a record's id, or a message
 *   of the picture of queues
 */

/** The engine lists no more facts than this (lab/src/calls.rs). */
const LISTED_MAX = 400

/**
 * Opens a message in the viewer. It stops the clock first, so that the history stays true.
 * @param {Session} session
 * @param {Ref} ref
 */
export async function showMessage(session, ref) {
  await session.pause()
  try {
    const found = await (ref.record === undefined ? ofQueues(session, ref) : ofLog(session, ref.record))
    if (!found) return
    const { facts, ...message } = found
    const until = facts.length < LISTED_MAX ? session.now : facts[facts.length - 1].at
    await openMessage({
      ...message,
      steps: facts.map((fact) => stepOf(session, fact)),
      notes: [...(message.notes ?? []), t('lesson.message.until', { time: seconds(until) })],
    })
  } catch (error) {
    await session.fail(error)
  }
}

/**
 * @param {Session} session
 * @param {Fact} fact
 */
function stepOf(session, fact) {
  const { run } = session
  const explain = (/** @type {Event} */ { target }) => {
    ;/** @type {Element} */ (target).closest('dialog')?.close()
    // The browser's Back may have opened another run behind the dialog.
    if (session.run === run) session.select({ kind: 'fact', id: fact.id })
  }
  return {
    time: seconds(fact.at),
    kind: fact.step ?? fact.kind,
    isBad: factWords(fact).tone === 'bad',
    text: html`<span class="lab-step"
      >${sentence(fact)}
      <button type="button" class="small quiet" data-fact=${fact.id} @click=${explain}>${t('lab.why')}</button></span
    >`,
  }
}

/**
 * @param {Session} session
 * @param {number} id
 * @returns {Promise<(Omit<ReadyMade, 'steps'> & { facts: Fact[] }) | null>}
 */
async function ofLog(session, id) {
  /** @type {import('../../lab/types.js').Trace} */
  const { record, facts } = await session.ask({ trace: { record: id } })
  if (!record) return null
  const { producer, number, key, content, hash, place, fate } = record
  // Build the value as the Lab's producers write it (lab/src/actors/writer.rs).
  const value = producer && { plain: `${producer} #${number}`, poison: 'poison', tombstone: null }[content]
  const isHashed = producer && key !== null && place
  return {
    title: t('lesson.message.withFate', { number: String(number), fate: t(`lab.fate.${fate}`) }),
    lead: isHashed ? t('lab.hash', { key, hash: String(hash), partition: place.partition }) : undefined,
    parts: [
      ...(key === null ? [] : [{ label: t('record.key'), text: key }]),
      ...(value === null ? [] : [{ label: t('record.value'), text: value }]),
    ],
    notes: value === null ? [t(producer ? 'lesson.message.tombstone' : 'lesson.message.foreign')] : [],
    facts,
  }
}

/**
 * @param {Session} session
 * @param {Ref} ref
 * @returns {ReturnType<typeof ofLog>}
 */
async function ofQueues(session, { id, queue, text }) {
  const { scene, script } = /** @type {import('../../lab/session.js').Run} */ (session.run).snapshot
  // After a restart, the server may not have the body in memory.
  const ready = scene.queues?.queues.find(({ name }) => name === queue)?.messages.find((one) => one.id === id)
  const number = Number(/^#(\d+)/.exec(text ?? '')?.[1]) || ready?.number
  /** @type {import('../../lab/queues/types.js').Published | null} */
  const message = number ? await session.ask({ message: { number } }) : null
  if (!message) return null
  const { publisher, key, body, facts } = message
  const publisherCommand = commandOf(script, publisher, facts[0].at)
  const { exchange = '', destination, persistent = true, grouped, property } = publisherCommand ?? { do: '' }
  const fields = destination
    ? [
        ['destination', destination],
        ['key', key],
        ['JMSXGroupID', grouped ? key : null],
        [property, property && body.slice(body.lastIndexOf('=') + 1)],
        ['persistent', String(persistent)],
      ]
    : [
        ['exchange', exchange],
        ['routing_key', key],
        ['delivery_mode', persistent ? '2' : '1'],
      ]
  return {
    title: t('lesson.message', { number: String(number) }),
    parts: [{ label: t('lesson.message.body'), text: body }],
    headers: {
      label: t('lesson.message.properties'),
      facts: fields.filter(([, text]) => text).map(([name, text]) => ({ name, text })),
    },
    facts,
  }
}
