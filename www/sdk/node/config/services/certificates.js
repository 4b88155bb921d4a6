// A service's certificates and keys, from PEM, JKS or PKCS #12.
import { spawnSync } from 'node:child_process'
import { X509Certificate, createPrivateKey } from 'node:crypto'
import { createRequire } from 'node:module'
import { runInNewContext } from 'node:vm'
import { markedEncoding } from '../../../text.js'
import { pemTextOf } from '../text-files.js'

/** @typedef {import('../../security/options.js').Tls} Tls */

/** A damaged store can ask for billions of iterations. */
const DECRYPT_MS_MAX = 30_000

/**
 * The decrypted stores. Listeners and brokers mostly share a store, and decrypting it is slow.
 * @type {Map<string, string>}
 */
const decrypted = new Map()

/**
 * The contents of a store in PEM. Throws if it is damaged, or a password is wrong.
 * @param {Buffer} bytes
 * @param {string} [password]
 * @param {string | false} [keyPassword] false for a truststore
 */
export function pemOfStore(bytes, password = '', keyPassword = password) {
  // Stores in JKS and PKCS #12 are binary.
  if (markedEncoding(bytes) || bytes.includes('-----BEGIN ')) return pemTextOf(bytes)
  /** @type {typeof import('./keystores.cjs')} */
  const { toPem } = createRequire(import.meta.url)('./keystores.cjs')
  const id = JSON.stringify([bytes.toString('base64'), password, keyPassword])
  const read = () => toPem(bytes, password, keyPassword)
  return decrypted.getOrInsertComputed(id, () =>
    String(runInNewContext('read()', { read }, { timeout: DECRYPT_MS_MAX })),
  )
}

/**
 * Finds the PEM blocks of one kind, and restores their line breaks, which a property replaces with spaces.
 * @param {string} text
 * @param {string} kind the end of the label
 */
const blocksIn = (text, kind) =>
  [...text.matchAll(/-----BEGIN ([A-Z ]{1,40})-----([\s\w+/=\\]*)-----END/g)].flatMap(([, label, body]) => {
    const lines = body.replace(/\\n|[\s\\]/g, '').replace(/.{1,64}/g, '$&\n')
    return label.endsWith(kind) ? `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n` : []
  })

/**
 * Parses the certificates in a text. Throws if one is damaged.
 * @param {string} text
 */
export const certificatesIn = (text) => blocksIn(text, 'CERTIFICATE').map((pem) => new X509Certificate(pem))

/**
 * Java reads keys that are encrypted with DES or RC2. Node does so only with a flag, so a child process converts such a
 * key.
 * @param {{ key: string, passphrase: string }} options
 */
function privateKey(options) {
  try {
    return createPrivateKey(options)
  } catch (error) {
    if (!options.key.includes('ENCRYPTED') || !/unsupported/i.test(error.message)) throw error
    const input = JSON.stringify(options)
    const script = `require('crypto').createPrivateKey(JSON.parse(require('fs').readFileSync(0))).export({ type: 'pkcs8', format: 'pem' })`
    const child = { input, timeout: DECRYPT_MS_MAX, env: { ...process.env, NODE_OPTIONS: '' } }
    const convert = () => String(spawnSync(process.execPath, ['--openssl-legacy-provider', '-p', script], child).stdout)
    return createPrivateKey(decrypted.getOrInsertComputed(input, convert))
  }
}

/**
 * The first key of the text with its chain of certificates, if it has both.
 * @param {string} text
 * @param {string} [passphrase]
 * @returns {Tls | undefined}
 */
export function pairIn(text, passphrase = '') {
  try {
    const key = privateKey({ key: blocksIn(text, 'PRIVATE KEY')[0], passphrase })
    const all = certificatesIn(text)
    /** @type {X509Certificate[]} */
    const chain = []
    let next = all.find((one) => one.checkPrivateKey(key))
    while (next && !chain.includes(next)) {
      chain.push(next)
      next = all.find((one) => chain.at(-1)?.checkIssued(one))
    }
    if (chain.length === 0) return undefined
    return { cert: chain.join(''), key: String(key.export({ type: 'pkcs8', format: 'pem' })) }
  } catch {
    return undefined
  }
}
