// Warns in the console of damaged storage. Programs seldom listen for events, and must not lose records silently.

const LOST = 'Unless another broker has them, these records are lost.'
/** One damaged row or file may concern thousands of partitions. */
const WARNINGS_MAX = 100

/** A listener that warns in the console, once for each damage. */
export function damageWarner() {
  /** @type {Set<string>} */
  const warned = new Set()
  return (/** @type {import('../events.js').ClusterEvent} */ event) => {
    const warning = warningOf(event)
    if (!warning || warned.has(warning) || warned.size > WARNINGS_MAX) return
    if (warned.add(warning).size <= WARNINGS_MAX) console.warn(`tabmq: ${warning}`)
    else console.warn('tabmq: there is more damage. The events logDamaged and logRecovered list all of it.')
  }
}

/** @param {import('../events.js').ClusterEvent} event */
function warningOf(event) {
  if (event.type === 'logDamaged') {
    const { broker, topic, partition, from, to } = event
    const upTo = to && to > from + 1 ? ` and up to offset ${to - 1}` : ''
    return `broker ${broker} can't read ${topic}-${partition} at offset ${from}${upTo}. ${LOST}`
  }
  if (event.type !== 'logRecovered') return null
  const { broker, topic, partition, end, bytesCut, reason } = event
  const code = event.coded?.code
  if (code === 'storageEmpty' || code === 'metadataDamaged') return `broker ${broker}: ${reason}.`
  if (code === 'onlyReplicaLost') return `broker ${broker} has lost all records of ${topic}-${partition}: ${reason}.`
  if (topic.startsWith('(')) return `broker ${broker} has found damage in its storage: ${reason}.`
  if (bytesCut === 0) return `broker ${broker} has recovered ${topic}-${partition} up to offset ${end}: ${reason}.`
  return `broker ${broker} has cut ${topic}-${partition} at offset ${end}: ${reason}. ${LOST}`
}
