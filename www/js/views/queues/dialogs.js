// The dialogs that change exchanges, queues and bindings, for Play and Inspect. Each resolves with a true value after a change.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { confirm } from '../../kit/dialog.js'
import { field, needed, wholeNumber } from '../../kit/field.js'
import { openForm } from '../../kit/form-dialog.js'
import { attempt } from '../../kit/toasts.js'
import { path, server } from '../../queues/server.js'
import { keyText } from '../picture/queues/cards.js'

/**
 * @typedef {import('../picture/queues/types.js').Scene} Scene
 * @typedef {import('../picture/queues/types.js').Binding} Binding
 * @typedef {import('../../kit/field.js').Rule} Rule
 * @typedef {import('../../kit/field.js').Form} Form
 * @typedef {'queue' | 'exchange'} Kind
 */

/** AMQP's limit of names and keys. */
const NAME_BYTES_MAX = 255
export const PREFETCH_MAX = 100

/** @type {Rule} */
export const shortText = (text) =>
  new TextEncoder().encode(text).length > NAME_BYTES_MAX ? t('queues.long', { max: NAME_BYTES_MAX }) : ''

/** @param {{ name: string }[]} taken @returns {Rule} */
const newName = (taken) => (text, values) =>
  needed()(text, values) ||
  shortText(text, values) ||
  (text.startsWith('amq.') ? t('queues.reserved') : '') ||
  (taken.some(({ name }) => name === text) ? t('queues.taken') : '')

/** @param {number} min @returns {Rule} */
export const optionalNumber = (min) => (text, values) => text && wholeNumber(min, 2 ** 31 - 1)(text, values)

/** `a=1, b=2` as a table. @param {string} text @returns {Record<string, string>} */
export const headersOf = (text) =>
  Object.fromEntries(
    text.split(',').flatMap((pair) => {
      const [name, ...value] = pair.split('=')
      return name.trim() ? [[name.trim(), value.join('=').trim()]] : []
    }),
  )

/** The exchanges that can be bound, the user's first. @param {Scene} scene */
export const exchangesOf = ({ exchanges }) =>
  exchanges
    .map(({ name }) => name)
    .filter(Boolean)
    .sort((a, b) => Number(a.startsWith('amq.')) - Number(b.startsWith('amq.')))

/** @param {string} vhost @param {Scene} scene */
export const addExchange = (vhost, scene) =>
  openForm({
    title: () => t('queues.newExchange'),
    action: () => t('play.create'),
    values: { name: '', type: 'direct' },
    rules: { name: newName(scene.exchanges) },
    fields: (form) =>
      html`${field(form, 'name', { label: t('queues.name') })}
      ${field(form, 'type', { label: t('queues.type'), type: 'select', options: ['direct', 'topic', 'fanout', 'headers'], hint: t(`queues.routes.${form.values.type}`) })}`,
    work: ({ name, type }) =>
      server.api('PUT', path`exchanges/${vhost}/${name}`, { type, durable: true }).then(() => name),
  }).closed

/** The fields of a binding, as the type of its source needs them. @param {Form} form @param {Scene} scene @param {boolean} [isOptional] */
function bindingFields(form, scene, isOptional) {
  const type = scene.exchanges.find(({ name }) => name && name === form.values.source)?.type
  const hint = type && /^(direct|topic|fanout|headers)$/.test(type) ? t(`queues.routes.${type}`) : ''
  const options = [...(isOptional ? [{ value: '', label: t('queues.none') }] : []), ...exchangesOf(scene)]
  return html`<div class="row">
      ${field(form, 'source', { label: t('queues.bindTo'), type: 'select', options })}
      ${!type || type === 'fanout' ? '' : field(form, 'key', { label: t(type === 'headers' ? 'queues.headers' : 'queues.bindingKey'), mono: true })}
    </div>
    ${hint ? html`<p class="hint">${hint}</p>` : ''}`
}

/** @param {string} vhost @param {Scene} scene @param {Kind} kind @param {string} name @param {Record<string, string>} values */
async function bind(vhost, scene, kind, name, { source, key }) {
  const type = scene.exchanges.find((one) => one.name === source)?.type
  const binding = type === 'headers' ? { arguments: headersOf(key) } : { routing_key: type === 'fanout' ? '' : key }
  await server.api('POST', path`bindings/${vhost}/e/${source}/${kind[0]}/${name}`, { routing_key: '', ...binding })
}

