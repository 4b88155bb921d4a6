// Restores a snapshot whole, or not at all: all files are checked first, and a failure after that is undone.
import { Renumbering, queuePositionRecord } from '../tabmq.js'
import {
  CHANGES_TOPIC,
  ConfigResourceTypes,
  JOURNAL_TOPIC,
  QUEUE_LINK,
  SCHEMAS_TOPIC,
  TABLE_MARK,
  TabmqFileError,
  TabmqOptionError,
  TabmqSnapshotError,
  by,
  check,
  flag,
  messageOf,
  tagOf,
} from '../base/index.js'
import { sleep } from '../platform/index.js'
import { entriesIn, unpackInSteps } from '../zip/index.js'
import { Admin, EVENT_BYTES_MAX, KEEP, createJournal, hasRows, ownConfigs, topicIdOf } from '../kafka/index.js'
import { FILES, KEPT_FOREVER, SALVAGED } from './command-keys.js'
import { warnOfHoles } from './holes.js'
import { configsToRestore, defaultRetention } from './inherited-configs.js'
import { checkJobFiles, putIntoJournal, withJobFiles } from './job-files.js'
import { checkManifestSize, compare, folderOf, read } from './manifest.js'
import { following } from './own-signal.js'
import { replaceableTopics } from './replaceable-topics.js'
import { brokersLimit, checkRestorable, runningBrokers } from './restorable.js'
import { RestoredAcls } from './restored-acls.js'
import { eventsFor } from './restored-changes.js'
import { withoutMembers } from './running-app.js'
import { tablesIn } from './saved-changes.js'
import { forWasm } from './segments.js'
import { OPTIONS, snapshotAdmin, withAdmin } from './snapshot.js'
import { FOREVER, checkFiles, inTurn, neededConfigs, writeTopic } from './topic-files.js'

/** @typedef {import('./topic-files.js').Facts} Facts */
/** @typedef {import('./manifest.js').GroupEntry} GroupEntry */
/** @typedef {Record<string, string>} Configs */
/** @typedef {import('./manifest.js').TopicEntry & { files: import('./topic-files.js').Files, facts: Facts }} Topic */

const { TOPIC, GROUP } = ConfigResourceTypes
/**
 * The configs that a topic has while it is written, so that it accepts each record as it was stored, and keeps it. The
 * topic gets its own configs when it has all records.
 */
const WHILE_WRITING = {
  ...Object.fromEntries(KEEP.map(({ name, value }) => [name, value])),
  'compression.type': 'producer',
  // Only the brokers' own limit applies.
  'max.message.bytes': '2147483647',
  'message.timestamp.type': 'CreateTime',
  'message.timestamp.before.max.ms': FOREVER,
  'message.timestamp.after.max.ms': FOREVER,
}
/** How many queue positions one send carries. Their records are far smaller than the largest batch. */
const POSITIONS_AT_ONCE = 5000
/** How many changes run at the same time. Each has its own connections, because only then do they share flushes. */
const LANES = 16
/** The most bytes of the topics that are written together. They may all be in memory at once. */
const WAVE_BYTES = 16 << 20
/** The longest wait for a broker to learn of new configs, and the pause between two polls, in ms. */
const CONFIG_WAIT_MS = 2000
const POLL_MS = 1

/**
 * What a reset does around its deletion. `check` may still refuse, and `fill` writes the new data.
 * @template T
 * @typedef {object} ResetHooks
 * @property {() => Promise<void>} [check]
 * @property {() => Promise<T>} fill
 * @property {(reason: unknown) => Promise<void>} [undo] follows a failure after the data and the ACLs were replaced
 * @property {boolean} [hasJournal]
 * @property {import('../index.js').AclEntry[]} [acls] those that the cluster has when `fill` begins
 */
/**
 * What a restore needs of the cluster into which it writes.
 * @typedef {Object} Target
 * @property {import('./snapshot.js').HoldQueues} holdQueues
 * @property {import('./running-app.js').HoldClients | undefined} holdClients only if the restore follows a reset
 * @property {<T>(refill: ResetHooks<T>) => Promise<T>} reset
 * @property {import('../index.js').TopicSpec[]} startTopics the snapshot may replace those that never had a record
 * @property {() => Promise<import('../index.js').AclEntry[]>} startAcls
 * @property {import('./restored-acls.js').Authorizer} authorizer
 * @property {import('./unfinished.js').UnfinishedRestores} unfinished
 * @property {() => Promise<number | undefined>} memoryBytes the most that a broker can store, if the cluster is in
 *   memory
 */

