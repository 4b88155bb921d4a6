// A broker's card: its state, its role in the quorum, its partitions, the latest event, and actions on it.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { confirm, openDialog } from '../../kit/dialog.js'
import { during, toast } from '../../kit/toasts.js'
import { app } from '../../app.js'
import { byteRate, bytes, explain, reasonOf, t } from '../../i18n/index.js'
import { brokerState, isDown } from '../../state/brokers.js'
import { inWords } from '../../state/timeline.js'
import { partitionsInWords } from '../partitions.js'

/** @typedef {import('../../state/brokers.js').Broker} Broker */
/** @typedef {keyof typeof ACTIONS} Action */

/** @satisfies {Record<string, (id: number) => Promise<unknown>>} */
const ACTIONS = {
  kill: (id) => app.source.kill(id),
  stop: (id) => app.source.stop(id),
  freeze: (id) => app.source.kill(id, { silent: true }),
  start: (id) => during(t('broker.startingOne', { id }), () => app.source.start(id)),
  decommission,
}

class BrokerCard extends View {
  static slices = ['brokers', 'topics', 'links', 'timeline', 'page']
  static everyMs = 200
  static properties = { broker: { attribute: false }, compact: { type: Boolean }, pointed: { type: Boolean } }

  constructor() {
    super()
    this.broker = 0
    this.compact = false
    this.pointed = false
  }

  /** @param {Map<string, unknown>} changed */
  updated(changed) {
    if (changed.has('pointed') && this.pointed) this.scrollIntoView({ block: 'nearest' })
  }

  render() {
    const { store } = app
    const broker = store.model.brokers.get(this.broker)
    if (!broker) return ''
    const { id, state } = broker
    const isController = store.sources.quorum().controller === id
    const { leads, outOfSync } = store.duties(id)
    const event = store.recent.get(`broker/${id}`)
    const words = event && inWords(event, id)
    const latest = words ? t(words.key, words.params) : ''
    const trouble = store.refuses(id) ? t('broker.refuses') : isCutOff(broker) ? t('broker.cutOff') : ''
    return html`<article
      class="broker ${state} ${isController ? 'controller' : ''} ${this.pointed ? 'pointed' : ''}"
      aria-label=${t('broker.name', { id })}
      data-broker=${id}
    >
      <h2>${t('broker.name', { id })}</h2>
      <p class="state">
        ${trouble ? html`<b class="bad">${trouble}</b>` : state === 'running' && isController ? html`<span class="badge">${t('broker.controller')}</span>` : t(`state.${brokerState(broker)}`)}
      </p>
      ${
        this.compact
          ? ''
          : html`<p class="fact" data-fact="leads">
                ${t('broker.leads', { count: countOf(leads) })}${outOfSyncInWords(outOfSync)}
              </p>
              <p class="happened ${words?.tone ?? ''}" title=${latest} aria-live="polite">${latest}</p>`
      }
      <div class="actions">
        ${button(isDown(broker) ? 'start' : 'kill', broker)}
        ${isDown(broker) || this.compact ? '' : [button('stop', broker), button('freeze', broker)]}
        <button
          type="button"
          class="icon"
          data-do="more"
          aria-label=${t('broker.more', { id })}
          title=${t('broker.more', { id })}
          @click=${() => showDetails(id)}
        >
          ⋯
        </button>
      </div>
    </article>`
  }
}
customElements.define('tabmq-broker', BrokerCard)

/** @param {Action} action @param {Broker} broker @param {() => void} [before] */
function button(action, broker, before) {
  const isEnabled = !app.store.sources.owner() && (action === 'start' ? isDown(broker) : broker.state === 'running')
  const run = () => {
    before?.()
    ACTIONS[action](broker.id).catch((error) => toast(explain(error), 'bad'))
  }
  return html`<button
    type="button"
    class=${action === 'kill' || action === 'decommission' ? 'danger' : ''}
    data-do=${action}
    title=${t(`broker.${action}.text`)}
    ?disabled=${!isEnabled}
    @click=${run}
  >
    ${t(`broker.${action}`)}
  </button>`
}

