// Play for RabbitMQ's clients: publish a message, and watch it take its route. `#/rabbitmq/VHOST` names the virtual host.
import { html } from 'lit'
import { app, option } from '../../app.js'
import { explain, t } from '../../i18n/index.js'
import { useStyles } from '../../kit/styles.js'
import { attempt, during, toast } from '../../kit/toasts.js'
import { View } from '../../kit/view.js'
import { changes, consumers, producerName, producerOf } from '../../queues/clients.js'
import { dropped, openDefinitions } from '../../queues/definitions.js'
import { EXAMPLE, createExample, startConsumers } from '../../queues/example.js'
import { Poll } from '../../queues/poll.js'
import { path, server } from '../../queues/server.js'
import { EMPTY_SCENE } from '../picture/queues/picture.js'
import { withoutValue } from './common.js'
import { Composer } from './composer.js'
import { partsOf } from './controls.js'
import { unbind } from './dialogs.js'
import { Sentence } from './sentence.js'

useStyles('../play/play.css', import.meta.url)

/**
 * @typedef {import('../picture/queues/types.js').Scene} Scene
 * @typedef {import('../picture/queues/types.js').Selection} Selection
 * @typedef {import('../picture/queues/types.js').TraceEvent} TraceEvent
 * @typedef {import('../../kit/field.js').Entered} Entered
 */

/** The most producers of other programs that are drawn. */
const OTHERS_MAX = 3
/** Below this width, in px, the form and the consumers' buttons need the picture to be one column. */
const NARROW_PX = 940

