// Play for ActiveMQ's clients: send to a queue or a topic, and watch selectors, groups and subscriptions decide who
// gets it.
import { t } from '../../../i18n/index.js'
import { VHOST, destinationsOf } from '../../../queues/jms/destination.js'
import { server } from '../../../queues/server.js'
import { Stage } from '../stage.js'
import { dropOf, partsOf } from './controls.js'
import { JMS_FIELDS } from './message-fields.js'
import { JmsSentence } from './sentence.js'

/** @typedef {import('../../picture/queues/types.js').Scene} Scene */

/** The view Play for ActiveMQ. */
export class JmsPlay extends Stage {
  /** @type {JmsSentence} */
  sentence = new JmsSentence(this)

  constructor() {
    super('activemq', JMS_FIELDS)
  }

  /** It has the topics and the selectors of killed consumers. */
  get offered() {
    return this.drawn
  }

  render() {
    return this.draw(t('nav.activemq'), (scene) => ({ parts: partsOf(this, scene), hint: this.#hint(scene) }))
  }

  /** @param {Scene} scene */
  #hint({ consumers }) {
    const { message } = this.composer
    if (!message || !('to' in message)) return t('activemq.say.empty')
    if (message.to.kind === 'topic') return t('activemq.say.topic')
    return t(consumers.some(({ selector }) => selector) ? 'activemq.say.queue' : 'build.say.queue')
  }

  /**
   * @param {import('../drag.js').End} from
   * @param {import('../drag.js').End} to
   */
  dropOf(from, to) {
    return dropOf(this, from, to)
  }

  /** @param {Scene} scene */
  firstInput(scene) {
    return destinationsOf(scene)[0]
  }

  async fetch() {
    const scene = /** @type {Scene} */ (await server.api('GET', 'tabmq/jms/scene?messages=8'))
    this.vhost = VHOST
    return { scene }
  }
}
customElements.define('tabmq-activemq', JmsPlay)
