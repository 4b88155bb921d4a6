// Cuts the power of a running data folder. workload.mjs runs once while recorder.cjs records it. Each seed then picks a
// moment of the recording, and what the disk keeps of the unflushed changes. The cluster must open on the result, and
// have all that it had acknowledged by then. Every fourth seed first interrupts the workload, by a power cut or by a
// kill, and cuts the power during or after the recovery.
//
//   TABMQ_POWER_SEEDS=FIRST,COUNT   runs these seeds in the tests of further seeds
//   TABMQ_POWER_DIST=FOLDER         tests this build instead of dist/
//   TABMQ_POWER_CONFIG=JSON         adds these broker configs
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { scratch } from '../../../../support/storage/folders.mjs'
import { fromRoot } from '../../../../support/root.mjs'
import { seeded } from '../../../../support/seeded.mjs'
import { LATE_TIER_UP } from '../../../../support/system/v8-flags.mjs'
import { seedsFrom } from '../../../../support/variables.mjs'
import { App } from './app.mjs'
import { Disk, readTree, writeTree } from './disk.mjs'
import { Ledger } from './ledger.mjs'
import { survey } from './survey.mjs'

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('./disk.mjs').Random} Random */
/** @typedef {import('./disk.mjs').Tree} Tree */
/** @typedef {import('./disk.mjs').DiskEvent | import('./ledger.mjs').Note | { type: 'phase', name: string }} Event */
/**
 * A disk with `start` on it, and what has happened since. `notes` are from before `start`.
 * @typedef {{ start: Tree, notes: Event[], events: Event[] }} History
 */
/** @typedef {{ brokers: number, partitions: number }} Size `partitions`: those of the widest topic */

const [FIRST, COUNT] = seedsFrom('TABMQ_POWER_SEEDS', [100, 44])
const RUN_MS = 120_000
/** The folder's path on the disk. The first start creates its parents too. */
const PATH = ['var', 'app', 'data']
/** Stands for the socket that a process leaves behind. */
const STALE_LOCK = 'lock-1-00000000'

const beside = (/** @type {string} */ name) => fileURLToPath(new URL(name, import.meta.url))
const isNote = (/** @type {Event} */ event) => 'facts' in event

/**
 * @param {string} key
 * @param {unknown} value
 */
const shortened = (key, value) => (key === 'base64' ? `${Buffer.byteLength(String(value), 'base64')} bytes` : value)

/** @param {History} history */
function diskAfter({ start, events }) {
  const disk = new Disk(start)
  for (const event of events) if (!('facts' in event) && event.type !== 'phase') disk.apply(event)
  return disk
}

/**
 * Runs the workload on the disk that a history has left, and returns its events.
 * @param {TestContext} t
 * @param {History} history
 * @param {Size} size
 * @param {1 | 2} run
 */
async function record(t, history, { brokers, partitions }, run) {
  const folder = scratch(t)
  const root = join(folder, 'disk')
  const recording = join(folder, 'recording')
  writeTree(root, diskAfter(history).contents())
  const NODE_OPTIONS = `--require ${JSON.stringify(beside('recorder.cjs'))}`
  const env = { ...process.env, NODE_OPTIONS, TABMQ_DISK: root, TABMQ_RECORDING: recording }
  const args = [LATE_TIER_UP, beside('workload.mjs'), join(root, ...PATH), ...[brokers, partitions, run].map(String)]
  await promisify(execFile)(process.execPath, args, { env, timeout: RUN_MS, killSignal: 'SIGKILL' })

  const lines = fs.readFileSync(recording, 'utf8').trimEnd().split('\n')
  /** @type {Event[]} */
  const events = lines.map((line) => JSON.parse(line))
  const replayed = diskAfter({ ...history, events: [...history.events, ...events] }).contents()
  assert.deepEqual(differences(replayed, readTree(root)), [], 'the recorder has missed a change')
  await rm(folder, { recursive: true })
  return events
}

/**
 * The paths at which two trees differ.
 * @param {Tree | Buffer | undefined} one
 * @param {Tree | Buffer | undefined} other
 * @returns {string[]}
 */
function differences(one, other, path = '') {
  if (!one || !other) return [path]
  if (Buffer.isBuffer(one) || Buffer.isBuffer(other))
    return Buffer.isBuffer(one) && Buffer.isBuffer(other) && one.equals(other) ? [] : [path]
  return Object.keys({ ...one, ...other }).flatMap((name) => differences(one[name], other[name], `${path}/${name}`))
}

/**
 * Picks a moment of a recording. Most is promised just after an acknowledgement, and most is unflushed just before the
 * flush of many writes ends, so these moments are preferred.
 * @param {Event[]} events
 * @param {Random} random
 */
