// Moves one topic: plans its creation or checks the existing one, copies and verifies its records, and then gives it the
// source's configs.
import { KafkaJSNonRetriableError, NewerStateError } from '../../base/index.js'
import { ESSENTIAL, REFUSALS, effectiveConfigs, refusalOf } from '../../remote/index.js'
import { noFindings } from '../findings.js'
import { accessTo, permission } from '../permissions.js'
import { SourceRecords } from '../source/records.js'
import { alterTopic } from './target.js'
import {
  AFTER,
  BEFORE,
  CHANGED,
  CREATED,
  KAFKA_DEFAULTS,
  TUNING,
  TYPE,
  cleansBy,
  differing,
  forKeeping,
  forTimestamps,
  listed,
  losing,
  pendingConfigs,
  picked,
  retentionOf,
  withoutDefaultSegments,
} from './configs.js'

const DENIED = ['TOPIC_AUTHORIZATION_FAILED', 'CLUSTER_AUTHORIZATION_FAILED']
const MIN_ISR = 'min.insync.replicas'
const MESSAGE_BYTES = 'max.message.bytes'

/**
 * @typedef {import('./configs.js').Configs} Configs
 * @typedef {{ source: import('../admins.js').Admin, target: import('../admins.js').Admin }} Admins
 * @typedef {import('../../remote/index.js').RecordCopier} RecordCopier
 * @typedef {Object} Shared by all topics
 * @property {import('../step.js').Source} source
 * @property {import('./target.js').TargetTopics} target
 * @property {RecordCopier} copier
 * @property {import('../../kafka/batches.js').BatchReader} reader of the source
 * @property {boolean} canReadProgress
 * @property {boolean} allowLoss
 * @property {AbortSignal} signal
 * @property {import('../../kafka/common/logger.js').Logger} log
 */

export class TopicMove {
  #shared
  #found = noFindings()
  /** @type {import('../../remote/mirrored-configs.js').Effective} */ #sourceConfigs
  /** The source's, from before `#copy` was inspected. @type {{ partition: number, low: string, high: string }[]} */
  #offsets = []
  /** @type {SourceRecords} */ #records
  /** @type {Awaited<ReturnType<RecordCopier['inspect']>> | undefined} */ #copy
  #canAlter = false
  /** To set before the copy, and after it. @type {Record<'before' | 'after', Configs>} */
  #changes = { before: {}, after: {} }
  /** False if it would replace the timestamps of records that the source gets after `prepare`. */ mayCopy = true
  /** The topic to create. @type {import('../../remote/topic-policy.js').Spec | undefined} */ spec

  /** @param {Shared} shared @param {string} name */
  constructor(shared, name) {
    this.#shared = shared
    this.name = name
  }

  /** The number of the source's offsets that are still to be copied. */
  get left() {
    return this.#copy?.left ?? this.#offsets.reduce((sum, { low, high }) => sum + Number(high) - Number(low), 0)
  }

