// The file of a snapshot, a .zip:
//
//   manifest.json                       the contents, with a version; see below
//   topics/<topic>/<topic>-<p>/….log    the records of a topic, as Kafka's own files (cluster.exportTopic)
//
//   { "format": "tabmq cluster", "version": 3, "name": "shop", "brokers": 3,
//     "topics": [{ "topic": "orders", "replicationFactor": 3, "configs": { "retention.ms": "60000" },
//                  "partitions": [{ "start": 0, "end": 12, "records": 12, "bytes": 840 }] }],
//     "groups": [{ "group": "billing", "type": "consumer", "configs": {}, "offsets": { "orders": { "0": 7 } },
//                  "metadata": { "orders": { "0": "the text of the commit" } } }] }
//
// start: the first offset; end: that of the next record; records: the committed ones in the .log files; bytes: of these files.
// type: `consumer`, or `share` for a share group. An unknown field is an error that names its place.
//
// Version 4 also has "positions": [{ "queue": 7, "topic": "orders", "partition": 0, "offset": 7 }] (positions.js).
// Versions 5 and 6 have the same fields, and a journal of queues that may have version 2 or 3.
//
// Version 7 also has "missing": [{ "topic": "orders", "partition": 0, "from": 5, "to": 7 }], the offsets that the cluster had
// lost to damage. Each topic also has "inherited" (inherited-configs.js) and "discarded": the paths of files that were already
// written when the log start offset overtook the export. A restore ignores those files. Up to 0.9.0, it may have
// "outlasted": the compacted topics whose export took longer than their delete.retention.ms. Salvage adds
// "salvaged": true.
//
// Version 8 also has "jobFiles": [{ "name": "uploads", "id": "photo-7", "token": "…", "bytes": 3000000 }], whose bytes are in
// job-files/0 and so on (job-files.js).
//
// Version 9 also has "acls", a list as `admin.createAcls` takes it. Its journal may have RabbitMQ's topic permissions.
//
// Version 10 also has "hasAuthorizer": true. It is written only for a cluster with an authorizer and without ACLs.
//
// Version 11 is written only for a cluster with synced tables. It has "hasAuthorizer" as true or false, and "changesBytes":
// the size of changes.json, which has their unsent changes (saved-changes.js).
//
// Version 2 has no `records`, `bytes` and `metadata`. Its offsets and partitions are from before the export, so its files may
// have more. Version 1 has no share groups either: its groups have neither `type` nor `configs`.
import { JOURNAL_TOPIC, TabmqSnapshotError, aclOf, messageOf } from '../base/index.js'
import { firstRefusedAcl } from './acl-checks.js'
import { CHECKPOINT, directoryOf } from './segments.js'

const FORMAT = 'tabmq cluster'
const VERSION = 11
const MANIFEST = 'manifest.json'
export const CHANGES_FILE = 'changes.json'
const MANIFEST_BYTES_MAX = 64e6
const FOLDER = 'topics/'
/** The fields of a partition and of a group, by version. Later versions have those of 3. */
const FIELDS = [
  { partition: ['start', 'end'], group: ['group', 'offsets'] },
  { partition: ['start', 'end'], group: ['group', 'offsets', 'type', 'configs'] },
  { partition: ['start', 'end', 'records', 'bytes'], group: ['group', 'offsets', 'type', 'configs', 'metadata'] },
]

/**
 * @typedef {{ topic: string, replicationFactor: number, configs: Record<string, string>, partitions: { start: number,
 *   end: number, records?: number, bytes?: number }[], inherited?: Record<string, string>, discarded?: string[] }} TopicEntry
 * @typedef {{ group: string, type: 'consumer' | 'share', configs: Record<string, string>, offsets: Record<string,
 *   Record<string, number>>, metadata: Record<string, Record<string, string>> }} GroupEntry
 * @typedef {{ name: string, brokers: number, topics: TopicEntry[], groups: GroupEntry[],
 *   positions: import('./positions.js').Position[], missing?: import('./holes.js').Hole[], outlasted?: string[],
 *   salvaged?: boolean, jobFiles?: JobFile[], acls?: import('../index.js').AclEntry[],
 *   hasAuthorizer?: boolean, changesBytes?: number | undefined }} Manifest
 * @typedef {{ name: string, id: string, token: string, bytes: number }} JobFile
 * @typedef {import('./topic-files.js').Files} Files
 */