export class QueuePlay extends View {
  static slices = ['page', 'topics', 'brokers']
  static everyMs = 200
  static properties = { param: {}, selection: { state: true } }
  /** '' until the first answer has told which ones exist. */ vhost = ''
  composer = new Composer(this)
  sentence = new Sentence()
  poll = new Poll(this, () => this.#load())
  #hasExample = false
  /** The connections of other programs that have published, the latest last. @type {Set<number>} */ #others = new Set()
  /** The id of the user's connection. @type {number | undefined} */ #producer
  /** @type {(() => void) | null} */ #endTrace = null

  constructor() {
    super()
    this.param = ''
    /** @type {Selection | null} */ this.selection = null
    this.addEventListener('click', ({ target }) => {
      if (!(/** @type {Element} */ (target).closest('.pic-head, .qp-key, [data-menu]'))) this.selection = null
    })
    this.addEventListener('keydown', ({ key }) => key === 'Escape' && this.#closeMenu())
  }

  get scene() {
    return this.poll.value?.scene ?? EMPTY_SCENE
  }

  /** The scene with the page's own consumers, also those that the server does not have now. @returns {Scene} */
  get drawn() {
    const { scene } = this
    const theirs = new Map((server.isUp ? scene.consumers : []).map((one) => [one.tag, one]))
    const own = [...consumers].flatMap(({ vhost, queue, name, tag, state, settings, done }, index) => {
      if (vhost !== this.vhost) return []
      const absent = { id: -1 - index, connection: -1, no_ack: false, active: true, unacked: 0, messages: [] }
      const known = (state === 'running' && theirs.get(tag)) || { ...absent, tag, queue, prefetch: settings.prefetch }
      return { ...known, label: name, state, done: done.map((text) => ({ id: -1, text })) }
    })
    const tags = new Set(own.map(({ tag }) => tag))
    const others = server.isUp ? scene.consumers.filter(({ tag }) => !tags.has(tag)) : []
    return { ...scene, state: server.state, consumers: [...own, ...others] }
  }

  get #picture() {
    return /** @type {import('../picture/queues/picture.js').QueuePicture | null} */ (
      this.querySelector('tabmq-queue-picture')
    )
  }

  connectedCallback() {
    super.connectedCallback()
    let was = server.state
    const stateChanged = () => {
      if (was !== 'running' && was !== 'blocked' && server.isUp && this.poll.value)
        this.sentence.begin(() => t('queues.say.back'))
      was = server.state
      if (server.isUp) return
      // The next server gives the same ids to other things.
      this.#picture?.reset()
      this.#others.clear()
    }
    const trace = () => this.#trace()
    this.own(server.onChange(stateChanged))
    this.own(changes.onChange(() => this.#changed()))
    this.own(dropped.onChange(() => this.#import()))
    document.addEventListener('visibilitychange', trace)
    this.own(() => document.removeEventListener('visibilitychange', trace))
    this.own(trace)
    this.#import()
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('param') && this.param && this.param !== this.vhost) this.#show(this.param)
    this.#trace()
  }

  /** @param {Map<string, unknown>} changed */
  updated(changed) {
    // An iframe must not take the focus, and a touch screen's keyboard would hide the picture.
    const mayFocus = window === top && matchMedia('(pointer: fine)').matches && !changed.has('selection')
    if (mayFocus && document.activeElement?.matches('main'))
      this.#picture?.updateComplete.then(() => this.composer.field?.focus({ preventScroll: true }))
  }

  render() {
    const heading = html`<h1 class="hidden">${t('nav.rabbitmq')}</h1>`
    if (!this.poll.value) return html`${heading}${withoutValue(this.poll)}`
    const others = this.scene.connections.filter(({ id }) => server.isUp && this.#others.has(id))
    const producers = [
      { connection: this.#producer ?? -1, label: '', exchange: this.composer.exchange, content: this.composer.view() },
      ...others.map(({ id, name, label }) => ({ connection: id, label: label || name })),
    ]
    return html`${heading}
      <tabmq-queue-picture
        .narrowPx=${NARROW_PX}
        .scene=${this.drawn}
        .producers=${producers}
        .parts=${{ ...partsOf(this), producers: () => this.#more() }}
        .selection=${this.selection}
        @pick=${(/** @type {CustomEvent<Selection>} */ { detail }) => this.pick(detail)}
      ></tabmq-queue-picture>
      <p class="play-sentence" role="status" data-sentence>${this.#say()}</p>`
  }

  #say() {
    const { state, reason } = server
    const why =
      state === 'blocked' ? t(reason === 'diskFull' ? 'queues.blocked.diskFull' : 'queues.blocked.unavailable') : reason
    if (state !== 'running') return t(`queues.say.server.${state}`, { reason: why })
    return this.sentence.view() ?? t(this.scene.queues.length ? 'queues.say.begin' : 'queues.say.empty')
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
      ${this.scene.queues.length && this.poll.value?.vhosts.includes(EXAMPLE) ? '' : html`<button type="button" class="small quiet queue-example" data-do="example" @click=${example}>${t('queues.example')}</button>`}`
  }

  vhostChooser() {
    return html`<label class="queue-vhost"
      >${t('queues.vhost')}
      <select name="vhost" @change=${(/** @type {Entered} */ { target }) => this.#show(target.value)}>
        ${this.poll.value?.vhosts.map((name) => html`<option value=${name} .selected=${name === this.vhost}>${name}</option>`)}
      </select></label
    >`
  }

  /** Does what the user has chosen, and shows the outcome. @param {() => unknown} run */
  async act(run) {
    app.store.pause(false)
    this.#trace()
    this.#closeMenu()
    await run()
    this.#changed()
  }

  /** @param {Selection} selection */
  async pick(selection) {
    this.selection = JSON.stringify(selection) === JSON.stringify(this.selection) ? null : selection
    if (selection.kind !== 'binding') return
    const { binding } = selection
    if (binding.implicit === 'default') this.composer.choose('', binding.destination)
    if (binding.implicit) return
    await unbind(this.vhost, binding)
    this.selection = null
    this.#changed()
  }

  /** Resolves when the user's connection is open and known, so that its message can be followed. */
  async ready() {
    this.#trace()
    await producerOf(this.vhost)
    if (this.#producer === undefined) await this.#load()
    this.requestUpdate()
  }

  #closeMenu() {
    const button = /** @type {HTMLElement | null} */ (this.querySelector('[data-menu][aria-expanded=true]'))
    button?.focus({ preventScroll: true })
    this.selection = null
  }

  #changed() {
    if (!app.store.paused && !document.hidden) this.requestUpdate()
    this.poll.refresh()
  }

  /** @param {string} vhost */
  #show(vhost) {
    ;[this.vhost, this.param, this.selection, this.#producer] = [vhost, vhost, null, undefined]
    if (this.isConnected) history.replaceState(history.state, '', path`#/rabbitmq/${vhost}`)
    this.sentence.begin(null)
    this.composer.choose(null)
    if (this.#picture) this.#picture.filter = ''
    this.#picture?.reset()
    app.store.pause(false)
    this.poll.restart({ keepsValue: true })
  }

  async #load() {
    const list = async () =>
      /** @type {{ name: string }[]} */ (await server.api('GET', 'vhosts')).map(({ name }) => name)
    let vhosts = await list()
    if (!vhosts.includes(this.vhost)) {
      const missing = this.vhost
      // The cluster of a program or a test must not get the example by a slip.
      const isFirstVisit = !missing && option('demo') !== 'off' && app.isPlayground && !vhosts.includes(EXAMPLE)
      /** @type {{ vhost: string, type: string }[]} */
      const all = vhosts.includes(EXAMPLE) ? [] : await server.api('GET', 'queues')
      // Each topic of Kafka is listed as a stream.
      const queues = all.filter(({ type }) => type !== 'stream')
      if (isFirstVisit && !queues.length && !dropped.file) vhosts = await createExample().then(list)
      if (this.vhost === missing)
        this.vhost = vhosts.includes(EXAMPLE) ? EXAMPLE : (queues[0]?.vhost ?? vhosts[0] ?? '/')
      if (missing) this.sentence.begin(() => t('queues.say.missing', { missing }))
    }
    const { vhost } = this
    /** @type {Scene} */
    const scene = await server.api('GET', path`tabmq/scene/${vhost}?messages=8`)
    if (vhost === this.vhost)
      this.#producer = scene.connections.findLast(({ label }) => label === producerName(vhost))?.id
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

  /** The server traces only while the picture is seen. */
  #trace() {
    const { queues } = server
    if (!queues || !this.isConnected || document.hidden || app.store.paused) {
      this.#endTrace?.()
      this.#endTrace = null
    } else if (!this.#endTrace) {
      this.sentence.forgetEffect()
      this.#endTrace = queues.on('trace', (events) => this.#heard(events))
    }
  }

  /** @param {TraceEvent[]} all */
  #heard(all) {
    const events = all.filter(({ vhost }) => vhost === this.vhost)
    if (!events.length) return
    const nameOf = (/** @type {number} */ id) => this.scene.connections.find((one) => one.id === id)?.label ?? ''
    const { version } = this.sentence
    for (const event of events) {
      this.sentence.hear(event, this.#producer, nameOf)
      if (event.type === 'routed' && event.connection !== null && event.connection !== this.#producer)
        this.#others.add(event.connection)
    }
    this.#others = new Set([...this.#others].slice(-OTHERS_MAX))
    this.#picture?.play(events)
    // Under heavy traffic, only the next scene is drawn.
    if (version !== this.sentence.version) this.requestUpdate()
    this.poll.refresh()
  }
}
customElements.define('tabmq-rabbitmq', QueuePlay)