/**
 * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
 * @param {Uint8Array & { [FILES]?: Topic['files'] }} file or an `UnpackedSnapshot`
 * @param {import('../index.js').RestoreOptions & { [KEPT_FOREVER]?: (topics: string[]) => void,
 *   [SALVAGED]?: () => void }} given
 * @param {Target} target
 */
export async function restore(cluster, file, given, target) {
  const { holdQueues, holdClients, reset, startTopics, unfinished } = target
  if (tagOf(file) !== 'Uint8Array' && !file?.[FILES]) throw new TabmqOptionError('file', 'must be a Uint8Array')
  const { reset: resets, ...options } = check(given, { ...OPTIONS, reset: by(flag, false) })
  const followsReset = resets || holdClients !== undefined
  return withAdmin(cluster, options, (tools) => unfinished.alone(() => run(tools), { signal: tools.signal, resets }))

  /**
   * Resolves with the empty topics that the snapshot replaces, and rejects if anything else is in its way.
   * @param {Admin} admin
   * @param {{ topics: { topic: string }[], groups: GroupEntry[] }} manifest
   */
  async function checkConflicts(admin, { topics, groups }) {
    const existing = new Set(await admin.listTopics())
    const inBoth = new Set(topics.map(({ topic }) => topic).filter((topic) => existing.has(topic)))
    const replaced = await neverWritten(
      admin,
      await replaceableTopics(cluster, admin, startTopics, inBoth, followsReset),
    )
    const taken = [...inBoth].filter((name) => !replaced.some(({ topic }) => topic === name))
    if (taken.length) throw new TabmqSnapshotError('topicsExist', { names: taken })
    const hasMembers = (/** @type {string} */ group) => Boolean(cluster.model.groups.get(group)?.members.length)
    const busy = followsReset ? [] : groups.map(({ group }) => group).filter(hasMembers)
    if (busy.length) throw new TabmqSnapshotError('groupsHaveMembers', { names: busy })
    return replaced
  }

  /** @param {Parameters<Parameters<typeof withAdmin>[2]>[0]} tools */
  async function run({ admin, signal, tell }) {
    const { manifest, files, jobFiles, changes } = read(file[FILES] ?? (await unzipped(file, signal)))
    const tables = changes ? tablesIn(changes, manifest.topics) : []
    const { storedAs } = cluster[QUEUE_LINK]
    const needsFiles = (/** @type {string} */ topic) => topic === JOURNAL_TOPIC && !storedAs && jobFiles.length > 0
    let replaced = resets ? [] : await checkConflicts(admin, manifest)

    const count = manifest.topics.length
    const brokersRetention = await defaultRetention(admin)
    /** @type {Topic[]} */
    const topics = []
    /** @type {string[]} */
    const keptForever = []
    let jobsWithoutFiles = 0
    for (const [index, entry] of manifest.topics.entries()) {
      const { topic, configs, partitions } = entry
      tell('checking', topic, index, 2 * count)
      // Before version 3, only a gap shows that a segment is missing.
      const isDense = partitions[0].bytes === undefined && !configs['cleanup.policy']?.includes('compact')
      const ignoresIndexes = FILES in file
      const facts = await checkFiles(files[topic], { signal, isDense, ignoresIndexes }).catch((error) => {
        // A person can open the .zip, and find the file by this path.
        if (error instanceof TabmqFileError && error.coded) {
          error.message = error.coded.text = folderOf(topic) + error.message
          error.coded.values.file = folderOf(topic) + error.file
        }
        throw error
      })
      compare(entry, index, files[topic], facts)
      const restored = configsToRestore({ ...entry, facts }, brokersRetention)
      const savedRetention = configs['retention.ms'] ?? entry.inherited?.['retention.ms']
      if (restored['retention.ms'] === '-1' && savedRetention !== '-1') keptForever.push(topic)
      topics.push({ ...entry, configs: restored, files: files[topic], facts })
      if (topic === JOURNAL_TOPIC) jobsWithoutFiles = checkJobFiles(topics[index], jobFiles, !storedAs)
    }

    const acls = new RestoredAcls(cluster, manifest, target.authorizer)
    await acls.prepare(resets ? await target.startAcls() : undefined, signal)

    const began = Date.now()
    /** @type {import('./room.js').PlacedLog[]} */
    let placed = []
    let hasWriter = false
    const write = () => unfinished.recorded(admin, () => planOf(admin, topics, manifest, began), change)
    const change = async (/** @type {() => Promise<void>} */ commit) => {
      const writer = new RestoreWriter(cluster, admin, followsReset, signal)
      hasWriter = true
      try {
        await writer.acls(acls)
        await writer.makeRoom(replaced)
        let done = count
        for (const wave of wavesOf(topics)) {
          await writer.topics(wave, placed, (topic) => tell('writing', topic, done++, 2 * count))
          const journal = wave.find(({ topic }) => needsFiles(topic))
          if (journal) await putIntoJournal(cluster, journal, jobFiles, { time: began, signal })
        }
        await writer.positions(manifest.positions, began)
        await writer.changes(tables)
        await writer.groups(manifest.groups)
        const summary = await writer.finish()
        await commit()

        if (keptForever.length > 0) given[KEPT_FOREVER]?.(keptForever)
        if (manifest.salvaged) given[SALVAGED]?.()
        const { missing = [], outlasted } = manifest
        warnOfHoles('the snapshot', missing)
        if (outlasted)
          console.warn(
            `tabmq: the snapshot may have deleted keys or aborted records, because reading these topics took longer than their delete.retention.ms: ${outlasted.join(', ')}. Raise that config, and take another.`,
          )
        return {
          ...summary,
          ...acls.summary(),
          ...(missing.length > 0 && { missing }),
          ...(outlasted && { outlasted }),
          ...(jobsWithoutFiles > 0 && { jobsWithoutFiles }),
        }
      } catch (error) {
        await writer.undo(error)
        throw error
      } finally {
        writer.free()
      }
    }

    const hasJournal = topics.some(({ topic }) => topic === JOURNAL_TOPIC)
    const fill = async (isEmpty = true) => {
      // Clients were served since the first check, and may have created topics.
      if (followsReset) replaced = await checkConflicts(admin, manifest)
      if (hasJournal) await makeRoomForJournal(admin, isEmpty)
      return storedAs && jobFiles.length > 0 ? withJobFiles(storedAs, jobFiles, write, signal) : write()
    }

    if (resets) {
      let isChecked = false
      const check = async () => {
        placed = await checkRestorable(cluster, admin, { topics, groups: manifest.groups, jobFiles, signal }, target)
        signal?.throwIfAborted()
        isChecked = true
      }
      // The reset adds the snapshot's ACLs. Once there is a writer, it decides whether records still need them.
      const undo = async (/** @type {unknown} */ reason) => (hasWriter ? undefined : undoAcls(acls, reason))
      return reset({ check, fill, undo, hasJournal, acls: manifest.acls }).catch((error) => {
        throw isChecked ? afterReset(error, signal) : error
      })
    }

    const fillWithClientsHeld = (isEmpty = true) => (holdClients ? holdClients(() => fill(isEmpty)) : fill(isEmpty))
    return hasJournal ? holdQueues('replace', fillWithClientsHeld) : fillWithClientsHeld()
  }
}