/** Throws if the manifest could not be read again. @param {Manifest} manifest @returns {Record<string, Uint8Array>} */
export function written({ positions, jobFiles = [], acls = [], hasAuthorizer = false, changesBytes, ...rest }) {
  // ACLs imply an authorizer, so earlier releases can read all other snapshots.
  const newest = changesBytes
    ? { version: VERSION, hasAuthorizer, changesBytes }
    : hasAuthorizer && acls.length === 0 && { version: 10, hasAuthorizer }
  const fields = { format: FORMAT, version: 9, ...rest, positions, jobFiles, acls, ...newest }
  const bytes = new TextEncoder().encode(JSON.stringify(fields, null, 2))
  parseManifest(bytes)
  return { [MANIFEST]: bytes }
}

/** The folder of a topic's files. @param {string} topic */
export const folderOf = (topic) => `${FOLDER}${topic}/`

/** @param {number} index in the manifest */
export const jobFilePath = (index) => `job-files/${index}`

/** The path of the manifest. @param {string[]} paths */
export function manifestIn(paths) {
  // Windows and macOS put an unpacked .zip into a folder, and pack that folder with it.
  const found = paths.find((path) => path === MANIFEST || path.endsWith(`/${MANIFEST}`))
  if (!found) throw failure('', 'wrong')
  return found
}

/**
 * Reads the manifest, and returns it with each topic's files, by their path in the topic.
 * @param {Files} files
 * @returns {{ manifest: Manifest, files: Record<string, Files>, jobFiles: import('./job-files.js').SavedJobFile[],
 *   changes: Files[string] | undefined }}
 */
export function read(files) {
  const found = manifestIn(Object.keys(files))
  const root = directoryOf(found)
  const manifest = parseManifest(files[found])
  // This needs the wasm, which the command has not loaded yet when it parses a manifest.
  const refused = firstRefusedAcl(manifest.acls ?? [])
  if (refused) throw failure(`acls[${refused.index}]`, 'wrong', refused.why)
  /** @type {Record<string, Files>} */
  const byTopic = Object.fromEntries(manifest.topics.map(({ topic }) => [topic, {}]))
  const taken = new Set([found])
  const jobFiles = (manifest.jobFiles ?? []).map((entry, index) => {
    const path = root + jobFilePath(index)
    if (files[path]?.length !== entry.bytes) throw new TabmqSnapshotError('wrong', { file: path })
    taken.add(path)
    return { ...entry, file: files[path] }
  })
  const changes = manifest.changesBytes ? files[root + CHANGES_FILE] : undefined
  if (changes?.length !== manifest.changesBytes) throw new TabmqSnapshotError('wrong', { file: root + CHANGES_FILE })
  if (changes) taken.add(root + CHANGES_FILE)
  for (const [path, bytes] of Object.entries(files)) {
    if (taken.has(path)) continue
    const topic = path.startsWith(root + FOLDER) ? path.slice((root + FOLDER).length).split('/')[0] : ''
    if (!Object.hasOwn(byTopic, topic)) throw new TabmqSnapshotError('stray', { file: path })
    byTopic[topic][path.slice((root + folderOf(topic)).length)] = bytes
  }
  for (const { topic, discarded = [] } of manifest.topics) {
    for (const path of discarded) delete byTopic[topic][path]
    if (Object.keys(byTopic[topic]).length === 0) throw failure(topic, 'noFiles', folderOf(topic))
  }
  return { manifest, files: byTopic, jobFiles, changes }
}

/**
 * Throws unless a topic's files have what the manifest says.
 * @param {TopicEntry} entry @param {number} index of the entry @param {Files} files
 * @param {import('./topic-files.js').Facts} facts of the files
 */
export function compare({ topic, partitions }, index, files, facts) {
  const isExact = partitions[0].records !== undefined
  /** @type {(place: string, said: number | undefined, found: number, fits?: boolean) => void} */
  const expect = (place, said, found, fits = said === found) => {
    if (!fits) throw failure(`topics[${index}].${place}`, 'differs', `${topic}: ${said} ≠ ${found}`)
  }
  const count = facts.partitions.length
  expect('partitions', partitions.length, count, isExact ? undefined : count >= partitions.length)
  partitions.forEach(({ start, end, records, bytes }, partition) => {
    const [at, found] = [`partitions[${partition}]`, facts.partitions[partition]]
    // Missing segments show by it.
    const checkpoint = directoryOf(found.logs[0]) + CHECKPOINT
    if (!Object.hasOwn(files, checkpoint)) throw failure(topic, 'noFiles', folderOf(topic) + checkpoint)
    const isInFirstBatch = start === found.start || start < found.firstEnd
    expect(`${at}.start`, start, found.start, isInFirstBatch && (!isExact || start >= found.start))
    expect(`${at}.end`, end, found.end, isExact ? undefined : end <= found.end)
    if (!isExact) return
    expect(`${at}.records`, records, found.records)
    expect(`${at}.bytes`, bytes, found.bytes)
  })
}

