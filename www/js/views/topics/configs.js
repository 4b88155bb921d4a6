// A topic's configs: values, defaults, descriptions, and forms to change them. The page requests them once for each
// topic. Events bring later changes by any client.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { field } from '../../kit/field.js'
import { openForm } from '../../kit/form-dialog.js'
import { app, atRewind } from '../../app.js'
import { bytes, duration, explain, t } from '../../i18n/index.js'
import { toast } from '../../kit/toasts.js'
import { commandsOf } from '../../commands/index.js'
import '../../kit/table.js'

export const TOPIC = 2
const BROKER = 4

/** The `configSource` of a value that is set on the topic itself. */
const OWN = 1
/** The `configSource` of a default. */
const DEFAULT = 5

/** @typedef {import('../../../sdk/index.js').ConfigEntry} Entry */

/** True if the topic has a value of its own, whatever that value is. @param {Entry} entry */
export const isOwn = ({ configSource }) => configSource === OWN

/**
 * Topic configs whose default Kafka does not report while the topic has its own value. For each: the broker configs
 * that set the default, in order of priority, with their units in ms.
 * @type {Record<string, [string, number][]>}
 */
const INHERITED = {
  'flush.ms': [
    ['log.flush.interval.ms', 1],
    ['log.flush.scheduler.interval.ms', 1],
  ],
  'retention.ms': [
    ['log.retention.ms', 1],
    ['log.retention.minutes', 60000],
    ['log.retention.hours', 3600000],
  ],
  'segment.jitter.ms': [
    ['log.roll.jitter.ms', 1],
    ['log.roll.jitter.hours', 3600000],
  ],
  'segment.ms': [
    ['log.roll.ms', 1],
    ['log.roll.hours', 3600000],
  ],
}

/** The configs or the failure of each topic. @type {Map<string, { entries: Entry[], failure: string }>} */
const known = new Map()
/**
 * The changes that events reported, by topic and config; null: the default.
 * @type {Map<string, Map<string, string | null>>}
 */
const changes = new Map()
/** Events from the time of a pause. @type {any[]} */
let held = []
/** @type {Set<string>} */
const asked = new Set()
let listening = false
/** @type {Entry[] | null} What a topic gets from the brokers. */
let brokerEntries = null

atRewind.add(() => {
  for (const facts of [known, changes, asked]) facts.clear()
  brokerEntries = null
})

const HEARD = ['configChanged', 'topicCreated', 'topicDeleted', 'ownerChanged']

function listen() {
  if (listening) return
  listening = true
  app.source.subscribe((event) => {
    if (!HEARD.includes(event.type)) return
    held.push(event)
    settle()
  })
}

function settle() {
  if (app.store.paused) return
  for (const event of held) take(event)
  held = []
}

/** @param {import('../../source/cluster-source.js').ClusterEvent} event */
function take(event) {
  // The brokers now run in another tab, and events may be missing.
  if (event.type === 'ownerChanged') {
    known.clear()
    changes.clear()
    return
  }
  if (!('topic' in event)) return
  const { topic } = event
  if (event.type !== 'configChanged') {
    known.delete(topic)
    changes.delete(topic)
    return
  }
  const told = changes.get(topic) ?? new Map()
  changes.set(topic, told.set(event.name, event.value ?? null))
  const found = known.get(topic)
  if (found) found.entries = asTold(topic, found.entries)
}

/** @param {string} topic @param {Entry[]} entries */
function asTold(topic, entries) {
  const told = changes.get(topic)
  if (!told) return entries
  return entries.map((entry) => {
    const value = told.get(entry.configName)
    if (value === undefined) return entry
    if (value !== null) return { ...entry, configValue: value, configSource: OWN }
    const configSynonyms = entry.configSynonyms.filter(({ configSource }) => configSource !== OWN)
    const configSource = configSynonyms[0]?.configSource ?? DEFAULT
    return { ...entry, configValue: defaultOf(entry), configSource, configSynonyms }
  })
}

