// What Play's form has for each virtual host, and which one Play shows. Any tab may change these.
import { Notifier } from '../notifier.js'
import { Saved } from '../state/saved.js'
import { LIMITS, PARTS } from './setup-check.js'

/**
 * @typedef {import('./types.js').Broker} Broker
 * @typedef {import('./types.js').Message} Message
 * @typedef {object} Form
 * @property {Message | null} composer
 * @property {Message[]} samples
 */

/** @type {Form} */
const DEFAULT_FORM = { composer: null, samples: [] }
/** The most virtual hosts whose forms are kept. */
const FORMS_MAX = 50

/** Stores the forms of one broker, and notifies its listeners when a setup has brought another form. */
class Forms extends Notifier {
  #broker
  #saved

  /**
   * The forms by virtual host. The one that was changed last is at the end.
   * @type {Map<string, Form>}
   */
  #forms = new Map()

  /**
   * What the form has shown last, which includes Play's own choices.
   * @type {Map<string, Message | null>}
   */
  current = new Map()

  /** '' until one was chosen. */
  vhost = ''

  /** @param {Broker} broker */
  constructor(broker) {
    super()
    this.#broker = broker
    this.#saved = new Saved(`${broker}-forms`)
    this.#read()
    // Each tab keeps the forms that it has, so that two tabs can send different messages.
    this.#saved.watch(() => {
      const thisTabsForms = this.#forms
      const { vhost } = this
      this.#read()
      this.#forms = new Map([...this.#forms, ...thisTabsForms])
      this.vhost = vhost
    })
  }

  /** @param {string} vhost */
  of(vhost) {
    return this.#forms.get(vhost) ?? DEFAULT_FORM
  }

  /**
   * @param {string} vhost
   * @param {Partial<Form>} changed
   */
  set(vhost, changed) {
    const form = { ...this.of(vhost), ...changed }
    this.#forms.delete(vhost)
    this.current.delete(vhost)
    this.#forms = new Map([...this.#forms.set(vhost, form)].slice(-FORMS_MAX))
    this.#save()
  }

  /** @param {string} vhost */
  show(vhost) {
    if (vhost === this.vhost) return
    this.vhost = vhost
    this.#save()
  }

  #read() {
    const saved = this.#saved.read()
    const { message } = PARTS[this.#broker]
    const forms = this.#saved.intact(saved?.forms, ({ vhost, composer, samples }) => {
      const offered = /** @type {unknown[]} */ (samples).slice(0, LIMITS.samples).map((one) => message(one, 'samples'))
      const form = { composer: composer ? message(composer, 'composer') : null, samples: offered }
      return /** @type {const} */ ([String(vhost), form])
    })
    this.#forms = new Map(forms)
    this.vhost = typeof saved?.vhost === 'string' ? saved.vhost : ''
  }

  #save() {
    this.#saved.write({ vhost: this.vhost, forms: [...this.#forms].map(([vhost, form]) => ({ vhost, ...form })) })
  }
}

/** @type {Partial<Record<Broker, Forms>>} */
const byBroker = {}

/** @param {Broker} broker */
export const formsOf = (broker) => (byBroker[broker] ??= new Forms(broker))
