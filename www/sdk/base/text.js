// Turns a user's bytes into text, for the page and the command. The byte order mark decides the encoding, and without
// one it is UTF-8, unless the format declares another. Anything else is refused, because a guess could change a name or
// a password.

/** @type {Record<string, number[]>} */
const MARKS = { 'utf-8': [0xef, 0xbb, 0xbf], 'utf-16le': [0xff, 0xfe], 'utf-16be': [0xfe, 0xff] }
/** The number of bytes that `decoderFor` looks at. */
export const HEAD_BYTES = 4096

/** The bytes are no text in their encoding. */
export class TextError extends Error {
  name = 'TextError'
}

/**
 * The encoding that a byte order mark names.
 * @param {Uint8Array} head the first bytes
 */
export const markedEncoding = (head) =>
  Object.keys(MARKS).find((encoding) => MARKS[encoding].every((byte, at) => head[at] === byte))

/**
 * Returns a strict decoder that drops the byte order mark.
 * @param {Uint8Array} head the first bytes
 * @param {string} [declared] the encoding of a text without a mark
 * @throws {TextError} if the first line has a zero. UTF-32, and UTF-16 without a mark, would otherwise pass as valid
 */
export function decoderFor(head, declared = 'utf-8') {
  const encoding = markedEncoding(head) ?? declared
  if (/^[^\n]*\n?\0/.test(new TextDecoder(encoding).decode(head.subarray(0, HEAD_BYTES))))
    throw new TextError('the text is binary, UTF-32, or UTF-16 without a byte order mark. Save it as UTF-8')
  return new TextDecoder(encoding, { fatal: true })
}

/**
 * Removes a format's comments from a text, and keeps its line breaks.
 * @typedef {(text: string) => string} WithoutComments
 */

/**
 * Decodes a whole file.
 * @param {Uint8Array} bytes
 * @param {WithoutComments} [withoutComments] lets comments have any bytes, as the programs that own the format do
 * @param {string} [declared] as in `decoderFor`
 * @throws {TextError}
 */
export function decodeText(bytes, withoutComments, declared) {
  const decoder = decoderFor(bytes, declared)
  try {
    return decoder.decode(bytes)
  } catch (cause) {
    const text = new TextDecoder(decoder.encoding).decode(bytes)
    const lines = withLineFeeds(text)
    const [valid, rest] = (withoutComments?.(lines) ?? lines).split('\ufffd', 2)
    if (rest === undefined) return text
    const line = valid.split('\n').length
    throw new TextError(`line ${line} is not ${decoder.encoding.toUpperCase()}. Save the text as UTF-8`, { cause })
  }
}

/** @param {string} text */
const withLineFeeds = (text) => text.replace(/\r\n?/g, '\n')

/**
 * A file's text, with `\n` at the end of each line. Throws as `decodeText` does.
 * @param {Uint8Array} bytes
 * @param {WithoutComments} [withoutComments]
 * @param {string} [declared]
 */
export const textOf = (bytes, withoutComments, declared) => withLineFeeds(decodeText(bytes, withoutComments, declared))

/**
 * @param {RegExp} tokens matches what may hide a comment's sign, and comments, which are its group and end the match
 * @returns {WithoutComments}
 */
export const blanking = (tokens) => (text) =>
  text.replace(
    tokens,
    (token, comment = '') => token.slice(0, token.length - comment.length) + comment.replace(/[^\n]+/g, ''),
  )

/** In Java's properties, a line that continues a value is no comment. */
export const withoutPropertiesComments = /* @__PURE__ */ blanking(/^[ \t\f]*([#!][^\n]*)|(?:[^\\\n]+|\\[^]?)+/gm)

/**
 * PEM allows any text around its blocks. One that begins inside a line is a value of another format, such as JSON.
 * @type {WithoutComments}
 */
export const withoutPemComments = (text) =>
  /^-----BEGIN /m.test(text) ? blanking(/-----BEGIN [^]*?(?:-----END |$)|([^-]+)/g)(text) : text

/**
 * The text of a PEM file. Throws as `decodeText` does.
 * @param {Uint8Array} bytes
 */
export const pemTextOf = (bytes) => textOf(bytes, withoutPemComments)
