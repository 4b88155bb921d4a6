// How Records merges partitions and writes files, against made-up logs and without a browser.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FORMATS } from '../../../../www/js/views/records/lines.js'
import { Listing } from '../../../../www/js/views/records/listing.js'
import { Merger } from '../../../../www/js/views/records/merge.js'
import { seeded } from '../../../support/seeded.mjs'

/** @typedef {import('../../../../www/js/views/records/merge.js').TimedPosition} TimedPosition */

/** A topic as brokers serve it. It counts the requests. */
class Topic {
  requests = 0
  /** False as with a dead leader: then brokers can't look up a time. */
  knowsTimes = true
  pieceRecords = 7
  /** @param {number} count */
  constructor(count) {
    this.logs = Array.from({ length: count }, (_, partition) => ({ partition, from: 0, to: 0, rows: [] }))
  }
  /**
   * @param {number} partition
   * @param {number} timestamp
   * @param {number} [gap] compacted offsets after it
   */
  append(partition, timestamp, gap = 0) {
    const log = this.logs[partition]
    log.rows.push({ partition, offset: log.to, timestamp })
    log.to += 1 + gap
  }
  ranges = () => this.logs.map(({ partition, from, to }) => ({ partition, from, to }))
  records = () => this.logs.flatMap(({ rows, from }) => rows.filter(({ offset }) => offset >= from))
  async piece(partition, offset) {
    this.requests++
    const log = this.logs[partition]
    const first = log.rows.findIndex((row) => row.offset >= offset)
    if (first < 0) return { rows: [], to: log.to }
    // A batch comes whole, also with records before the wanted one.
    const from = first - (first % this.pieceRecords)
    const rows = log.rows.slice(from, from + this.pieceRecords)
    return { rows, to: rows.at(-1).offset + 1 }
  }
  async offsetsAt(time) {
    this.requests++
    const at = ({ rows, from, to }) => rows.find((row) => row.offset >= from && row.timestamp >= time)?.offset ?? to
    return this.knowsTimes ? new Map(this.logs.map((log) => [log.partition, at(log)])) : null
  }
}

/**
 * The next timestamp of a partition.
 * @type {Record<string, (last: number, below: (n: number) => number) => number>}
 */
const CLOCKS = {
  rising: (last, below) => last + below(50),
  'mostly equal': (last, below) => last + Number(below(20) === 0),
  equal: () => 5,
  none: () => -1,
  'out of order': (_, below) => below(1000),
  'with outliers': (last, below) => (below(15) ? (last % 1e6) + below(9) : below(2) * 9e12),
}

/** @param {number} seed */
function madeUp(seed) {
  const below = seeded(seed)
  const name = Object.keys(CLOCKS)[seed % 6]
  const topic = new Topic(1 + below(9))
  topic.knowsTimes = below(3) > 0
  topic.pieceRecords = 1 + below(20)
  const grow = (most) => {
    for (const { partition, rows } of topic.logs)
      for (let left = below(3) && below(most); left > 0; left--)
        topic.append(
          partition,
          CLOCKS[name](rows.at(-1)?.timestamp ?? below(500), below),
          below(9) ? 0 : below(10 ** below(6)),
        )
  }
  grow(120)
  for (const log of topic.logs) if (!below(3)) log.from = below(log.to + 1)
  return { topic, below, grow, newestFirst: below(2) === 0, isSortable: seed % 6 < 4, what: `seed ${seed}, ${name}` }
}

/** @param {Topic} topic */
function listingOf(topic, { newestFirst = true, blockRecords = 64, ...viewer } = {}) {
  viewer = { changed() {}, spliced() {}, isFollowing: () => true, ...viewer }
  return new Listing(topic, topic.ranges(), {
    newestFirst,
    blockRecords,
    keep: (row) => row,
    viewer: /** @type {any} */ (viewer),
  })
}

