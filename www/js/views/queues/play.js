// Play for RabbitMQ's clients: build a setup, publish a message, and watch it take its route. `#/rabbitmq/VHOST` names
// the virtual host.
import { html } from 'lit'
import { live } from 'lit/directives/live.js'
import { app } from '../../app.js'
import { explain, t } from '../../i18n/index.js'
import { visible } from '../../kit/field.js'
import { during, toast } from '../../kit/toasts.js'
import { dropped, openDefinitions } from '../../queues/definitions.js'
import { getScene } from '../../queues/exact-api.js'
import { formsOf } from '../../queues/forms.js'
import { withoutOtherBrokers } from '../../queues/scenes.js'
import { path, server } from '../../queues/server.js'
import { menu } from './buttons.js'
import { dropOf, partsOf } from './controls.js'
import { addVhost, removeVhost, unbind } from './dialogs.js'
import { AMQP_FIELDS } from './message-fields.js'
import { temporaryOwner } from './own-clients.js'
import { Stage } from './stage.js'

/**
 * @typedef {import('../picture/queues/types.js').Scene} Scene
 * @typedef {import('../../kit/field.js').Entered} Entered
 */

/**
 * @param {string} vhost
 * @returns {Promise<Scene>}
 */
const loadScene = (vhost) => getScene(path`tabmq/scene/${vhost}?messages=8`)

/** The view Play for RabbitMQ. */
export class QueuePlay extends Stage {
  /** The shown virtual host. It is '' until the server has said which ones exist. */
  vhost = ''

  constructor() {
    super('rabbitmq', AMQP_FIELDS)
  }

  get mayBuildFirstSetup() {
    return !dropped.file
  }

  /** The exchange to which the form sends. */
  get exchange() {
    const { message } = this.composer
    return message && 'exchange' in message ? message.exchange : ''
  }

