// Which transactions are open, and what they hide: consumers with `read_committed` read up to the last stable offset,
// which no open transaction has passed.
import { app } from '../app.js'

/** @typedef {import('../../sdk/model.js').Transaction} Transaction */

/**
 * True from the first record to the last marker.
 * @param {Transaction} transaction
 */
export const isOpen = ({ state }) => state === 'Ongoing' || state.startsWith('Prepare')

/**
 * The open transactions with records in a partition, as far as their coordinators have reported them.
 * @param {string} topic
 * @param {number} partition
 */
export function openIn(topic, partition) {
  return [...app.store.model.transactions]
    .filter(([, one]) => isOpen(one) && one.partitions.some((at) => at.topic === topic && at.partition === partition))
    .map(([id, { startedAt }]) => ({ id, startedAt: startedAt ?? null }))
}

/**
 * The offsets that `read_committed` consumers can't see yet: from the last stable offset to the high watermark.
 * @param {import('../../sdk/model.js').Replica} replica the leader's replica
 * @returns {{ from: number, to: number } | null} `to` is inclusive
 */
export const hiddenIn = ({ lastStable, highWatermark }) =>
  lastStable < highWatermark ? { from: lastStable, to: highWatermark - 1 } : null
