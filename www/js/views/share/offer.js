// Opens the setup of a link in a cluster of its own, so that it changes nothing of the visitor's.
import { html } from 'lit'
import { app, option } from '../../app.js'
import { host } from '../../host.js'
import { t } from '../../i18n/index.js'
import { openDialog } from '../../kit/dialog.js'
import { Job } from '../../kit/job.js'
import { clipped } from '../../kit/parts.js'
import { route } from '../../kit/router.js'
import { useStyles } from '../../kit/styles.js'
import { toast } from '../../kit/toasts.js'
import { chooseBroker, pathOf } from '../../shell/broker.js'
import { FIRST, addressOf, destroy, isInIndexedDb, remember } from '../../state/clusters.js'
import { SETUP_FILE, VISITS_MAX, noteVisit, visitOf, visits } from '../../state/visits.js'
import { layersIn, layersQuery } from '../picture/layers.js'
import { isHeavy, withClientsStopped } from './load.js'
import { allowHandlers } from '../../services/handler.js'
import { decode, parseFile, withHandlers } from '../../setups/scenario.js'
import { putOn, steps } from './stage.js'
import { inWords, summary } from './words.js'

useStyles('./panels.css', import.meta.url)

/** @typedef {import('../../setups/scenario.js').Scenario} Scenario */

/** The most characters of a message that lists things. */
const MESSAGE_CHARS = 300

/** They load while a link is built, so that its view follows the dialog at once. */
const VIEWS = {
  map: () => import('../map/map.js'),
  kafka: async () => {},
  rabbitmq: () => import('../queues/play.js'),
  activemq: () => import('../queues/jms/play.js'),
}

/** @type {ReturnType<typeof openDialog> | undefined} */
let dialog

/** @param {string} text of a link */
const read = (text) =>
  text === SETUP_FILE.text ? parseFile(sessionStorage.getItem(SETUP_FILE.key) ?? '') : decode(text)

const opensOnMap = () => route().query.get('view') === 'map'

const canOpenLinks = () => app.source.can('runInBrowser') && !host?.lease

/**
 * Registers a cluster for a scenario, and returns its address.
 * @param {Scenario} scenario
 * @param {string} text
 */
function newVisit({ brokers }, text) {
  const name = `link-${crypto.getRandomValues(new Uint32Array(1))[0].toString(36)}`
  const open = option('name') || FIRST
  remember(name, { brokers, profile: 'lab' })
  noteVisit({ name, from: visitOf(open)?.from ?? open, isBuilt: false })
  const shown = (opensOnMap() ? 'view=map&' : '') + layersQuery(layersIn(route().query))
  const address = new URL(addressOf(name, `#/play?${shown}scenario=${text}`))
  if (option('storage') === 'memory') address.searchParams.set('storage', 'memory')
  return address
}

/** Call it before the cluster is opened. It names the link's cluster in the page's address. */
export function chooseCluster() {
  const text = route().query.get('scenario') ?? ''
  if (route().name !== 'play') return
  try {
    const { scenario } = read(text)
    if (visitOf(option('name') ?? '')?.isBuilt !== false)
      history.replaceState(history.state, '', newVisit(scenario, text))
    // A link is built at the address of Kafka's Play, which this hides meanwhile.
    document.body.classList.toggle('opens-queues', scenario.broker !== 'kafka')
  } catch {
    // `offer` explains it, above the visitor's own cluster.
  }
}

/**
 * Builds the scenario if the open cluster was made for it, or else goes to a new cluster.
 * @param {string} text of the link
 */
export function offer(text) {
  dialog?.close()
  let given
  try {
    given = read(text)
    if (!canOpenLinks()) throw new Error(t('share.notHere'))
  } catch (error) {
    const reason = () => html`<p class="bad" role="alert" data-scenario="bad">${inWords(error)}</p>`
    return void show(
      () => t(text === SETUP_FILE.text ? 'share.badFile' : 'share.badLink'),
      () =>
        html`${reason()}
          <p class="hint">${t('share.untouched')}</p>`,
    )
  }
  const { scenario, unknown } = given
  if (visitOf(app.source.name)?.isBuilt === false) return build(scenario, unknown)
  if (isInIndexedDb(app.source.name) || app.store.model.topics.size === 0)
    return location.replace(newVisit(scenario, text))
  // A cluster in memory would end with this page.
  const openInNewTab = () => {
    open(location.href)
    dialog?.close()
  }
  show(
    () => t('share.carried'),
    () =>
      html`${summary(scenario)}
        <p>${t('share.inMemory')}</p>
        <div class="row">
          <button type="button" class="primary" data-do="new-tab" @click=${openInNewTab}>${t('share.newTab')}</button>
        </div>`,
  )
}

/**
 * The dialog takes the link out of the address when it closes.
 * @param {() => string} title
 * @param {() => unknown} body
 */
