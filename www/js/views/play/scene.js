// One topic of the live cluster as a `Scene` for the picture.
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { endOf } from '../../state/lag.js'
import { clientsOf } from '../../work/clients.js'

/**
 * @typedef {import('../../lab/types.js').Client} Client
 * @typedef {import('../../state/ledger/ledger.js').LiveLedger} LiveLedger
 */

/** More than a topic has partitions. */
const STRIDE = 100_000

/** The id of a record in the picture. @param {number} partition @param {number} offset */
export const recordId = (partition, offset) => offset * STRIDE + partition
/** @param {number} id */
export const placeOf = (id) => ({ partition: id % STRIDE, offset: Math.floor(id / STRIDE) })
/** Members of two groups may have the same name. @param {{ name: string, group?: string | null }} client */
export const clientId = ({ name, group }) => `${group ?? ''}/${name}`

/**
 * @param {LiveLedger} ledger @param {string} topic
 * @param {[number, import('../../state/sources.js').Known][]} shown partitions with their numbers
 * @param {number} room records in a lane
 * @returns {import('../../lab/types.js').Scene}
 */
export function sceneOf(ledger, topic, shown, room) {
  const { store } = app
  const { voters, controller } = store.sources.quorum()
  return {
    isLive: true,
    brokers: store
      .brokers()
      .map(({ id, state }) => ({ id, state, isVoter: voters.includes(id), isController: id === controller })),
    links: [...store.links].map(([ends, { cut, delayMs, lossRatio }]) => {
      const [from, to] = ends.split('>').map(Number)
      return { from, to, cut, held: false, delayMs, lossPercent: lossRatio * 100 }
    }),
    partitions: shown.map(([index, known]) => partitionOf(topic, index, known, room)),
    clients: clients(ledger, topic),
  }
}

/**
 * @param {string} topic @param {number} partition @param {import('../../state/sources.js').Known} known @param {number} room
 * @returns {import('../../lab/types.js').Partition}
 */
function partitionOf(topic, partition, known, room) {
  const { leader, leaderEpoch, isr, elr, progress } = known
  const highWatermark = endOf(known)
  const last = progress[leader ?? -1]?.logEnd ?? Math.max(0, ...Object.values(progress).map(({ logEnd }) => logEnd))
  const first = Math.max(0, last - room)
  const place = `${topic}-${partition}`
  const commits = [...app.store.model.groups]
    .map(([group, { committed, shared }]) => /** @type {const} */ ([group, committed[place] ?? shared[place]?.start]))
    .filter(([, offset]) => offset <= first + room)
  const replicas = known.replicas.map((broker) => {
    const { logStart: start = 0, logEnd: end = 0, segments = [], highWatermark: own = 0 } = progress[broker] ?? {}
    // Above its own high watermark, a replica that is not in sync may have other records than the leader.
    const committedTo = isr.includes(broker) ? highWatermark : own
    /** @type {import('../../lab/types.js').Cell[]} */ const cells = []
    for (let offset = Math.max(first, start); offset < Math.min(end, first + room); offset++)
      cells.push({ offset, record: recordId(partition, offset), state: offset < committedTo ? 'committed' : 'pending' })
    const bases = segments.map(([base]) => base).filter((base) => base > first && base <= first + room)
    return { broker, start, end, cells, segments: bases }
  })
  return {
    topic,
    partition,
    leader,
    leaderEpoch,
    isr,
    elr,
    highWatermark,
    first,
    committed: Object.fromEntries(commits),
    replicas,
  }
}

/** @param {LiveLedger} ledger @param {string} topic @returns {Client[]} */
function clients(ledger, topic) {
  /** @type {Map<string, Client>} */ const all = new Map()
  const put = (
    /** @type {string} */ name,
    /** @type {string | null} */ group,
    /** @type {Partial<Client>} */ facts,
  ) => {
    const id = clientId({ name, group })
    const blank = { id, name, group, topic, paceMs: 0, done: 0, partitions: [], working: null, hindrance: null }
    all.set(id, { ...blank, state: 'running', ...all.get(id), ...facts })
  }
  for (const { name, group, state, isSlow, read = 0, acks = -1, partitions = [], hindrance } of clientsOf(topic)) {
    const remark = isSlow && state === 'running' ? t('live.slowed') : ''
    put(name, group, { state: /** @type {Client['state']} */ (state), done: read, acks, partitions, hindrance, remark })
  }
  const books = ledger.books(topic)
  for (const [name, { sent, acked, failed, acks }] of ledger.accounts(topic)) {
    // Of the producers that are not in a list, only the one behind the page's forms is known to exist still.
    if (name !== 'page' && !all.has(clientId({ name }))) continue
    const lost = books.reduce((sum, { producers }) => sum + (producers.get(name)?.lost.count ?? 0), 0)
    put(name, null, {
      done: sent,
      acks,
      fates: { acked: acked - lost, ...(lost && { lost }), ...(failed && { failed }) },
    })
  }
  for (const [group, { members, committed, shared }] of app.store.model.groups) {
    const others = members.filter(({ clientId: name }) => !all.has(clientId({ name, group })))
    if (!others.length || app.store.sources.coordinator(group)) continue
    if (Object.keys({ ...committed, ...shared }).some((place) => place.slice(0, place.lastIndexOf('-')) === topic))
      for (const { clientId: name } of others) put(name, group, { isForeign: true, remark: t('live.foreign') })
  }
  return [...all.values()]
}
