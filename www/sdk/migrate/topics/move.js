// Moves one topic: plans its creation or checks the existing one, copies and verifies its records, and then gives it
// the source's configs.
import { DAY_MS, KafkaJSNonRetriableError, NewerStateError, SCHEMAS_TOPIC } from '../../base/index.js'
import { effectiveConfigs, hasUnlimitedDefault, retentionOf, withoutDefaultRetention } from '../../remote/index.js'
import { noFindings } from '../findings.js'
import { accessTo, permission } from '../permissions.js'
import { SourceRecords } from '../source/records.js'
import { ConfigChange } from './config-change.js'
import {
  KAFKA_DEFAULTS,
  KEEP_ALL,
  TUNING,
  TYPE,
  cleansBy,
  differingConfigs,
  forTimestamps,
  listed,
  lossyConfigs,
  needsConsent,
  picked,
  withoutDefaultSegments,
} from './configs.js'

const DENIED = ['TOPIC_AUTHORIZATION_FAILED', 'CLUSTER_AUTHORIZATION_FAILED']
const MIN_ISR = 'min.insync.replicas'
const MESSAGE_BYTES = 'max.message.bytes'
/** Kafka's default of `retention.ms`. */
const WEEK_MS = 7 * DAY_MS
/** The usual advice, to delete the topic, would make the target's own records unreadable. */
const OTHER_SCHEMAS =
  "the target has a schema registry's records that are not known to be from this source, so the ids could collide. " +
  "Import the schemas with their ids through that registry's API, and select the other topics with --topic. " +
  'Delete the topic there only if no record needs its schemas'

/**
 * @typedef {import('./configs.js').Configs} Configs
 */

/**
 * An admin client for each of the two clusters.
 * @typedef {object} Admins
 * @property {import('../admins.js').Admin} source
 * @property {import('../admins.js').Admin} target
 *
 * @typedef {import('../../remote/index.js').RecordCopier} RecordCopier
 */

/**
 * What the moves of all topics share.
 * @typedef {Object} TopicMoveContext
 * @property {import('../step.js').Source} source
 * @property {import('./target.js').TargetTopics} target
 * @property {RecordCopier} copier
 * @property {import('../../kafka/batches.js').BatchReader} reader the reader of the source
 * @property {string | undefined} targetRetention the default of the target's brokers, if it is known
 * @property {boolean} canReadProgress
 * @property {boolean} allowLoss
 * @property {AbortSignal} signal
 * @property {import('../../kafka/common/logger.js').Logger} log
 * @property {(warning: string) => void} needsAnotherRun
 */

/** The migration of one topic. topics/plan.js calls `plan` and `prepare`, runs the `copy`, and calls `finish`. */
export class TopicMove {
  #context
  #findings = noFindings()
  /** @type {import('../../remote/mirrored-configs.js').EffectiveConfigs} */
  #sourceConfigs

  /**
   * The source's first and end offsets, which are read before `#copy` is inspected.
   * @type {{ partition: number, low: string, high: string }[]}
   */
  #offsets = []

  /** @type {SourceRecords} */
  #records
  /** @type {Awaited<ReturnType<RecordCopier['inspect']>> | undefined} */
  #copy
  #canAlter = false

  /**
   * The planned change of the topic's configs. Undefined until the target has the topic.
   * @type {ConfigChange | undefined}
   */
  #configs

  /**
   * The topic's id on the target.
   * @type {string | undefined}
   */
  #topicId

  /** @type {Promise<boolean> | undefined} */
  #hasKeyless
  /** False if a copy would replace the timestamps of records that the source gets after `prepare`. */
  mayCopy = true

  /**
   * The topic to create.
   * @type {import('../../remote/topic-policy.js').Spec | undefined}
   */
  spec

  /**
   * @param {TopicMoveContext} context
   * @param {string} name
   */
  constructor(context, name) {
    this.#context = context
    this.name = name
  }