/** @param {string} place @param {ConstructorParameters<typeof TabmqSnapshotError>[0]} why @param {string} [detail] */
const failure = (place, why, detail) => new TabmqSnapshotError(why, { file: MANIFEST, place, detail })

/** @param {number} bytes */
function checkSize(bytes) {
  if (bytes > MANIFEST_BYTES_MAX) throw failure('', 'large', `${MANIFEST_BYTES_MAX / 1e6} MB`)
}

/**
 * Refuses a .zip before anything is unpacked, unless it has a manifest of a size that can be read.
 * @param {Map<string, import('../zip/format.js').Entry>} entries by path
 */
export function checkManifestSize(entries) {
  checkSize(entries.get(manifestIn([...entries.keys()]))?.size ?? 0)
}

/** @param {Files[string]} bytes @returns {Manifest} */
export function parseManifest(bytes) {
  checkSize(bytes.length)
  let found
  try {
    found = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes.subarray(0, bytes.length)))
  } catch (error) {
    throw failure('', 'json', error.message)
  }
  // Before the other fields, which a newer version may have changed.
  if (object(found, '').format !== FORMAT) throw failure('format', 'format')
  if (whole(found.version, 'version', 1) > VERSION) throw failure('version', 'version', String(found.version))
  const known = FIELDS[Math.min(found.version, 3) - 1]
  const since = (/** @type {number} */ version, /** @type {string[]} */ ...names) =>
    found.version >= version ? names : []
  const optional = ['outlasted', 'salvaged'].filter((name) => found[name])
  const newer = [
    ...since(4, 'positions'),
    ...since(7, 'missing', ...optional),
    ...since(8, 'jobFiles'),
    ...since(9, 'acls'),
    ...since(10, 'hasAuthorizer'),
    ...since(11, 'changesBytes'),
  ]
  const fields = object(found, '', ['format', 'version', 'name', 'brokers', 'topics', 'groups', ...newer])
  /** The number of partitions of each topic. @type {Map<string, number>} */
  const counts = new Map()
  const topics = list(fields.topics, 'topics').map((one, index) => {
    const at = `topics[${index}]`
    const names = ['topic', 'replicationFactor', 'configs', 'partitions', ...since(7, 'inherited', 'discarded')]
    const { topic, replicationFactor, configs, partitions, inherited = {}, discarded = [] } = object(one, at, names)
    text(topic, `${at}.topic`)
    if (counts.has(topic)) throw failure(`${at}.topic`, 'twice', topic)
    if (list(partitions, `${at}.partitions`).length === 0) throw failure(`${at}.partitions`, 'wrong')
    counts.set(topic, partitions.length)
    for (const [number, partition] of partitions.entries())
      for (const [name, value] of Object.entries(object(partition, `${at}.partitions[${number}]`, known.partition)))
        whole(value, `${at}.partitions[${number}].${name}`)
    whole(replicationFactor, `${at}.replicationFactor`, 1)
    texts(inherited, `${at}.inherited`)
    for (const path of list(discarded, `${at}.discarded`)) text(path, `${at}.discarded`)
    return { topic, configs: texts(configs, `${at}.configs`), inherited, replicationFactor, partitions, discarded }
  })
  const ids = new Set()
  const groups = list(fields.groups, 'groups').map((one, index) => {
    const at = `groups[${index}]`
    const { group, offsets, type = 'consumer', configs = {}, metadata = {} } = object(one, at, known.group)
    // Kafka takes commits of the group ''.
    if (typeof group !== 'string' || ids.has(group)) throw failure(`${at}.group`, 'wrong')
    ids.add(group)
    if (type !== 'consumer' && type !== 'share') throw failure(`${at}.type`, 'wrong')
    /** @type {(byTopic: unknown, field: string, check: (value: unknown, place: string) => void) => void} */
    const checkEach = (byTopic, field, check) => {
      for (const [topic, partitions] of Object.entries(object(byTopic, `${at}.${field}`))) {
        const [place, count] = [`${at}.${field}.${topic}`, counts.get(topic)]
        if (!count) throw failure(place, 'missing', topic)
        for (const [partition, value] of Object.entries(object(partitions, place))) {
          const exists = /^(0|[1-9]\d*)$/.test(partition) && Number(partition) < count
          if (!exists) throw failure(`${place}.${partition}`, 'wrong')
          check(value, `${place}.${partition}`)
        }
      }
    }
    checkEach(offsets, 'offsets', whole)
    checkEach(metadata, 'metadata', text)
    return { group, type, configs: texts(configs, `${at}.configs`), offsets, metadata }
  })
  const positions = (found.version > 3 ? list(fields.positions, 'positions') : []).map((one, index) => {
    const at = `positions[${index}]`
    const { queue, topic, partition, offset } = object(one, at, ['queue', 'topic', 'partition', 'offset'])
    for (const needed of [JOURNAL_TOPIC, text(topic, `${at}.topic`)])
      if (!counts.has(needed)) throw failure(`${at}.topic`, 'missing', needed)
    if (whole(partition, `${at}.partition`) >= Number(counts.get(topic))) throw failure(`${at}.partition`, 'wrong')
    return { queue: whole(queue, `${at}.queue`), topic, partition, offset: whole(offset, `${at}.offset`) }
  })
  const missing = (found.version > 6 ? list(fields.missing, 'missing') : []).map((one, index) => {
    const { topic, partition, from, to } = object(one, `missing[${index}]`, ['topic', 'partition', 'from', 'to'])
    if (/\p{Cc}/u.test(text(topic, `missing[${index}].topic`))) throw failure(`missing[${index}].topic`, 'wrong')
    for (const [name, value] of Object.entries({ partition, from, to: to ?? 0 }))
      whole(value, `missing[${index}].${name}`)
    return one
  })
  const outlasted = list(fields.outlasted ?? [], 'outlasted')
  if (!outlasted.every((topic) => counts.has(topic))) throw failure('outlasted', 'wrong')
  if (fields.salvaged && fields.salvaged !== true) throw failure('salvaged', 'wrong')
  const jobFiles = list(fields.jobFiles ?? [], 'jobFiles').map((one, index) => {
    const { bytes, ...names } = object(one, `jobFiles[${index}]`, ['name', 'id', 'token', 'bytes'])
    for (const [name, value] of Object.entries(names)) text(value, `jobFiles[${index}].${name}`)
    whole(bytes, `jobFiles[${index}].bytes`)
    if (!counts.has(JOURNAL_TOPIC)) throw failure('jobFiles', 'missing', JOURNAL_TOPIC)
    return one
  })
  const acls = (found.version > 8 ? list(fields.acls, 'acls') : []).map((one, index) => acl(one, `acls[${index}]`))
  return {
    ...(jobFiles.length > 0 && { jobFiles }),
    ...(acls.length > 0 && { acls }),
    ...((acls.length > 0 || found.version === 10 || fields.hasAuthorizer) && { hasAuthorizer: true }),
    ...(found.version > 10 && { changesBytes: whole(fields.changesBytes, 'changesBytes', 1) }),
    ...(fields.salvaged && { salvaged: true }),
    ...(outlasted.length > 0 && { outlasted }),
    name: text(fields.name, 'name'),
    brokers: whole(fields.brokers, 'brokers'),
    topics,
    groups,
    positions,
    missing,
  }
}

