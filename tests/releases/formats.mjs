// Names the formats that a dump of databases contains, from their description in the sources and without tabmq's code.
// A row that is longer or shorter than its version allows is a format of its own.

const METADATA = '1'.padStart(32, '0')
const SNAPSHOTS = `${METADATA}-1`
const TOPIC_RECORD = 2
const bytesOf = (value) => Buffer.from(value.base64, 'base64')

class Reader {
  at = 0
  constructor(bytes) {
    this.bytes = bytes
  }
  take(count) {
    return this.bytes.subarray(this.at, (this.at += count))
  }
  int(size) {
    return this.take(size).readUIntBE(0, size)
  }
  unsigned() {
    let value = 0
    for (let scale = 1; ; scale *= 128) {
      const byte = this.int(1)
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
  }
  /** A key or a value of a record. */
  field() {
    const zigzag = this.unsigned()
    return zigzag % 2 ? null : this.take(zigzag / 2)
  }
  /** A count, and so many entries. */
  list(size) {
    this.take(this.int(4) * size)
  }
  get rest() {
    return this.bytes.length - this.at
  }
}

/** src/kafka/log/segment.rs and producer_state.rs */
function segmentRow(bytes) {
  const row = new Reader(bytes)
  const version = row.int(1)
  if (version < 3 || version > 5) return `segment row ${version}`
  const flags = row.take(61)[4]
  row.list(12)
  row.list(16)
  const producers = new Reader(row.take(row.int(4)))
  row.list(32)
  if (version > 3) row.take(8)
  if (version === 4) row.list(1)
  if (producers.rest > 0) {
    for (let left = producers.int(4); left > 0; left--) producers.take(24 * producers.take(39)[38])
    producers.list(16)
  }
  return flags < 8 && row.rest === 0 && producers.rest === 0
    ? `segment row ${version}`
    : `segment row ${version}, with other fields`
}

/** The batches of a chunk (src/kafka/log/seal.rs), or of a metadata snapshot. */
function batchesOf(bytes, isSealed) {
  const end = isSealed ? bytes.length - 8 - 4 * bytes.readUInt32BE(bytes.length - 8) : bytes.length
  const batches = []
  for (let at = 0; at < end; at += batches.at(-1).length)
    batches.push(bytes.subarray(at, at + 12 + bytes.readUInt32BE(at + 8)))
  return batches
}

function* recordsOf(batch) {
  const records = new Reader(batch.subarray(61))
  while (records.rest > 0) {
    const record = new Reader(records.field())
    record.take(1)
    record.unsigned()
    record.unsigned()
    yield { key: record.field(), value: record.field() }
  }
}

function metaValue(key, value) {
  if (Array.isArray(key)) return `turn of ${key.length} numbers, ${value && 'an entry'}`
  if (value?.base64 === undefined) return `${key}: ${typeof value}`
  const bytes = bytesOf(value)
  if (key === 'cluster') {
    const catalog = JSON.parse(bytes.toString())
    return `catalog ${catalog.version}: ${Object.keys(catalog).sort()}; ${Object.keys(catalog.settings ?? {}).sort()}`
  }
  if (key === 'replication-offset-checkpoint') {
    const [version, ...lines] = bytes.toString().trim().split('\n')
    const sum = /^crc \d+$/.test(lines.at(-1)) && lines.pop() ? ', with a checksum' : ''
    return `${key} ${version}${sum}${lines.every((line) => /^\S+-\d+ \d+$/.test(line)) ? '' : ', with other lines'}`
  }
  return `${key}${key === 'quorum-state' ? ` ${bytes.readInt16BE()}` : ''}: ${bytes.length} bytes`
}

/** The chunks of a database as `[log, bytes]`, the metadata first, with their pieces joined. */
function chunksOf(rows) {
  const chunks = []
  for (const [[log, , piece], value] of rows)
    if (piece > 0) chunks.at(-1)[1] = Buffer.concat([chunks.at(-1)[1], bytesOf(value)])
    else chunks.push([log, bytesOf(value)])
  return chunks
}

/** The chunks in a row, which may be a bundle (src/kafka/storage/bundle.rs). */
function unbundled([log, bytes]) {
  if (bytes.toString('latin1', 0, 4) !== '\xffBDL') return [[log, bytes]]
  const bundle = new Reader(bytes.subarray(4))
  const sizes = Array.from({ length: bundle.int(4) }, () => bundle.take(12).readUInt32BE(8))
  bundle.take(4)
  return sizes.map((size) => [log, bundle.take(size)])
}

/** What an entry of the journal puts (src/kafka/storage/wal/entry.rs), as `[log, bytes]`. */
function entryOf(bytes) {
  const contents = new Reader(bytes)
  const list = new Reader(contents.take(4 + contents.int(4)).subarray(4))
  const entry = { chunks: [], rows: [] }
  while (list.rest > 0) {
    const log = `${list.take(16).toString('hex')}-${list.int(4)}`
    list.take(32 * list.int(1))
    for (const puts of [entry.chunks, entry.rows])
      for (let left = list.int(4); left > 0; left--) puts.push([log, contents.take(list.take(12).readUInt32BE(8))])
  }
  return { ...entry, format: contents.rest === 0 ? 'journal entry' : 'journal entry, with other fields' }
}

function* formatsOfChunks(chunks) {
  const names = new Map()
  for (const [log, bytes] of chunks) {
    const isSealed = bytes.subarray(-4).toString() === 'SEAL'
    const isMetadata = log.startsWith(METADATA)
    yield `${log === SNAPSHOTS ? 'metadata snapshot' : 'chunk'} ${isSealed ? 'with' : 'without'} a seal`
    const topic = names.get(log.slice(0, METADATA.length))
    for (const batch of batchesOf(bytes, isSealed)) {
      yield `batch ${batch[16]}`
      const isControl = batch.readInt16BE(21) & 32
      if (!isControl && !isMetadata && !topic?.startsWith('__')) continue
      for (const { key, value } of recordsOf(batch)) {
        if (isControl) yield `control record ${key.readInt16BE(2)}, version ${value.readInt16BE()}`
        else if (isMetadata) {
          const record = new Reader(value)
          const frame = record.unsigned()
          const type = record.unsigned()
          const version = record.unsigned()
          yield `metadata record ${type}, version ${frame}.${version}`
          if (type !== TOPIC_RECORD) continue
          const name = record.take(record.unsigned() - 1).toString()
          names.set(record.take(16).toString('hex'), name)
        } else if (value) yield `${topic} record ${key.readInt16BE()}, version ${value.readInt16BE()}`
      }
    }
  }
}

/** One sorted line for each format. */
export function formatsOf(databases) {
  const found = new Set()
  for (const { stores } of databases) {
    found.add(`stores: ${Object.keys(stores)}`)
    for (const [key, value] of stores.meta) found.add(metaValue(key, value))
    const inline = stores.meta.filter(([key, value]) => Array.isArray(key) && value).map(([, value]) => bytesOf(value))
    const journal = chunksOf(stores.journal ?? []).flatMap(unbundled)
    const entries = [...journal.map(([, bytes]) => bytes), ...inline].map(entryOf)
    for (const { format } of entries) found.add(format)
    const rows = stores.segments.map(([[log], value]) => [log, bytesOf(value)])
    for (const [log, row] of [...rows, ...entries.flatMap((entry) => entry.rows)])
      found.add(log === SNAPSHOTS ? `metadata snapshot ${row.readInt16BE()}: ${row.length} bytes` : segmentRow(row))
    for (const [key] of stores.chunks) found.add(`chunk key of ${key.length} parts`)
    const chunks = [...chunksOf(stores.chunks).flatMap(unbundled), ...entries.flatMap((entry) => entry.chunks)]
    const [metadata, others] = [true, false].map((is) => chunks.filter(([log]) => log.startsWith(METADATA) === is))
    for (const format of formatsOfChunks([...metadata, ...others])) found.add(format)
  }
  return [...found].sort()
}