/** @param {string} vhost @param {Scene} scene @param {string} source the exchange that is offered first */
export function addQueue(vhost, scene, source) {
  const exchanges = () => [{ value: '', label: t('queues.none') }, ...exchangesOf(scene)]
  /** @param {Record<string, string>} values */
  async function work({ name, type, deadLetters, ttl, length, ...binding }) {
    const given = {
      'x-queue-type': type,
      ...(deadLetters && { 'x-dead-letter-exchange': deadLetters }),
      ...(ttl && { 'x-message-ttl': Number(ttl) }),
      ...(length && { 'x-max-length': Number(length) }),
    }
    await server.api('PUT', path`queues/${vhost}/${name}`, { durable: true, arguments: given })
    if (binding.source) await bind(vhost, scene, 'queue', name, binding)
    return name
  }
  return openForm({
    title: () => t('queues.newQueue'),
    action: () => t('play.create'),
    values: { name: '', source, key: '', type: 'classic', deadLetters: '', ttl: '', length: '' },
    rules: { name: newName(scene.queues), key: shortText, ttl: optionalNumber(0), length: optionalNumber(0) },
    fields: (form) =>
      html`${field(form, 'name', { label: t('queues.name') })} ${bindingFields(form, scene, true)}
        <details>
          <summary>${t('queues.arguments')}</summary>
          <div class="row">
            ${field(form, 'type', { label: t('queues.type'), type: 'select', options: ['classic', 'quorum'] })}
            ${field(form, 'deadLetters', { label: t('queues.deadLetterExchange'), type: 'select', options: exchanges() })}
            ${field(form, 'ttl', { label: t('queues.ttl'), type: 'number', width: 10 })}
            ${field(form, 'length', { label: t('queues.maxLength'), type: 'number', width: 10 })}
          </div>
        </details>`,
    work,
  }).closed
}

/** @param {string} vhost @param {Scene} scene @param {Kind} kind @param {string} name of the destination @param {string} source */
export const addBinding = (vhost, scene, kind, name, source) =>
  openForm({
    title: () => t('queues.bindTitle', { name }),
    action: () => t('queues.bind'),
    values: { source: source || exchangesOf(scene)[0], key: '' },
    rules: { key: shortText },
    fields: (form) => bindingFields(form, scene),
    work: (values) => bind(vhost, scene, kind, name, values).then(() => true),
  }).closed

/** @param {string} vhost @param {Binding} binding */
export async function unbind(vhost, binding) {
  const { source, destination, destination_type, routing_key } = binding
  const [title, key] = [t('queues.unbindTitle', { source, destination }), keyText(binding) || t('queues.noKey')]
  if (!(await confirm({ title, text: t('queues.unbindText', { key }), action: t('queues.unbind'), danger: true })))
    return false
  const between = path`bindings/${vhost}/e/${source}/${destination_type[0]}/${destination}`
  return attempt(t('queues.unbind'), async () => {
    /** @type {(Binding & { properties_key: string })[]} */
    const all = await server.api('GET', between)
    const sorted = (/** @type {Binding} */ one) => JSON.stringify(Object.entries(one.arguments).sort())
    const found = all.find((one) => one.routing_key === routing_key && sorted(one) === sorted(binding))
    if (found) await server.api('DELETE', `${between}/${encodeURIComponent(found.properties_key)}`)
  })
}

/** @param {string} vhost @param {Kind} kind @param {string} name @param {string} [type] */
export async function remove(vhost, kind, name, type) {
  const [title, action] = [t('queues.deleteTitle', { name }), t('topics.delete')]
  const isSure = await confirm({
    title,
    text: t(`queues.deleteText.${type === 'stream' ? type : kind}`),
    action,
    danger: true,
  })
  return isSure && attempt(action, () => server.api('DELETE', path`${kind}s/${vhost}/${name}`))
}

/** @param {string} vhost @param {string} name @param {string} [shown] its name for the user */
export async function purge(vhost, name, shown = name) {
  const [title, action] = [t('queues.purgeTitle', { name: shown }), t('queues.purge')]
  const isSure = await confirm({ title, text: t('queues.purgeText'), action, danger: true })
  return isSure && attempt(action, () => server.api('DELETE', path`queues/${vhost}/${name}/contents`))
}

/** A consumer's fields `acks` and `prefetch`. @param {Form} form @param {string} manual what can be done by hand */
export const settingsFields = (form, manual) =>
  html`${field(form, 'acks', {
    label: t('queues.acks'),
    type: 'select',
    options: [
      { value: 'auto', label: t('queues.acks.auto') },
      { value: 'manual', label: manual },
    ],
  })}
  ${field(form, 'prefetch', { label: t('queues.prefetch'), type: 'number', width: 5, hint: t('queues.prefetchHint') })}`

/**
 * Asks for a consumer's settings, and for its queue if there is a choice.
 * @param {() => string} title @param {() => string} action @param {string[]} queues
 * @param {import('../../queues/consumer.js').Settings} settings
 */
export const askConsumer = (title, action, queues, { prefetch, isManual }) =>
  openForm({
    title,
    action,
    values: { queue: queues[0], prefetch: String(prefetch), acks: isManual ? 'manual' : 'auto' },
    rules: { prefetch: wholeNumber(1, PREFETCH_MAX) },
    fields: (form) =>
      html`${queues.length > 1 ? field(form, 'queue', { label: t('queues.queue'), type: 'select', options: queues }) : ''}
      ${settingsFields(form, t('queues.acks.manual'))}`,
    work: async ({ queue, prefetch, acks }) => ({ queue, prefetch: Number(prefetch), isManual: acks === 'manual' }),
  }).closed
