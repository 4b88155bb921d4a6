// Exports and imports the whole cluster or a topic as a .zip.
import { html } from 'lit'
import { View } from '../../kit/view.js'
import { dropZone } from '../../kit/drop.js'
import { Job } from '../../kit/job.js'
import { app } from '../../app.js'
import { bytes, explain, t } from '../../i18n/index.js'
import { checkSize, pack, pathsIn, unpackInSteps } from '../../../sdk/archive.js'
import { TabmqSnapshotError, createCluster } from '../../../sdk/index.js'
import { download } from '../../download.js'
import { hasUrl, visit } from '../../kit/router.js'
import { playAddress } from '../../shell/broker.js'
import { addressOf, destroyOpen, freeName, isInIndexedDb, known, opening, remember } from '../../state/clusters.js'
import { greetIn } from '../../state/greeting.js'
import { SCHEMAS_TOPIC, isReservedTopic } from '../../state/internal-topics.js'

/** The .zip of a cluster has this file, that of a topic does not. */
const MANIFEST = 'manifest.json'
const JOURNAL = '__queues'

/** @typedef {import('../../kit/field.js').Entered} Entered */

/**
 * @typedef {{ name: string, files: Record<string, Uint8Array>, topic: string }} Archive topic: its name
 *   after the import
 */

class Keep extends View {
  static slices = ['topics', 'page']
  static everyMs = 500
  static properties = {
    what: { state: true },
    archive: { state: true },
    topicError: { state: true },
    snapshot: { state: true },
  }

  constructor() {
    super()
    /** '' for the whole cluster, else the topic's name. */
    this.what = ''
    /** An opened archive of one topic. The form asks for the topic's new name. @type {Archive | null} */
    this.archive = null
    this.topicError = ''
    /** A snapshot that does not fit into the open cluster. @type {{ name: string, zip: Uint8Array } | null} */
    this.snapshot = null
    this.job = new Job(this)
  }

  render() {
    const topics = [...app.store.userTopics(), ...(app.store.model.topics.has(SCHEMAS_TOPIC) ? [SCHEMAS_TOPIC] : [])]
    const { running } = this.job
    const { archive, snapshot } = this
    return html`<h3>${t('share.keep')}</h3>
      <p class="hint">${t('share.keepHint')}</p>
      <div class="row">
        <label
          >${t('share.what')}
          <select
            name="export-what"
            @change=${(/** @type {Entered} */ event) => {
              this.what = event.target.value
            }}
          >
            <option value="">${t('share.whole')}</option>
            ${topics.map((topic) => html`<option value=${topic} .selected=${topic === this.what}>${t('share.topicOf', { topic })}</option>`)}
          </select></label
        >
        <button
          type="button"
          data-do="export"
          ?disabled=${running}
          @click=${() => this.#export(topics.includes(this.what) ? this.what : '')}
        >
          ${t('share.export')}
        </button>
      </div>
      <div class="row">
        ${dropZone({ label: t('share.drop'), name: 'import-zip', accept: '.zip,.json', disabled: running, take: (file) => this.#open(file) })}
      </div>
      ${
        archive
          ? html`<form
              novalidate
              data-form="import-topic"
              @submit=${(/** @type {SubmitEvent} */ event) => {
                event.preventDefault()
                this.#importTopic(archive)
              }}
            >
              <div class="field ${this.topicError ? 'wrong' : ''}">
                <label for="import-as">${t('share.importAs')}</label>
                <input
                  id="import-as"
                  name="import-as"
                  .value=${archive.topic}
                  ?disabled=${running}
                  aria-invalid=${this.topicError ? 'true' : 'false'}
                  aria-describedby="import-as-error"
                  @input=${(/** @type {Entered} */ event) => {
                    archive.topic = event.target.value
                    this.topicError = ''
                  }}
                />
                <p class="error" id="import-as-error" role="alert">${this.topicError}</p>
              </div>
              <button class="primary" ?disabled=${running}>${t('share.import')}</button>
            </form>`
          : ''
      }
      ${this.job.view('keep')}
      ${snapshot && !running ? html`<button type="button" class="primary" data-do="import-new" @click=${() => this.#importIntoNew(snapshot)}>${t('share.importNew')}</button>` : ''}`
  }

  /**
   * The options of `snapshot` and `restore`.
   * @param {Parameters<Parameters<Job['run']>[1]>[0]} tools @returns {import('../../../sdk/index.js').SnapshotOptions}
   */
  #options({ signal, progress }) {
    return {
      signal,
      onProgress: ({ phase, topic, done, of }) => progress(done, of, t(`share.${phase}`, { topic })),
    }
  }

  /** @param {string} topic '' for all of the cluster */
  #export(topic) {
    const cluster = app.source.name
    return this.job.run(t('share.exporting', { topic: topic || cluster }), async (tools) => {
      const zip = topic
        ? pack(
            await app.source.cluster.exportTopic(topic, {
              signal: tools.signal,
              onProgress: ({ partition, partitions }) => tools.progress(partition, partitions),
            }),
          )
        : await app.source.cluster.snapshot(this.#options(tools))
      const name = topic ? `${topic}.zip` : `${cluster}.tabmq.zip`
      download(name, zip)
      return t('share.exported', { name, size: bytes(zip.length) })
    })
  }