/** The known configs. The first call for a topic requests them. @param {string} topic */
export function configsOf(topic) {
  listen()
  settle()
  if (!known.has(topic)) ask(topic)
  return known.get(topic) ?? null
}

/** @param {string} topic */
async function ask(topic) {
  if (asked.has(topic)) return
  asked.add(topic)
  askBroker()
  const { admin } = app
  try {
    const { resources } = await admin.describeConfigs({ resources: [{ type: TOPIC, name: topic }] })
    // The answer may be older than the latest change, which an event has reported.
    known.set(topic, { entries: asTold(topic, resources[0].configEntries), failure: '' })
  } catch (error) {
    // The Lab's clock has gone back, which closes all clients.
    if (admin !== app.admin) return
    known.set(topic, { entries: known.get(topic)?.entries ?? [], failure: explain(error) })
  }
  asked.delete(topic)
  app.store.changed()
}

/** @param {string} topic @param {string} name @returns {string | undefined} */
export const configOf = (topic, name) =>
  configsOf(topic)?.entries.find(({ configName }) => configName === name)?.configValue ?? undefined

/** The `min.insync.replicas` of a topic without its own value; 1 until it is known. */
export function minIsrByDefault() {
  askBroker()
  return Number(ofBroker('min.insync.replicas') ?? 1)
}

/** A config of the brokers; undefined until it is known. @param {string} name */
const ofBroker = (name) => brokerEntries?.find(({ configName }) => configName === name)?.configValue

function askBroker() {
  if (brokerEntries) return
  brokerEntries = []
  const id = app.store.brokers().find(({ state }) => state === 'running')?.id
  app.admin.describeConfigs({ resources: [{ type: BROKER, name: String(id) }] }).then(
    ({ resources: [{ configEntries }] }) => {
      brokerEntries = configEntries
      app.store.changed()
    },
    () => {
      brokerEntries = null
    },
  )
}

/** A warning if the replication is not safe; '' if it is. @param {number} replication @param {number} minIsr */
export function safety(replication, minIsr) {
  if (replication === 1) return t('topics.oneReplica')
  return replication > 0 && replication <= minIsr ? t('topics.noSpare', { replicas: replication, min: minIsr }) : ''
}

/**
 * The value of a config in readable units; '' if it has none.
 * @param {string} name @param {string | null | undefined} value
 */
function meaning(name, value) {
  const size = Number(value)
  if (value === '' || value === null || value === undefined || !Number.isFinite(size)) return ''
  if (size === -1) return t('topics.noLimit')
  if (size >= Number.MAX_SAFE_INTEGER) return t('topics.never')
  if (name.endsWith('.bytes') && size >= 1000) return bytes(size)
  return name.endsWith('.ms') && size >= 1000 ? days(size) : ''
}

const DAY_MS = 86400000
const days = (/** @type {number} */ ms) =>
  ms >= DAY_MS ? t('topics.days', { count: Math.round(ms / DAY_MS) }) : duration(ms)

class TopicConfigs extends View {
  static slices = ['configs', 'page']
  static properties = { topic: {}, all: { state: true } }

  constructor() {
    super()
    this.topic = ''
    this.all = false
  }

  connectedCallback() {
    super.connectedCallback()
    if (known.get(this.topic)?.failure) ask(this.topic)
  }

