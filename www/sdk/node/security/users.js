// The users of the option `users`, and the credentials for SCRAM (RFC 5802), which Kafka's APIs can change.
import { createHash, createHmac, pbkdf2Sync, randomBytes, timingSafeEqual } from 'node:crypto'

/** Kafka's minimum. */
export const ITERATIONS_MIN = 4096

/** `type`: its number in Kafka's protocol. @typedef {{ name: string, type: number, hash: string, bytes: number }} Scram */
/** @type {Scram[]} */
export const SCRAMS = [
  { name: 'SCRAM-SHA-256', type: 1, hash: 'sha256', bytes: 32 },
  { name: 'SCRAM-SHA-512', type: 2, hash: 'sha512', bytes: 64 },
]

/** @typedef {{ storedKey: Buffer, serverKey: Buffer }} Keys */
/** @typedef {{ salt: Buffer, iterations: number, keys: () => Keys }} Credential */

export class Users {
  #passwords
  /** By user. @type {Map<string, Map<Scram, Credential>>} */ credentials = new Map()

  /** @param {[name: string, password: string][]} passwords */
  constructor(passwords) {
    this.#passwords = new Map(passwords)
    this.reset()
  }

  /** Returns to the credentials of the start. */
  reset() {
    this.credentials.clear()
    for (const [name, password] of this.#passwords)
      for (const scram of SCRAMS) this.set(name, scram, credentialOf(scram, password))
  }

  /** Undefined if the option has no such user. @param {string} name @param {string} password */
  check(name, password) {
    const own = this.#passwords.get(name)
    return own === undefined ? undefined : timingSafeEqual(digest('sha256', own), digest('sha256', password))
  }

  /** @param {string} name @param {Scram} scram @param {Credential} credential */
  set(name, scram, credential) {
    this.credentials.set(name, (this.credentials.get(name) ?? new Map()).set(scram, credential))
  }

  /** @param {string} name @param {Scram} scram */
  delete(name, scram) {
    const own = this.credentials.get(name)
    if (own?.delete(scram) && own.size === 0) this.credentials.delete(name)
  }
}

/** The keys take milliseconds, so they are made at the first login. @param {Scram} scram @param {string} password */
function credentialOf(scram, password) {
  const salt = randomBytes(24)
  /** @type {Keys | undefined} */ let keys
  const derive = () => keysOf(scram, pbkdf2Sync(password, salt, ITERATIONS_MIN, scram.bytes, scram.hash))
  return { salt, iterations: ITERATIONS_MIN, keys: () => (keys ??= derive()) }
}

/** @param {Scram} scram @param {Buffer} saltedPassword @returns {Keys} */
export const keysOf = ({ hash }, saltedPassword) => ({
  storedKey: digest(hash, hmac(hash, saltedPassword, 'Client Key')),
  serverKey: hmac(hash, saltedPassword, 'Server Key'),
})

/** @param {string} hash @param {string | Uint8Array} data */
export const digest = (hash, data) => createHash(hash).update(data).digest()

/** @param {string} hash @param {Buffer} key @param {string} text */
export const hmac = (hash, key, text) => createHmac(hash, key).update(text).digest()
