// The dead letters of a share group (KIP-1191): records that a member rejected, or that were delivered too often. A
// group keeps them only if it has a topic for them.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { attempt } from '../../kit/toasts.js'
import { app } from '../../app.js'
import { reasonOf, rich, t, time } from '../../i18n/index.js'
import { deadLetterTopic, keepDeadLetters } from '../../work/dead-letters.js'
import { factsOf } from '../topics/facts.js'

/** The panel for a share group's dead letters. */
class DeadLetters extends View {
  static slices = ['topics', 'progress', 'timeline', 'page']
  static everyMs = 500
  static properties = { group: {}, topic: { state: true } }
  /** The group whose configs were requested. */
  #asked = ''

  constructor() {
    super()
    this.group = ''
    /**
     * The topic for dead letters; '' if the group has none, null until that is known.
     * @type {string | null}
     */
    this.topic = null
  }

  /** @param {Map<string, unknown>} changed */
  willUpdate(changed) {
    if (changed.has('group')) this.topic = null
  }

  updated() {
    if (this.topic === null && this.#asked !== this.group) this.#ask()
  }

  async #ask() {
    const { group } = this
    this.#asked = group
    try {
      const topic = await deadLetterTopic(group)
      if (group === this.group) this.topic = topic
    } catch {
      // No broker has answered: the next update asks again.
      this.#asked = ''
    }
  }

  render() {
    const { topic } = this
    if (topic === null) return ''
    if (topic === '')
      return html`<p class="row" data-dead-letters>
        <span class="hint">${t('groups.noDeadLetters')}</span>
        <button type="button" class="small" data-do="keep-dead-letters" @click=${() => this.#keep()}>
          ${t('groups.keepDeadLetters')}
        </button>
      </p>`
    const count = app.store.model.topics.has(topic) ? factsOf(topic).records : 0
    const link = html`<a href="#/records?topic=${encodeURIComponent(topic)}&partition=all">${topic}</a>`
    return html`<p data-dead-letters>${rich('groups.deadLetters', { count, topic: link })} ${this.#loss()}</p>`
  }

  /** The last time that a broker could not write the group's dead letters. */
  #loss() {
    const loss = app.store.timeline
      .filter((event) => event.type === 'deadLettersLost')
      .findLast(({ group }) => group === this.group)
    if (!loss) return ''
    const params = { time: time(loss.at), reason: reasonOf(loss) }
    return html`<b class="bad">${t('groups.deadLettersLost', params)}</b>`
  }

  #keep() {
    const { group } = this
    return attempt(t('groups.keepDeadLetters'), async () => {
      const topic = await keepDeadLetters(group)
      if (group === this.group) this.topic = topic
    })
  }
}
customElements.define('tabmq-dead-letters', DeadLetters)