/** Draws a row until it is there. */
async function rowAt(listing, index) {
  while (index < listing.count && !listing.at(index)) {
    await new Promise(setImmediate)
    assert.ifError(listing.failure)
  }
  return listing.at(index)
}

async function rowsOf(listing) {
  const rows = []
  for (let row; (row = await rowAt(listing, rows.length));) rows.push(row)
  return rows
}

/** Waits for the work that the listing has begun. */
const settled = (listing) => listing.locate({ partition: -1, offset: 0 })

/** Each record is there once, each partition is in the order of its offsets, and rising timestamps are sorted. */
function check(rows, { topic, newestFirst, isSortable, what }) {
  const oldestFirst = newestFirst ? rows.toReversed() : rows
  assert.deepEqual(
    oldestFirst.toSorted((a, b) => a.partition - b.partition),
    topic.records(),
    what,
  )
  if (isSortable)
    assert.deepEqual(
      oldestFirst,
      topic.records().sort((a, b) => a.timestamp - b.timestamp),
      what,
    )
}

test('partitions are merged, wherever the reader looks first, and a scan gives the same', async () => {
  for (let seed = 0; seed < 120; seed++) {
    const made = madeUp(seed)
    const { topic, below, newestFirst } = made
    const listing = listingOf(topic, { newestFirst, blockRecords: 2 + below(30) })
    for (let look = 0; look < 3; look++) await rowAt(listing, below(listing.count))
    const wanted = topic.records()[below(topic.records().length)]
    if (wanted) {
      await listing.locate(wanted)
      assert.equal(listing.at(listing.indexOf(wanted)), wanted, made.what)
    }
    check(await rowsOf(listing), made)
    const scanned = []
    for await (const { kept } of new Merger(topic, 2 + below(90)).scan(topic.ranges(), newestFirst, (row) => row))
      scanned.push(...kept)
    check(scanned, made)
  }
})

test('new records leave the row of a reader in its place, deleted ones go, and back at the top all are merged', async () => {
  for (let seed = 0; seed < 60; seed++) {
    const made = madeUp(seed)
    const { topic, below, grow, newestFirst, what } = made
    let index = 0
    let isFollowing = false
    const spliced = (at, removed, added) => void (index >= at + removed && (index += added - removed))
    const listing = listingOf(topic, { newestFirst, blockRecords: 8, ...{ spliced, isFollowing: () => isFollowing } })
    const { length } = await rowsOf(listing)
    const row = listing.at((index = below(length)))
    for (let round = 0; round < 3; round++) {
      grow(30)
      listing.update(topic.ranges())
      await settled(listing)
      check(await rowsOf(listing), { ...made, isSortable: false })
      if (row) assert.equal(listing.at(index), row, what)
    }
    for (const log of topic.logs) log.from += below(log.to - log.from + 1)
    listing.update(topic.ranges())
    await settled(listing)
    check(await rowsOf(listing), { ...made, isSortable: false })
    isFollowing = true
    await settled(listing)
    check(await rowsOf(listing), { ...made, isSortable: false })
  }
})

test('a partition that is reported late is merged, not put on top', async () => {
  for (const newestFirst of [true, false]) {
    const topic = new Topic(2)
    for (let time = 0; time < 400; time += 2) topic.append(0, time)
    const listing = listingOf(topic, { newestFirst })
    await rowAt(listing, 0)
    for (let time = 1; time < 400; time += 2) topic.append(1, time)
    listing.update(topic.ranges())
    await settled(listing)
    check(await rowsOf(listing), { topic, newestFirst, isSortable: true, what: '' })
  }
})

test('partitions that grow one by one, out of sight, are merged when the reader gets there', async () => {
  for (const newestFirst of [true, false]) {
    const topic = new Topic(3)
    topic.append(0, 0)
    const listing = listingOf(topic, { newestFirst, ...{ isFollowing: () => false } })
    await rowAt(listing, 0)
    for (const partition of [1, 2, 0]) {
      for (let time = 1 + partition; time < 300; time += 3) topic.append(partition, time)
      listing.update(topic.ranges())
      await settled(listing)
    }
    check(await rowsOf(listing), { topic, newestFirst, isSortable: true, what: '' })
  }
})

