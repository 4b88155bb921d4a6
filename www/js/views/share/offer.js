// The dialog of an opened link: it shows the link's scenario, and starts it when asked.
import { html } from 'lit'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { openDialog } from '../../kit/dialog.js'
import { visit } from '../../kit/router.js'
import { Job } from '../../kit/job.js'
import { clipped } from '../../kit/parts.js'
import { toast } from '../../kit/toasts.js'
import { addressOf, freeName, known, remember } from '../../state/clusters.js'
import { decode } from './scenario.js'
import { putOn, steps } from './stage.js'
import { inWords, summary } from './words.js'

/** @typedef {import('./scenario.js').Scenario} Scenario */

/** The most characters of a message that lists things. */
const MESSAGE_CHARS = 300

/** @type {ReturnType<typeof openDialog> | undefined} */
let dialog

/** @param {string} text of the link */
export function offer(text) {
  dialog?.close()
  const job = new Job({ requestUpdate: () => own.update() })
  const own = (dialog = openDialog({ title: () => t('share.carried'), body: () => body(text, job) }))
  const opened = location.hash
  const leave = () => own.close()
  addEventListener('hashchange', leave)
  own.closed.then((topic) => {
    removeEventListener('hashchange', leave)
    if (job.running) job.cancel()
    // Replaced, so that neither a reload nor Back offers the scenario again.
    if (topic) location.replace(`#/play/${encodeURIComponent(topic)}`)
    else if (location.hash === opened && dialog === own) location.replace(opened.split('?')[0])
  })
}

/** @param {string} text @param {Job} job */
function body(text, job) {
  let given
  try {
    given = decode(text)
  } catch (error) {
    return html`<p class="bad" role="alert" data-scenario="bad"><b>${t('share.badLink')}</b> ${inWords(error)}</p>`
  }
  const { scenario, unknown } = given
  const { size } = app.store.model.brokers
  const isShort = size < scenario.brokers && !app.source.can('addBroker')
  return html`<div data-scenario="good">${summary(scenario)}</div>
    ${unknown.length ? html`<p class="bad" role="alert" data-unknown>${t('share.unknown', { places: clipped(unknown.join(', '), MESSAGE_CHARS) })}</p>` : ''}
    ${isShort ? html`<p data-short>${t('share.short', { has: size, count: scenario.brokers })}</p>` : ''}
    <div class="row">
      <button
        type="button"
        class="primary"
        data-do="apply"
        autofocus
        ?disabled=${job.running || isShort}
        @click=${() => start(scenario, job)}
      >
        ${t('share.apply', { cluster: app.source.name })}
      </button>
      <button
        type="button"
        class="quiet"
        data-do="apply-new"
        ?disabled=${job.running}
        @click=${() => startNew(scenario, text)}
      >
        ${t('share.applyNew', { count: scenario.brokers })}
      </button>
    </div>
    ${job.view('scenario')}`
}

/** @param {Scenario} scenario @param {Job} job */
async function start(scenario, job) {
  const of = steps(scenario)
  let done = 0
  /** What differs from the link. @type {string[]} */ const kept = []
  const isDone = await job.run(
    t('share.applying'),
    ({ signal, progress }) =>
      putOn(scenario, {
        signal,
        did: (key, params) => {
          const line = t(`share.did.${key}`, params)
          if (key === 'kept') kept.push(line)
          progress(++done, of, line)
        },
      }),
    { partly: () => t('share.partly', { done, of }) },
  )
  if (!isDone) return
  toast(clipped([t('share.applied'), ...kept].join(' '), MESSAGE_CHARS), 'good')
  dialog?.close(scenario.shown || scenario.topics[0]?.topic)
}

/** Opens a new cluster with the same offer. @param {Scenario} scenario @param {string} text */
async function startNew({ brokers }, text) {
  const name = freeName('scenario', await known())
  remember(name, { brokers, profile: 'lab' })
  visit(addressOf(name, `#/play?scenario=${text}`))
}