/** @param {any} value @param {string} place @param {string[]} [fields] those there are; all when it is left out */
function object(value, place, fields) {
  if (value === null || typeof value !== 'object' || Array.isArray(value)) throw failure(place, 'wrong')
  const strange = fields && Object.keys(value).find((name) => !fields.includes(name))
  if (strange) throw failure(place ? `${place}.${strange}` : strange, 'unknown')
  const gone = fields?.find((name) => !Object.hasOwn(value, name))
  if (gone) throw failure(place ? `${place}.${gone}` : gone, 'wrong')
  return value
}

/** @param {any} value @param {string} place @returns {any[]} */
function list(value, place) {
  if (!Array.isArray(value)) throw failure(place, 'wrong')
  return value
}

/** @param {any} value @param {string} place @returns {string} */
function text(value, place) {
  if (typeof value !== 'string' || value === '') throw failure(place, 'wrong')
  return value
}

/** @param {any} value @param {string} place @returns {Record<string, string>} */
function texts(value, place) {
  for (const [name, one] of Object.entries(object(value, place)))
    if (typeof one !== 'string') throw failure(`${place}.${name}`, 'wrong')
  return value
}

/** @param {any} value @param {string} place @returns {number} */
function whole(value, place, min = 0) {
  if (!Number.isSafeInteger(value) || value < min) throw failure(place, 'wrong')
  return value
}

/**
 * @param {import('../index.js').AclEntry} value
 * @param {string} place
 */
function acl(value, place) {
  try {
    return aclOf(value)
  } catch (error) {
    throw failure(place, 'wrong', messageOf(error))
  }
}