  connectedCallback() {
    super.connectedCallback()
    const forms = formsOf('rabbitmq')
    this.own(dropped.onChange(() => this.#importDefinitions()))
    this.own(forms.onChange(() => this.poll.value && this.#showVhost(forms.vhost)))
    this.#importDefinitions()
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('param') && this.param && this.param !== this.vhost) this.#showVhost(this.param)
    super.willUpdate(changed)
  }

  render() {
    return this.draw(t('nav.rabbitmq'), (scene) => ({ parts: partsOf(this, scene), hint: this.#hint(scene) }))
  }

  /** @param {Scene} scene */
  #hint({ queues, exchanges, bindings }) {
    const hasExchange = exchanges.some(({ name }) => !/^(amq\.|$)/.test(name))
    if (!queues.length) return t('queues.say.empty')
    if (hasExchange && !bindings.length) return t('build.say.drag')
    return t(this.exchange ? 'queues.say.begin' : 'build.say.default')
  }

  /**
   * @param {import('./drag.js').End} from
   * @param {import('./drag.js').End} to
   */
  dropOf(from, to) {
    return dropOf(this, this.picture?.scene ?? this.drawn, from, to)
  }

  /** @param {{ vhost?: string, hint: () => string }} preset */
  showPreset(preset) {
    if (preset.vhost) this.#showVhost(preset.vhost)
    super.showPreset(preset)
  }

  /**
   * @param {Scene} scene
   * @returns {import('../../services/types.js').Place}
   */
  firstInput({ queues }) {
    const queue = queues.find(({ exclusive }) => !exclusive)
    return queue || !this.exchange
      ? { kind: 'queue', name: queue?.name ?? 'tasks' }
      : { kind: 'exchange', name: this.exchange }
  }

  vhostControls() {
    const { vhost } = this
    const vhosts = this.poll.value?.vhosts ?? []
    const add = async () => {
      const name = await addVhost(vhosts)
      if (name) this.#showVhost(name)
    }
    const remove = async () => (await removeVhost(vhost)) && this.#showVhost('')
    const onFileChosen = (/** @type {Entered} */ { target }) => {
      const [file] = target.files ?? []
      // Without this, the same file could not be chosen again.
      target.value = ''
      if (file) openDefinitions(file)
    }
    const chooseFile = () => /** @type {HTMLElement | null} */ (this.querySelector('[name=definitions]'))?.click()
    return html`<div class="queue-vhost">
      <label
        ><span>${t('queues.vhost')}</span>
        <select name="vhost" @change=${(/** @type {Entered} */ { target }) => this.#showVhost(target.value)}>
          ${vhosts.map((name) => html`<option value=${name} .selected=${live(name === vhost)}>${visible(name)}</option>`)}
        </select></label
      >
      ${menu(this, { kind: 'server' }, t('queues.vhost'), [
        ['add-vhost', `${t('build.add.vhost')}…`, add],
        ['definitions', `${t('queues.file.open')}…`, chooseFile],
        vhost !== '/' && ['delete', t('build.deleteVhost'), remove],
      ])}
      <input type="file" hidden name="definitions" accept=".json" @change=${onFileChosen} />
    </div>`
  }

  /** @param {import('./stage.js').Selection} selection */
  async pick(selection) {
    super.pick(selection)
    if (selection.kind !== 'binding') return
    const { binding } = selection
    if (binding.implicit === 'default') this.composer.sendTo({ exchange: '', key: binding.destination })
    if (binding.implicit) return
    const owner = binding.destination_type === 'queue' ? temporaryOwner(this.drawn, binding.destination) : undefined
    if (await unbind(this.vhost, binding, owner)) this.messageField?.focus({ preventScroll: true })
    this.selection = null
    this.changed()
  }

  /** @param {string} vhost '' lets `fetch` choose */
  #showVhost(vhost) {
    this.vhost = vhost
    this.param = vhost
    this.selection = null
    this.producer = undefined
    if (this.isConnected) history.replaceState(history.state, '', vhost ? path`#/rabbitmq/${vhost}` : '#/rabbitmq')
    this.sentence.begin(null)
    this.composer.reset()
    if (this.picture) this.picture.filter = ''
    this.picture?.reset()
    app.store.pause(false)
    this.poll.restart({ keepsValue: true })
  }

  /**
   * Chooses the virtual host that was shown last, or else the first one with a queue.
   * @param {string[]} vhosts
   */
  async #chooseVhost(vhosts) {
    const saved = formsOf('rabbitmq').vhost
    if (vhosts.includes(saved)) return saved
    /** @type {{ vhost: string }[]} */
    const queues = await server.api('GET', 'queues')
    const defaultHasQueues = vhosts.includes('/') && withoutOtherBrokers(await loadScene('/'), '/').queues.length > 0
    return defaultHasQueues ? '/' : (queues.find(({ vhost }) => vhost !== '/')?.vhost ?? vhosts[0] ?? '/')
  }

  async fetch() {
    const requested = this.vhost
    const vhosts = /** @type {{ name: string }[]} */ (await server.api('GET', 'vhosts')).map(({ name }) => name)
    if (!vhosts.includes(requested)) {
      const chosen = await this.#chooseVhost(vhosts)
      if (this.vhost === requested) {
        this.vhost = chosen
        if (requested) this.sentence.begin(() => t('queues.say.missing', { missing: requested }))
      }
    }

    const { vhost } = this
    const all = await loadScene(vhost)
    const scene = withoutOtherBrokers(all, vhost)
    if (vhost === this.vhost && requested === vhost) formsOf('rabbitmq').show(vhost)
    return { vhost, vhosts, scene }
  }

  async #importDefinitions() {
    const { file } = dropped
    if (!file) return
    const { name, definitions, vhost } = file
    try {
      const send = () => server.api('POST', 'definitions', definitions)
      const answer = /** @type {{ ignored?: string[] } | null} */ (
        await during(t('queues.file.opening', { name }), send)
      )
      this.#showVhost(vhost)
      const queues = definitions.queues.length
      const exchanges = definitions.exchanges.length
      this.sentence.begin(() => t('queues.say.imported', { name, queues, exchanges }))
      if (answer?.ignored?.length)
        toast(t('queues.file.ignored', { count: answer.ignored.length, first: answer.ignored[0] }))
    } catch (error) {
      toast(t('queues.file.wrong', { name, reason: explain(error) }), 'bad')
    }
    if (dropped.file === file) dropped.file = null
  }
}
customElements.define('tabmq-rabbitmq', QueuePlay)
