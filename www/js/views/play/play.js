// Play, the first screen: send a message, and watch it arrive. It is drawn only after a change, and never while hidden.
import { html } from 'lit'
import { app } from '../../app.js'
import { host } from '../../host.js'
import { t } from '../../i18n/index.js'
import { navigate, route } from '../../kit/router.js'
import { useStyles } from '../../kit/styles.js'
import { attempt } from '../../kit/toasts.js'
import { View } from '../../kit/view.js'
import { editService } from '../services/index.js'
import { isDown } from '../../state/brokers.js'
import { isInternalTopic } from '../../state/internal-topics.js'
import { deletedUnread } from '../../state/lag.js'
import { restartsFromDisk } from '../../state/reload.js'
import { resets } from '../../state/resets.js'
import { isDone, markDone } from '../../state/tour.js'
import { allClientsOf } from '../../work/clients.js'
import * as members from '../../work/members.js'
import { ensureTopic, kafkaRegistry, kafkaServices } from '../../work/services.js'
import { lastKnown } from '../last-known.js'
import { playBar } from '../map/bar.js'
import { openMessage } from '../messages/open.js'
import { nextStep, sendFrom } from '../next-step.js'
import { layerSwitches, layersIn, played } from '../picture/layers.js'
import '../picture/picture.js'
import { schemas } from '../../state/schemas.js'
import { Composer } from './composer.js'
import { CONSUMERS_MAX, brokerButton, clientButtons, controlGroup, freeGroup, groupButton } from './controls.js'
import { Follower } from './follow.js'
import { countKept, restoreMessages, savePlace } from './kept.js'
import { consumersIn, ownGroups, progressOf } from './lags.js'
import { offersOf } from './offers.js'
import { Playback } from './playback.js'
import { resumptionOf } from './resume.js'
import { REBALANCE_MS, foreignProducers, sceneOf } from './scene.js'
import { sentence } from './sentence.js'
import { TopicChooser } from './topics.js'

useStyles('./play.css', import.meta.url)

/**
 * @typedef {import('../../lab/types.js').Selection} Selection
 * @typedef {import('../../lab/types.js').Layer} Layer
 */

/** The longest wait from a change of the cluster to its drawing, in ms. */
const EVERY_MS = 200
/** The most partitions that are drawn at once. */
const PARTITIONS_MAX = 6
/** The topic for a message that is sent before there is any. */
const FIRST_TOPIC = 'messages'

/** The view Play for Kafka. */
class Play extends View {
  static properties = Object.fromEntries(
    ['param', 'topic', 'from', 'room', 'selection', 'layers'].map((name) => [name, { state: true }]),
  )
  #composer = new Composer(this)
  #chooser = new TopicChooser(this)
  #follower = new Follower(this)
  #playback = this.#newPlayback('')
  /** @type {import('./sentence.js').Subject | null} */
  #subject = null

  /**
   * The partitions that each broker leads; null while it is down.
   * @type {Map<number, number[] | null>}
   */
  #ledPartitions = new Map()

  /** The topic that was shown before a reload. Play returns to it as soon as a broker reports it. */
  #lastShown = app.store.selectedTopic ? '' : kafkaRegistry().shown

  /**
   * The text under the picture while its sentence has no subject.
   * @type {(() => string) | null}
   */
  #hint = null

  /** True while a preset's hint says what to try. The tour then suggests no next step of its own. */
  #hasPreset = false

  /**
   * The subject after a reload, until the user does something.
   * @type {(import('./sentence.js').Subject & { kind: 'kept' }) | null}
   */
  #reloadSubject = null

  /** The positions of the groups at the last drawing. */
  #positions = ''
  #wasElsewhere = false
  #timer = { id: 0, due: Infinity }
  /** True while the pointer is down on a record. Drawing waits, so that the record stays in place for the click. */
  #isPressed = false

