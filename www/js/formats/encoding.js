// Reads a file's text slice by slice. For a file in another encoding, the error names the place, and U+FFFD is never
// stored.
import { HEAD_BYTES, decoderFor, markedEncoding } from '../../sdk/text.js'
import { ParseError, lineEnds } from './parse-error.js'

/** The number of bytes that are read and parsed at once: some milliseconds of work. */
const SLICE_BYTES = 256 * 1024
/** The number of bytes of a line that is shown in several encodings. */
const EXCERPT_BYTES = 80

/** The encodings, apart from UTF-8, that common spreadsheets and editors save. */
const ENCODINGS = ['windows-1252', 'windows-1250', 'windows-1251', 'euc-kr', 'shift_jis', 'gb18030', 'big5']
/** The encodings of a line that has zero bytes. Some programs fill fields of UTF-8 with them. */
const WITH_ZEROS = ['utf-16le', 'utf-16be', 'utf-8']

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
    return [...(this.bytes.includes(0) ? WITH_ZEROS : []), ...ENCODINGS].flatMap((encoding) => {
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

/** @param {Blob} file */
async function decoderOf(file) {
  const head = await bytesOf(file, 0, HEAD_BYTES)
  const nonText = NO_TEXT.find(([, bytes]) => bytes.every((byte, at) => head[at] === byte))
  if (nonText) throw new ParseError(nonText[0], 0)

  try {
    return decoderFor(head)
  } catch {
    throw new EncodingError(1, markedEncoding(head) ?? 'utf-8', head.subarray(0, EXCERPT_BYTES))
  }
}

/**
 * @param {Blob} file
 * @param {{ encoding?: string, signal?: AbortSignal, sliceBytes?: number }} [options] encoding: in place of what the
 *   file says
 * @returns {AsyncGenerator<{ text: string, bytes: number, last: boolean }>} bytes: read by then
 */
export async function* textOf(file, { encoding, signal, sliceBytes = SLICE_BYTES } = {}) {
  const decoder = encoding ? new TextDecoder(encoding, { fatal: true }) : await decoderOf(file)
  for (let from = 0; from < file.size; from += sliceBytes) {
    signal?.throwIfAborted()
    const bytes = await bytesOf(file, from, from + sliceBytes)
    const last = from + sliceBytes >= file.size
    let text
    try {
      text = decoder.decode(bytes, { stream: !last })
    } catch {
      throw await locateInvalidByte(file, decoder.encoding, from, sliceBytes)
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
