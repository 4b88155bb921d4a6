// The picture of queues, in Play and in the Lab: producers, the queue server with its exchanges, bindings and queues,
// and consumers. It draws a `Scene` (types.d.ts), and `play` animates the trace's events. It dispatches `pick` with a
// `Selection`, and two events that bubble: `open-message` with a message's `vhost`, `id`, `queue`, `jms` and `text`,
// and `colours`.
import { html } from 'lit'
import { repeat } from 'lit/directives/repeat.js'
import { app } from '../../../app.js'
import { addTexts, number, t } from '../../../i18n/index.js'
import { css } from '../../../kit/css.js'
import { store, stored } from '../../../kit/settings.js'
import { useStyles } from '../../../kit/styles.js'
import { term } from '../../../kit/terms.js'
import { View } from '../../../kit/view.js'
import { captionAmong } from '../captions.js'
import { isStill } from '../lines.js'
import { fitMessages, keepFocus, moveAmongMessages, watchPresses } from '../messages.js'
import { LANES, laneClass } from '../names.js'
import { route } from '../route.js'
import { schemas } from '../../../state/schemas.js'
import { queuedLabel } from '../../schemas/labels.js'
import { KEYS_MAX, consumerCard, exchangeCard, keys, producerCard, queueCard } from './cards.js'
import { assignColours, coloursFromText, coloursToText } from './colours.js'
import { Flights } from './flights.js'
import { isAdvisory, isScheduled, topicOf, withEndedSubscriptions } from './jms.js'
import { DRAWN_MAX, bindingNode, groupBy, layoutOf, nodeOf, targetOf } from './layout.js'
import { drawLines } from './lines.js'
import { consumerName, queueLabel } from './names.js'
import { asReceived } from './received.js'
import { linesTaken } from './route.js'

useStyles('../picture.css', import.meta.url)
useStyles('./picture.css', import.meta.url)
await addTexts('queues')

/**
 * @typedef {import('./types.js').Scene} Scene
 * @typedef {import('./types.js').Selection} Selection
 * @typedef {import('./cards.js').Drawing} Drawing
 * @typedef {object} Target
 * @property {string} [exchange]
 * @property {string} [queue]
 */

/** With more queues than these, the cards are smaller, and there is a filter. */
const FEW_QUEUES = 6
/** A picture of up to `SPARSE_EM` in height is sparse. Its font is sized as for a height of `SPARSE_DRAWN_EM`. */
const SPARSE_EM = 15
const SPARSE_DRAWN_EM = 26
/** The most consumers that are drawn beside one queue. */
const CONSUMERS_MAX = 6
/** The most events of one batch that are animated. */
const EVENTS_MAX = 200
/** The most connections whose last target is remembered. */
const PUBLISHERS_MAX = 2 * EVENTS_MAX

/** @type {Scene} */
export const EMPTY_SCENE = { exchanges: [], bindings: [], queues: [], consumers: [], connections: [] }

/** The element that draws producers, exchanges, queues and consumers. */
export class QueuePicture extends View {
  static properties = Object.fromEntries(
    ['scene', 'vhost', 'producers', 'parts', 'selection', 'filter'].map((name) => [name, { attribute: false }]),
  )
  flights = new Flights(this)
  caption = captionAmong([])
  #resizeObserver = new ResizeObserver(() => requestAnimationFrame(() => this.#onResize()))
  #isNarrow = false
  #layout = layoutOf(EMPTY_SCENE, '', [])

  /**
   * Where each connection has last published.
   * @type {Map<number, Target>}
   */
  #lastTargets = new Map()

  /**
   * The colour of each drawn queue, by its name.
   * @type {Map<string, number>}
   */
  #colours = new Map()

  /** @type {import('./colours.js').Colours | undefined} */
  #rowColours
  /** @type {Map<string, import('./types.js').Consumer[]>} */
  #consumers = new Map()
  /** The scene as it is drawn. */
  #drawn = EMPTY_SCENE

  /**
   * The latest messages that came back from a consumer, as `id queue`.
   * @type {Set<string>}
   */
  #requeued = new Set()

  #restoreFocus = () => {}
  #isPressed = watchPresses(this)

  /**
   * The class with the colour of each queue and consumer, by its name.
   * @type {Map<string, string>}
   */
  colours = new Map()