test('a screen of rows takes few requests, however many partitions, records and gaps there are', async () => {
  for (const [partitions, records, together, gap] of [
    [3, 60_000, 1, 0],
    [1000, 1000, 1, 0],
    [1000, 1000, 1000, 0],
    [1000, 60_000, 1, 0],
    [1000, 60_000, 5000, 0],
    [1, 50, 1, 1e7],
  ]) {
    const topic = new Topic(partitions)
    topic.pieceRecords = 100
    for (let n = 0; n < records; n++) topic.append(n % partitions, Math.floor(n / together), gap)
    for (const share of gap ? [0] : [0, 0.4]) {
      const listing = listingOf(topic)
      topic.requests = 0
      for (let row = 0; row < 30; row++) await rowAt(listing, Math.floor(records * share) + row)
      assert.ok(topic.requests < 250, `${topic.requests} requests: ${[partitions, records, together, gap, share]}`)
    }
  }
})

const bytesOf = (text) => (typeof text === 'string' ? new TextEncoder().encode(text) : text)
/** @returns {any} */
const record = (key, value, headers = {}, batch = {}) => ({
  ...{ partition: 1, offset: 2, timestamp: 3 },
  ...{ key: bytesOf(key), value: bytesOf(value), headers, batch },
})

test('JSON Lines gives back every byte', () => {
  const below = seeded(1)
  const noise = Array.from({ length: 30 }, (_, n) => Uint8Array.from({ length: n ** 3 }, () => below(256)))
  const texts = [
    '',
    'null',
    '\ufeffa',
    'a\r\nb\u2028\0',
    '{"id":12345678901234567890}',
    '{"base64":"AA=="}',
    'שלום 😀',
    '=1',
  ]
  const read = (field) =>
    field === null
      ? null
      : typeof field === 'string'
        ? bytesOf(field)
        : new Uint8Array(Buffer.from(field.base64, 'base64'))
  for (const data of [null, ...texts.map(bytesOf), ...noise]) {
    const line = FORMATS.jsonl.line(record(data, data, { twice: [data, null] }))
    assert.match(line, /^[^\r\n]+\n$/)
    const { key, value, headers, ...rest } = JSON.parse(line)
    assert.deepEqual([key, value, ...headers.map((header) => header.value)].map(read), [data, data, data, null])
    assert.deepEqual(rest, { partition: 1, offset: 2, timestamp: 3 })
  }
  const marker = record(new Uint8Array([0, 0, 0, 1]), '', {}, { control: true, transactional: true, producerId: 7 })
  assert.match(FORMATS.jsonl.line(marker), /"producerId":7,"marker":"commit"\}/)
  assert.match(FORMATS.csv.line(marker), /Z,,,,commit\r\n$/)
})

test('no cell of a CSV file is a formula, and null is not an empty text', () => {
  const cells = (row) => FORMATS.csv.line(row).replace('1,2,1970-01-01T00:00:00.003Z,', '')
  for (const start of ['=', '+', '-', '@', '\t', '\r', '\n', '  =', '＝']) {
    const text = `${start}SUM(1,2)`
    const headers = JSON.stringify([{ key: text, value: text }]).replaceAll('"', '""')
    assert.equal(cells(record(text, text, { [text]: bytesOf(text) })), `"'${text}","'${text}","${headers}",\r\n`)
  }
  assert.equal(cells(record(null, '')), ',"",,\r\n')
  assert.equal(cells(record('a",=1', new Uint8Array([0xfb, 0xff]))), '"a"",=1","base64:+/8=",,\r\n')
  assert.equal(FORMATS.csv.line({ ...record(null, null), timestamp: 9e15 }), '1,2,,,,,\r\n')
})
