// Play for ActiveMQ's clients: send to a queue or a topic, and watch selectors, groups and subscriptions decide who gets it.
import { html } from 'lit'
import { app, option } from '../../../app.js'
import { t } from '../../../i18n/index.js'
import { useStyles } from '../../../kit/styles.js'
import { attempt } from '../../../kit/toasts.js'
import { clientName, isProducer, openProducer, stompConsumers } from '../../../queues/jms/clients.js'
import { addConsumers, createExample, hasExample } from '../../../queues/jms/example.js'
import { server } from '../../../queues/server.js'
import { withEndedSubscriptions } from '../../picture/queues/jms.js'
import { Stage } from '../stage.js'
import { Composer } from './composer.js'
import { partsOf } from './controls.js'
import { JmsSentence } from './sentence.js'

useStyles('./jms.css', import.meta.url)

/**
 * @typedef {import('../../picture/queues/types.js').Scene} Scene
 * @typedef {import('../../../queues/jms/clients.js').StompConsumer} StompConsumer
 */

/** @type {() => Promise<Scene>} */
const loadScene = () => server.api('GET', 'tabmq/jms/scene?messages=8')

export class JmsPlay extends Stage {
  composer = new Composer(this)
  /** @type {JmsSentence} */ sentence = new JmsSentence(this)
  // The cluster of a program or a test must not get the example by a slip.
  #mayCreateExample = option('demo') !== 'off' && app.isPlayground
  #hasConsumers = false

  /** The scene with the page's own consumers, also those that the server does not have now. @returns {Scene} */
  get drawn() {
    const own = stompConsumers().map((one) => this.#drawnOf(one))
    const scene = this.withOwn(own)
    const read = new Set(scene.consumers.map(({ queue }) => queue))
    const queues = scene.queues.flatMap((queue) => {
      const { subscription } = queue
      if (subscription?.name !== null) return queue
      // It has ended with its consumer, even if the scene is older than that.
      if (!read.has(queue.name)) return []
      return { ...queue, subscription: { ...subscription, client_id: clientName(subscription.client_id) } }
    })
    return withEndedSubscriptions({ ...scene, queues })
  }

  /** @param {StompConsumer} consumer */
  #drawnOf(consumer) {
    const { from, selector, durable } = consumer.source
    if (from.kind === 'queue')
      return { ...consumer.drawn(from.name, this.consumers), selector, groupNames: [...consumer.groups] }
    const kept = this.scene.queues.find(
      ({ subscription: one }) => durable && one?.client_id === durable.clientId && one.name === durable.name,
    )
    const drawn = consumer.drawn(kept?.name ?? `subscription://${consumer.tag}`, this.consumers)
    // Nobody has killed one that has never connected.
    return { ...drawn, topic: from.name, ...(!consumer.clientId && { state: 'stopped' }) }
  }

  render() {
    return this.draw(t('nav.activemq'), () => {
      const to = this.composer.destination
      return {
        scene: this.drawn,
        composer: {
          ...(to && { [to.kind === 'topic' ? 'exchange' : 'queue']: to.name }),
          content: this.composer.view(),
        },
        parts: { ...partsOf(this), producers: () => this.#exampleButton() },
        hint: t(!to ? 'activemq.say.empty' : to.kind === 'topic' ? 'activemq.say.topic' : 'activemq.say.queue'),
      }
    })
  }

  #exampleButton() {
    if (hasExample(this.scene) && this.#hasConsumers) return ''
    const open = () => attempt(t('queues.example'), () => this.#openExample())
    return html`<button
      type="button"
      class="small quiet queue-example"
      data-do="example"
      @click=${() => this.act(open)}
    >
      ${t('queues.example')}
    </button>`
  }

  async #openExample() {
    this.#hasConsumers = true
    const scene = await createExample().then(loadScene)
    addConsumers(scene)
    return scene
  }

  connect() {
    return openProducer()
  }

  /** @param {number} connection */
  nameOf(connection) {
    return clientName(super.nameOf(connection))
  }

  async load() {
    let scene = await loadScene()
    const isFirstVisit = this.#mayCreateExample && !scene.queues.length && !scene.exchanges.length
    this.#mayCreateExample = false
    if (isFirstVisit) scene = await this.#openExample()
    this.producer = scene.connections.findLast(({ label }) => isProducer(label))?.id
    // A program's queue of that name must not lose its messages to the example.
    if (app.isPlayground && hasExample(scene) && !this.#hasConsumers) {
      this.#hasConsumers = true
      addConsumers(scene)
    }
    return { scene }
  }
}
customElements.define('tabmq-activemq', JmsPlay)