  constructor() {
    super()
    this.param = ''
    this.topic = ''
    /** The first partition that is drawn. */
    this.from = 0
    this.room = 6
    /** @type {Selection | null} */
    this.selection = null
    /** @type {Layer[]} */
    this.layers = host?.mode === 'devtools' ? ['commits'] : ['copies', ...layersIn(route().query)]

    for (const type of ['pointerdown', 'pointerup', 'pointercancel', 'pointerleave'])
      this.addEventListener(type, ({ target }) => {
        if (this.#isPressed) this.#scheduleDraw()
        this.#isPressed = type === 'pointerdown' && !!(/** @type {Element} */ (target).closest('.pic-cell'))
      })
    this.addEventListener('click', (event) => {
      const isInside = event.composedPath().some((one) => one instanceof Element && one.matches('.pic-client'))
      if (this.selection?.kind === 'client' && !isInside) this.selection = null
    })
    this.addEventListener('preset', (event) => {
      const { topic = '', hint } = /** @type {CustomEvent<import('../presets/menu.js').AppliedPreset>} */ (event).detail
      this.choose(topic)
      this.#showHint(hint)
      this.#hasPreset = true
    })
    this.addEventListener('keydown', ({ key }) => key === 'Escape' && this.selection && this.#closeMenu())
    if (this.#lastShown && restartsFromDisk()) this.#countRestoredRecords(this.#lastShown)
  }

  connectedCallback() {
    super.connectedCallback()
    const changed = () => void (app.store.paused || this.#scheduleDraw(this.#playback.isDemoArriving ? 0 : EVERY_MS))
    const onVisibilityChange = () => this.#showTopic(this.topic)
    document.addEventListener('visibilitychange', onVisibilityChange)
    this.own(() => document.removeEventListener('visibilitychange', onVisibilityChange))

    this.own(app.store.watch(['brokers', 'topics', 'progress', 'groups', 'links', 'page'], changed))
    // Fetches are frequent, so they are drawn once a second, and only where they show.
    const showsFetches = () =>
      this.layers.includes('commits') ||
      kafkaServices().isElsewhere ||
      hasForeignMembers() ||
      foreignProducers(this.topic).length
    this.own(app.store.watch(['lags'], () => showsFetches() && changed()))
    const onCommit = () => this.#positions !== this.#localGroupPositions() && changed()
    this.own(app.store.watch(['commits'], onCommit, { everyMs: EVERY_MS }))
    this.own(members.onMembers(changed))
    this.own(schemas.onChange(() => this.#scheduleDraw()))
    this.own(app.demo.onChange(() => this.requestUpdate()))
    // The demo's clients connect through this thread, so a drawing for each step of their start would hold them up.
    this.own(kafkaServices().onChange(() => (this.#playback.awaitsDemo ? this.#scheduleDraw() : this.requestUpdate())))
    this.own(kafkaServices().onChange(() => this.#onServicesChange()))
    this.own(app.source.subscribe((event) => this.#onClusterEvent(event)))
    this.own(resets.onReset((group, topic) => this.#onReset(group, topic)))

    /** @type {Playback['noteDelivery']} */
    const onDelivery = (member, delivery) => {
      this.#playback.noteDelivery(member, delivery)
      changed()
    }
    members.onDelivery.add(onDelivery)
    this.own(() => {
      members.onDelivery.delete(onDelivery)
      this.#chooser.leave()
      this.#lastShown = ''
      this.#reloadSubject = null
    })

    this.#subject = null
    this.#wasElsewhere = kafkaServices().isElsewhere
    this.#showTopic(app.store.model.topics.has(this.param) ? this.param : this.#chooser.preferred())

    // An iframe must not take the focus, and a touch screen's keyboard would hide the picture. The shell focuses first.
    if (window === top && this.matches('main > *') && matchMedia('(pointer: fine)').matches)
      setTimeout(
        () =>
          document.activeElement?.matches('body, main') &&
          this.#composer.field('message')?.focus({ preventScroll: true }),
      )
  }

  shouldUpdate() {
    return !document.hidden && this.isConnected
  }

  willUpdate() {
    const { topics } = app.store.model
    const topic =
      [this.param, this.#lastShown, this.topic].find((name) => topics.has(name)) ?? this.#chooser.preferred()
    if (topic !== this.topic) this.#showTopic(topic)
    if (this.matches('main > *')) played.layers = this.layers
  }

  render() {
    const { topic, room } = this
    const { sources } = app.store
    const partitions = sources.partitions(topic)
    const from = Math.max(0, Math.min(this.from, partitions.length - PARTITIONS_MAX))
    const shown = [...partitions.entries()].slice(from, from + PARTITIONS_MAX)

    this.#trackLeadersAndRebalances(partitions)
    this.#positions = this.#localGroupPositions()
    if (!app.store.paused || this.#playback.lanes.size !== shown.length || !this.#playback.lanes.has(from))
      this.#playback.advance(shown, room)

    const silence = sources.controller() ?? shown.find(([, one]) => one.silence)?.[1].silence ?? null
    const scene = { ...sceneOf(this.#playback, shown, room), silence: lastKnown(silence) }
    const isMissing = topic && this.param && this.param !== topic && !app.store.model.topics.has(this.param)
    const subject = this.#subject ?? (isMissing ? { kind: 'missing', topic: this.param } : null)
    const kept = !topic || topic === this.#reloadSubject?.topic ? this.#reloadSubject : null
    const isMoving = this.#subject?.kind === 'message' && this.#subject.message.stage !== 'copied'

    return html`${this.matches('main > *') ? html`<h1 class="hidden">${t('nav.play')}</h1>` : ''}
      <div class="play-more">
        ${this.matches('main > *') ? playBar('kafka') : ''}
        <details class="play-layers">
          <summary>${t('play.layers')}</summary>
          ${layerSwitches(this.layers, (layers) => (this.layers = layers))}
          <a class="play-link" href="#/produce${topic && `?topic=${encodeURIComponent(topic)}`}"
            >${t('play.produce')}</a
          >
        </details>
      </div>
      <tabmq-picture
        ?data-arrived=${scene.clients.some(({ received }) => received?.length)}
        .scene=${scene}
        .layers=${this.layers}
        .parts=${this.#parts(scene, from, partitions.length)}
        .selection=${this.selection}
        @pick=${(/** @type {CustomEvent<Selection>} */ { detail }) => showBroker(detail)}
        @room=${(/** @type {CustomEvent<number>} */ { detail }) => (this.room = detail)}
        @open-message=${(/** @type {CustomEvent} */ { detail }) => openMessage(detail)}
      ></tabmq-picture>
      <div class="play-sentence">
        <p role="status" aria-busy=${isMoving} data-sentence>
          ${(!subject && !silence && this.#hint?.()) || sentence(subject ?? kept, this.#playback)}
        </p>
        ${this.#nextStep()}
      </div>`
  }

  async updated() {
    await this.#picture?.updateComplete
    const isTyping = Boolean(this.#composer.field('message')?.value)
    if (this.#subject && this.matches('main > *')) this.#follower.follow(this.#subject, this.#playback, isTyping)
  }

  get #picture() {
    return /** @type {import('../picture/picture.js').Picture | null} */ (this.querySelector('tabmq-picture'))
  }

  /** The positions of the groups that this tab has consumers in, as a text to compare. */
  #localGroupPositions() {
    return JSON.stringify(ownGroups(this.topic).map((group) => progressOf(group, this.topic).positions))
  }

  #nextStep() {
    const isWithoutQuorum = app.store.sources.quorum().spare < 0
    if (!this.matches('main > *') || isWithoutQuorum || (this.#hint && this.#hasPreset)) return ''

    return nextStep(() =>
      offersOf(this.topic, {
        send: () => sendFrom(this.#composer.field('message')),
        stop: (group) => this.#controlGroup('stop', group),
        add: (group) => this.#addConsumer(group, t('play.addConsumerTo', { group })),
        share: (group) => this.#controlGroup('share', group),
      }),
    )
  }

  /** @param {string} topic */
  async #countRestoredRecords(topic) {
    if (isDone('send')) markDone('reload')
    this.#reloadSubject = { kind: 'kept', topic, count: null, isExact: true }

    const answer = await countKept(topic).catch(() => null)
    this.#reloadSubject = this.#reloadSubject && answer?.count ? { ...this.#reloadSubject, ...answer } : null
    this.requestUpdate()
  }

  /**
   * @param {ReturnType<typeof sceneOf>} scene
   * @param {number} from
   * @param {number} count the number of partitions
   * @returns {import('../picture/picture.js').Parts}
   */
  #parts({ lags }, from, count) {
    const { topic, selection } = this
    const consumers = allClientsOf(topic).filter(({ member }) => member)

    /**
     * @param {string} action
     * @param {string} text
     * @param {() => string} group
     * @param {string} label
     */
    const addButton = (action, text, group, label) =>
      html`<button
        type="button"
        class="quiet"
        data-do=${action}
        aria-label=${label}
        title=${consumers.length < CONSUMERS_MAX ? label : t('play.consumersMax', { max: CONSUMERS_MAX })}
        ?disabled=${consumers.length >= CONSUMERS_MAX}
        @click=${() => this.#addConsumer(group(), label)}
      >
        + ${text}
      </button>`

    return {
      producers: () =>
        html`${this.#composer.view()}
          <div class="play-links">${topic ? this.#addProducer() : ''}</div>
          ${this.#demo()}`,
      brokers: () => html`${this.#chooser.view()} ${count > PARTITIONS_MAX ? this.#pager(from, count) : ''}`,
      broker: brokerButton,
      // Without a Kill button, the keyboard needs the name to reach a broker's records.
      isPickable: ({ kind }) =>
        kind === 'broker' && (!app.source.can('controlBrokers') || this.layers.some((layer) => layer !== 'copies')),
      group: (name) =>
        html`<div class="play-group">
          ${groupButton(name, topic, (action) => this.#controlGroup(action, name))}
          ${addButton('add-consumer', t('play.consumer'), () => name, t('play.addConsumerTo', { group: name }))}
          ${lags[name]?.restsAtTransaction ? html`<small class="hint" data-note="gaps">${t('groups.lagOfTransactions')}</small>` : ''}
          ${deletedUnread(name, topic) ? html`<small class="hint" data-note="deleted">${t('groups.lagOfDeleted', { count: deletedUnread(name, topic) })}</small>` : ''}
        </div>`,
      consumers: () =>
        topic &&
        addButton('add-group', t('picture.group'), () => freeGroup(topic, true), t('play.addGroup', { topic })),
      client: ({ id = '', name, group }) => {
        if (group === null && !allClientsOf(topic).some((one) => one.name === name)) return ''
        const isOpen = selection?.kind === 'client' && selection.name === id
        return html`<button
            type="button"
            class="quiet"
            data-menu=${id}
            aria-label=${t('play.actions', { name })}
            aria-expanded=${isOpen}
            @click=${() => this.#toggleMenu({ kind: 'client', name: id })}
          >
            ⋯
          </button>
          ${isOpen ? clientButtons(topic, id, (client, action) => this.#onClientAction(client, action)) : ''}`
      },
    }
  }

  #addProducer() {
    const { topic } = this
    const add = () =>
      this.#edit(
        { name: kafkaServices().freeName('producer'), outputs: [{ kind: 'topic', name: topic }] },
        'play.say.added',
      )
    return html`<button
      type="button"
      class="quiet small"
      data-do="add-producer"
      title=${t('play.addProducerTo', { topic })}
      @click=${add}
    >
      + ${t('play.producer')}
    </button>`
  }

  /**
   * @param {import('../../services/types.js').Draft | undefined} service
   * @param {string} sentenceKey the i18n key of the hint to show afterwards
   */
  async #edit(service, sentenceKey) {
    const edited = await editService({
      broker: 'kafka',
      service,
      role: service?.inputs?.length ? 'consumer' : 'producer',
    })
    if (edited) this.#showHint(() => t(sentenceKey, { name: edited.name }))
  }

  /**
   * Lets the sentence say what a command of the terminal does.
   * @param {() => string} text
   */
  say(text) {
    this.#showHint(text)
  }

  /** @param {() => string} hint */
  #showHint(hint) {
    this.#subject = this.#reloadSubject = null
    this.#hint = hint
    this.#hasPreset = false
    this.requestUpdate()
  }

  #demo() {
    const { demo, source, store } = app
    if (demo.isElsewhere && this.topic === demo.topic && !members.isActive(demo))
      return html`<p class="play-demo hint" data-demo="elsewhere">${t('demo.elsewhere')}</p>`

    // Don't offer the demo on a cluster that a program uses: a stray click would create the demo's topic there.
    const isInUse = !source.can('runInBrowser') || host?.lease || store.userTopics().length > 0
    if (!members.isActive(demo) && isInUse && this.topic !== demo.topic) return ''

    const isRunning = demo.state === 'running' || demo.state === 'starting'
    // Under the cards of another topic's producers, the button would seem to be theirs.
    const stop = this.topic && this.topic !== demo.topic ? t('demo.stopOn', { topic: demo.topic }) : t('demo.stop')
    const toggle = async () => {
      this.#subject = this.#hint = this.#reloadSubject = null
      if (demo.state === 'running') return demo.stop()
      await demo.start()
      if (demo.state !== 'stopped') this.choose(demo.topic)
    }
    return html`<div class="play-demo" data-demo=${demo.state}>
      <button type="button" class="small" data-do=${isRunning ? 'stop-demo' : 'start-demo'} @click=${toggle}>
        ${isRunning ? stop : t('demo.start')}
      </button>
      <p class="note bad" role="alert">${demo.failure}</p>
    </div>`
  }

  /**
   * @param {number} from
   * @param {number} count
   */
  #pager(from, count) {
    const move = (/** @type {Event} */ { target }) =>
      (this.from = Math.floor(/** @type {HTMLInputElement} */ (target).valueAsNumber) || 0)
    return html`<label class="play-pager" data-capped
      >${t('live.from', { shown: PARTITIONS_MAX, count })}
      <input name="play-from" type="number" min="0" max=${count - PARTITIONS_MAX} .value=${String(from)} @input=${move}
    /></label>`
  }

  /**
   * Shows a topic that the user has chosen, also after a reload.
   * @param {string} topic
   */
  choose(topic) {
    this.#lastShown = ''
    this.#reloadSubject = null
    if (topic !== this.topic) this.#showTopic(topic)
    this.param = topic
    const query = String(route().query)
    if (this.matches('main > *'))
      history.replaceState(history.state, '', `#/play/${encodeURIComponent(topic)}${query && `?${query}`}`)
  }

  /**
   * Creates a topic unless it exists, shows it, and gives it a consumer. Rejects if it exists with other partitions.
   * @param {string} topic
   * @param {AbortSignal} signal
   * @param {number} [partitions]
   */
  async create(topic, signal, partitions) {
    app.store.pause(false)
    const isNew = await ensureTopic(topic, { signal, partitions })
    // The controller may answer before the brokers report the topic.
    while (!app.store.model.topics.has(topic)) {
      signal.throwIfAborted()
      await new Promise((resolve) => setTimeout(resolve, 50))
    }

    const count = app.store.sources.partitions(topic).length
    if (!isNew && partitions && partitions !== count)
      throw Object.assign(new Error(t('play.topicDiffers', { topic, count })), { field: 'topic' })

    this.choose(topic)
    if (!isNew) return void (partitions && this.#showHint(() => t('share.topicThere', { topic })))
    await this.#consume(freeGroup(topic, true))
    this.#subject = { kind: 'topic' }
  }

  /**
   * Ensures that a message has a topic and a consumer. Resolves with the topic.
   * @param {AbortSignal} signal
   * @param {string} chosen the topic that was shown when the message was typed, or '' if there was none
   */
  async prepare(signal, chosen) {
    await app.demo.begun
    if (!chosen && !this.topic) {
      // After a reload there may be topics that no broker has reported yet.
      const topics = (await app.admin.listTopics()).filter((name) => !isInternalTopic(name))
      await this.create(topics.includes(this.param) ? this.param : (topics[0] ?? FIRST_TOPIC), signal)
    }
    signal.throwIfAborted()

    const topic = chosen || this.topic

    // A real cluster may have far more records than a tab can read, and an app has its own consumers.
    const mayConsume = app.source.can('readWholeTopics') && !host?.lease && topic === this.topic
    if (mayConsume && !kafkaRegistry().consumed.has(topic)) await this.#consume(freeGroup(topic, false))

    app.source.play?.()
    return topic
  }

  /** @param {import('./messages.js').Message | null} message */
  sent(message) {
    markDone('send')
    if (message) savePlace(message)
    if (message && message.topic !== this.topic) return

    this.#subject = message ? { kind: 'message', message } : { kind: 'unplaced' }
    if (message && !this.#playback.lanes.has(message.partition)) this.from = message.partition
    this.requestUpdate()
  }

  /** @param {string} group */
  #resumptionOf(group) {
    return resumptionOf(group, this.topic, () => this.requestUpdate())
  }

  /** @param {string} group */
  async #consume(group) {
    const resumption = this.#resumptionOf(group)
    const name = await members.add(this.topic, group)
    if (name) this.#onClientAction({ name, group }, 'start', resumption)
  }

  /**
   * @param {string} group
   * @param {string} label the label of the button
   */
  #addConsumer(group, label) {
    markDone('add')
    return attempt(label, () => this.#consume(group))
  }

  /**
   * @param {'stop' | 'start' | 'share'} action
   * @param {string} group
   */
  #controlGroup(action, group) {
    app.store.pause(false)
    if (action !== 'start') markDone(action)

    this.#hint = this.#reloadSubject = null
    this.#subject = { kind: 'group', did: action, group, resumption: this.#resumptionOf(group) }
    controlGroup(action === 'stop' ? 'stop' : 'start', group, this.topic)
    this.requestUpdate()
  }

  /**
   * @param {{ name: string, group: string | null, instance?: members.Entry }} client
   * @param {import('./controls.js').Action} action
   * @param {import('./resume.js').Resumption} [before] the group's resumption from before the action changed it
   */
  #onClientAction({ name, group, instance }, action, before) {
    if (action === 'settings') {
      // The dialog gives the focus back to what had it.
      this.#closeMenu()
      return void this.#edit(instance && kafkaServices().get(instance.service.name), 'play.say.settings')
    }
    app.store.pause(false)
    this.#hint = this.#reloadSubject = this.#subject = null
    if (group !== null) {
      const others = consumersIn(group, this.topic).filter((one) => one.name !== name)
      const isAlone = !others.some(({ isWanted }) => isWanted)
      if (isAlone && ['stop', 'crash', 'remove'].includes(action)) markDone('stop')

      const resumption = before ?? this.#resumptionOf(group)
      this.#subject = { kind: 'member', did: action === 'remove' ? 'stop' : action, name, group, resumption }
    }

    if (this.selection?.kind === 'client') this.#closeMenu()
    if (action === 'remove') this.#focus(`[data-do=add-${group === null ? 'producer' : 'group'}]`)
    this.requestUpdate()
  }

  /**
   * Remembers which partitions each broker leads, for the sentence about its failure, and schedules a drawing for
   * the end of each rebalance.
   * @param {import('../../state/sources.js').PartitionState[]} partitions
   */
  #trackLeadersAndRebalances(partitions) {
    for (const broker of app.store.brokers()) {
      const led = partitions.flatMap(({ ledBy }, index) => (ledBy === broker.id ? [index] : []))
      if (broker.state === 'running' || isDown(broker)) this.#ledPartitions.set(broker.id, isDown(broker) ? null : led)
    }
    for (const { joinedAt } of members.list())
      if (Date.now() - joinedAt < REBALANCE_MS) this.#scheduleDraw(joinedAt + REBALANCE_MS + 1 - Date.now())
  }

  /**
   * @param {string} group
   * @param {string} topic
   */
  #onReset(group, topic) {
    if (topic !== this.topic) return
    this.#subject = { kind: 'reset', group }
    this.#scheduleDraw()
  }

  /** When another tab takes the services, what the user did to them here is no longer the latest. */
  #onServicesChange() {
    const { isElsewhere } = kafkaServices()
    if (isElsewhere && !this.#wasElsewhere) this.#subject = this.#hint = this.#reloadSubject = null
    this.#wasElsewhere = isElsewhere
  }

  /**
   * Makes a broker that goes down or restarts the subject of the sentence, whoever caused that.
   * @param {import('../../source/cluster-source.js').ClusterEvent} event
   */
  #onClusterEvent(event) {
    // A topic of the same name may be there before the next drawing, and must not show the old records.
    if (event.type === 'topicDeleted' && event.topic === this.topic) this.#showTopic('')
    if (event.type === 'ownerChanged') this.#subject = { kind: 'restart', isHere: event.here }
    if (event.type !== 'workerState' || event.broker === null) return
    const { broker: id, facts } = event
    const led = this.#ledPartitions.get(id)
    const goesDown = isDown(facts) && led !== null
    if (!goesDown && !(facts.state === 'starting' && led === null)) return

    this.#ledPartitions.set(id, goesDown ? null : [])
    // These are the steps of a move to another tab, which has a sentence of its own.
    if (goesDown ? facts.coded?.code === 'withOwner' : this.#subject?.kind === 'restart') return
    this.#subject = { kind: 'broker', id, led: led ?? [] }
  }

  /**
   * Draws within this time.
   * @param {number} ms
   */
  #scheduleDraw(ms = EVERY_MS) {
    const due = performance.now() + ms
    if (due >= this.#timer.due || document.hidden) return

    clearTimeout(this.#timer.id)
    const draw = () => {
      this.#timer.due = Infinity
      if (!this.#isPressed) this.requestUpdate()
    }
    // Without a delay, a record's cell appears in the same frame in which its flying chip disappears.
    if (ms) this.#timer = { due, id: window.setTimeout(draw, ms) }
    else draw()
  }

  /** @param {string} topic */
  #newPlayback(topic) {
    /** @type {Playback} */
    const playback = new Playback(topic, {
      changed: (ms) => this.#scheduleDraw(ms),
      fly: async (flight, ms) => {
        // The chip needs the nodes of the drawing that is under way.
        await this.updateComplete
        const picture = this.#picture
        await picture?.updateComplete
        if (playback === this.#playback) await picture?.fly(flight, ms)
      },
    })
    return playback
  }

  /** @param {string} topic */
  #showTopic(topic) {
    if (topic !== this.topic) {
      Object.assign(this, { topic, from: 0, selection: null })
      this.#subject = this.#hint = null
    }

    if (topic) app.store.selectedTopic = topic
    // Looking at an app's cluster stores nothing.
    if (topic && app.isPlayground) kafkaRegistry().save()

    this.#playback = this.#newPlayback(topic)
    restoreMessages(topic).then(() => this.#scheduleDraw())
    this.requestUpdate()
  }

  /**
   * Opens or closes a client's menu.
   * @param {Selection} selection
   */
  #toggleMenu(selection) {
    if (JSON.stringify(selection) === JSON.stringify(this.selection)) this.#closeMenu()
    else this.selection = selection
  }

  #closeMenu() {
    if (this.selection?.kind === 'client') this.#focus(`[data-menu="${CSS.escape(this.selection.name)}"]`)
    this.selection = null
  }

  /** @param {string} selector */
  #focus(selector) {
    const element = /** @type {HTMLElement | null} */ (this.querySelector(selector))
    element?.focus({ preventScroll: true })
  }
}
customElements.define('tabmq-play', Play)

/** @param {Selection} selection */
const showBroker = (selection) => selection.kind === 'broker' && navigate(`#/network/broker-${selection.id}`)

const hasForeignMembers = () =>
  [...app.store.model.groups.values()].reduce((sum, group) => sum + group.members.length, 0) >
  members.list().filter(members.isActive).length
