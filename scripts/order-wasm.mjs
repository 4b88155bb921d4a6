// Puts similar functions of a wasm file next to each other, and keeps one of those that are equal: order-wasm.mjs FILE
//
// gzip finds a repetition only within 32 kB, and Rust repeats each generic function for many types. So the order of the functions
// decides about a tenth of the gzipped size. Instructions change only in function numbers and alignment hints.
// The format is in chapter 5 of the WebAssembly specification. What this script does not know of it ends the build.
import { readFileSync, writeFileSync } from 'node:fs'

const SECTION = { custom: 0, types: 3, globals: 6, exports: 7, start: 8, elements: 9, code: 10 }
/** Functions are compared by their pieces of this many bytes. */
const PIECE_BYTES = 6
/** A piece that more functions have says little about them, and takes long to look up. */
const SHARERS_MAX = 1000
/** How far back a piece counts as a repetition, in bytes. It counts in each window: a near one takes fewer bits. */
const WINDOWS = [500, 2000, 8000, 16_000, 24_000, 30_000]
/** Counted on top of the pieces of each function, so that a tiny one does not win with a single match. */
const EXTRA_PIECES = 20
/** Loads and stores promise an alignment of at most 2^2 bytes. It is only a hint, and so more of them are equal. */
const ALIGNMENT_MAX = 2

/** @param {number} code */
const accessesMemory = (code) => code >= 0x28 && code <= 0x3e

/** Reads bytes, and notes the places of function numbers in them. */
class Reader {
  at = 0
  /** @type {{ from: number, target: number, to: number }[]} */
  references = []

  /** @param {Buffer} bytes */
  constructor(bytes) {
    this.bytes = bytes
  }

  get isOver() {
    return this.at >= this.bytes.length
  }

  byte() {
    return this.bytes[this.at++]
  }

  /** An unsigned LEB128. It also skips a signed one. */
  number() {
    for (let value = 0, factor = 1; ; factor *= 128) {
      const byte = this.byte()
      value += (byte & 127) * factor
      if (!(byte & 128)) return value
    }
  }

  /** @template T @param {() => T} read */
  list(read) {
    return Array.from({ length: this.number() }, read)
  }

  /** Bytes after their length. */
  block() {
    const length = this.number()
    return new Reader(this.bytes.subarray(this.at, (this.at += length)))
  }

  reference() {
    this.references.push({ from: this.at, target: this.number(), to: this.at })
  }

  /** Reads one instruction, and returns its code. */
  instruction() {
    const code = this.byte()
    if (accessesMemory(code)) this.bytes[this.at] = Math.min(this.bytes[this.at], ALIGNMENT_MAX)
    // call, return_call, ref.func
    if (code === 0x10 || code === 0x12 || code === 0xd2) this.reference()
    // f32.const, f64.const
    else if (code === 0x43 || code === 0x44) this.at += code === 0x43 ? 4 : 8
    else for (let left = this.operands(code); left > 0; left--) this.number()
    return code
  }

  /** How many numbers follow an instruction's code. @param {number} code */
  operands(code) {
    if ([0x00, 0x01, 0x05, 0x0b, 0x0f, 0x1a, 0x1b, 0xd1].includes(code) || (code >= 0x45 && code <= 0xc4)) return 0
    if ([0x02, 0x03, 0x04, 0x0c, 0x0d, 0x3f, 0x40, 0x41, 0x42, 0xd0].includes(code) || (code >= 0x20 && code <= 0x26))
      return 1
    if ([0x11, 0x13, 0x1c].includes(code) || accessesMemory(code)) return 2
    // br_table
    if (code === 0x0e) return this.number() + 1
    // Saturating conversions, and operations on whole memories and tables.
    const count = code === 0xfc ? [0, 0, 0, 0, 0, 0, 0, 0, 2, 1, 2, 1, 2, 1, 2, 1, 1, 1][this.number()] : undefined
    return count ?? unknown(`the instruction 0x${code?.toString(16)}`)
  }

  constant() {
    while (this.instruction() !== 0x0b);
  }

  /** The bytes with new function numbers. @param {(old: number) => number} numberOf */
  renumbered(numberOf) {
    let at = 0
    const parts = []
    for (const { from, to, target } of this.references) {
      parts.push(this.bytes.subarray(at, from), number(numberOf(target)))
      at = to
    }
    return Buffer.concat([...parts, this.bytes.subarray(at)])
  }
}

/** @param {string} what @returns {never} */
function unknown(what) {
  throw new Error(`scripts/order-wasm.mjs does not know ${what}`)
}

/** @param {number} value */
function number(value) {
  const bytes = []
  for (; value >= 128; value >>>= 7) bytes.push((value & 127) | 128)
  return Buffer.from([...bytes, value])
}

/** @param {Buffer} bytes */
const block = (bytes) => Buffer.concat([number(bytes.length), bytes])
/** @param {Buffer[]} items */
const list = (items) => Buffer.concat([number(items.length), ...items])

/** Notes the function numbers in a section other than the code. @param {number} id @param {Reader} section */
function findReferences(id, section) {
  if (id === SECTION.start) section.reference()
  if (id === SECTION.custom && section.block().bytes.toString() === 'name') unknown('the names of functions')
  if (id === SECTION.globals)
    section.list(() => {
      // The type, and whether it is mutable.
      section.at += 2
      section.constant()
    })
  if (id === SECTION.exports)
    section.list(() => {
      section.block()
      return section.byte() === 0 ? section.reference() : section.number()
    })
  if (id === SECTION.elements)
    section.list(() => {
      if (section.number() !== 0) unknown('this kind of table elements')
      section.constant()
      section.list(() => section.reference())
    })
}

