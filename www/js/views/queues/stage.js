// What Play is for any client of queues: the picture with its selection, the server's trace, and the sentence below.
import { html } from 'lit'
import { app } from '../../app.js'
import { addTexts, t } from '../../i18n/index.js'
import { useStyles } from '../../kit/styles.js'
import { View } from '../../kit/view.js'
import { changes } from '../../queues/consumer.js'
import { Poll } from '../../queues/poll.js'
import { server } from '../../queues/server.js'
import { EMPTY_SCENE } from '../picture/queues/picture.js'
import { withoutValue } from './common.js'
import { Sentence } from './sentence.js'

useStyles('../play/play.css', import.meta.url)
await addTexts('queues-sentences')

/**
 * @typedef {import('../picture/queues/types.js').Scene} Scene
 * @typedef {import('../picture/queues/types.js').Selection} Selection
 * @typedef {import('../picture/queues/types.js').TraceEvent} TraceEvent
 * @typedef {object} Shown
 * @property {Scene} scene
 * @property {{ exchange?: string, queue?: string, content: unknown }} composer
 * @property {import('../picture/queues/types.js').Parts} parts
 * @property {string} hint the sentence while nothing has happened
 */

/** The most producers of other programs that are drawn. */
const OTHERS_MAX = 3
/** Below this width, in px, the form and the consumers' buttons need the picture to be one column. */
const NARROW_PX = 940

export class Stage extends View {
  static slices = ['page', 'topics', 'brokers']
  static everyMs = 200
  /** @type {import('lit').PropertyDeclarations} */ static properties = { param: {}, selection: { state: true } }
  vhost = '/'
  sentence = new Sentence()
  poll = new Poll(this, () => this.load())
  /** The id of the user's connection. @type {number | undefined} */ producer
  /** The connections of other programs that have published, the latest last. @type {Set<number>} */ #others = new Set()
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

  /** @abstract It also sets `producer`. @returns {Promise<{ scene: Scene, vhosts?: string[] }>} */
  async load() {
    return { scene: EMPTY_SCENE }
  }

  /** @abstract Opens the user's connection. @returns {Promise<unknown>} */
  async connect() {
    return null
  }

  get scene() {
    return this.poll.value?.scene ?? EMPTY_SCENE
  }

  get picture() {
    return /** @type {import('../picture/queues/picture.js').QueuePicture | null} */ (
      this.querySelector('tabmq-queue-picture')
    )
  }

  get messageField() {
    return /** @type {HTMLInputElement | null} */ (this.querySelector('.play-form [name=message]'))
  }

  connectedCallback() {
    super.connectedCallback()
    this.classList.add('queue-stage')
    let was = server.state
    const stateChanged = () => {
      if (was !== 'running' && was !== 'blocked' && server.isUp && this.poll.value)
        this.sentence.begin(() => t('queues.say.back'))
      was = server.state
      if (server.isUp) return
      // The next server gives the same ids to other things.
      this.picture?.reset()
      this.#others.clear()
    }
    const trace = () => this.#trace()
    this.own(server.onChange(stateChanged))
    this.own(changes.onChange(() => this.changed()))
    document.addEventListener('visibilitychange', trace)
    this.own(() => document.removeEventListener('visibilitychange', trace))
    this.own(trace)
  }

  /** @param {Map<string, unknown>} _changed */
  willUpdate(_changed) {
    this.#trace()
  }

  /** @param {Map<string, unknown>} changed */
  updated(changed) {
    // An iframe must not take the focus, and a touch screen's keyboard would hide the picture.
    const mayFocus = window === top && matchMedia('(pointer: fine)').matches && !changed.has('selection')
    if (mayFocus && document.activeElement?.matches('main'))
      this.picture?.updateComplete.then(() => this.messageField?.focus({ preventScroll: true }))
  }

  /** @param {string} title @param {() => Shown} shown */
  draw(title, shown) {
    const heading = html`<h1 class="hidden">${title}</h1>`
    if (!this.poll.value) return html`${heading}${withoutValue(this.poll)}`
    const { scene, composer, parts, hint } = shown()
    const others = this.scene.connections.filter(({ id }) => server.isUp && this.#others.has(id))
    const producers = [
      { connection: this.producer ?? -1, label: '', ...composer },
      ...others.map(({ id, name, label }) => ({ connection: id, label: label || name })),
    ]
    return html`${heading}
      <tabmq-queue-picture
        .narrowPx=${NARROW_PX}
        .scene=${scene}
        .producers=${producers}
        .parts=${parts}
        .selection=${this.selection}
        @pick=${(/** @type {CustomEvent<Selection>} */ { detail }) => this.pick(detail)}
      ></tabmq-queue-picture>
      <p class="play-sentence" role="status" data-sentence>${this.#say() ?? hint}</p>`
  }

  #say() {
    const { state, reason } = server
    const why =
      state === 'blocked'
        ? t(`queues.blocked.${/** @type {'diskFull' | 'lowMemory' | 'unavailable'} */ (reason)}`)
        : reason
    return state === 'running' ? this.sentence.view() : t(`queues.say.server.${state}`, { reason: why })
  }

  /** The scene with the page's own consumers instead of the server's view of them. @param {Scene['consumers']} own @returns {Scene} */
  withOwn(own) {
    const tags = new Set(own.map(({ tag }) => tag))
    const others = this.consumers.filter(({ tag }) => !tags.has(tag))
    return { ...this.scene, state: server.state, consumers: [...own, ...others] }
  }

  /** Those that the server has now. */
  get consumers() {
    return server.isUp ? this.scene.consumers : []
  }

  /** Does what the user has chosen, and shows the outcome. @param {() => unknown} run */
  async act(run) {
    app.store.pause(false)
    this.#trace()
    this.#closeMenu()
    await run()
    this.changed()
  }

  /** @param {Selection} selection */
  pick(selection) {
    this.selection = JSON.stringify(selection) === JSON.stringify(this.selection) ? null : selection
  }

  /** Resolves when the user's connection is open and known, so that its message can be followed. */
  async ready() {
    this.#trace()
    await this.connect()
    if (this.producer === undefined) await this.load()
    this.requestUpdate()
  }

  changed() {
    if (!app.store.paused && !document.hidden) this.requestUpdate()
    this.poll.refresh()
  }

  #closeMenu() {
    const button = /** @type {HTMLElement | null} */ (this.querySelector('[data-menu][aria-expanded=true]'))
    button?.focus({ preventScroll: true })
    this.selection = null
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
    const nameOf = (/** @type {number} */ id) => this.nameOf(id)
    const { version } = this.sentence
    for (const event of events) {
      this.sentence.hear(event, this.producer, nameOf)
      if (event.type === 'routed' && event.connection !== null && event.connection !== this.producer)
        this.#others.add(event.connection)
    }
    this.#others = new Set([...this.#others].slice(-OTHERS_MAX))
    this.picture?.play(events)
    // Under heavy traffic, only the next scene is drawn.
    if (version !== this.sentence.version) this.requestUpdate()
    this.poll.refresh()
  }

  /** '' for one that the scene does not have. @param {number} connection */
  nameOf(connection) {
    return this.scene.connections.find(({ id }) => id === connection)?.label ?? ''
  }
}
