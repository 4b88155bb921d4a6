// A program seldom listens for events, and must not lose records of its data folder without a word.

const LOST = 'Unless another broker has them, these records are lost.'

/** @param {import('../../events.js').ClusterEvent} event */
export function warnOfDamage(event) {
  if (event.type === 'logDamaged') {
    const { topic, partition, from } = event
    console.warn(`tabmq: broker ${event.broker} can't read ${topic}-${partition} at offset ${from}. ${LOST}`)
  } else if (event.type === 'logRecovered' && event.bytesCut > 0) {
    const { topic, partition, end, reason } = event
    const log = topic === '(folder)' ? 'a log near' : `${topic}-${partition} at`
    console.warn(`tabmq: broker ${event.broker} has cut ${log} offset ${end}: ${reason}. ${LOST}`)
  }
}
