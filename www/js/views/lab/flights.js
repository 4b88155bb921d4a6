// The frames of a run that carry records, as flights for the picture.

/** A frame takes a few ms. While the clock runs it is drawn for at least this long, in real ms, so that the eye sees it. */
const SHOWN_MS = 350
/** A lost frame has no time of arrival. It is drawn for as long as others take, in the run's ms. */
const LOST_MS = 5

/** @param {import('../../lab/types.js').Sight} sight @param {number} speed 0 while the clock stands @returns {import('../picture/flights.js').Flying[]} */
export function flightsOf({ flights, clock }, speed) {
  if (speed === Infinity) return []
  const carries = flights.filter(
    ({ kind, api, answers, records }) => kind === 'frame' && records.length && (api === 'Produce' || answers !== null),
  )
  return carries.flatMap(({ node, to, at, arrives, api, answers, records, numbers, lane, error }) => {
    // The clock shows the end of a ms, and the frame has left within it.
    const progress = (clock.now + 0.5 - at) / Math.max(arrives === null ? LOST_MS : arrives - at, SHOWN_MS * speed)
    const kind = arrives === null || error ? 'lost' : api === 'Produce' && answers !== null ? 'ack' : 'record'
    return progress < 1
      ? [
          {
            from: node,
            to,
            record: records[records.length - 1],
            label: numbers.length ? `#${numbers.at(-1)}` : '',
            lane,
            kind,
            progress: arrives === null ? progress / 2 : progress,
          },
        ]
      : []
  })
}
