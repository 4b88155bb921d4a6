// Sends single requests as one user, and connects again if the broker has closed the connection.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Raw, request } from '../raw-kafka.mjs'
import { Codec } from './codec.mjs'
import { API_KEYS } from './schemas.mjs'

/** @import { Value } from './codec.mjs' */

/** @param {string} what begins with the API and the version, as in 'Fetch 12' */
function parsed(what) {
  const [, api, version] = /^(\w+) (\d+)/.exec(what) ?? assert.fail(`no API and version in ${what}`)
  return { api, version: Number(version) }
}

/**
 * A request with its length.
 * @param {string} what begins with the API and the version, as in 'Fetch 12'
 * @param {Value} body
 */
export function frameOf(what, body) {
  const { api, version } = parsed(what)
  const codec = new Codec(`${api}Request`, version)
  const key = API_KEYS.get(api) ?? assert.fail(`clients can't call ${api}`)
  return request(key, version, codec.isFlexible ? '\0' : '', codec.encode(body))
}

export class Client {
  #address
  #login
  /** @type {Raw | undefined} */
  #raw

  /**
   * @param {string} address
   * @param {{ user: string, password: string }} [login] for PLAIN
   */
  constructor(address, login) {
    this.#address = address
    this.#login = login
  }

  /**
   * Sends a request without waiting for a response. Resolves with the connection.
   * @param {string} what begins with the API and the version, as in 'Fetch 12'
   * @param {Value} body
   */
  async send(what, body) {
    const raw = await this.#connected()
    raw.socket.write(frameOf(what, body))
    return raw
  }

  /**
   * Resolves with the response, or with null if the broker closes the connection instead.
   * @param {string} what begins with the API and the version, as in 'Fetch 12'
   * @param {Value} body
   * @returns {Promise<Value>}
   */
  async ask(what, body) {
    const raw = await this.send(what, body)
    // `next` polls, and its pauses would add up over thousands of requests. So it waits only for a late answer.
    await once(raw.socket, 'data', { signal: AbortSignal.timeout(100) }).catch(() => {})
    const frame = await raw.next()
    if (!frame) return null
    const { api, version } = parsed(what)
    const codec = new Codec(`${api}Response`, version)
    return codec.decode(frame.subarray(codec.isFlexible && api !== 'ApiVersions' ? 5 : 4))
  }

  async #connected() {
    if (this.#raw && !this.#raw.isClosed) return this.#raw
    const raw = (this.#raw = new Raw(this.#address))
    if (!this.#login) return raw
    await this.ask('SaslHandshake 1', { mechanism: 'PLAIN' })
    const authBytes = `\0${this.#login.user}\0${this.#login.password}`
    assert.equal((await this.ask('SaslAuthenticate 1', { authBytes })).errorCode, 0)
    return raw
  }

  async close() {
    await this.#raw?.close()
  }
}