function show(title, body) {
  const own = (dialog = openDialog({ title, body }))
  const opened = location.hash
  const leave = () => own.close()
  addEventListener('hashchange', leave)
  own.closed.then((hash) => {
    removeEventListener('hashchange', leave)
    // Replaced, so that neither a reload nor Back opens the link again.
    if (location.hash === opened && dialog === own) location.replace(hash ?? opened.split('?')[0])
  })
  return own
}

/**
 * @param {Scenario} scenario
 * @param {string[]} unknown the places of what this page does not know
 */
function build(scenario, unknown) {
  const job = new Job({ requestUpdate: () => own.update() })
  const coded = withHandlers(scenario)
  const asksFirst = isHeavy(scenario) || coded.length > 0
  let hasStarted = !asksFirst
  let isRefused = false
  chooseBroker(scenario.broker)
  // A failure shows when the view is opened.
  const viewLoaded = VIEWS[opensOnMap() ? 'map' : scenario.broker]().catch(() => {})
  /** @param {Scenario} chosen */
  const start = async (chosen) => {
    hasStarted = true
    if (chosen === scenario) allowHandlers(coded)
    if (!(await run(chosen, job, (error) => (isRefused = isPermanent(error))))) return
    await viewLoaded
    own.close(addressOfShown(scenario))
    if (unknown.length) toast(t('share.unknown', { places: clipped(unknown.join(', '), MESSAGE_CHARS) }), 'bad')
  }
  /**
   * @param {string} name
   * @param {string} label
   * @param {Scenario} chosen
   */
  const button = (name, label, chosen, look = '') =>
    html`<button type="button" class=${look} data-do=${name} @click=${() => start(chosen)}>${label}</button>`
  const choices = () =>
    html`${isHeavy(scenario) ? html`<p data-heavy>${t('share.heavy')}</p>` : ''}
      ${coded.length ? html`<p>${t('share.handlers')}</p>` : ''}
      ${coded.map(
        ({ name, handler }) =>
          html`<figure class="shared-handler">
            <figcaption><bdi>${name}</bdi></figcaption>
            <pre>${handler}</pre>
          </figure>`,
      )}
      <div class="row">
        ${asksFirst ? button('apply-stopped', t('share.applyStopped'), withClientsStopped(scenario), 'primary') : ''}
        ${button('apply', t(hasStarted && !asksFirst ? 'share.tryAgain' : 'share.apply'), scenario)}
      </div>`
  const back = () =>
    html`<p><a data-do="leave" href=${addressOf(visitOf(app.source.name)?.from ?? FIRST)}>${t('share.back')}</a></p>`
  const own = show(
    () => t('share.carried'),
    () =>
      html`<div data-scenario="good">${summary(scenario)}</div>
        ${job.running || isRefused ? '' : choices()} ${job.view('scenario')} ${isRefused ? back() : ''}`,
  )
  own.closed.then(() => {
    if (job.running) job.cancel()
    // By the second frame, the view of the new address is there.
    requestAnimationFrame(() => requestAnimationFrame(() => document.body.classList.remove('opens-queues')))
    const visit = visitOf(app.source.name)
    if (visit) noteVisit({ ...visit, isBuilt: true })
  })
  if (!asksFirst) start(scenario)
  removeOldVisits()
}

/**
 * True if a broker has refused the setup itself, so that another try would fail too.
 * @param {Error & { status?: number, type?: string }} error
 */
const isPermanent = ({ status, type = '' }) =>
  status === 400 || status === 406 || /^INVALID_(CONFIG|PARTITIONS|TOPIC)/.test(type)

/**
 * @param {Scenario} scenario
 * @param {Job} job
 * @param {(error: Error) => void} failed
 */
function run(scenario, job, failed) {
  const of = steps(scenario)
  let done = 0
  return job.run(
    t('share.applying'),
    async ({ signal, progress }) => {
      await app.demo.begin({ isFirstVisitEmpty: true })
      await putOn(scenario, { signal, did: () => progress(++done, of) }).catch((error) => {
        failed(error)
        throw error
      })
    },
    { partly: () => (done ? t('share.partly', { done, count: of }) : t('share.incomplete')) },
  )
}

/** @param {Scenario} scenario */
function addressOfShown({ broker, shown, topics, rabbitmq }) {
  const view = opensOnMap() ? 'map' : 'play'
  const place = { kafka: view === 'play' && (shown || topics[0]?.topic), rabbitmq: rabbitmq[0]?.vhost, activemq: '' }[
    broker
  ]
  return `#/${pathOf(view, broker)}${place ? `/${encodeURIComponent(place)}` : ''}`
}

async function removeOldVisits() {
  // One that is open in another tab stays until the next link.
  for (const { name } of visits().slice(0, -VISITS_MAX))
    if (name !== app.source.name) await destroy(name).catch(() => {})
}
