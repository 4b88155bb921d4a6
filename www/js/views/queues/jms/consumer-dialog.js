// What a consumer reads in ActiveMQ: a destination, with a selector, and for a topic perhaps durably.
import { html } from 'lit'
import { app } from '../../../app.js'
import { t } from '../../../i18n/index.js'
import { field } from '../../../kit/field.js'
import { destinationsOf, parseStompName, stompName } from '../../../queues/jms/destination.js'
import { LIMITS } from '../../../queues/setup-check.js'
import { say } from '../buttons.js'
import { askConsumer, atMost, newConsumer, whyFull } from '../client-dialogs.js'

/** @typedef {import('./play.js').JmsPlay} Play */

/** @param {import('../../../kit/field.js').Form} form @param {string} hint */
const selectorField = (form, hint) =>
  field(form, 'selector', { label: t('queues.jms.selector'), mono: true, width: 30, hint })

/** @param {Play} play @param {import('../../../queues/types.js').Destination} [chosen] */
export async function addConsumer(play, chosen) {
  const name = await play.ask((scene) => {
    const options = destinationsOf(scene).map(stompName)
    const from = chosen ?? destinationsOf(scene)[0]
    if (!from) return
    const taken = scene.queues.map(({ subscription }) => subscription?.client_id ?? '')
    /** @type {import('../client-dialogs.js').Source} */
    const source = {
      values: { from: stompName(from), durable: '', selector: '' },
      rules: {
        from: (text) => (parseStompName(text).kind === 'queue' ? whyFull(scene, parseStompName(text).name) : ''),
        selector: atMost(LIMITS.textBytes),
      },
      fields: (form, name) =>
        html`<div class="row">
            ${name}${field(form, 'from', { label: t('activemq.destination'), type: 'select', options })}
          </div>
          ${parseStompName(form.values.from).kind === 'topic' ? field(form, 'durable', { label: t('activemq.durable'), type: 'checkbox' }) : ''}
          ${selectorField(form, t('activemq.selectorHint'))}`,
      setupOf(values, base) {
        const from = parseStompName(values.from)
        const durable = from.kind === 'topic' && values.durable ? { clientId: base.name, name: base.name } : null
        // Another topic or selector would empty that subscription.
        if (durable && taken.includes(base.name)) throw Object.assign(new Error(t('queues.taken')), { field: 'name' })
        return { ...base, from, selector: values.selector.trim(), durable }
      },
    }
    const name = play.clients.freeName(play.vhost, from.kind === 'topic' ? 'reader' : 'worker', taken)
    return askConsumer(play, newConsumer(name, app.isPlayground), source, { isNew: true })
  })
  if (name) say(play, 'start', name)
}

/** @param {Play} play @param {import('../../../queues/consumer.js').Consumer} consumer */
export async function changeConsumer(play, consumer) {
  const setup = /** @type {import('../../../queues/types.js').JmsConsumerSetup} */ (consumer.setup)
  /** @type {import('../client-dialogs.js').Source} */
  const source = {
    values: { selector: setup.selector },
    rules: { selector: atMost(LIMITS.textBytes) },
    fields: (form) =>
      selectorField(form, `${t('activemq.selectorHint')} ${setup.durable ? t('activemq.selectorEmpties') : ''}`),
    setupOf: (values, base) => ({ ...setup, ...base, selector: values.selector.trim() }),
  }
  if ((await askConsumer(play, setup, source, { isNew: false })) && setup.running) say(play, 'start', setup.name)
}
