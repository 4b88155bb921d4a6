// Opens the message viewer beside any view. The viewer is loaded with the first message.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { openDialog } from '../../kit/dialog.js'
import { stylesReady } from '../../kit/styles.js'
import { attempt } from '../../kit/toasts.js'

/**
 * @typedef {{ topic: string, partition: number, offset: number, isLost?: boolean }} RecordRef `isLost`: the offset now
 *   belongs to another record
 * @typedef {{ vhost: string, id: number, queue?: string, jms?: boolean, text?: string | null, labelOf?: (queue:
 *   string) => string | undefined }} QueueRef `text`: the beginning of its body, which is shown if nothing else is left
 *   of it. `labelOf`: what the picture calls a queue with a generated name
 * @typedef {object} ReadyMade a message that no broker has, such as one of the Lab
 * @property {string} title
 * @property {string} [lead]
 * @property {{ label: string, text: string }[]} parts its key and its body
 * @property {{ label: string, facts: import('./viewer.js').Fact[] }} [headers]
 * @property {import('./viewer.js').Step[]} steps
 * @property {string[]} [notes] what the steps leave out
 */

let isOpening = false
/** @type {ReturnType<typeof openDialog> | undefined} */
let currentDialog

/**
 * Resolves when the viewer is closed.
 * @param {RecordRef | QueueRef | ReadyMade} ref
 */
export async function openMessage(ref) {
  if (isOpening) return
  isOpening = true
  let closed
  await attempt(t('records.opening'), async (signal) => {
    const { title, body } = await ('steps' in ref ? readyMade(ref) : 'topic' in ref ? record(ref) : queued(ref))
    await stylesReady()
    signal.throwIfAborted()
    currentDialog?.close()
    await currentDialog?.closed
    const dialog = (currentDialog = openDialog({ title, body, wide: true, side: true }))
    dialog.element.addEventListener('open-message', (event) => openMessage(/** @type {CustomEvent} */ (event).detail))

    // The panel closes with its view.
    const view = document.querySelector('main > .view')
    const viewObserver = new MutationObserver(() => view?.isConnected || dialog.close())
    if (view?.parentNode) viewObserver.observe(view.parentNode, { childList: true })
    addEventListener('hashchange', dialog.close)
    dialog.closed.then(() => {
      viewObserver.disconnect()
      removeEventListener('hashchange', dialog.close)
    })
    // A link in the viewer leads to another view.
    dialog.element.addEventListener(
      'click',
      ({ target }) => /** @type {Element} */ (target).closest('a') && dialog.close(),
    )
    ;({ closed } = dialog)
  })
  isOpening = false
  await closed
}

/** @param {RecordRef} ref */
async function record(ref) {
  await import('../records/record.js')
  const { topic, partition, offset } = ref
  const query = new URLSearchParams({ topic, partition: String(partition), offset: String(offset) })
  return {
    title: () => t('messages.recordTitle', { topic, partition, offset }),
    body: () =>
      html`<tabmq-record .topic=${topic} .place=${ref}></tabmq-record>
        ${ref.isLost ? '' : html`<p><a href="#/records?${query}">${t('messages.inRecords')}</a></p>`}`,
  }
}

/** @param {QueueRef} ref */
async function queued(ref) {
  await import('./queues/message.js')
  return { title: () => t('messages.title'), body: () => html`<tabmq-queue-message .ref=${ref}></tabmq-queue-message>` }
}

/** @param {ReadyMade} given */
async function readyMade({ title, lead, parts, headers, steps, notes = [] }) {
  const { factList } = await import('./viewer.js')
  /** @type {import('./viewer.js').Message} */
  const message = {
    ...{ title, lead, history: { steps, notes } },
    parts: parts.map(({ label, text }, at) => ({ name: `part-${at}`, label, bytes: new TextEncoder().encode(text) })),
    facts: headers && factList('headers', headers.label, headers.facts),
  }
  return { title: () => title, body: () => html`<tabmq-message .message=${message}></tabmq-message>` }
}