  get copy() {
    if (!this.#copy) throw new KafkaJSNonRetriableError(`Topic '${this.name}' has not been inspected`)
    return this.#copy
  }

  /** Only reads. @param {Admins} admins */
  async plan(admins) {
    const { source, target } = this.#shared
    const topic = this.name
    const found = this.#found
    const access = await accessTo(admins.target, 'kafka', 'topic', topic)
    const missing = access.missing(['Read', 'Write', 'DescribeConfigs'])
    found.missingPermissions.push(...missing)
    this.#canAlter = access.allows('AlterConfigs')
    const unreadable = source.isLive
      ? (await accessTo(admins.source, 'source', 'topic', topic)).missing(['Read', 'DescribeConfigs'])
      : []
    found.missingPermissions.push(...unreadable)
    if (unreadable.length > 0) return found

    this.#sourceConfigs = withoutDefaultSegments(await effectiveConfigs(admins.source, topic))
    await this.#readSource(admins)
    const exists = !(await this.#planCreation(admins, access.allows('Describe')))
    // What the target has can be checked only as far as it may be read.
    const isVisible = exists && access.allows('Describe')
    if (isVisible) await this.#checkPartitions(admins)
    if (isVisible && access.allows('Read') && this.#shared.canReadProgress) await this.#inspect()
    else if (isVisible && (await admins.target.fetchTopicOffsets(topic)).some(({ high }) => high !== '0'))
      this.#conflict(
        "it has records on the target. Without the missing permissions, it can't be told whether they are from this source",
      )
    const actual = isVisible && access.allows('DescribeConfigs') && (await this.#checkConfigs(admins))
    const final = actual ? { ...actual, ...this.#changes.after } : this.#sourceConfigs.all
    if (this.left > 0 && (await this.#records.oldest()) < Date.now() - retentionOf(final, 'retention.ms'))
      found.warnings.push(
        `Topic '${topic}' has records that are older than its retention.ms, so the target will soon delete them. ` +
          'To keep them, first create the topic there with a longer retention',
      )
    const isIdle = this.left === 0 && Object.keys(this.#changes.after).length === 0
    const hasBegun =
      ['resumable', 'complete'].includes(this.#copy?.state ?? '') || (actual && actual[BEFORE] === CREATED)
    const replicas = this.spec?.replicationFactor ?? -1
    found.items.push({
      kind: 'topic',
      name: topic,
      action: !exists ? 'create' : isIdle ? 'none' : hasBegun ? 'resume' : 'reuse',
      counts: {
        partitions: this.#offsets.length,
        ...(replicas > 0 && replicas !== target.replicationFactor && { replicas }),
        records: this.left,
      },
    })
    return found
  }

  /** Checks the topic again, now that it exists, and makes it ready for the records. @param {Admins} admins */
  async prepare(admins) {
    const isCheckedAgain = this.#copy !== undefined
    const found = (this.#found = noFindings())
    await this.#readSource(admins)
    await this.#checkPartitions(admins)
    await this.#inspect()
    const actual = await this.#checkConfigs(admins, { readsAll: false })
    const [reason] = [
      ...found.conflicts.map(({ text }) => text),
      ...found.missingPermissions.map(
        () => 'it needs other timestamp configs, and the permission to AlterConfigs is missing',
      ),
    ]
    if (reason) throw new KafkaJSNonRetriableError(`Topic '${this.name}': ${reason}`)
    // Some services accept a config, and then apply another value.
    const ignored = isCheckedAgain ? [] : differing(actual, this.spec?.configs ?? {})
    if (ignored.length > 0)
      this.#shared.log.warn(
        `Topic '${this.name}' did not get the requested values, and has ${listed(picked(actual, ignored))}`,
      )
    if (Object.keys(this.#changes.before).length > 0) await alterTopic(admins.target, this.name, this.#changes.before)
  }

  /** True if the copy may end before one of these offsets. @param {number} partition @param {number[]} offsets */
  mayEndBefore(partition, offsets) {
    const end = Number(this.#offsets.find((one) => one.partition === partition)?.high ?? 0)
    return offsets.some((offset) => offset > end)
  }

  /** Replaces the temporary configs, and warns if the source has more records by now. @param {Admins} admins */
  async finish(admins) {
    const { source, log } = this.#shared
    const { after } = this.#changes
    const problem = Object.keys(after).length > 0 && (await this.#setFinalConfigs(admins.target, after))
    if (problem) log.warn(`Topic '${this.name}' must still be given the source's ${listed(after)} (${problem})`)
    if (!source.isLive) return
    const ends = await admins.source.listOffsets({ topic: this.name })
    if (ends.some(({ partition, offset }) => this.mayEndBefore(partition, [Number(offset)])))
      log.warn(
        `Topic '${this.name}' has grown during the migration. Stop its producers, and migrate again to copy the rest`,
      )
  }

  /** Resolves with the reason if they can't be set. @param {Admins['target']} admin @param {Configs} configs */
  async #setFinalConfigs(admin, configs) {
    if (!this.#canAlter) return 'the permission to AlterConfigs is missing'
    try {
      await alterTopic(admin, this.name, configs)
    } catch (error) {
      if (![...REFUSALS, ...DENIED].includes(error.type)) throw error
      return String(error.message)
    }
    const { all } = await effectiveConfigs(admin, this.name)
    const wrong = differing(all, configs)
    if (wrong.length > 0) return `it still has ${listed(picked(all, wrong))}`
  }

  /** @param {Admins} admins */
  async #readSource({ source: admin }) {
    const { reader, signal } = this.#shared
    this.#offsets = await admin.fetchTopicOffsets(this.name)
    this.#records = new SourceRecords({ admin, reader, topic: this.name, offsets: this.#offsets, signal })
  }

  async #inspect() {
    const { copier, source } = this.#shared
    try {
      this.#copy = await copier.inspect({ topic: this.name, sourceTopicId: await source.topicId(this.name) })
      const [first, ...more] = this.#copy.conflicts
      if (first) this.#conflict(more.length > 0 ? `${first} ${more.length + 1} partitions have conflicts.` : first)
    } catch (error) {
      if (!(error instanceof NewerStateError)) throw error
      this.#conflict(error.message)
    }
  }

  /** Resolves with false if the target has the topic. @param {Admins} admins @param {boolean} isVisible */
  async #planCreation({ target: admin }, isVisible) {
    const { target } = this.#shared
    const topic = this.name
    const { all, copied, set } = this.#sourceConfigs
    const timestamps = await forTimestamps(all, this.#records)
    const { replicationFactor } = target
    // With 1, the target's default is at least as safe.
    const keepsMinIsr = Number(all[MIN_ISR]) > 1 && Number(all[MIN_ISR]) <= replicationFactor
    const configs = { ...copied, ...(keepsMinIsr && picked(all, [MIN_ISR])), ...timestamps }
    try {
      const accepted = await target.preview(admin, {
        topic,
        numPartitions: this.#offsets.length,
        replicationFactor,
        configs,
      })
      if (!accepted) return false
      const refused = accepted.refused.filter(({ name }) => set.includes(name) || !TUNING.includes(name))
      // `prepare` checks the target's values of these before the topic gets a record.
      const usual = refused.filter(({ name, value }) => value === KAFKA_DEFAULTS[name])
      for (const refusal of refused)
        if (!usual.includes(refusal)) await this.#reportRefusal(refusal, accepted.spec.configs)
      if (usual.length > 0)
        this.#leaveOut(
          `the target uses its own defaults for ${usual.map(({ name }) => name).join(', ')} (${usual[0].reason})`,
        )
      await this.#planConfigs(admin, accepted.spec, picked(accepted.spec.configs, Object.keys(timestamps)))
    } catch (error) {
      if (error.retriable !== false) throw error
      // Using a topic needs no permission to create it.
      if (isVisible && (await admin.describeTopics({ topics: [topic] }).catch(() => false))) return false
      if (DENIED.includes(error.type))
        this.#found.missingPermissions.push(permission('kafka', 'Create', 'topic', topic))
      else this.#conflict(`the target refuses to create it: ${error.message}`)
    }
    return true
  }

  /** @param {import('../../remote/topic-policy.js').Refusal} refusal @param {Configs} accepted */
  async #reportRefusal({ name, value, reason }, accepted) {
    const { all } = this.#sourceConfigs
    // Retention does not apply to a topic that is only compacted.
    const isEssential = ESSENTIAL.includes(name) && (!name.startsWith('retention.') || cleansBy(all, 'delete'))
    if (isEssential)
      return this.#loss(
        `the target refuses ${name}=${value} (${reason}), and its default may lose records. Create the topic there with the closest value`,
      )
    this.#leaveOut(
      `the target refuses ${name}=${value} (${reason})${name in accepted ? `, and gets ${accepted[name]}` : ''}`,
    )
    if (name === MESSAGE_BYTES && name in accepted) await this.#checkSizes(accepted)
  }

  /**
   * Chooses the configs for the time of the copy.
   * @param {Admins['target']} admin @param {import('../../remote/topic-policy.js').Spec} spec
   * @param {Configs} timestamps the values in it that are not the source's
   */
  async #planConfigs(admin, spec, timestamps) {
    const { all } = this.#sourceConfigs
    const after = picked(all, Object.keys(timestamps))
    const keeping = this.left > 0 ? await forKeeping(all, this.#records) : {}
    this.spec = spec
    this.#changes.after = after
    if (!this.#canAlter && Object.keys(after).length > 0)
      this.#leaveOut(
        `the copy needs ${listed(timestamps)}. Set ${listed(after)} afterwards, or grant AlterConfigs first`,
      )
    for (const more of this.#canAlter ? [keeping, {}] : []) {
      if (Object.keys({ ...timestamps, ...more }).length === 0) break
      const marked = { ...spec, configs: { ...spec.configs, ...more, [BEFORE]: CREATED } }
      if (await refusalOf(admin, marked)) continue
      this.spec = marked
      break
    }
    await this.#checkKeys(this.spec.configs)
  }

  /** @param {Admins} admins */
  async #checkPartitions({ target: admin }) {
    const topic = this.name
    const [{ partitions }] = (await admin.describeTopics({ topics: [topic] })).topics
    const counts = `${partitions.length} partitions on the target, and ${this.#offsets.length} in the source`
    if (partitions.length < this.#offsets.length) this.#conflict(`it has ${counts}. Add partitions, or delete it there`)
    if (partitions.length > this.#offsets.length)
      this.#found.warnings.push(
        `Topic '${topic}' has ${counts}, so new records of a key may go to another partition than its old ones`,
      )
  }

  /** Resolves with the configs of a topic that exists. @param {Admins} admins @param {{ readsAll?: boolean }} [options] */
  async #checkConfigs({ target: admin }, { readsAll = true } = {}) {
    const topic = this.name
    const { all, copied } = this.#sourceConfigs
    const { all: actual } = await effectiveConfigs(admin, topic)
    const changes = (this.#changes = { before: {}, after: { ...this.#changes.after, ...pendingConfigs(actual, all) } })
    const final = { ...actual, ...changes.after }
    const different = differing(final, copied)
    if (different.length > 0)
      this.#leaveOut(
        `the target keeps ${listed(picked(final, different))} instead of ${listed(picked(all, different))}`,
      )
    this.mayCopy = this.left > 0 || actual[TYPE] !== 'LogAppendTime'
    if (this.left === 0) return actual

    const lossy = losing(final, all)
    if (lossy.length > 0)
      this.#loss(
        `with ${listed(picked(final, lossy))}, the target would delete records that the source keeps with ${listed(picked(all, lossy))}. Change it there`,
      )
    const timestamps = await forTimestamps(actual, this.#records)
    const names = Object.keys(timestamps)
    // After the copy it gets the source's values, which must therefore be its own.
    if (names.length > 0 && differing(final, picked(all, [TYPE, BEFORE, AFTER])).length > 0)
      this.#conflict(
        `with ${listed(picked(actual, names))}, the target would not keep the records' timestamps. Set ${listed(timestamps)} there`,
      )
    else if (names.length > 0) {
      changes.before = { ...timestamps, [BEFORE]: actual[BEFORE] === CREATED ? CREATED : CHANGED }
      Object.assign(changes.after, picked(all, Object.keys(changes.before)))
      if (!this.#canAlter) this.#found.missingPermissions.push(permission('kafka', 'AlterConfigs', 'topic', topic))
    }
    if (readsAll && !this.#copy?.copied) await Promise.all([this.#checkKeys(actual), this.#checkSizes(actual)])
    return actual
  }

  /** The source may have got records without a key before it became compacted. @param {Configs} configs */
  async #checkKeys(configs) {
    if (cleansBy(configs, 'compact') && (await this.#records.hasKeyless()))
      this.#conflict(
        'it has records without a key, which a compacted topic refuses. Give it cleanup.policy=delete and retention.ms=-1 on the target until it is copied',
      )
  }

  /** @param {Configs} configs */
  async #checkSizes(configs) {
    const limit = Number(configs[MESSAGE_BYTES])
    if (limit < Number(this.#sourceConfigs.all[MESSAGE_BYTES]) && (await this.#records.hasLarger(limit)))
      this.#conflict(`it has records that exceed ${MESSAGE_BYTES}=${limit} on the target. Raise that limit`)
  }

  /** @param {string} text */
  #conflict(text) {
    this.#found.conflicts.push({ kind: 'topic', name: this.name, text })
  }

  /** @param {string} text */
  #leaveOut(text, losesMessages = false) {
    this.#found.leftOut.push({ kind: 'topic', name: this.name, text, losesMessages })
  }

  /** @param {string} text */
  #loss(text) {
    if (this.#shared.allowLoss) this.#leaveOut(text, true)
    else this.#conflict(`${text}, or accept the loss with --allow-loss`)
  }
}
