// A certificate for tests of TLS. It is made at test time, so the repository has no key, and nothing expires.
import { X509Certificate, generateKeyPairSync, randomBytes, sign } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defer } from '../defer.mjs'

const DAY_MS = 86_400_000
const TAGS = { boolean: 1, integer: 2, bits: 3, octets: 4, oid: 6, text: 12, time: 23, sequence: 48, set: 49 }
/** RFC 5280's own tags. */
const FIELDS = { version: 0xa0, extensions: 0xa3, DNS: 0x82, IP: 0x87 }
const OIDS = { ecdsaSha256: '2a8648ce3d040302', commonName: '550403', altNames: '551d11', constraints: '551d13' }

/** A value in DER. Node can't make certificates, and node-forge only those with RSA. */
function der(tag, ...parts) {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)))
  const bytes = body.length < 256 ? [body.length] : [body.length >> 8, body.length & 255]
  const length = body.length < 128 ? bytes : [128 + bytes.length, ...bytes]
  return Buffer.from([tag, ...length, ...body])
}
const sequence = (...parts) => der(TAGS.sequence, ...parts)
const oid = (name) => der(TAGS.oid, Buffer.from(OIDS[name], 'hex'))
const time = (ms) => der(TAGS.time, new Date(ms).toISOString().replace(/^..|[-:T]|\.\d+/g, ''))
const extension = (name, ...parts) => sequence(oid(name), der(TAGS.octets, sequence(...parts)))

/** @param {string} entry as in 'DNS:localhost' or 'IP:127.0.0.1' */
function altName(entry) {
  const [kind, name] = entry.split(':')
  return der(FIELDS[kind], kind === 'IP' ? name.split('.').map(Number) : name)
}

/**
 * @param {string} commonName
 * @param {string} names
 */
function selfSigned(commonName, names) {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' })
  const algorithm = sequence(oid('ecdsaSha256'))
  const subject = sequence(der(TAGS.set, sequence(oid('commonName'), der(TAGS.text, commonName))))
  const isAuthority = extension('constraints', der(TAGS.boolean, [255]))
  const signed = sequence(
    der(FIELDS.version, der(TAGS.integer, [2])),
    der(TAGS.integer, [1], randomBytes(8)),
    algorithm,
    subject,
    sequence(time(Date.now()), time(Date.now() + 2 * DAY_MS)),
    subject,
    publicKey.export({ type: 'spki', format: 'der' }),
    der(FIELDS.extensions, sequence(isAuthority, extension('altNames', ...names.split(',').map(altName)))),
  )
  const whole = sequence(signed, algorithm, der(TAGS.bits, [0], sign('sha256', signed, privateKey)))
  return { cert: String(new X509Certificate(whole)), key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })) }
}

/**
 * A self-signed certificate for localhost and 127.0.0.1 and its key, as PEM texts and as files that last until the end
 * of the test. A client trusts it with `ca: cert`.
 * @param {import('node:test').TestContext} t
 * @param {string} [names] other ones, as in 'DNS:localhost'
 */
export async function certificate(t, names) {
  // Without a DNS name, clients would accept the common name.
  const { cert, key } = names ? selfSigned('tabmq-test', names) : selfSigned('localhost', 'DNS:localhost,IP:127.0.0.1')
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-tls-'))
  defer(t, () => rm(folder, { recursive: true }))
  const certFile = join(folder, 'cert.pem')
  const keyFile = join(folder, 'key.pem')
  await Promise.all([writeFile(certFile, cert), writeFile(keyFile, key, { mode: 0o600 })])
  return { cert, key, certFile, keyFile }
}
