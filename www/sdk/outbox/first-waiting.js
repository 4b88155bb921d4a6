// Reads some of the records that an outbox has yet to send, for the devtools.

/**
 * The retried ones come first, and then those with the most tries.
 * @param {object} parts
 * @param {string} parts.topic
 * @param {import('./log-reader.js').LogReader} parts.reader
 * @param {import('./counter.js').Counter} parts.counter
 * @param {import('./failures.js').Failures} parts.failures
 * @param {number} limit
 */
export async function firstWaiting({ topic, reader, counter, failures }, limit) {
  const retried = await failures.load(failures.retrying.slice(0, limit))
  const { topicId, ranges } = await reader.extentOf(topic)
  const all = ranges.flatMap(({ partition, low }) => {
    const counted = counter.countOf({ partition, topicId })
    if (!counted) return []
    const { tries, upTo } = counted.stored
    const offsets = [...tries.keys(), ...counted.backlog.firstFrom(upTo, limit)].filter((offset) => offset >= low)
    return offsets.map((offset) => ({ partition, offset, tries: tries.get(offset) ?? 0 }))
  })
  const places = all.sort((a, b) => b.tries - a.tries || a.offset - b.offset).slice(0, limit - retried.length)
  const records = await reader.recordsAt(topic, places)
  return [
    ...retried.map(({ record, tries }) => ({ ...record, topic, tries })),
    ...records.flatMap((record, at) => (record ? { ...record, topic, tries: places[at].tries } : [])),
  ]
}