/**
 * @param {string[]} names
 * @param {unknown} reason why the restore has failed
 */
const leftOver = (names, reason) => new TabmqSnapshotError('leftOver', { names, detail: messageOf(reason) })

/**
 * @param {RestoredAcls} acls
 * @param {unknown} reason why the restore has failed
 */
const undoAcls = (acls, reason) => acls.undo().catch(() => Promise.reject(leftOver(['the ACLs'], reason)))

/**
 * After an abort, the error inherits from the signal's reason, so that a program still recognises it. The reason itself
 * stays as it is, because other calls reject with it, too.
 * @param {unknown} cause
 * @param {AbortSignal} [signal]
 */
function afterReset(cause, signal) {
  const error = Object.assign(new TabmqSnapshotError('afterReset', { detail: messageOf(cause) }), { cause })
  if (!signal?.aborted || cause !== signal.reason || typeof cause !== 'object' || cause === null) return error
  // The getters of a DOMException work only on itself.
  const { name = error.name, code } = signal.reason
  return Object.setPrototypeOf(Object.assign(error, { name, code }), cause)
}

/**
 * @param {Admin} admin
 * @param {Topic[]} topics
 * @param {import('./manifest.js').Manifest} manifest
 * @param {number} began
 */
async function planOf(admin, topics, { groups, acls }, began) {
  /** @type {import('./unfinished.js').RestoreLogEntry[]} */
  const steps = topics.map(({ topic, facts }) => ({
    topic,
    newest: facts.partitions.reduce((latest, { newest }) => Math.max(latest, newest), began),
  }))
  const existing = new Set((await admin.listGroups()).groups.map(({ groupId }) => groupId))
  for (const { group, configs } of groups) {
    const names = Object.keys(configs)
    const current = names.length > 0 ? await ownConfigs(admin, GROUP, group) : {}
    const before = Object.fromEntries(names.map((name) => [name, current[name] ?? null]))
    steps.push({ group, isNew: !existing.has(group), configs: before })
  }
  return acls ? [...steps, { hasAcls: /** @type {const} */ (true) }] : steps
}

