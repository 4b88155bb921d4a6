// Play for RabbitMQ's clients: publish a message, and watch it take its route. `#/rabbitmq/VHOST` names the virtual host.
import { html } from 'lit'
import { app, option } from '../../app.js'
import { host } from '../../host.js'
import { explain, t } from '../../i18n/index.js'
import { attempt, during, toast } from '../../kit/toasts.js'
import { amqpConsumers, producerName, producerOf } from '../../queues/clients.js'
import { dropped, openDefinitions } from '../../queues/definitions.js'
import { EXAMPLE, createExample, startConsumers } from '../../queues/example.js'
import { path, server } from '../../queues/server.js'
import { Composer } from './composer.js'
import { partsOf } from './controls.js'
import { unbind } from './dialogs.js'
import { Stage } from './stage.js'

/**
 * @typedef {import('../picture/queues/types.js').Scene} Scene
 * @typedef {import('../picture/queues/types.js').Selection} Selection
 * @typedef {import('../../kit/field.js').Entered} Entered
 */

/** The queues of ActiveMQ's example, after which this is still a first visit. */
const OF_JMS_EXAMPLE = /^(cafe\.orders$|ActiveMQ\.DLQ$|subscription:\/\/)/

export class QueuePlay extends Stage {
  /** '' until the first answer has told which ones exist. */ vhost = ''
  composer = new Composer(this)
  /** An app may have a virtual host of the same name, which must not get the example's consumers. */
  #hasExample = Boolean(host?.lease)

  /** The scene with the page's own consumers, also those that the server does not have now. */
  get drawn() {
    const own = amqpConsumers().filter(({ vhost }) => vhost === this.vhost)
    return this.withOwn(own.map((one) => one.drawn(one.queue, this.consumers)))
  }

  connectedCallback() {
    super.connectedCallback()
    this.own(dropped.onChange(() => this.#import()))
    this.#import()
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('param') && this.param && this.param !== this.vhost) this.#show(this.param)
    super.willUpdate(changed)
  }

  render() {
    return this.draw(t('nav.rabbitmq'), () => ({
      scene: this.drawn,
      composer: { exchange: this.composer.exchange, content: this.composer.view() },
      parts: { ...partsOf(this), producers: () => this.#more() },
      hint: t(this.scene.queues.length ? 'queues.say.begin' : 'queues.say.empty'),
    }))
  }

  /** Other ways to get exchanges and queues. */
  #more() {
    const chosen = (/** @type {Entered} */ { target }) => {
      const [file] = target.files ?? []
      // Without this, the same file could not be chosen again.
      target.value = ''
      if (file) openDefinitions(file)
    }
    const example = async () => {
      if (!(await attempt(t('queues.example'), createExample))) return
      this.#hasExample = false
      this.#show(EXAMPLE)
    }
    return html`<label class="play-link queue-file"
        >${t('queues.file.open')}<input type="file" class="hidden" name="definitions" accept=".json" @change=${chosen}
      /></label>
      ${this.scene.queues.length && this.poll.value?.vhosts?.includes(EXAMPLE) ? '' : html`<button type="button" class="small quiet queue-example" data-do="example" @click=${example}>${t('queues.example')}</button>`}`
  }

  vhostChooser() {
    return html`<label class="queue-vhost"
      >${t('queues.vhost')}
      <select name="vhost" @change=${(/** @type {Entered} */ { target }) => this.#show(target.value)}>
        ${this.poll.value?.vhosts?.map((name) => html`<option value=${name} .selected=${name === this.vhost}>${name}</option>`)}
      </select></label
    >`
  }

  /** @param {Selection} selection */
  async pick(selection) {
    super.pick(selection)
    if (selection.kind !== 'binding') return
    const { binding } = selection
    if (binding.implicit === 'default') this.composer.choose('', binding.destination)
    if (binding.implicit) return
    await unbind(this.vhost, binding)
    this.selection = null
    this.changed()
  }

  connect() {
    return producerOf(this.vhost)
  }

  /** @param {string} vhost */
  #show(vhost) {
    ;[this.vhost, this.param, this.selection, this.producer] = [vhost, vhost, null, undefined]
    if (this.isConnected) history.replaceState(history.state, '', path`#/rabbitmq/${vhost}`)
    this.sentence.begin(null)
    this.composer.choose(null)
    if (this.picture) this.picture.filter = ''
    this.picture?.reset()
    app.store.pause(false)
    this.poll.restart({ keepsValue: true })
  }

  async load() {
    const list = async () =>
      /** @type {{ name: string }[]} */ (await server.api('GET', 'vhosts')).map(({ name }) => name)
    let vhosts = await list()
    if (!vhosts.includes(this.vhost)) {
      const missing = this.vhost
      // The cluster of a program or a test must not get the example by a slip.
      const isFirstVisit = !missing && option('demo') !== 'off' && app.isPlayground && !vhosts.includes(EXAMPLE)
      /** @type {{ vhost: string, name: string, type: string }[]} */
      const all = vhosts.includes(EXAMPLE) ? [] : await server.api('GET', 'queues')
      // Each topic of Kafka is listed as a stream.
      const queues = all.filter(({ type, name }) => type !== 'stream' && !OF_JMS_EXAMPLE.test(name))
      if (isFirstVisit && !queues.length && !dropped.file) vhosts = await createExample().then(list)
      if (this.vhost === missing)
        this.vhost = vhosts.includes(EXAMPLE) ? EXAMPLE : (queues[0]?.vhost ?? vhosts[0] ?? '/')
      if (missing) this.sentence.begin(() => t('queues.say.missing', { missing }))
    }
    const { vhost } = this
    /** @type {Scene} */
    const scene = await server.api('GET', path`tabmq/scene/${vhost}?messages=8`)
    if (vhost === this.vhost)
      this.producer = scene.connections.findLast(({ label }) => label === producerName(vhost))?.id
    if (vhost === EXAMPLE && !this.#hasExample) startConsumers(scene.queues)
    this.#hasExample ||= vhost === EXAMPLE
    return { vhosts, scene }
  }

  async #import() {
    const { file } = dropped
    if (!file) return
    const { name, definitions, vhost } = file
    try {
      const send = () => server.api('POST', 'definitions', definitions)
      const answer = /** @type {{ ignored?: string[] } | null} */ (
        await during(t('queues.file.opening', { name }), send)
      )
      this.#show(vhost)
      const [queues, exchanges] = [definitions.queues.length, definitions.exchanges.length]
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