/** @param {number} id */
async function showDetails(id) {
  const dialog = openDialog({ title: () => t('broker.name', { id }), body: ({ close }) => details(id, () => close()) })
  const slices = [...BrokerCard.slices, 'progress', 'traffic']
  const unwatch = app.store.watch(slices, () => dialog.update(), { everyMs: BrokerCard.everyMs })
  await dialog.closed
  unwatch()
}

/** @param {number} id @param {() => void} close */
function details(id, close) {
  const { store, source } = app
  const broker = store.model.brokers.get(id)
  if (!broker) return ''
  const state = brokerState(broker)
  const { leads, follows, outOfSync } = store.duties(id)
  const listed = (/** @type {typeof leads} */ topics) =>
    partitionsInWords(Object.fromEntries(topics.map(({ topic, partitions }) => [topic, partitions]))) ||
    t('broker.noPartition')
  const stored = store.model.storageBytes(id)
  const written = store.rate(`written/${id}`)
  const links = store
    .brokers()
    .filter((other) => other.id !== id)
    .map((other) => [Math.min(id, other.id), Math.max(id, other.id)])
  const actions = /** @type {Action[]} */ (Object.keys(ACTIONS))
  return html` <dl class="facts-list">
      <dt>${t('broker.state')}</dt>
      <dd>${t(`state.${state}`)}${broker.reason && state === broker.state ? `: ${reasonOf(broker)}` : ''}</dd>
      <dt>${t('broker.quorum')}</dt>
      <dd>${quorumRole(broker)}</dd>
      <dt>${t('broker.leadsTitle')}</dt>
      <dd>${listed(leads)}</dd>
      <dt>${t('broker.followsTitle')}</dt>
      <dd>${listed(follows)}${outOfSyncInWords(outOfSync)}</dd>
      <dt>${t('broker.stores')}</dt>
      <dd data-stores>
        ${!source.can('measureMemory') ? bytes(stored) : t('broker.storesWith', { stored: { bytes: stored }, memory: { bytes: source.memoryBytes(id) } })}
        ${written > 0 ? html`<span class="rate">+${byteRate(written)}</span>` : ''}
      </dd>
      <dt>${t('link.title')}</dt>
      <dd class="link-list">
        ${links.map(([a, b]) => html`<a class="link" href="#/network/link-${a}-${b}" @click=${close}>${a}–${b}</a>`)}
      </dd>
    </dl>
    ${actions
      .filter((action) => action !== 'decommission' || source.can(action))
      .map(
        (action) =>
          html`<div class="choice">
            ${button(action, broker, close)}
            <p>${t(`broker.${action}.text`)}</p>
          </div>`,
      )}`
}

/** Asks for confirmation, because this can't be undone. @param {number} id */
async function decommission(id) {
  const { leads, follows } = app.store.duties(id)
  const sure = await confirm({
    title: t('broker.decommissionTitle', { id }),
    text: t('broker.decommissionText', { count: countOf([...leads, ...follows]) }),
    action: t('broker.decommission'),
    danger: true,
  })
  if (sure) await during(t('broker.decommissioning', { id }), (signal) => app.source.decommission(id, { signal }))
}

/** @param {{ partitions: number[] }[]} topics */
const countOf = (topics) => topics.reduce((sum, { partitions }) => sum + partitions.length, 0)

/** @param {number} count */
const outOfSyncInWords = (count) => (count ? html`, <b class="bad">${t('broker.outOfSync', { count })}</b>` : '')

/** True for a broker that runs but can't reach the active controller. @param {Broker} broker */
function isCutOff(broker) {
  const { controller } = app.store.sources.quorum()
  return controller !== null && !isDown(broker) && !app.store.sources.reaches(broker.id, controller)
}

/** @param {Broker} broker */
function quorumRole(broker) {
  const { quorumRole: role, quorumEpoch: epoch, roles } = broker
  if (isDown(broker)) return t('quorum.away')
  if (!roles.includes('controller')) return t('quorum.observer')
  return role ? t('quorum.voter', { role: t(`quorum.${role}`), epoch }) : t('quorum.joining')
}
