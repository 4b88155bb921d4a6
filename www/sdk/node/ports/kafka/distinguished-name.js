// The subject of a certificate as Java's X500Principal prints it (RFC 2253), which is how ACLs name a client. Node's
// own text has other keywords and escapes.

/** The attributes that RFC 2253 names. Any other is printed as its OID, with its value in hex. */
const KEYWORDS = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
])
/** By the tags of UTF8String, PrintableString, T61String, IA5String, GeneralString and BMPString. */
const ENCODINGS = /** @type {Map<number, BufferEncoding>} */ (
  new Map([
    [0x0c, 'utf8'],
    [0x13, 'latin1'],
    [0x14, 'latin1'],
    [0x16, 'latin1'],
    [0x1b, 'latin1'],
    [0x1e, 'utf16le'],
  ])
)
const VERSION_TAG = 0xa0

/** @typedef {{ tag: number, content: Buffer, whole: Buffer }} DerValue */

/**
 * Throws if the certificate is not DER.
 * @param {Buffer} certificate
 */
export function distinguishedNameOf(certificate) {
  const [signed] = valuesIn(valuesIn(certificate)[0].content)
  const [_serial, _algorithm, _issuer, _validity, subject] = valuesIn(signed.content).filter(
    ({ tag }) => tag !== VERSION_TAG,
  )
  return valuesIn(subject.content)
    .map((part) => valuesIn(part.content).map(attributeText).join('+'))
    .reverse()
    .join(',')
}

/** @param {DerValue} attribute */
function attributeText(attribute) {
  const [type, { tag, content, whole }] = valuesIn(attribute.content)
  const oid = oidText(type.content)
  const keyword = KEYWORDS.get(oid)
  const encoding = ENCODINGS.get(tag)
  if (!keyword || !encoding) return `${keyword ?? oid}=#${whole.toString('hex')}`

  // A BMPString is big-endian.
  const text = (encoding === 'utf16le' ? Buffer.from(content).swap16() : content).toString(encoding)
  const escaped = text
    .replace(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replace(/^[ \r]+|(?<![ \r])[ \r]+$/g, (blanks) => blanks.replace(/./gs, '\\$&'))
  return `${keyword}=${escaped}`
}

/** @param {Buffer} bytes */
function oidText(bytes) {
  const arcs = []
  let arc = 0n
  for (const byte of bytes) {
    arc = (arc << 7n) | BigInt(byte & 0x7f)
    if (byte & 0x80) continue
    arcs.push(arc)
    arc = 0n
  }
  const [joined, ...rest] = arcs
  const first = joined < 80n ? joined / 40n : 2n
  return [first, joined - first * 40n, ...rest].join('.')
}

/**
 * The values that follow each other in these bytes.
 * @param {Buffer} bytes
 */
function valuesIn(bytes) {
  /** @type {DerValue[]} */
  const values = []
  for (let at = 0; at < bytes.length;) {
    const head = bytes.readUInt8(at + 1)
    const lengthBytes = head & 0x80 ? head & 0x7f : 0
    const start = at + 2 + lengthBytes
    const end = start + (head & 0x80 ? bytes.readUIntBE(at + 2, lengthBytes) : head)
    values.push({ tag: bytes[at], content: bytes.subarray(start, end), whole: bytes.subarray(at, end) })
    at = end
  }
  return values
}