  /** The number of the source's offsets that are still to be copied. */
  get left() {
    return this.#copy?.left ?? this.#offsets.reduce((sum, { low, high }) => sum + Number(high) - Number(low), 0)
  }

  /** True if the plan gives the target's topic the unlimited retention that a stored cluster has by default. */
  get getsUnlimitedDefault() {
    const isSet = this.spec?.configs['retention.ms'] === '-1' || this.#configs?.updated.includes('retention.ms')
    return Boolean(isSet) && hasUnlimitedDefault(this.#sourceConfigs)
  }

  get copy() {
    if (!this.#copy) throw new KafkaJSNonRetriableError(`Topic '${this.name}' has not been inspected`)
    return this.#copy
  }

  /**
   * Compares the topic with the target, and resolves with the findings. It writes nothing.
   * @param {Admins} admins
   */
  async plan(admins) {
    const { source, target, targetRetention } = this.#context
    const topic = this.name
    const findings = this.#findings

    const access = await accessTo(admins.target, 'kafka', 'topic', topic)
    const missing = access.missing(['Read', 'Write', 'DescribeConfigs'])
    findings.missingPermissions.push(...missing)
    this.#canAlter = access.allows('AlterConfigs')
    const unreadable = source.isLive
      ? (await accessTo(admins.source, 'source', 'topic', topic)).missing(['Read', 'DescribeConfigs'])
      : []
    findings.missingPermissions.push(...unreadable)
    if (unreadable.length > 0) return findings

    const effective = withoutDefaultSegments(await effectiveConfigs(admins.source, topic))
    this.#sourceConfigs = withoutDefaultRetention(effective, targetRetention)
    await this.#readSource(admins)
    const exists = !(await this.#planCreation(admins, access.allows('Describe')))

    // An existing topic can be checked only as far as the permissions allow.
    const isVisible = exists && access.allows('Describe')
    if (isVisible) await this.#checkPartitions(admins)
    if (isVisible && access.allows('Read') && this.#context.canReadProgress) await this.#inspect()
    else if (isVisible && (await admins.target.fetchTopicOffsets(topic)).some(({ high }) => high !== '0'))
      this.#conflict(
        "it has records on the target. Without the missing permissions, it can't be told whether they are from this source",
      )
    if (isVisible && access.allows('DescribeConfigs')) await this.#checkConfigs(admins)

    const deleted = await this.#deletions()
    if (deleted)
      this.#loss(
        `the source has deleted records that the target still has, ${deleted}. Delete these or the whole topic there`,
      )
    const final = this.#configs?.final ?? { 'retention.ms': targetRetention ?? '-1', ...this.#sourceConfigs.copied }
    if (this.left > 0 && (await this.#records.oldest()) < Date.now() - retentionOf(final, 'retention.ms'))
      findings.warnings.push(
        `Topic '${topic}' has records that are older than its retention.ms, so the target will soon delete them. ` +
          'To keep them, first create the topic there with a longer retention, and pass --allow-loss',
      )

    const configs = this.#configs?.updated.length ?? 0
    const isIdle = this.left + configs + findings.conflicts.length === 0
    const hasBegun = ['resumable', 'complete'].includes(this.#copy?.state ?? '') || configs > 0
    const replicas = this.spec?.replicationFactor ?? -1
    findings.items.push({
      kind: 'topic',
      name: topic,
      action: !exists ? 'create' : isIdle ? 'none' : hasBegun ? 'resume' : 'reuse',
      counts: {
        partitions: this.#offsets.length,
        ...(replicas > 0 && replicas !== target.replicationFactor && { replicas }),
        records: this.left,
        ...(configs > 0 && { configs }),
      },
    })
    return findings
  }

  /**
   * Checks the topic again, now that it exists, and makes it ready for the records.
   * @param {Admins} admins
   */
  async prepare(admins) {
    const isCheckedAgain = this.#copy !== undefined
    const findings = (this.#findings = noFindings())
    await this.#readSource(admins)
    await this.#checkPartitions(admins)
    await this.#inspect()
    const configs = await this.#checkConfigs(admins, { readsAll: false })

    const [reason] = [
      ...findings.conflicts.map(({ text }) => text),
      ...findings.missingPermissions.map(
        () => 'it needs other configs during the copy, and the permission to AlterConfigs is missing',
      ),
    ]
    if (reason) throw new KafkaJSNonRetriableError(`Topic '${this.name}': ${reason}`)

    // Some services accept a config, and then apply another value.
    const ignored = isCheckedAgain ? [] : differingConfigs(configs.actual, this.spec?.configs ?? {})
    if (ignored.length > 0)
      this.#context.log.warn(
        `Topic '${this.name}' did not get the requested values, and has ${listed(picked(configs.actual, ignored))}`,
      )
    await configs.begin(admins.target)
  }

  /**
   * True if the copy may end before one of these offsets.
   * @param {number} partition
   * @param {number[]} offsets
   */
  mayEndBefore(partition, offsets) {
    const end = Number(this.#offsets.find((one) => one.partition === partition)?.high ?? 0)
    return offsets.some((offset) => offset > end)
  }

  /**
   * @param {number} partition
   * @param {number} offset
   */
  hasCopied(partition, offset) {
    if (!this.#copy || this.#findings.conflicts.length > 0 || this.mayEndBefore(partition, [offset])) return false
    return this.left === 0 || offset <= this.#copy.endOf(partition)
  }

  /**
   * Sets and verifies the final configs, and looks for changes in a running source.
   * @param {Admins} admins
   */
  async finish(admins) {
    const { source, allowLoss, needsAnotherRun } = this.#context
    const topic = this.name
    await this.#configs?.finish(admins.target)
    if (!source.isLive) return

    const ends = await admins.source.listOffsets({ topic })
    if (ends.some(({ partition, offset }) => this.mayEndBefore(partition, [Number(offset)])))
      needsAnotherRun(
        `Topic '${topic}' has grown during the migration. Stop its producers, and migrate again to copy the rest`,
      )
    else if (
      ends.length !== this.#offsets.length ||
      differingConfigs((await effectiveConfigs(admins.source, topic)).all, this.#sourceConfigs.all).length > 0 ||
      (!allowLoss && (await this.#deletions()))
    )
      needsAnotherRun(`Topic '${topic}' has changed in the source during the migration`)
  }

  /** Describes the records that the source has deleted and the target still has, or resolves with ''. */
  async #deletions() {
    const partitions = (await this.#copy?.deletions()) ?? []
    return partitions.map(({ partition, offset }) => `below offset ${offset} of partition ${partition}`).join(', ')
  }

  /** @param {Admins} admins */
  async #readSource({ source: admin }) {
    const { reader, signal } = this.#context
    this.#offsets = await admin.fetchTopicOffsets(this.name)
    this.#records = new SourceRecords({ admin, reader, topic: this.name, offsets: this.#offsets, signal })
  }

  async #inspect() {
    const { copier, source } = this.#context
    try {
      this.#copy = await copier.inspect({ topic: this.name, sourceTopicId: await source.topicId(this.name) })
      const [first, ...more] = this.#copy.conflicts
      if (first && this.name === SCHEMAS_TOPIC) this.#conflict(OTHER_SCHEMAS)
      else if (first) this.#conflict(more.length > 0 ? `${first} ${more.length + 1} partitions have conflicts.` : first)
    } catch (error) {
      this.#refuseNewer(error)
    }
  }

  /** @param {unknown} error */
  #refuseNewer(error) {
    if (!(error instanceof NewerStateError)) throw error
    this.#conflict(error.message)
  }

  /**
   * Finds configs with which the target would create the topic. Resolves with false if the target already has it.
   * @param {Admins} admins
   * @param {boolean} isVisible
   */
  async #planCreation({ target: admin }, isVisible) {
    const { target } = this.#context
    const topic = this.name
    const { all, copied, set } = this.#sourceConfigs

    // Some services can't change a cleanup policy, so a topic begins with its final configs.
    const timestamps = this.#canAlter ? {} : await forTimestamps(all, this.#records)
    const { replicationFactor } = target
    // A min.insync.replicas of 1 is not copied, because the target's default is at least as safe.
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

      this.spec = accepted.spec
      if (Object.keys(timestamps).length > 0)
        this.#loss(
          `the copy needs ${listed(timestamps)}, and ${listed(picked(all, Object.keys(timestamps)))} can't be set afterwards. Grant AlterConfigs`,
        )
      if (!this.#canAlter && (await this.#refusesKeys(accepted.spec.configs))) this.#lacksAlterConfigs()
    } catch (error) {
      if (error.retriable !== false) throw error
      // Using a topic needs no permission to create it.
      if (isVisible && (await admin.describeTopics({ topics: [topic] }).catch(() => false))) return false
      if (DENIED.includes(error.type))
        this.#findings.missingPermissions.push(permission('kafka', 'Create', 'topic', topic))
      else this.#conflict(`the target refuses to create it: ${error.message}`)
    }
    return true
  }

  /**
   * @param {import('../../remote/topic-policy.js').RefusedConfig} refusal
   * @param {Configs} accepted
   */
  async #reportRefusal({ name, value, reason }, accepted) {
    const text = `the target refuses ${name}=${value} (${reason})${name in accepted ? `, and gets ${accepted[name]}` : ''}`
    // `prepare` checks the target's actual default before the topic gets a record.
    const isHarmless =
      name === 'retention.ms' && (await this.#acceptsRetention({ [name]: String(WEEK_MS), ...accepted }))
    if (!isHarmless && needsConsent(name, this.#sourceConfigs, Object.keys(accepted)))
      this.#loss(`${text}. Give the source a value that the target accepts`)
    else this.#leaveOut(text)
    if (name === MESSAGE_BYTES && name in accepted) await this.#checkSizes(accepted)
  }

  /** @param {Admins} admins */
  async #checkPartitions({ target: admin }) {
    const topic = this.name
    const [{ partitions, topicId }] = (await admin.describeTopics({ topics: [topic] })).topics
    this.#topicId = topicId

    const counts = `${partitions.length} partitions on the target, and ${this.#offsets.length} in the source`
    if (partitions.length < this.#offsets.length) this.#conflict(`it has ${counts}. Add partitions, or delete it there`)
    if (partitions.length <= this.#offsets.length) return
    const offsets = await admin.fetchTopicOffsets(topic)
    if (offsets.some(({ partition, low, high }) => partition >= this.#offsets.length && low !== high))
      this.#conflict(`it has ${counts}, and the additional ones have records. To copy it anew, delete it there`)
    else
      this.#loss(
        `it has ${counts}, so new records of a key may go to another partition than its old ones. Make the counts equal`,
      )
  }

  /**
   * Plans the configs of a topic that exists.
   * @param {Admins} admins
   * @param {{ readsAll?: boolean }} [options]
   */
  async #checkConfigs({ target: admin }, { readsAll = true } = {}) {
    const { all } = this.#sourceConfigs
    const configs = (this.#configs = new ConfigChange({ topic: this.name, topicId: this.#topicId }))
    const access = { canReadProgress: this.#context.canReadProgress, canAlter: this.#canAlter }
    await configs.plan(admin, this.#sourceConfigs, access).catch((error) => this.#refuseNewer(error))
    const { final, kept } = configs
    await this.#reportKept(configs)
    this.mayCopy = this.left > 0 || final[TYPE] !== 'LogAppendTime'
    if (this.left === 0) return configs

    const timestamps = await forTimestamps(final, this.#records)
    const keys = (await this.#refusesKeys(final)) ? picked(KEEP_ALL, differingConfigs(final, KEEP_ALL)) : {}
    configs.temporary = { ...timestamps, ...keys }

    // A temporary config gets the source's value after the copy, so it can't be one whose value the target keeps.
    if (kept.some((name) => name in timestamps))
      this.#conflict(
        `with ${listed(picked(final, Object.keys(timestamps)))}, the target would not keep the records' timestamps. Set ${listed(timestamps)} there`,
      )
    else if (kept.some((name) => name in keys))
      this.#conflict(
        `it has records without a key, which a compacted topic refuses. Set ${listed(picked(all, Object.keys(keys)))} on the target`,
      )
    else if (!this.#canAlter && Object.keys(configs.temporary).length > 0) this.#lacksAlterConfigs()
    if (readsAll && !this.#copy?.copied) await this.#checkSizes(final)
    return configs
  }

  /**
   * Reports the configs for which the target keeps another value than the source's.
   * @param {ConfigChange} configs
   */
  async #reportKept({ final, kept, own }) {
    const { all } = this.#sourceConfigs
    // Some services report their defaults as a new topic's own configs.
    const chosen = own.filter((name) => !this.spec || name in this.spec.configs)
    const accepted = (await this.#acceptsRetention(final)) ? picked(final, ['retention.ms']) : {}
    const lossy = lossyConfigs(final, { ...all, ...accepted })
    const others = kept.filter((name) => !lossy.includes(name))
    const serious = others.filter((name) => !(name in accepted) && needsConsent(name, this.#sourceConfigs, chosen))
    const harmless = others.filter((name) => !serious.includes(name))

    const textOf = (/** @type {string[]} */ names) =>
      `the target keeps ${listed(picked(final, names))} instead of ${listed(picked(all, names))}`
    if (lossy.length > 0)
      this.#loss(
        `with ${listed(picked(final, lossy))}, the target would delete records that the source keeps with ${listed(picked(all, lossy))}. Change it there`,
      )
    if (serious.length > 0)
      this.#loss(`${textOf(serious)}. Change that, or delete the topic on the target to copy it anew`)
    if (harmless.length > 0) this.#leaveOut(textOf(harmless))
  }

  /**
   * True if the retention of these configs can replace an unlimited one that nobody has chosen: it is at least Kafka's
   * default, and no record has outlived it.
   * @param {Configs} configs
   */
  async #acceptsRetention(configs) {
    const retentionMs = retentionOf(configs, 'retention.ms')
    if (!hasUnlimitedDefault(this.#sourceConfigs) || retentionMs < WEEK_MS) return false
    return retentionMs === Infinity || (await this.#records.oldest()) >= Date.now() - retentionMs
  }

  /**
   * True if these configs compact the topic, and a record that is to be copied has no key. The source may have got such
   * records before its topic became compacted.
   * @param {Configs} configs
   */
  async #refusesKeys(configs) {
    const firstOf = (/** @type {number} */ partition) => this.#copy?.endOf(partition) ?? 0
    return cleansBy(configs, 'compact') && (this.#hasKeyless ??= this.#records.hasKeyless(firstOf))
  }

  #lacksAlterConfigs() {
    this.#findings.missingPermissions.push(permission('kafka', 'AlterConfigs', 'topic', this.name))
  }

  /** @param {Configs} configs */
  async #checkSizes(configs) {
    const limit = Number(configs[MESSAGE_BYTES])
    if (limit < Number(this.#sourceConfigs.all[MESSAGE_BYTES]) && (await this.#records.hasLarger(limit)))
      this.#conflict(`it has records that exceed ${MESSAGE_BYTES}=${limit} on the target. Raise that limit`)
  }

  /** @param {string} text */
  #conflict(text) {
    this.#findings.conflicts.push({ kind: 'topic', name: this.name, text })
  }

  /** @param {string} text */
  #leaveOut(text, losesMessages = false) {
    this.#findings.leftOut.push({ kind: 'topic', name: this.name, text, losesMessages })
  }

  /**
   * Reports a loss, which is a conflict unless the user has allowed losses.
   * @param {string} text
   */
  #loss(text) {
    if (this.#context.allowLoss) this.#leaveOut(text, true)
    else this.#conflict(`${text}, or accept the loss with --allow-loss`)
  }
}
