// Reads a file's text slice by slice. The byte order mark decides the encoding. Without one it is UTF-8, or UTF-16 if
// the zero bytes show it. Decoding is strict: for a file in another encoding, the error names the place, and U+FFFD is
// never stored.
import { ParseError, lineEnds } from './parse-error.js'

/** The number of bytes that are read and parsed at once: some milliseconds of work. */
const SLICE_BYTES = 256 * 1024
const HEAD_BYTES = 4096
/** The number of bytes of a line that is shown in several encodings. */
const EXCERPT_BYTES = 80

/** The share of zero bytes that a text may have: some programs fill fields with them. */
const ZEROS_OF_TEXT = 0.05

/** The encodings, apart from UTF-8, that common spreadsheets and editors save. */
const ENCODINGS = [
  'windows-1252',
  'windows-1250',
  'windows-1251',
  'euc-kr',
  'shift_jis',
  'gb18030',
  'big5',
  'utf-16le',
  'utf-16be',
]

/** The file has bytes that are invalid in its encoding. */
export class EncodingError extends ParseError {
  /**
   * @param {number} line
   * @param {string} encoding
   * @param {Uint8Array} bytes the bytes of that line, or of its beginning
   */
  constructor(line, encoding, bytes) {
    super('encoding', line, { encoding: encoding.toUpperCase() })
    this.bytes = bytes
  }

  /** The line in each encoding in which its bytes are valid, so that the user can see which one is right. */
  get choices() {
    return ENCODINGS.flatMap((encoding) => {
      if (encoding.startsWith('utf-16') && !this.bytes.includes(0)) return []
      try {
        // The line may continue after these bytes.
        const text = new TextDecoder(encoding, { fatal: true }).decode(this.bytes, { stream: true })
        return [{ encoding, text: text.split(/[\r\n]/, 1)[0] }]
      } catch {
        return []
      }
    })
  }
}

/**
 * The first bytes of files that are not text.
 * @type {[string, number[]][]}
 */
const NO_TEXT = [
  ['utf32', [0xff, 0xfe, 0, 0]],
  ['workbook', [0x50, 0x4b, 3, 4]],
  ['workbook', [0xd0, 0xcf, 0x11, 0xe0]],
  ['binary', [0x89, 0x50, 0x4e, 0x47]],
  ['binary', [0xff, 0xd8, 0xff]],
  ['binary', [0x25, 0x50, 0x44, 0x46, 0x2d]],
  ['compressed', [0x1f, 0x8b]],
]

/**
 * @param {Uint8Array} head a file's first bytes
 * @returns {string} the encoding's name for TextDecoder
 */
function encodingOf(head) {
  const begins = (/** @type {number[]} */ bytes) => bytes.every((byte, at) => head[at] === byte)
  const nonText = NO_TEXT.find(([, bytes]) => begins(bytes))
  if (nonText) throw new ParseError(nonText[0], 0)
  if (begins([0xef, 0xbb, 0xbf])) return 'utf-8'
  if (begins([0xff, 0xfe])) return 'utf-16le'
  if (begins([0xfe, 0xff])) return 'utf-16be'

  // In UTF-16 each ASCII character has a zero byte, always on the same side. Other text has hardly any.
  const zeros = [0, 0]
  head.forEach((byte, at) => {
    if (byte === 0) zeros[at % 2]++
  })
  if (zeros[0] + zeros[1] <= head.length * ZEROS_OF_TEXT) return 'utf-8'
  if (zeros[0] > 0 && zeros[1] > 0) throw new ParseError('binary', 0)
  return zeros[1] > 0 ? 'utf-16le' : 'utf-16be'
}

/**
 * @param {Blob} file
 * @param {{ encoding?: string, signal?: AbortSignal, sliceBytes?: number }} [options] encoding: in place of what the
 *   file says
 * @returns {AsyncGenerator<{ text: string, bytes: number, last: boolean }>} bytes: read by then
 */
export async function* textOf(file, { encoding, signal, sliceBytes = SLICE_BYTES } = {}) {
  encoding ??= encodingOf(await bytesOf(file, 0, HEAD_BYTES))
  const decoder = new TextDecoder(encoding, { fatal: true })
  for (let from = 0; from < file.size; from += sliceBytes) {
    signal?.throwIfAborted()
    const bytes = await bytesOf(file, from, from + sliceBytes)
    const last = from + sliceBytes >= file.size
    let text
    try {
      text = decoder.decode(bytes, { stream: !last })
    } catch {
      throw await locateInvalidByte(file, encoding, from, sliceBytes)
    }
    yield { text, bytes: from + bytes.length, last }
  }
}

/**
 * Finds the first invalid byte, which the decoder does not report. Decodes the text before the slice again, and then
 * the slice byte by byte.
 * @param {Blob} file
 * @param {string} encoding
 * @param {number} sliceStart where the slice begins
 * @param {number} sliceBytes
 */
async function locateInvalidByte(file, encoding, sliceStart, sliceBytes) {
  const decoder = new TextDecoder(encoding, { fatal: true })
  let line = 1
  let before = ''
  for (let from = 0; from <= sliceStart; from += sliceBytes) {
    const bytes = await bytesOf(file, from, from + sliceBytes)
    const step = from < sliceStart ? bytes.length : 1
    for (let at = 0; at < bytes.length; at += step) {
      try {
        // Prepend the previous character, so that a CR LF that is split between two steps counts once.
        const text = before + decoder.decode(bytes.subarray(at, at + step), { stream: true })
        line += lineEnds(text) - lineEnds(before)
        before = text.slice(-1)
      } catch {
        return new EncodingError(line, encoding, await lineAround(file, from + at))
      }
    }
  }
  // All bytes were valid, but the last character is incomplete.
  return new EncodingError(line, encoding, await lineAround(file, file.size - 1))
}

/**
 * The bytes around a position, from the beginning of its line if that is near.
 * @param {Blob} file
 * @param {number} at
 */
async function lineAround(file, at) {
  const from = Math.max(0, at - EXCERPT_BYTES / 2)
  const bytes = await bytesOf(file, from, from + EXCERPT_BYTES)
  return bytes.subarray(bytes.subarray(0, at - from).findLastIndex((byte) => byte === 10 || byte === 13) + 1)
}

/**
 * @param {Blob} file
 * @param {number} from
 * @param {number} to
 */
const bytesOf = async (file, from, to) => new Uint8Array(await file.slice(from, to).arrayBuffer())
