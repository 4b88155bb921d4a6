// The flag `--load` at a start: it loads its file, unless this data folder has done so before.
//
// The folder's file `loaded-1.txt` has a line of JSON for each snapshot, with its digest and its topics. The line is
// written after the restore. So a crash between the two leads to a refusal, and never to a start without the data.
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { JOURNAL_TOPIC, QUEUE_LINK } from '../../base/index.js'
import { readText } from '../config/text-files.js'
import { LOADED_FILE } from '../folder/data-folder.js'
import { storedIn } from '../folder/read-folder.js'
import { replaceFile } from '../folder/sync.js'
import { refuse } from '../../tools/index.js'
import { printable } from './arguments.js'
import { hasJournal } from './queues.js'

/** @typedef {Awaited<ReturnType<typeof import('./snapshots.js').snapshotToLoad>>} Snapshot */
/** @typedef {{ digest: string, topics: string[] }} Loaded */

/** Room for the names of 100,000 topics, in bytes. */
const FILE_BYTES_MAX = 32 << 20

/**
 * Refuses a `--topic` with more replicas than the snapshot's topic has. It runs before the cluster is opened.
 * @param {Snapshot} snapshot
 * @param {import('../../index.js').TopicSpec[]} specs
 * @param {{ brokers: number, folder?: string }} start `brokers`: those of a new cluster
 */
export function checkReplicas(snapshot, specs, { brokers, folder }) {
  const brokerCount = Object(folder && storedIn(folder)?.catalog).brokers?.length ?? brokers
  for (const { topic, replicationFactor = 1 } of specs) {
    const saved = snapshot.topics.find((one) => one.topic === topic)
    if (!saved) continue
    const partitions = saved.partitions.length
    const replicas = Math.min(saved.replicationFactor, brokerCount)
    if (replicationFactor > replicas)
      refuse(
        `--topic: --load brings ${printable(`${topic}:${partitions}:${replicas}`)}, which can't get more replicas. Leave their number out`,
        2,
      )
  }
}

/**
 * Resolves with what it has loaded, or with undefined if the folder has the snapshot already.
 * @param {import('../../index.js').Cluster} cluster
 * @param {Snapshot} snapshot
 * @param {{ path: string, folder?: string, topics: { topic: string }[] }} start the snapshot's file, the data folder,
 *   and the topics that are created after the load
 */
export async function loadOnce(cluster, snapshot, { path, folder, topics: startTopics }) {
  const digest = digestOf(snapshot)
  const earlier = folder ? loadedIn(folder) : []
  const same = earlier.find((one) => one.digest === digest)
  // If all its topics were deleted since, nothing is left of the snapshot.
  if (same && (await hasAnyOf(cluster, same.topics))) return undefined

  /** @param {string[]} names */
  function refuseExisting(names) {
    const conflict = `${path} is not loaded, because the data folder ${folder} already has these topics: ${names.join(', ')}`
    return refuse(`--load: ${printable(conflict)}. Use a new folder, or leave out --load to keep this one's data`, 2)
  }

  checkCollisions(snapshot, startTopics)
  // A restore would replace the journal of a running queue server, and only then find that their definitions clash.
  const hasQueues = snapshot.topics.some(({ topic }) => topic === JOURNAL_TOPIC)
  if (folder && hasQueues && (await hasJournal(cluster)))
    refuseExisting((await topicsIn(cluster)).filter((name) => snapshot.topics.some(({ topic }) => topic === name)))

  /** @type {Set<string>} */
  const topics = new Set()
  const summary = await snapshot.restore(cluster, { onProgress: ({ topic }) => topics.add(topic) }).catch((error) => {
    if (!folder || error.why !== 'topicsExist') throw error
    return refuseExisting(error.names)
  })
  // If the start still fails, the loaded data must not lose its authorizer.
  Object(cluster)[QUEUE_LINK].keepSettings()
  if (folder) save(folder, [...earlier.filter((one) => one !== same), { digest, topics: [...topics] }])
  return { summary, topics }
}

/**
 * Kafka treats `.` and `_` in the name of a topic as the same.
 * @param {string} text
 */
export const withoutDots = (text) => text.replaceAll('.', '_')

/**
 * @param {Snapshot} snapshot
 * @param {{ topic: string }[]} startTopics
 */
function checkCollisions({ topics }, startTopics) {
  const names = new Map(topics.map(({ topic }) => [withoutDots(topic), topic]))
  for (const { topic } of startTopics) {
    const saved = names.get(withoutDots(topic)) ?? topic
    if (saved !== topic) refuse(`--load: ${printable(`its topic ${saved} collides with the topic ${topic}`)}`, 2)
  }
}

/**
 * Identifies a snapshot by its contents, whose checksums were verified, so that the file may be renamed.
 * @param {Snapshot} snapshot
 */
function digestOf({ entries }) {
  const hash = createHash('sha256')
  for (const [path, { size, crc }] of entries) hash.update(JSON.stringify([path, size, crc]))
  return hash.digest('hex')
}

/**
 * @param {import('../../index.js').Cluster} cluster
 * @param {string[]} names
 */
async function hasAnyOf(cluster, names) {
  const existing = new Set(await topicsIn(cluster))
  return names.some((name) => existing.has(name))
}

/** @param {import('../../index.js').Cluster} cluster */
async function topicsIn(cluster) {
  const admin = cluster.kafka({ clientId: 'tabmq-topics' }).admin()
  const { topics } = await admin.describeTopics().finally(() => admin.disconnect())
  return topics.map(({ name }) => name)
}

/**
 * A damaged line counts as a snapshot that was not loaded.
 * @param {string} folder
 * @returns {Loaded[]}
 */
const loadedIn = (folder) =>
  (readText(join(folder, LOADED_FILE), FILE_BYTES_MAX) ?? '').split('\n').flatMap((line) => {
    try {
      const { digest, topics } = JSON.parse(line)
      return { digest, topics: [...topics] }
    } catch {
      return []
    }
  })

/**
 * @param {string} folder
 * @param {Loaded[]} snapshots
 */
function save(folder, snapshots) {
  replaceFile(join(folder, LOADED_FILE), snapshots.map((one) => `${JSON.stringify(one)}\n`).join(''))
}
