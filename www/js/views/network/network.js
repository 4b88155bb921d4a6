// The cluster: brokers on a ring, the links between them, and what just happened.
import { html } from 'lit'
import { useStyles } from '../../kit/styles.js'
import { withTerms } from '../../kit/terms.js'
import { View } from '../../kit/view.js'
import { app } from '../../app.js'
import { toast } from '../../kit/toasts.js'
import { navigate } from '../../kit/router.js'
import { addKey } from '../../kit/keys.js'
import { explain, t } from '../../i18n/index.js'
import './ring.js'
import './link-panel.js'
import '../play/story.js'
import '../play/play.js'
import '../share/storage.js'
import '../timeline.js'

useStyles('./network.css', import.meta.url)

class Cluster extends View {
  static slices = ['brokers', 'links', 'page']
  static properties = { param: {}, query: { attribute: false }, adding: { state: true } }

  constructor() {
    super()
    /** The selected broker or link: `broker-2`, `link-1-2` or ''. */
    this.param = ''
    this.adding = false
  }

  connectedCallback() {
    super.connectedCallback()
    this.own(addKey({ key: 'k', label: () => t('keys.kill'), run: () => this.#killController() }))
  }

  render() {
    const { voters } = app.store.sources.quorum()
    const [kind, ...ids] = this.param.split('-')
    return html` <div class="head">
        <h1>${t('cluster.title')}</h1>
        <p class="lead">${app.store.sources.owner() ? '' : html`${quorumInWords()} ${controllerInWords()}`}</p>
        ${app.source.can('addBroker') ? html`<button type="button" ?disabled=${this.adding} @click=${() => this.#add()}>${this.adding ? t('cluster.adding') : t('cluster.add')}</button>` : ''}
      </div>
      ${voters.length % 2 === 0 ? html`<p class="hint-box" data-even-voters>${evenVoters(voters.length)}</p>` : ''}
      <div class="cluster-layout">
        ${app.source.isLab ? '' : html`<tabmq-story></tabmq-story>`}
        <div class="cluster-main">
          <tabmq-ring
            .pointed=${kind === 'broker' ? Number(ids[0]) : null}
            .link=${kind === 'link' ? ids.map(Number) : null}
          ></tabmq-ring>
          ${app.ledger ? html`<tabmq-play></tabmq-play>` : ''}
        </div>
        <div class="side">
          ${kind === 'link' && ids.length === 2 ? html`<tabmq-link-panel .ends=${ids.map(Number)}></tabmq-link-panel>` : ''}
          <section class="panel">
            <h2>${t('timeline.title')}</h2>
            <tabmq-timeline .shown=${40}></tabmq-timeline>
          </section>
          <section class="panel">
            <h2>${t('storage.title')}</h2>
            <tabmq-storage></tabmq-storage>
          </section>
        </div>
      </div>
      ${app.source.isLab ? html`<tabmq-lab-clients></tabmq-lab-clients>` : ''}`
  }

  async #add() {
    this.adding = true
    try {
      const id = await app.source.addBroker()
      toast(t('cluster.added', { id }), 'good')
      navigate(`#/cluster/broker-${id}`)
    } catch (error) {
      toast(explain(error), 'bad')
    }
    this.adding = false
  }

  #killController() {
    const { controller } = app.store.sources.quorum()
    if (controller !== null) app.source.kill(controller).catch((error) => toast(explain(error), 'bad'))
  }
}
customElements.define('tabmq-network', Cluster)

function quorumInWords() {
  const { voters, together, spare } = app.store.sources.quorum()
  const facts = { up: together, count: voters.length, spare }
  // The notice above every view reports it in that case.
  if (spare < 0) return ''
  if (voters.length === 1) return t('cluster.quorum.alone')
  return spare === 0
    ? html`<b class="warn">${withTerms(t('cluster.quorum.last', facts))}</b>`
    : withTerms(t('cluster.quorum', facts))
}

function controllerInWords() {
  const { sources } = app.store
  const { controller, epoch, spare } = sources.quorum()
  if (controller !== null) return withTerms(t('cluster.controller', { id: controller, epoch }))
  return html`<b class="bad">${t(spare < 0 ? 'cluster.noMajority' : 'cluster.noController')}</b>`
}

/** Explains why an even number of voters tolerates no more failures than one voter less. @param {number} count */
export function evenVoters(count) {
  const majority = count / 2 + 1
  return t('cluster.evenVoters', { count, majority, spare: count - majority, fewer: count - 1 })
}