  constructor() {
    super()
    this.scene = EMPTY_SCENE
    this.vhost = '/'
    /** @type {import('./types.js').Producer[]} */
    this.producers = []
    /** @type {import('./types.js').Parts} */
    this.parts = {}
    /** @type {Selection | null} */
    this.selection = null
    this.filter = ''
    /** False in the Lab, whose messages no server has. */
    this.decodes = false
    /** Below this width, in px, the picture is one column. */
    this.narrowPx = 560
    this.addEventListener('keydown', moveAmongMessages)
  }

  connectedCallback() {
    super.connectedCallback()
    this.#resizeObserver.observe(this)
    // In a large picture the producers stay in view while the queues scroll, so the lines must follow.
    const scrolled = () => this.#isLarge && this.#drawLines()
    addEventListener('scroll', scrolled)
    this.own(() => removeEventListener('scroll', scrolled))
    this.own(() => this.#resizeObserver.disconnect())
    this.own(schemas.onChange(() => this.requestUpdate()))
    this.own(route.onChange(() => this.requestUpdate()))
  }

  /**
   * Animates events of the scene's virtual host. Call it no later than you set the scene that shows their outcome.
   * Resolves when all the animations have ended.
   * @param {import('./types.js').TraceEvent[]} events
   * @param {number} [ms] the time that a message takes from one card to the next
   */
  play(events, ms = 340) {
    const { jms } = this.scene
    for (const event of events) if (event.type === 'requeued') this.#requeued.add(`${event.message} ${event.queue}`)
    if (this.#requeued.size > 2 * EVENTS_MAX) this.#requeued = new Set([...this.#requeued].slice(-EVENTS_MAX))

    const animated = events.slice(0, EVENTS_MAX).filter((event) => !isAdvisory(event))
    for (const event of animated) {
      // A view may learn of a producer from this very event, and draw it only afterwards.
      if (event.type !== 'routed' || event.connection === null || (jms && isScheduled(event))) continue
      const exchange = jms ? topicOf(event) : (event.exchanges[0] ?? '')
      this.#lastTargets.set(event.connection, jms && !exchange ? { queue: event.routingKey } : { exchange })
    }

    for (const id of this.#lastTargets.keys()) {
      if (this.#lastTargets.size <= PUBLISHERS_MAX) break
      if (!this.producers.some(({ connection }) => connection === id)) this.#lastTargets.delete(id)
    }

    return Promise.all(animated.map((event) => this.flights.play(event, ms)))
  }

  /** Forgets all that was played, because a clock has gone back or another virtual host is shown. */
  reset() {
    this.flights = new Flights(this)
    this.#lastTargets.clear()
    this.#requeued.clear()
    this.querySelector('.pic-flights')?.replaceChildren()
    this.requestUpdate()
  }

  /** @param {string} queue */
  draws(queue) {
    return this.#colours.has(queue)
  }

  /**
   * The class with a queue's colour.
   * @param {string} queue
   */
  colourOf(queue) {
    return laneClass(this.#colours.get(queue) ?? null)
  }

  /** @param {string} node */
  bindingsTo(node) {
    return this.#layout.incoming.get(node) ?? []
  }

  /**
   * A message's text, decoded if it has a schema.
   * @param {string} queue
   * @param {{ id: number, text: string | null }} message
   */
  labelOf = (queue, message) => (this.decodes ? queuedLabel(this.vhost, queue, message) : message.text)

  /**
   * The text of a message that is drawn.
   * @param {number} id
   */
  textOf(id) {
    const holders = this.#queues.flatMap((queue) => [queue, ...(this.#consumers.get(queue.name) ?? [])])
    for (const { messages } of holders) for (const message of messages) if (message.id === id) return message.text ?? ''
    return ''
  }

  get #queues() {
    return this.#layout.groups.flatMap(({ queues }) => queues)
  }

  get #isLarge() {
    return Math.max(this.#queues.length, this.#layout.groups.length) > FEW_QUEUES
  }

  /** Only Play has a form among its producers. */
  get #isPlay() {
    return this.producers.some(({ content }) => content)
  }

  /** True if Play has only one row to draw, whose cards can then be higher. */
  get #isSparse() {
    const isOneRow = this.#layout.groups.length === 1 && this.scene.queues.length <= 1
    return this.#isPlay && isOneRow && !this.#isNarrow && this.#height() <= SPARSE_EM
  }

  get #selected() {
    const { selection: one } = this
    return !one
      ? ''
      : one.kind === 'binding'
        ? bindingNode(one.binding)
        : nodeOf(one.kind, 'id' in one ? one.id : one.name)
  }

