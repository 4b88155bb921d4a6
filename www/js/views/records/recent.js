// The newest records of all topics but Kafka's own, for the message list.
import { html } from 'lit'
import { app } from '../../app.js'
import { COLUMNS, csvHead } from '../../formats/saved.js'
import { number, t, time } from '../../i18n/index.js'
import { isDate, preview } from '../messages/bytes.js'
import { IdSource } from '../messages/id-source.js'
import { FORMATS } from './lines.js'
import { Reader } from './reader.js'
import { rangesOf } from './source.js'

/**
 * @typedef {import('./reader.js').Row & { topic: string }} Item
 * @typedef {{ id: number, topic: string, partition: number, offset: number }} Ref
 */

const EVERY_MS = 500
/** The most records, and bytes of their batches, that are kept. */
const KEPT_MAX = { records: 1000, bytes: 16 << 20 }
/** In each turn, so many partitions are read, and so many of the newest records of each. */
const [PARTITIONS_MAX, RECORDS_MAX] = [24, 50]

/** The records stay while the view is hidden, and for the next search. Newest first. @type {Map<number, Item>} */
let kept = new Map()
/** Where the next reading of each partition begins. The least recently read are first. @type {Map<string, number>} */
const ends = new Map()
let lastId = 0
let isPartial = false
let isReading = false

/** Reads what has arrived. False if nothing has changed. */
async function readNews() {
  const topics = app.store.userTopics()
  const due = topics
    .flatMap((topic) =>
      rangesOf({ topic, partition: null }).map((range) => ({ ...range, topic, name: `${topic}-${range.partition}` })),
    )
    .filter(({ name, from, to }) => from < to && ends.get(name) !== to)
  const turns = new Map([...ends.keys()].map((name, turn) => [name, turn]))
  due.sort((a, b) => (turns.get(a.name) ?? -1) - (turns.get(b.name) ?? -1))
  const read = async (/** @type {(typeof due)[0]} */ { topic, name, partition, from, to }) => {
    const end = ends.get(name)
    const start = Math.max(from, to - RECORDS_MAX, end !== undefined && end < to ? end : 0)
    const reader = new Reader(topic, AbortSignal.timeout(10 * EVERY_MS))
    /** @type {Item[]} */ const rows = []
    for (let next = start; next < to;) {
      const piece = await reader.piece(partition, next)
      for (const row of piece.rows)
        if (row.offset >= next && row.offset < to && !row.batch.control) rows.push({ ...row, topic })
      next = piece.to
    }
    isPartial ||= end !== undefined && start > end
    ends.delete(name)
    ends.set(name, to)
    return rows
  }
  // A partition that can't be read now is read in a later turn.
  const news = (await Promise.all(due.slice(0, PARTITIONS_MAX).map((one) => read(one).catch(() => [])))).flat()
  const old = [...kept].filter(([, { topic }]) => app.store.model.topics.has(topic))
  for (const name of ends.keys()) if (!app.store.model.topics.has(name.replace(/-\d+$/, ''))) ends.delete(name)
  if (!news.length && old.length === kept.size) return false
  const all = [...news.map((item) => /** @type {const} */ ([++lastId, item])), ...old]
  all.sort(([a, one], [b, other]) => other.timestamp - one.timestamp || b - a)
  const batches = new Set()
  let bytes = 0
  const fits = (/** @type {Item} */ { raw, value }) => {
    const isFirst = bytes === 0
    bytes += (value?.length ?? 0) + (batches.has(raw.buffer) ? 0 : raw.buffer.byteLength)
    batches.add(raw.buffer)
    return isFirst || bytes <= KEPT_MAX.bytes
  }
  kept = new Map(all.slice(0, KEPT_MAX.records).filter(([, item]) => fits(item)))
  return true
}

/** @extends {IdSource<Item>} */
export class RecentRecords extends IdSource {
  /** @type {Map<number, Item> | null} */ #listed = null

  watch() {
    const turn = async () => {
      if (!isReading && this.isLive) {
        isReading = true
        await readNews().finally(() => (isReading = false))
      }
      if (this.#listed !== kept && (this.isLive || !this.#listed)) this.setIds([...(this.#listed = kept).keys()])
    }
    turn()
    return app.store.every(EVERY_MS, turn)
  }

  /** @param {number} id */
  known(id) {
    return this.#listed?.get(id)
  }

  /** @param {number[]} ids */
  async read(ids) {
    return new Map([...(this.#listed ?? [])].filter(([id]) => ids.includes(id)))
  }

  /** @param {Item} item */
  rowOf(item) {
    return { ...item, texts: [item.topic] }
  }

  content() {
    const labels = [t('records.time'), t('topics.topic'), t('messages.place'), t('record.key'), t('record.value')]
    const data = (/** @type {Uint8Array | null} */ bytes) =>
      html`<span class=${bytes ? '' : 'none'}><bdi>${preview(bytes) ?? 'null'}</bdi></span>`
    return this.contentOf({
      label: t('messages.recentRecords'),
      name: 'recent',
      count: number(this.ids.length),
      empty: t('records.empty'),
      note: isPartial ? html`<p class="hint">${t('messages.partialRecords')}</p>` : '',
      columns: html`<div class="record-row record-head recent records" aria-hidden="true">
        ${labels.map((label) => html`<span>${label}</span>`)}
      </div>`,
      line: ({ timestamp, topic, partition, offset, key, value }) =>
        html`<div class="record-row recent records">
          <span>${isDate(timestamp) ? time(timestamp) : '–'}</span><span title=${topic}>${topic}</span
          ><span>${partition} · ${number(offset)}</span>${data(key)}${data(value)}
        </div>`,
      refOf: (id) => {
        const { topic, partition, offset } = this.known(id) ?? {}
        return { id, topic, partition, offset }
      },
      formats: { ...FORMATS, csv: { ...FORMATS.csv, head: csvHead(['topic', ...COLUMNS.record]) } },
      isNewestFirst: true,
    })
  }
}
