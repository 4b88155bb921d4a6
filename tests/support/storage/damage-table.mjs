// What the tests of damaged folders and damaged databases share: the cases, and what must hold after each.
// TABMQ_DAMAGE_SEED=N damages other bytes, and tries every case with three brokers as well.
import assert from 'node:assert/strict'
import { TOPICS, nameOf, records, valueOf } from '../pages/cluster/damage.js'
import { seeded } from '../seeded.mjs'
import { numberFrom } from '../variables.mjs'

const SEED = numberFrom('TABMQ_DAMAGE_SEED', 0)

/** @param {number} brokers */
export const optionsOf = (brokers) => ({
  brokers,
  profile: /** @type {const} */ ('lab'),
  config: { 'offsets.topic.num.partitions': 1, 'min.insync.replicas': Math.min(2, brokers) },
})

/**
 * The ways to damage each kind of file or row. `damage` gives null for a deletion.
 * @param {string[]} kinds
 * @param {number} brokers
 * @returns {{ kind: string, how: string, broker: number, damage: (bytes: Buffer) => Buffer | null }[]}
 */
export function casesOf(kinds, brokers) {
  const below = seeded(SEED || 1)
  return kinds.flatMap((kind, row) => {
    const broker = 1 + below(brokers)
    const permille = below(1000)
    const bit = below(8)
    const placeIn = (bytes) => Math.floor((bytes.length * permille) / 1000)
    const ways = Object.entries({
      deleted: () => null,
      truncated: (bytes) => bytes.subarray(0, placeIn(bytes)),
      flipped: (bytes) =>
        Buffer.from(bytes).fill(bytes[placeIn(bytes)] ^ (1 << bit), placeIn(bytes), placeIn(bytes) + 1),
    })
    return (brokers === 1 || SEED ? ways : [ways[row % 3]]).map(([how, damage]) => ({ kind, how, broker, damage }))
  })
}

/**
 * @param {{ brokers: number, before: Buffer, after: Buffer | null, warnings: string[], salvaged: () =>
 *   Promise<string[]>, found: { refusal?: string, names?: string[], ends?: object, committed?: string, unreported?:
 *   unknown[], losses?: unknown[] } }} outcome before and after: the damaged file or row
 */
export async function assertOnlyDamageIsLost({ brokers, before, after, found, warnings, salvaged }) {
  const names = found.refusal ? await salvaged() : found.names
  const lost = records().filter((record) => !names.includes(nameOf(...record)))
  assert.equal(names.length + lost.length, records().length, 'no record is changed or doubled')
  if (found.refusal) assert.match(found.refusal, /^TabmqStartError: [^]*salvage/)
  else {
    assert.deepEqual(found.unreported, [])
    for (const [topic, [count]] of Object.entries(TOPICS)) assert.ok(found.ends[topic] >= count, `the end of ${topic}`)
    for (const [topic] of lost) assert.match(warnings.join('\n'), new RegExp(`${topic}-0 at offset \\d`))
    if (brokers > 1 || !before.includes('the-readers')) assert.equal(found.committed, '2')
  }
  if (brokers > 1) return assert.deepEqual([lost, found.losses ?? []], [[], []])
  const strangers = lost.filter((record) => !before.includes(nameOf(...record)))
  assert.deepEqual(strangers, [], 'these were stored elsewhere')
  // The damage may be in a batch, but outside of its value.
  const intact = lost.filter((record) => after?.includes(valueOf(...record)))
  assert.ok(intact.length <= 1, `intact, but lost: ${intact.join(' ')}`)
}