/**
 * Divides topics into waves that are written together. A wave ends after the first topic, so that a failure which would
 * hit them all leaves little to undo. One also ends after the schemas, which must be there before their records.
 * @param {Topic[]} topics
 */
function wavesOf(topics) {
  /** @type {Topic[][]} */
  const waves = []
  let room = 0
  for (const [index, topic] of topics.entries()) {
    const bytes = topic.facts.partitions.reduce((sum, partition) => sum + partition.bytes, 0)
    if (bytes >= room || waves[waves.length - 1].length === LANES) {
      waves.push([])
      room = WAVE_BYTES
    }
    waves[waves.length - 1].push(topic)
    room = index === 0 || topic.topic === SCHEMAS_TOPIC ? 0 : room - bytes
  }
  return waves
}

/**
 * The topics that never had a record.
 * @param {Admin} admin
 * @param {import('../index.js').TopicSpec[]} topics
 */
async function neverWritten(admin, topics) {
  const offsets = await Promise.all(topics.map(({ topic }) => admin.fetchTopicOffsets(topic)))
  return topics.filter((_, at) => offsets[at].every(({ high }) => high === '0'))
}

/**
 * Deletes the cluster's journal if that loses nothing: its queues have no messages, and the queue server imports its
 * definitions again afterwards.
 * @param {Admin} admin
 * @param {boolean} isEmpty
 */
async function makeRoomForJournal(admin, isEmpty) {
  if (!(await admin.describeTopics()).topics.some(({ name }) => name === JOURNAL_TOPIC)) return
  if (!isEmpty) throw new TabmqSnapshotError('topicsExist', { names: [JOURNAL_TOPIC] })
  await admin.deleteTopics({ topics: [JOURNAL_TOPIC] })
}

/**
 * @param {Uint8Array} file
 * @param {AbortSignal} [signal]
 */
async function unzipped(file, signal) {
  try {
    checkManifestSize(entriesIn('the file', file))
    return await unpackInSteps('the file', file, signal)
  } catch (error) {
    signal?.throwIfAborted()
    throw error instanceof TabmqSnapshotError ? error : new TabmqSnapshotError('zip', { detail: error.message })
  }
}

/** Writes checked topics and groups, and remembers how to undo that. */
class RestoreWriter {
  #cluster
  #admin
  #followsReset
  #signal
  #unlisten
  /** @type {import('../index.js').RestoreSummary} */
  #summary = { topics: 0, records: 0, groups: 0, renumbered: [] }

  /**
   * What has changed, and how to change it back.
   * @type {[name: string, undo: () => Promise<unknown>][]}
   */
  #changes = []

  /** @type {RestoredAcls | undefined} */
  #acls
  /** @type {Map<string, (partition: number, offset: number) => number>} */
  #newOffsets = new Map()
  /** @type {Renumbering[]} */
  #renumberings = []
  /** @type {{ topic: string, configs: Configs } | undefined} */
  #configuredLast

  /**
   * The brokers' default for `segment.bytes`.
   * @type {number | undefined}
   */
  #segmentBytes

