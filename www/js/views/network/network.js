// The network: brokers on a ring, the links between them, the quorum, and the timeline.
import { html } from 'lit'
import { useStyles } from '../../kit/styles.js'
import { withTerms } from '../../kit/terms.js'
import { View } from '../../kit/view.js'
import { app } from '../../app.js'
import { toast } from '../../kit/toasts.js'
import { navigate } from '../../kit/router.js'
import { explain, lang, t } from '../../i18n/index.js'
import { isInternal } from '../../state/timeline.js'
import './ring.js'
import './link-panel.js'
import '../timeline.js'

useStyles('./network.css', import.meta.url)

/** Only Charts lists the events of internal topics. @param {import('../../source/cluster-source.js').ClusterEvent} event */
const isNotInternal = (event) => !isInternal(event)

class Network extends View {
  static slices = ['brokers', 'links', 'page']
  static properties = { param: {}, query: { attribute: false }, adding: { state: true } }

  constructor() {
    super()
    /** The selected broker or link: `broker-2`, `link-1-2` or ''. */
    this.param = ''
    this.adding = false
  }

  render() {
    const { voters } = app.store.sources.quorum()
    const [kind, ...ids] = this.param.split('-')
    return html` <div class="head">
        <h1>${t('network.title')}</h1>
        <p class="lead">${app.store.sources.owner() ? '' : html`${quorumInWords()} ${controllerInWords()}`}</p>
        ${app.source.can('addBroker') ? html`<button type="button" data-do="add-broker" ?disabled=${this.adding} @click=${() => this.#add()}>${this.adding ? t('network.adding') : t('network.add')}</button>` : ''}
      </div>
      ${voters.length % 2 === 0 ? html`<p class="hint-box" data-even-voters>${evenVoters(voters.length)}</p>` : ''}
      <div class="layout network-layout">
        <tabmq-ring
          .pointed=${kind === 'broker' ? Number(ids[0]) : null}
          .link=${kind === 'link' ? ids.map(Number) : null}
        ></tabmq-ring>
        <div class="side">
          ${kind === 'link' && ids.length === 2 ? html`<tabmq-link-panel .ends=${ids.map(Number)}></tabmq-link-panel>` : ''}
          <section class="panel">
            <h2>${t('timeline.title')}</h2>
            <tabmq-timeline .shown=${40} .filter=${isNotInternal}></tabmq-timeline>
          </section>
        </div>
      </div>
      ${app.source.can('rewind') ? html`<tabmq-lab-clients></tabmq-lab-clients>` : ''}`
  }

  async #add() {
    this.adding = true
    try {
      const id = await app.source.addBroker()
      toast(t('network.added', { id }), 'good')
      navigate(`#/network/broker-${id}`)
    } catch (error) {
      toast(explain(error), 'bad')
    }
    this.adding = false
  }
}
customElements.define('tabmq-network', Network)

function quorumInWords() {
  const { sources } = app.store
  const { voters, up, spare, critical } = sources.quorum()
  // The notice above every view reports it in that case.
  if (spare < 0) return ''
  if (voters.length === 1) return t('network.quorum.alone')
  const ids = new Intl.ListFormat(lang(), { type: 'disjunction' }).format(critical.map(String))
  const facts = { up: up.length, count: voters.length, spare, ids }
  const isWhole = up.every((a) => up.every((b) => sources.reaches(a, b)))
  const text = isWhole
    ? t(spare ? 'network.quorum' : 'network.quorum.last', facts)
    : t(spare ? 'network.quorum.split' : 'network.quorum.critical', facts)
  return spare ? withTerms(text) : html`<b class="warn">${withTerms(text)}</b>`
}

function controllerInWords() {
  const { controller, epoch, spare } = app.store.sources.quorum()
  if (controller !== null) return withTerms(t('network.controller', { id: controller, epoch }))
  return html`<b class="bad">${t(spare < 0 ? 'network.noMajority' : 'silent.electing')}</b>`
}

/** Explains why an even number of voters tolerates no more failures than one voter less. @param {number} count */
function evenVoters(count) {
  const majority = count / 2 + 1
  return t('network.evenVoters', { count, majority, spare: count - majority, fewer: count - 1 })
}