  render() {
    const found = configsOf(this.topic)
    if (!found) return html`<p class="note">${t('topics.askingConfigs')}</p>`
    const rows = found.entries.filter((entry) => this.all || isOwn(entry))
    const shown = (/** @type {string} */ name, /** @type {string | null} */ value) => {
      const means = meaning(name, value)
      return html`<code>${value}</code>${means ? html` <span class="rate">${means}</span>` : ''}`
    }
    const name = (/** @type {Entry} */ entry) =>
      html`<code class=${isOwn(entry) ? 'changed' : ''} title=${entry.configDocumentation ?? ''}
          >${entry.configName}</code
        >
        ${isOwn(entry) ? html`<span class="tag">${t('topics.changed')}</span>` : ''}`
    /** @param {string} id @param {string} label @param {(entry: Entry) => string | null} value */
    const column = (id, label, value) => ({
      id,
      label,
      value,
      cell: (/** @type {Entry} */ entry) => shown(entry.configName, value(entry)),
    })
    const edit = (/** @type {Entry} */ entry) =>
      html` <button
        type="button"
        data-config=${entry.configName}
        aria-label=${t('topics.editConfig', { name: entry.configName })}
        @click=${() => editConfig(this.topic, entry)}
      >
        ${t('topics.edit')}
      </button>`
    return html` <div class="row spread">
        <h2>${t('topics.configs')}</h2>
        <label class="check"
          ><input type="checkbox" name="all-configs" .checked=${this.all} @change=${() => (this.all = !this.all)} />
          ${t('topics.allConfigs', { count: found.entries.length })}</label
        >
      </div>
      ${found.failure ? html`<p class="note bad">${found.failure}</p>` : ''}
      <tabmq-table
        class="configs"
        .label=${t('topics.configs')}
        .rows=${rows}
        .key=${(/** @type {Entry} */ entry) => entry.configName}
        .columns=${[
          { ...column('name', t('topics.config'), (entry) => entry.configName), cell: name },
          column('value', t('topics.value'), (entry) => entry.configValue),
          column('default', t('topics.default'), defaultOf),
          { id: 'actions', label: '', cell: edit },
        ]}
        .empty=${html`<p class="note">${t('topics.nothingChanged')}</p>`}
      ></tabmq-table>`
  }
}
customElements.define('tabmq-topic-configs', TopicConfigs)

/**
 * The value that the topic would have without its own; '' if that is unknown.
 * @param {Entry} entry @returns {string}
 */
function defaultOf(entry) {
  const behind = entry.configSynonyms.find(({ configSource }) => configSource !== OWN)
  if (behind) return behind.configValue ?? ''
  if (!isOwn(entry)) return entry.configValue ?? ''
  for (const [name, unit] of INHERITED[entry.configName] ?? []) {
    const value = ofBroker(name)
    if (value === undefined || value === null) continue
    return unit === 1 ? value : String(Number(value) < 0 ? -1 : BigInt(value) * BigInt(unit))
  }
  return ''
}

/** @param {string} topic @param {Entry} entry */
function editConfig(topic, entry) {
  const { configName: name, configValue } = entry
  /** @param {string | null} value */
  const call = (value) => ({ resources: [{ type: TOPIC, name: topic, configEntries: [{ name, value }] }] })
  /** @param {string | null} value */
  async function alter(value) {
    await app.admin.alterConfigs(call(value))
    toast(t(value === null ? 'topics.configReset' : 'topics.configSet', { name, topic, value: value ?? '' }), 'good')
  }
  const reset = (/** @type {Event} */ event) => void submit(event, () => alter(null))
  const { submit } = openForm({
    title: () => t('topics.editConfig', { name }),
    action: () => t('topics.save'),
    values: { value: configValue ?? '' },
    errorsAt: 'value',
    work: ({ value }) => alter(value.trim()),
    commands: ({ value }) => commandsOf([{ what: 'alterConfigs', given: [call(value.trim())] }]),
    fields: (form) =>
      html`${entry.configDocumentation ? html`<p class="note" lang="en" data-doc>${entry.configDocumentation}</p>` : ''}
        ${field(form, 'value', { label: name, hint: meaning(name, form.values.value.trim()), width: 28, mono: true })}
        <p class="note">
          ${t('topics.defaultIs', { value: defaultOf(entry) })} ${meaning(name, defaultOf(entry))}
          ${isOwn(entry) ? html`<button type="button" class="small" data-do="reset" @click=${reset}>${t('topics.reset')}</button>` : ''}
        </p>`,
  })
}
