// A crash leaves it open whether the results in flight have reached their topics. The outbox must not send them twice.
/** @import { Decision, Send } from '../services/types.js' */
import { app } from '../app.js'
import { delayPlaceOf } from '../services/delays.js'
import { asText, stampOf } from '../services/messages.js'
import { identityOf } from '../services/outbox.js'

/** What is not found by then is sent again: better twice than never. */
const SEARCH_MS = 5000
/** A producer's clock may be behind the page's. */
const SKEW_MS = 1000
const READ_BYTES = 1 << 20

/** @param {Send} send */
const topicOf = ({ output, delay }) =>
  (delay && delayPlaceOf('kafka', { kind: 'topic', name: output }, delay)?.name) || output

/**
 * Reads a topic from that time on, and takes the sends that it has out of `missing`.
 * @type {(topic: string, time: number, missing: Set<string>) => Promise<void>}
 */
async function search(topic, time, missing) {
  const { decodeBatches } = await import('../../sdk/index.js')
  const starts = await app.admin.fetchTopicOffsetsByTimestamp(topic, time)
  for (const { partition, high } of await app.admin.fetchTopicOffsets(topic)) {
    let offset = Number(starts.find((start) => start.partition === partition)?.offset ?? high)
    while (offset < Number(high) && missing.size) {
      const batches = decodeBatches(
        (await app.source.fetchBatches({ topic, partition, offset, maxBytes: READ_BYTES })).bytes,
      )
      for (const { headers, value } of batches.flatMap(({ messages }) => messages))
        missing.delete(identityOf(stampOf(headers).tabmq_send_id, asText(value)))
      offset = (batches.at(-1)?.lastOffset ?? Infinity) + 1
    }
  }
}

/**
 * Marks the outbox's sends that their topics have.
 * @param {Decision[]} decisions
 */
export async function markStored(decisions) {
  const unsure = decisions.flatMap((sends) => (typeof sends === 'string' ? [] : sends.filter(({ tried }) => tried)))
  const searches = [...new Set(unsure.map(topicOf))].map(async (topic) => {
    const sends = unsure.filter((send) => topicOf(send) === topic)
    const missing = new Set(sends.map(({ tried, value }) => identityOf(tried?.sendId, value)))
    const since = Math.min(...sends.map(({ tried }) => tried?.at ?? Infinity)) - SKEW_MS
    const timeout = new Promise((resolve) => setTimeout(resolve, SEARCH_MS))
    await Promise.race([search(topic, since, missing), timeout]).catch(() => {})
    for (const send of sends) send.isStored ||= !missing.has(identityOf(send.tried?.sendId, send.value))
    // This ends a search that has timed out.
    missing.clear()
  })
  await Promise.all(searches)
  return decisions
}
