// The forms for a repeating producer and for a consumer's settings.
import { html } from 'lit'
import { app } from '../../app.js'
import { addTexts, t } from '../../i18n/index.js'
import { field, needed } from '../../kit/field.js'
import { openForm } from '../../kit/form-dialog.js'
import { forgetPace } from '../../work/clients.js'
import * as members from '../../work/members.js'
import * as repeaters from '../../work/repeaters.js'
import { saved } from '../../work/saved.js'

await addTexts('play-dialogs')

const COMMITS = /** @type {const} */ (['auto', 'manual', 'none'])

/** A decimal comma counts as a point. @param {string} text */
const decimal = (text) => (text.trim() === '' ? NaN : Number(text.replace(/,(?!\d{3}$)/, '.')))

/** @param {number} min @param {number} max @returns {import('../../kit/field.js').Rule} */
const between = (min, max) => (text) =>
  decimal(text) >= min && decimal(text) <= max ? '' : t('play.form.between', { min: String(min), max })

/** @type {import('../../kit/field.js').Rule} */
const short = (text) => (text.length > repeaters.TEXT_MAX ? t('form.long', { max: repeaters.TEXT_MAX }) : '')

function freeName() {
  const specs = [...repeaters.list(), ...saved.others().flatMap(({ producers }) => producers)].map(({ spec }) => spec)
  for (let number = 1; ; number++)
    if (!specs.some(({ name }) => name === `producer-${number}`)) return `producer-${number}`
}

/**
 * Adds a repeating producer, or changes one. Resolves with it, unless the user cancels.
 * @param {string} topic @param {repeaters.Repeater} [repeater]
 */
export function editProducer(topic, repeater) {
  const { key, text, intervalMs } = repeater?.spec ?? repeaters.DEFAULTS
  const [min, max] = repeaters.INTERVAL_MS
  return openForm({
    title: () => (repeater ? t('play.form.settings', { name: repeater.name }) : t('play.addProducerTo', { topic })),
    action: () => t(repeater ? 'play.form.save' : 'play.form.add'),
    values: { text, key, seconds: String(intervalMs / 1000) },
    rules: {
      text: (given, all) => needed()(given, all) || short(given, all),
      key: short,
      seconds: between(min / 1000, max / 1000),
    },
    fields: (form) =>
      html`${field(form, 'text', { label: t('play.message'), width: 30, hint: t('play.form.numbered', { n: '{n}' }) })}
        <div class="row">
          ${field(form, 'key', { label: t('play.key'), width: 14 })}
          ${field(form, 'seconds', { label: t('play.form.interval'), type: 'number', width: 6 })}
        </div>`,
    async work({ text, key, seconds }) {
      const settings = { text, key, intervalMs: Math.round(decimal(seconds) * 1000) }
      const edited = repeater ?? new repeaters.Repeater({ name: freeName(), topic, ...settings })
      if (repeater) repeater.configure(settings)
      else edited.start()
      app.source.play?.()
      return edited
    },
  }).closed
}

/** Resolves with true, unless the user cancels. @param {members.Entry} member */
export function editConsumer(member) {
  const { id, spec } = member
  return openForm({
    title: () => t('play.form.settings', { name: spec.clientId }),
    action: () => t('play.form.save'),
    values: { perSecond: spec.perSecond ? String(spec.perSecond) : '', commit: spec.commit },
    rules: { perSecond: (text, all) => (text.trim() === '' ? '' : between(0.1, 1_000_000)(text, all)) },
    fields: (form) =>
      html`${field(form, 'perSecond', { label: t('play.form.speed'), type: 'number', width: 9, hint: t('play.form.speedHint') })}
      ${
        // A share group acknowledges each record, and commits no offsets.
        spec.kind === 'share'
          ? ''
          : field(form, 'commit', {
              label: t('play.form.commit'),
              type: 'select',
              options: COMMITS.map((value) => ({ value, label: t(`play.form.commit.${value}`) })),
              hint: t(`play.form.commitHint.${form.values.commit}`),
            })
      }`,
    async work(values) {
      const commit = COMMITS.find((one) => one === values.commit) ?? spec.commit
      forgetPace(member)
      await members.configure(id, { perSecond: decimal(values.perSecond) || 0, commit })
      return true
    },
  }).closed
}