  /**
   * @param {import('./types.js').Producer} producer
   * @returns {Target}
   */
  #targetOf({ exchange, queue, connection }) {
    return (exchange ?? queue) === undefined ? (this.#lastTargets.get(connection) ?? {}) : { exchange, queue }
  }

  /** With the viewer open, the columns collapse later, because a single column has no lines to show a route. */
  get #needsOneColumn() {
    return this.clientWidth < this.narrowPx * (document.querySelector('.side-panel[open]') ? 0.85 : 1)
  }

  #onResize() {
    if (this.#isNarrow === this.#needsOneColumn) return this.#measure()
    this.#isNarrow = !this.#isNarrow
    this.requestUpdate()
  }

  shouldUpdate() {
    return !this.#isPressed()
  }

  willUpdate() {
    if (!this.hasUpdated) this.#isNarrow = this.#needsOneColumn
    const inUse = this.producers.map((one) => this.#targetOf(one).exchange)

    const scene = this.scene.jms ? withEndedSubscriptions(this.scene) : this.scene
    this.#drawn = asReceived(scene, (queue, id) => this.#requeued.has(`${id} ${queue}`))
    this.#layout = layoutOf(this.#drawn, this.filter, inUse)
    this.#restoreFocus = keepFocus(this)
    this.#consumers = groupBy(this.#drawn.consumers, ({ queue }) => queue)

    const labels = this.#queues.flatMap(({ name, messages }) => {
      const held = this.#consumers.get(name)?.flatMap(({ messages, done = [] }) => [...messages, ...done]) ?? []
      return [...messages, ...held].map((message) => this.labelOf(name, message))
    })
    this.caption = captionAmong(labels)

    // In a large picture, a queue has the colour of its exchange.
    this.#colours = this.#isLarge
      ? new Map(this.#layout.groups.flatMap(({ queues }, group) => queues.map(({ name }) => [name, group])))
      : this.#coloursPerQueue()
  }

  /** Gives each queue a colour. The playground's Play stores them across reloads, but never in an app's storage. */
  #coloursPerQueue() {
    const setting = this.#isPlay && app.isPlayground && `colours.${this.scene.jms ? 'activemq' : 'rabbitmq'}`
    const previous = this.#rowColours ?? coloursFromText(setting ? stored(setting) : null, LANES)
    const rows = this.#queues.map((queue) => {
      const earlier = this.#colours.get(queue.name)
      return { name: queue.name, key: this.#keyOf(queue), wanted: earlier && earlier % LANES }
    })

    const colours = (this.#rowColours = assignColours(previous, rows))
    if (setting && rows.some(({ key }) => !previous.has(key))) store(setting, coloursToText(colours))
    return new Map(rows.map(({ name, key }) => [name, colours.get(key) ?? 0]))
  }

  render() {
    const { parts, flights, vhost } = this
    const scene = this.#drawn
    const { state = 'running', jms } = scene
    /** @type {Drawing} */
    const drawing = {
      ...{ scene, vhost, parts, flights, caption: this.caption, decoded: this.labelOf, selected: this.#selected },
      picks: (detail) => () => this.dispatchEvent(new CustomEvent('pick', { detail })),
    }
    const title = (/** @type {string} */ column, /** @type {string} */ text, /** @type {unknown} */ controls) =>
      html`<div class="pic-title qp-of-${column}">${term(column, text)}${controls}</div>`
    return html`<div
      class="pic qp ${this.#isLarge ? 'large' : ''} ${this.#isNarrow ? 'narrow' : ''} ${jms ? 'jms' : ''} ${this.#isSparse ? 'sparse' : ''}"
      ${css({ '--height': String(this.#isSparse ? SPARSE_DRAWN_EM : this.#height()) })}
    >
      <svg class="pic-lines" aria-hidden="true"></svg>
      <div class="pic-title qp-of-producer">${t('picture.producers')}</div>
      <div class="qp-producers">
        ${this.producers.map((one) => producerCard(drawing, one))}${parts.producers?.()}${this.#roles(['producer'])}
      </div>
      <div class="qp-server ${state}" data-server=${state}></div>
      <div class="pic-top qp-head">
        <span
          ><b>${t('queues.server')}</b> ${state === 'running' ? '' : html`<em>${t(`queues.state.${state}`)}</em>`}</span
        >
        ${jms ? html`<small class="qp-scheduled ${scene.scheduled ? '' : 'none'}" data-node="scheduler">${scene.scheduled ? t('queues.jms.scheduled', { count: scene.scheduled }) : ''}</small>` : ''}
        ${this.#filter()} ${parts.server?.()}
      </div>
      ${jms ? html`<div class="pic-title qp-of-exchange">${t('queues.jms.destinations')}${parts.queues?.()}</div>` : [title('exchange', t('queues.exchanges'), parts.exchanges?.()), title('queue', t('queues.queues'), parts.queues?.())]}
      <div class="pic-title qp-of-consumer">${this.#isNarrow ? '' : t('picture.consumers')}${parts.consumers?.()}</div>
      <div class="qp-groups">
        ${repeat(
          this.#layout.groups,
          ({ exchange }) => exchange.name,
          ({ exchange, queues }) =>
            html`<div class="qp-group" ${css({ '--rows': String(queues.length || 1) })}>
              ${
                jms && !exchange.name
                  ? ''
                  : html`<div class="qp-source">
                      ${keys(drawing, this.bindingsTo(nodeOf('exchange', exchange.name)), exchange.name)}${exchangeCard(drawing, exchange)}
                    </div>`
              }
              ${repeat(
                queues,
                (queue) => this.#keyOf(queue),
                (queue) => this.#row(drawing, queue, exchange.name),
              )}
            </div>`,
        )}
      </div>
      ${this.#roles(jms ? ['queue', 'consumer'] : ['exchange', 'queue', 'consumer'])}
      <div class="qp-foot">${parts.journal?.()}</div>
      <div class="pic-flights" aria-hidden="true"></div>
    </div>`
  }

  /**
   * @param {Drawing} drawing
   * @param {import('./types.js').Queue} queue
   * @param {string} exchange the exchange under which the queue is drawn
   */
  #row(drawing, queue, exchange) {
    const consumers = this.#consumers.get(queue.name) ?? []
    const more = consumers.length - CONSUMERS_MAX
    const hasRunningConsumer = consumers.some(({ state = 'running' }) => state === 'running')
    const isDirect = drawing.scene.jms && !exchange
    return html`<div class="qp-row ${this.colourOf(queue.name)} ${isDirect ? 'direct' : ''}">
      ${isDirect || queue.hasEnded ? '' : keys(drawing, this.bindingsTo(nodeOf('queue', queue.name)), exchange)}
      ${queueCard(drawing, queue, hasRunningConsumer)}
      <div class="qp-consumers">
        ${repeat(
          consumers.slice(0, CONSUMERS_MAX),
          ({ id, label }) => label ?? id,
          (one) => consumerCard(drawing, one),
        )}
        ${consumers.length ? '' : drawing.parts.reader?.(queue)}
        ${more > 0 ? html`<small>+${number(more)}</small>` : ''}
      </div>
    </div>`
  }

  /**
   * The key of a queue's row. A temporary queue gets a new name at each start, so it is keyed by its consumer, which
   * keeps the row and the focus in place.
   * @param {import('./types.js').Queue} queue
   */
  #keyOf({ name, subscription, exclusive }) {
    const [{ label = '', topic = '' } = {}] = this.#consumers.get(name) ?? []
    const isTemporary = subscription ? subscription.name === null && topic : exclusive
    return isTemporary && label ? nodeOf('consumer', label) : nodeOf('queue', name)
  }

  /**
   * Play's first picture has room to say what each column is for.
   * @param {string[]} columns
   */
  #roles(columns) {
    if (!this.#isSparse) return ''
    const [{ exchange, queues }] = this.#layout.groups
    if (queues[0]?.type === 'stream' || (this.scene.jms && exchange.name)) return ''
    return columns.map((column) => html`<p class="qp-role qp-of-${column}">${t(`queues.role.${column}`)}</p>`)
  }

  #filter() {
    const { matching, isCut } = this.#layout
    const count = this.scene.queues.length
    if (count <= FEW_QUEUES && !this.filter && !isCut) return ''
    const shown = isCut
      ? t('queues.cut', { max: DRAWN_MAX, count: matching })
      : t('queues.matching', { shown: matching, count })
    return html`<small role="status" data-drawn>${isCut || this.filter ? shown : ''}</small>
      <input
        type="search"
        name="filter"
        aria-label=${t('queues.filter')}
        placeholder=${t('queues.filter')}
        .value=${this.filter}
        @input=${(/** @type {import('../../../kit/field.js').Entered} */ { target }) => (this.filter = target.value)}
      />`
  }

  /** The picture's approximate height, in em. The font is made as large as still lets that height fit the window. */
  #height() {
    const rows = this.#queues.map(({ name }) => Math.max(6.2, (this.#consumers.get(name)?.length ?? 0) * 5.2))
    return (
      rows.reduce((sum, row) => sum + row, 8) + this.#layout.groups.filter(({ queues }) => !queues.length).length * 4
    )
  }

  updated() {
    this.#measure()
    this.#restoreFocus()
    this.#animateProgressBars()
    this.#announceColours()
  }

  #measure() {
    fitMessages(this)
    this.#drawLines()
  }

  /** Lets the browser animate the consumers' progress bars, so that they need no redrawing of the picture. */
  #animateProgressBars() {
    for (const bar of this.querySelectorAll('[data-since]')) {
      const since = Number(bar.getAttribute('data-since'))
      const duration = Number(bar.getAttribute('data-ms'))
      for (const earlier of bar.getAnimations()) earlier.cancel()
      const easing = isStill() ? 'steps(5, start)' : 'linear'
      bar.animate({ scale: ['0 1', '1 1'] }, { duration, easing }).currentTime = Date.now() - since
    }
  }

  #announceColours() {
    const scene = this.#drawn
    const named = this.#queues.flatMap(({ name: queue }) =>
      [queueLabel(scene, queue), ...(this.#consumers.get(queue) ?? []).map((one) => consumerName(scene, one))].flatMap(
        (name) => (name ? [/** @type {const} */ ([name, this.colourOf(queue)])] : []),
      ),
    )
    const colours = new Map(named)
    if (String([...colours]) === String([...this.colours])) return
    this.colours = colours
    this.dispatchEvent(new CustomEvent('colours', { detail: colours, bubbles: true }))
  }

  #drawLines() {
    const canvas = this.querySelector('.pic-lines')
    if (!(this.isConnected && canvas instanceof SVGElement)) return
    const selected = this.#selected
    const openMessages = route.shown.messages?.filter(({ vhost }) => vhost === this.vhost) ?? []
    const taken = linesTaken(openMessages, this.#drawn, (node) => this.bindingsTo(node))

    /** @type {import('./lines.js').Line[]} */
    const lines = []
    const addLine = (/** @type {string} */ kind, /** @type {string[]} */ ...nodes) =>
      nodes.slice(1).forEach((to, at) => {
        const isSelected = openMessages.length ? taken.has(String(nodes.slice(0, 2))) : nodes.includes(selected)
        lines.push({ from: nodes[at], to, kind: `${kind} ${isSelected ? 'selected' : ''}` })
      })
    const groupOf = (/** @type {string} */ name) => this.#layout.groups.findIndex((one) => one.exchange.name === name)
    const addBindings = (/** @type {string} */ node, queueColour = '') => {
      for (const one of this.bindingsTo(node).slice(0, KEYS_MAX)) {
        const colour = this.#isLarge ? laneClass(groupOf(one.source)) : queueColour
        const target = one.destination_type === 'queue' ? [targetOf(one)] : []
        addLine(
          `${colour} ${one.implicit ? 'implicit' : 'binds'}`,
          nodeOf('exchange', one.source),
          bindingNode(one),
          ...target,
        )
      }
    }

    for (const producer of this.producers) {
      const { exchange, queue } = this.#targetOf(producer)
      const from = nodeOf('producer', producer.connection)
      if (queue !== undefined) addLine('writes', from, nodeOf('queue', queue))
      else if (exchange !== undefined) addLine('writes', from, nodeOf('exchange', exchange))
    }
    for (const { exchange } of this.#layout.groups) addBindings(nodeOf('exchange', exchange.name))
    for (const { name, dead_letter_exchange: deadLetters = null, hasEnded } of this.#queues) {
      const node = nodeOf('queue', name)
      const colour = this.colourOf(name)
      if (hasEnded) continue
      addBindings(node, colour)
      if (deadLetters !== null) addLine('dead', node, nodeOf('exchange', deadLetters))
      for (const { id, state = 'running' } of this.#consumers.get(name)?.slice(0, CONSUMERS_MAX) ?? [])
        addLine(state === 'running' ? colour : 'broken', node, nodeOf('consumer', id))
    }
    drawLines(this, canvas, lines)
  }
}
customElements.define('tabmq-queue-picture', QueuePicture)