  /** @param {File} file */
  async #open(file) {
    this.archive = this.snapshot = null
    this.topicError = ''
    const { name } = file
    if (/\.json$/i.test(name)) return this.#openJson(file)
    let files
    try {
      checkSize(name, file.size)
      const zip = new Uint8Array(await file.arrayBuffer())
      if (pathsIn(name, zip).some((path) => path.split('/').at(-1) === MANIFEST)) return this.#import(name, zip)
      files = await unpackInSteps(name, zip)
    } catch (error) {
      return this.job.say(`${t('share.refused')} ${t('share.unreadZip', { why: error.message })}`, 'bad')
    }
    if (!Object.keys(files).some((path) => path.endsWith('.log')))
      return this.job.say(`${t('share.refused')} ${t('share.neither', { name, manifest: MANIFEST })}`, 'bad')
    this.archive = { name, files, topic: name.replace(/\.[^.]*$/, '').replace(/[^A-Za-z0-9._-]/g, '-') }
    this.job.say(t('share.isTopic', { name, count: Object.keys(files).length }))
  }

  /** A setup, or RabbitMQ's definitions. @param {File} file */
  async #openJson(file) {
    const { openJson } = await import('../../queues/definitions.js')
    await openJson(file).then(
      () => this.closest('dialog')?.close(),
      (error) => this.job.say(error.message, 'bad'),
    )
  }

  /** @param {{ name: string, zip: Uint8Array }} snapshot */
  #importIntoNew({ name, zip }) {
    return this.job.run(t('share.importing', { name }), async (tools) => {
      const taken = await known()
      const own = taken.some((one) => one.name === 'imported') ? freeName('imported', taken) : 'imported'
      let done
      remember(own, { brokers: Math.max(3, app.store.model.brokers.size), profile: 'lab' })
      const cluster = await createCluster(await opening(own, 'indexeddb'))
      try {
        const { topics, records, groups } = await cluster.restore(zip, this.#options(tools))
        done = t('share.imported', { name, topics, records, groups })
      } catch (error) {
        await destroyOpen(cluster)
        throw tools.signal.aborted
          ? error
          : new Error(`${t('share.refused')} ${inWords(error, name)}`, { cause: error })
      }
      await cluster.close()
      greetIn(own, done)
      const address = addressOf(own, playAddress())
      // A cluster in memory would end with this page.
      if (isInIndexedDb(app.source.name)) visit(address)
      else open(address)
      this.snapshot = null
      return t('share.importedNew', { name, cluster: own })
    })
  }

  /** @param {string} name @param {Uint8Array} zip */
  async #import(name, zip) {
    let leftOver = ''
    let offer = ''
    let isCancelled = false
    await this.job.run(
      t('share.importing', { name }),
      async (tools) => {
        try {
          const { topics, records, groups, renumbered } = await app.source.cluster.restore(zip, this.#options(tools))
          const done = t('share.imported', { name, topics, records, groups })
          return renumbered.length ? `${done} ${t('share.renumbered', { topics: renumbered.join(', ') })}` : done
        } catch (error) {
          if (error.why === 'leftOver') leftOver = inWords(error, name)
          isCancelled = tools.signal.aborted
          if (isCancelled) throw error
          let why = inWords(error, name).replace(/\.?$/, '.')
          if (['topicsExist', 'groupsHaveMembers'].includes(error.why)) {
            const canCreate = hasUrl && app.source.can('runInBrowser')
            why += ` ${t(canCreate ? 'share.offerNew' : 'share.needsNew')}`
            if (canCreate) {
              this.snapshot = { name, zip }
              return (offer = why)
            }
          }
          throw new Error(leftOver ? error.detail : `${t('share.refused')} ${why}`, { cause: error })
        }
      },
      { partly: () => leftOver || (isCancelled ? t('share.nothingLeft') : '') },
    )
    // It is neither a success nor a failure.
    if (offer) this.job.say(offer)
  }

  /** @param {Archive} archive */
  async #importTopic({ name, files, topic }) {
    if (!topic.trim()) {
      this.topicError = t('form.needed')
      return
    }
    if (app.store.model.topics.has(topic)) {
      this.topicError = t('share.topicThere', { topic })
      return
    }
    const done = await this.job.run(t('share.importing', { name }), async ({ signal, progress }) => {
      const { records } = await app.source.cluster.importTopic(topic, files, {
        signal,
        onProgress: ({ bytes: sofar, of }) => progress(sofar, of),
      })
      return t('share.importedTopic', { topic, count: records })
    })
    if (done) this.archive = null
  }
}
customElements.define('tabmq-keep', Keep)

/** @param {any} error @param {string} name of the .zip */
function inWords(error, name) {
  if (error instanceof TabmqSnapshotError) {
    const { file, place, why, detail, names } = error
    const shown = why === 'topicsExist' ? names.filter((topic) => !isReservedTopic(topic)) : names
    if (why === 'topicsExist' && !shown.length)
      return t(names.includes(JOURNAL) ? 'share.snapshot.hasQueues' : 'share.snapshot.isImporting')
    return t(`share.snapshot.${why}`, { name, file, place, detail, names: shown.join(', ') })
  }
  return `${name}: ${explain(error)}`
}
