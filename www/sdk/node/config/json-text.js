// The text of a JSON file or request, as editors and shells save it.

/**
 * Decodes UTF-8 or UTF-16, with or without a byte order mark. Throws for other bytes: a guess could change a name.
 * @param {Uint8Array} bytes
 */
export function jsonText(bytes) {
  const [first, second] = bytes
  // JSON begins with an ASCII character, so a zero byte beside it means UTF-16.
  const isBigEndian = first === 0 || (first === 0xfe && second === 0xff)
  const isLittleEndian = second === 0 || (first === 0xff && second === 0xfe)
  try {
    // A build of Node with little of ICU has no decoder for big-endian text.
    const ordered = isBigEndian ? Buffer.from(bytes).swap16() : bytes
    return new TextDecoder(isBigEndian || isLittleEndian ? 'utf-16le' : 'utf-8', { fatal: true }).decode(ordered)
  } catch (cause) {
    throw new Error('the text is neither UTF-8 nor UTF-16. Save it as UTF-8', { cause })
  }
}