/** @param {Reader} body */
function readFunction(body) {
  // The local variables: how many of which type.
  body.list(() => [body.number(), body.byte()])
  while (!body.isOver) body.instruction()
  return body
}

/** For each function its pieces, each with all functions that have it. @param {Reader[]} bodies */
function sharedPieces(bodies) {
  const known = new Map()
  const all = bodies.map(({ bytes }, index) => {
    const pieces = []
    for (let at = 0; at + PIECE_BYTES <= bytes.length; at++) {
      let hash = 0
      for (let next = at; next < at + PIECE_BYTES; next++) hash = Math.imul(hash ^ bytes[next], 0x01000193)
      if (!known.has(hash)) known.set(hash, { sharers: [], inWindows: WINDOWS.map(() => 0) })
      const piece = known.get(hash)
      if (piece.sharers.at(-1) === index) continue
      piece.sharers.push(index)
      pieces.push(piece)
    }
    return pieces
  })
  return all.map((pieces) => pieces.filter(({ sharers }) => sharers.length > 1 && sharers.length <= SHARERS_MAX))
}

/**
 * The indexes of the functions in their new order: next is always the one that repeats most of those just before it.
 * @param {Reader[]} bodies
 */
function similarOrder(bodies) {
  const pieces = sharedPieces(bodies)
  const scores = new Float64Array(bodies.length)
  const sizes = Float64Array.from(pieces, ({ length }) => length + EXTRA_PIECES)
  /** @param {number} window @param {number} index @param {number} step */
  const move = (window, index, step) => {
    for (const piece of pieces[index]) {
      piece.inWindows[window] += step
      if (piece.inWindows[window] !== Math.max(step, 0)) continue
      // A rare piece counts more: a common one will be in the window again later.
      const { sharers } = piece
      const weight = step / Math.log2(1 + sharers.length)
      for (let at = 0; at < sharers.length; at++) scores[sharers[at]] += weight / sizes[sharers[at]]
    }
  }
  const order = []
  const windows = WINDOWS.map((room) => ({ room, oldest: 0 }))
  while (order.length < bodies.length) {
    let best = 0
    for (let index = 1; index < scores.length; index++) if (scores[index] > scores[best]) best = index
    order.push(best)
    scores[best] = -Infinity
    for (const [at, window] of windows.entries()) {
      move(at, best, 1)
      window.room -= bodies[best].bytes.length
      while (window.room < 0 && order[window.oldest] !== best) {
        const oldest = order[window.oldest++]
        window.room += bodies[oldest].bytes.length
        move(at, oldest, -1)
      }
    }
  }
  return order
}

/**
 * For each function, the index of the first one that is equal to it. Callers of equal functions may be equal, too.
 * @param {Reader[]} bodies @param {number[]} types @param {number} imported
 */
function originals(bodies, types, imported) {
  for (let found = bodies.map((_, index) => index); ;) {
    const firsts = new Map()
    const numberOf = (/** @type {number} */ old) => (old < imported ? old : imported + found[old - imported])
    const next = bodies.map((body, index) => {
      const text = `${types[index]} ${body.renumbered(numberOf).toString('latin1')}`
      if (!firsts.has(text)) firsts.set(text, index)
      return firsts.get(text)
    })
    if (next.every((first, index) => first === found[index])) return found
    found = next
  }
}

/** @param {Buffer<ArrayBuffer>} wasm */
function ordered(wasm) {
  const [header, file] = [wasm.subarray(0, 8), new Reader(wasm.subarray(8))]
  /** @type {[number, Reader][]} */
  const sections = []
  while (!file.isOver) sections.push([file.byte(), file.block()])
  const [typeSection, code] = [SECTION.types, SECTION.code].map(
    (id) => new Map(sections).get(id) ?? unknown('a file without functions'),
  )
  const types = typeSection.list(() => typeSection.number())
  const bodies = code.list(() => readFunction(code.block()))
  // Imported functions have the first numbers.
  const imported = WebAssembly.Module.imports(new WebAssembly.Module(wasm)).filter(
    ({ kind }) => kind === 'function',
  ).length
  const firsts = originals(bodies, types, imported)
  const kept = [...new Set(firsts)]
  const order = similarOrder(kept.map((index) => bodies[index])).map((at) => kept[at])
  const numbers = new Map(order.map((index, place) => [index, imported + place]))
  const numberOf = (/** @type {number} */ old) =>
    old < imported ? old : (numbers.get(firsts[old - imported]) ?? unknown(`the function ${old}`))
  /** @param {number} id @param {Reader} section */
  const content = (id, section) => {
    if (id === SECTION.types) return list(order.map((index) => number(types[index])))
    if (id === SECTION.code) return list(order.map((index) => block(bodies[index].renumbered(numberOf))))
    findReferences(id, section)
    return section.renumbered(numberOf)
  }
  return Buffer.concat([header, ...sections.flatMap(([id, section]) => [number(id), block(content(id, section))])])
}

const wasm = ordered(readFileSync(process.argv[2]))
// Throws if the result is not valid.
new WebAssembly.Module(wasm)
writeFileSync(process.argv[2], wasm)