function cutShort(events, random) {
  const placesOf = (/** @type {Event['type']} */ type) => events.flatMap((event, at) => (event.type === type ? at : []))
  const pick = (/** @type {number[]} */ places) => places[random(places.length)]
  const phases = [...placesOf('phase'), events.length]
  const phase = random(phases.length - 1)
  // Each phase has the same chance, however short it is.
  const inPhase = phases[phase] + random(phases[phase + 1] - phases[phase])
  const before = (/** @type {Event['type']} */ type, /** @type {number} */ from) =>
    placesOf(type).find((at) => at > from) ?? events.length

  const end = pick([
    inPhase + 1,
    before('acknowledged', inPhase) + 1,
    before('flushed', inPhase),
    before('flushed', pick(placesOf('write'))),
    before('flushed', pick(placesOf('write'))),
  ])
  const past = events.slice(0, end)
  return { phase: past.findLast((event) => event.type === 'phase')?.name, events: past }
}

/**
 * @param {History} history
 * @param {Random} random
 * @returns {History}
 */
function cutPower(history, random) {
  const start = diskAfter(history).afterPowerCut(random)
  const folder = PATH.reduce((tree, name) => Object(tree[name]), start)
  folder[STALE_LOCK] = Buffer.alloc(0)
  return { start, notes: [...history.notes, ...history.events.filter(isNote)], events: [] }
}

/**
 * @param {TestContext} t
 * @param {History} history
 * @param {number} brokers
 */
async function checkOpens(t, { start, notes }, brokers) {
  const ledger = new Ledger()
  for (const note of notes) if ('facts' in note) ledger.apply(note)
  const root = scratch(t)
  writeTree(root, start)
  const app = await App.open(join(root, ...PATH), brokers, 4, (note) => ledger.apply(note))
  try {
    const deadline = once(AbortSignal.timeout(RUN_MS), 'abort').then(() => assert.fail('a read or a write hangs'))
    ledger.check(await Promise.race([survey(app), deadline]))
  } finally {
    await app.cluster.close()
  }
  await rm(root, { recursive: true })
}

/**
 * Returns the report of a failure, if there is one.
 * @param {TestContext} t
 * @param {Event[]} recorded
 * @param {Size} size
 * @param {number} seed
 */
async function failureOf(t, recorded, size, seed) {
  const random = seeded(seed)
  const first = cutShort(recorded, random)
  /** @type {History} */
  let history = { start: {}, notes: [], events: first.events }
  // After a kill, the next process sees changes that are not flushed.
  const isKilled = seed % 8 === 0
  let story = `seed ${seed}, ${isKilled ? 'a kill' : 'a power cut'} during ${first.phase}`
  try {
    if (seed % 4 === 0) {
      if (!isKilled) history = cutPower(history, random)
      const second = cutShort(await record(t, history, size, 2), random)
      story += `, and a power cut during ${second.phase}`
      history = { ...history, events: [...history.events, ...second.events] }
    }
    history = cutPower(history, random)
    await checkOpens(t, history, size.brokers)
    return undefined
  } catch (error) {
    // A seed does not fix the timing of a recording, so the disk and the events are kept.
    const kept = fromRoot(`test-results/power-cut/${size.brokers}-${size.partitions}-${seed}`)
    await rm(kept, { recursive: true, force: true })
    writeTree(kept, diskAfter(history).contents())
    const events = first.events.map((event) => `${JSON.stringify(event, shortened)}\n`)
    fs.writeFileSync(join(kept, 'events.jsonl'), events.join(''))
    return `${story}: ${error.message}\n  The disk is in ${kept}`
  }
}

/**
 * @param {Size} size
 * @param {number} first
 * @param {number} count
 */
const cutsOf = (size, first, count) => async (/** @type {TestContext} */ t) => {
  const recorded = await record(t, { start: {}, notes: [], events: [] }, size, 1)
  const failures = []
  for (let seed = first; seed < first + count; seed++) {
    const failure = await failureOf(t, recorded, size, seed)
    if (failure) failures.push(failure)
  }
  assert(failures.length === 0, `${failures.length} of ${count} seeds have failed:\n${failures.join('\n')}`)
}

test('one broker has all that it acknowledged before a power cut', cutsOf({ brokers: 1, partitions: 12 }, 1, 7))
test('further seeds: one broker', { tags: ['more'] }, cutsOf({ brokers: 1, partitions: 12 }, FIRST, COUNT))
test('further seeds: three brokers', { tags: ['more'] }, cutsOf({ brokers: 3, partitions: 12 }, FIRST, COUNT))
test(
  'further seeds: more partitions than open files',
  { tags: ['more'] },
  cutsOf({ brokers: 1, partitions: 150 }, FIRST, COUNT),
)
