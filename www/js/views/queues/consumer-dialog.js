// What a consumer reads in RabbitMQ: a queue, or a temporary one with its first bindings.
import { html } from 'lit'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { field } from '../../kit/field.js'
import { LIMITS } from '../../queues/setup-check.js'
import { say } from './buttons.js'
import { askConsumer, newConsumer, whyFull } from './client-dialogs.js'
import { bindingFields, bindingOf, bindingRule, exchangesOf } from './dialogs.js'

/** @typedef {import('./play.js').QueuePlay} Play */

/** The value of a temporary queue in the select. No queue has this name. */
const TEMPORARY = ''

/** @param {Play} play @param {{ queue?: string, exchange?: string }} [from] an exchange asks for a temporary queue */
export async function addConsumer(play, from = {}) {
  const name = await play.ask((scene) => {
    const queues = [...scene.queues.flatMap(({ name, exclusive }) => (exclusive ? [] : name)), ...play.unusedStreams]
    const options = [...queues, { value: TEMPORARY, label: t('build.temporaryQueue') }]
    const isHeaders = (/** @type {string} */ source) =>
      scene.exchanges.some(({ name, type }) => name === source && type === 'headers')
    const keysOf = (/** @type {Record<string, string>} */ { source, key }) =>
      isHeaders(source) ? [key] : [...new Set(key.split(',').map((one) => one.trim()))]
    const own = exchangesOf(scene).find((name) => !name.startsWith('amq.'))
    /** @type {import('./client-dialogs.js').Source} */
    const source = {
      values: {
        queue:
          from.queue ??
          (from.exchange === undefined && scene.queues.some((one) => !one.exclusive) ? queues[0] : TEMPORARY),
        source: from.exchange ?? (play.exchange || own) ?? '',
        key: '',
      },
      rules: {
        queue: (queue) => whyFull(scene, queue),
        key(_, values) {
          if (values.queue !== TEMPORARY) return ''
          const keys = keysOf(values)
          if (keys.length > LIMITS.temporaryBindings) return t('build.manyBindings', { max: LIMITS.temporaryBindings })
          return keys.map((key) => bindingRule(scene)(key, values)).find(Boolean) ?? ''
        },
      },
      fields(form, name) {
        const isTemporary = form.values.queue === TEMPORARY
        return html`<div class="row">
            ${name}${field(form, 'queue', { label: t('queues.queue'), type: 'select', options })}
          </div>
          ${isTemporary ? html`<p class="hint">${t('build.temporaryHint')}</p>` : ''}
          ${isTemporary ? bindingFields(form, scene, { isOptional: true, keyLabel: t('build.bindingKeys') }) : ''}`
      },
      setupOf(values, base) {
        if (values.queue !== TEMPORARY) return { ...base, queue: values.queue, bindings: [] }
        const all = values.source ? keysOf(values).map((key) => bindingOf(scene, values.source, key)) : []
        return { ...base, queue: null, bindings: [...new Map(all.map((one) => [JSON.stringify(one), one])).values()] }
      },
    }
    const before = newConsumer(play.clients.freeName(play.vhost, 'worker'), app.isPlayground)
    return askConsumer(play, before, source, { isNew: true })
  })
  if (name) say(play, 'start', name)
}

/** @param {Play} play @param {import('../../queues/consumer.js').Consumer} consumer */
export async function changeConsumer(play, consumer) {
  /** @type {import('./client-dialogs.js').Source} */
  const source = { values: {}, rules: {}, fields: () => '', setupOf: (_, base) => ({ ...consumer.setup, ...base }) }
  if ((await askConsumer(play, consumer.setup, source, { isNew: false })) && consumer.setup.running)
    say(play, 'start', consumer.name)
}