  /**
   * @param {import('../tabs/cluster-tab.js').ClusterTab} cluster
   * @param {Admin} admin
   * @param {boolean} followsReset the other clients are held
   * @param {AbortSignal} [signal]
   */
  constructor(cluster, admin, followsReset, signal) {
    this.#followsReset = followsReset
    this.#cluster = cluster
    this.#admin = admin
    const { own, unlisten } = following(signal)
    this.#unlisten = unlisten
    this.#signal = own.signal
  }

  /**
   * Call it first, so that no record is there without its ACLs.
   * @param {RestoredAcls} acls
   */
  async acls(acls) {
    this.#acls = acls
    await acls.write()
  }

  /**
   * Deletes empty topics.
   * @param {import('../index.js').TopicSpec[]} topics
   */
  async makeRoom(topics) {
    await this.#together(topics, async (spec, admin) => {
      await admin.deleteTopics({ topics: [spec.topic] })
      this.#changes.push([spec.topic, () => this.#admin.createTopics({ topics: [spec] })])
    })
  }

  /**
   * Writes topics at the same time, and then gives them their own configs.
   * @param {Topic[]} topics
   * @param {import('./room.js').PlacedLog[]} placed empty if the controller chooses the brokers
   * @param {(topic: string) => void} onBegin
   */
  async topics(topics, placed, onBegin) {
    const written = await this.#together(topics, (entry, admin) => {
      onBegin(entry.topic)
      const logs = placed.filter(({ topic }) => topic === entry.topic)
      return this.#topic(entry, logs, admin)
    })
    const resources = written.map(({ topic, temporary, configs }) => configChange(TOPIC, topic, temporary, configs))
    await this.#admin.alterConfigs({ resources })
    this.#configuredLast = written.at(-1)

    for (const { topic, records, offsetsKept } of written) {
      if (topic === JOURNAL_TOPIC) continue
      this.#summary.topics++
      this.#summary.records += records
      if (!offsetsKept) this.#summary.renumbered.push(topic)
    }
  }

  /**
   * Creates and fills a topic. It still has its `temporary` configs afterwards.
   * @param {Topic} entry
   * @param {import('./room.js').PlacedLog[]} placed
   * @param {Admin} admin
   */
  async #topic({ topic, replicationFactor, configs: savedConfigs, partitions, files, facts }, placed, admin) {
    const runningCount = runningBrokers(this.#cluster)
    const configs = { ...neededConfigs(facts), ...savedConfigs }
    this.#segmentBytes ??= await brokersLimit(this.#cluster, admin, 'log.segment.bytes')
    // The topic's configs may have changed since it took its records.
    const largerSegments = facts.batchBytesMax > Number(configs['segment.bytes'] ?? this.#segmentBytes) && {
      'segment.bytes': String(facts.batchBytesMax),
    }
    // A running outbox can't tell yet that the topic is compacted, and would delete its rows.
    const mark = hasRows(configs) && { [TABLE_MARK]: 'true' }
    const temporaryConfigs = { ...WHILE_WRITING, ...mark, ...largerSegments }
    const write = () =>
      writeTopic(this.#cluster, topic, files, facts, {
        signal: this.#signal,
        // A coordinator may write a marker twice, and then the offsets of groups would not fit.
        committedOnly: true,
        configs: { ...configs, ...temporaryConfigs },
        replicationFactor: Math.min(replicationFactor, runningCount),
        replicaAssignment: placed.map(({ partition, replicas }) => ({ partition, replicas })),
        created: () => this.#changes.push([topic, () => this.#admin.deleteTopics({ topics: [topic] })]),
      })
    const { records, offsetsKept } = await write().catch(async (error) => {
      if (!this.#followsReset || error?.type !== 'TOPIC_ALREADY_EXISTS') throw error
      // A client has asked for the topic just before it was held, and could not write to it.
      await admin.deleteTopics({ topics: [topic] })
      return write()
    })

    /** @type {Renumbering[]} */
    const renumberings = []
    const newOffset = (/** @type {number} */ partition, /** @type {number} */ offset) =>
      offsetsKept
        ? offset
        : (renumberings[partition] ??= this.#renumber(files, facts.partitions[partition])).newOffset(offset)
    this.#newOffsets.set(topic, newOffset)

    // Segment files hold whole batches, so they may begin with deleted records.
    const deleted = partitions.flatMap(({ start }, partition) => {
      const offset = start > facts.partitions[partition].start ? newOffset(partition, start) : 0
      return offset > 0 ? [{ partition, offset: String(offset) }] : []
    })
    if (deleted.length > 0) await admin.deleteTopicRecords({ topic, partitions: deleted })

    const kept = deleted.reduce((rest, { offset }) => rest - Number(offset), records)
    return { topic, configs, temporary: Object.keys(temporaryConfigs), records: kept, offsetsKept }
  }

  /**
   * @param {Topic['files']} files
   * @param {Facts['partitions'][number]} partition
   */
  #renumber(files, { logs, leftOut }) {
    const contents = logs.map((path) => forWasm(files[path]))
    const renumbering = new Renumbering(contents, leftOut)
    this.#renumberings.push(renumbering)
    return renumbering
  }

  /** Frees what the wasm and the signal hold for this restore. */
  free() {
    this.#unlisten()
    for (const renumbering of this.#renumberings) renumbering.free()
  }

  /**
   * Writes the queues' positions to the journal. No undo is recorded, because deleting the journal undoes them.
   * @param {import('./positions.js').Position[]} positions
   * @param {number} time the timestamp of their records
   */
  async positions(positions, time) {
    if (positions.length === 0) return
    /** @type {Map<string, string>} */
    const ids = new Map()
    const records = []
    for (const position of positions) {
      const { topic, partition } = position
      const id = ids.get(topic) ?? (await topicIdOf(this.#admin, topic))
      ids.set(topic, id)
      const offset = Number(this.#newOffsets.get(topic)?.(partition, position.offset))
      records.push({
        ...queuePositionRecord(position.queue, partition, id, offset),
        partition: 0,
        timestamp: String(time),
      })
    }

    const producer = this.#cluster.kafka({ clientId: 'tabmq-snapshot' }).producer()
    try {
      while (records.length > 0) {
        this.#signal.throwIfAborted()
        await producer.send({ topic: JOURNAL_TOPIC, acks: -1, messages: records.splice(-POSITIONS_AT_ONCE) })
      }
    } finally {
      await producer.disconnect().catch(() => {})
    }
  }

  /**
   * Binds the restored tables, with their unsent changes. A part of the journal counts only while its topic exists, so
   * deleting the topics undoes this.
   * @param {import('../kafka/table/table-changes.js').SavedTable[]} saved
   */
  async changes(saved) {
    if (saved.length === 0) return
    const tables = await this.#together(saved, async (table, admin) => {
      const { topic } = table.binding
      const ranges = await admin.fetchTopicOffsets(topic)
      /** @type {number[]} */
      const starts = []
      /** @type {number[]} */
      const positions = []
      for (const { partition, low, high } of ranges) {
        const position = Number(this.#newOffsets.get(topic)?.(partition, table.binding.positions[partition] ?? 0))
        starts[partition] = Number(low)
        // A salvaged topic may lack its end.
        positions[partition] = Math.max(Number(low), Math.min(position, Number(high)))
      }
      return { ...table, binding: { topic, topicId: await topicIdOf(admin, topic), starts, positions } }
    })

    if (await createJournal(this.#admin, saved[0].binding.topic, { waitForLeaders: true }))
      this.#changes.push([CHANGES_TOPIC, () => this.#admin.deleteTopics({ topics: [CHANGES_TOPIC] })])

    const producer = this.#cluster.kafka({ clientId: 'tabmq-snapshot' }).producer({ bufferMemory: 2 * EVENT_BYTES_MAX })
    try {
      const messages = Array.from(eventsFor(tables), (value) => ({ partition: 0, value }))
      await producer.send({ topic: CHANGES_TOPIC, acks: -1, messages })
    } finally {
      await producer.disconnect().catch(() => {})
    }
  }

  /**
   * Sets the groups' configs and offsets. The offsets need no undo, because they are deleted with their topics.
   * @param {GroupEntry[]} groups
   */
  async groups(groups) {
    const existing = new Set((await this.#admin.listGroups()).groups.map(({ groupId }) => groupId))
    await this.#together(groups, async ({ group, configs }, admin) => {
      const names = Object.keys(configs)
      if (names.length === 0) return
      const before = await ownConfigs(admin, GROUP, group)
      await admin.alterConfigs({ resources: [configChange(GROUP, group, names, configs)] })
      const resources = [configChange(GROUP, group, names, before)]
      this.#changes.push([group, () => this.#admin.alterConfigs({ resources })])
    })

    /** @type {Set<string>} */
    const created = new Set()
    const commits = groups.flatMap((entry) => Object.keys(entry.offsets).map((topic) => ({ ...entry, topic })))
    await this.#together(commits, async ({ group, type, offsets, metadata, topic }, admin) => {
      if (!existing.has(group) && !created.has(group)) {
        created.add(group)
        this.#changes.push([group, () => this.#admin.deleteGroups([group])])
      }
      const partitions = Object.entries(offsets[topic]).map(([partition, offset]) => ({
        partition: Number(partition),
        offset: String(this.#newOffsets.get(topic)?.(Number(partition), offset)),
        metadata: metadata[topic]?.[partition],
      }))
      const position = { groupId: group, topic, partitions }
      if (partitions.length === 0) return
      const set = () => (type === 'share' ? admin.setShareOffsets(position) : admin.setOffsets(position))
      const mayHaveMembers = this.#followsReset && existing.has(group)
      await (mayHaveMembers ? withoutMembers(admin, group, this.#cluster.closed, set) : set())
    })
    this.#summary.groups = groups.length
  }

  /** Waits until the brokers apply the topics' own configs. A broker that has the last change has all before it. */
  async finish() {
    if (this.#configuredLast) {
      const { topic, configs } = this.#configuredLast
      const waitForConfigs = async (/** @type {{ host: string, port: number }} */ broker) => {
        const signal = AbortSignal.timeout(CONFIG_WAIT_MS)
        const admin = Admin.ofBroker(this.#admin, broker, signal)
        while (!signal.aborted) {
          const applied = await ownConfigs(admin, TOPIC, topic).catch(() => null)
          if (applied && Object.keys(WHILE_WRITING).every((name) => applied[name] === configs[name])) break
          await sleep(POLL_MS, signal)
        }
        await admin.disconnect().catch(() => {})
      }
      await Promise.all((await this.#admin.describeCluster()).brokers.map(waitForConfigs))
    }
    this.#signal.throwIfAborted()
    return this.#summary
  }

  /** @param {unknown} reason */
  async undo(reason) {
    const notFoundTypes = ['UNKNOWN_TOPIC_OR_PARTITION', 'GROUP_ID_NOT_FOUND']
    /** @type {Set<string>} */
    const notUndone = new Set()
    let isReachable = true
    for (const [name, undo] of this.#changes.reverse()) {
      if (!isReachable) notUndone.add(name)
      else
        await undo().catch((error) => {
          if (notFoundTypes.includes(error.type)) return
          notUndone.add(name)
          // Each further call would wait for its timeout, too.
          isReachable = !error.retriable
        })
    }
    // Records that are left over keep their ACLs.
    if (notUndone.size > 0) throw leftOver([...notUndone], reason)
    if (this.#acls) await undoAcls(this.#acls, reason)
  }

  /**
   * Makes a change for each item, several at a time. It settles only when none is under way, so `undo` knows them all.
   * @template Item, Result
   * @param {Item[]} items
   * @param {(item: Item, admin: Admin) => Promise<Result>} change
   */
  async #together(items, change) {
    const admins = [this.#admin]
    /** @type {Result[]} */
    const results = []
    const jobs = items.map((item, index) => async (/** @type {number} */ lane) => {
      this.#signal.throwIfAborted()
      admins[lane] ??= snapshotAdmin(this.#cluster)
      results[index] = await change(item, admins[lane])
    })
    await inTurn(jobs, LANES).finally(() => Promise.allSettled(admins.slice(1).map((admin) => admin.disconnect())))
    return results
  }
}

/**
 * The change that sets each config of `names` to its value in `configs`, and unsets those that have no value there.
 * @param {number} type
 * @param {string} name
 * @param {string[]} names
 * @param {Configs} configs
 */
function configChange(type, name, names, configs) {
  return { type, name, configEntries: names.map((config) => ({ name: config, value: configs[config] ?? null })) }
}
