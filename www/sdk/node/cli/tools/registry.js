// A console tool's way to a schema registry. It uses node:http, because `fetch` takes no private CA.
import { importRegistry } from '../../../platform/index.js'
import { transportReasonOf } from '../../migrate/rabbitmq/address.js'
import { httpClient } from '../../migrate/rabbitmq/libraries.js'
import { tlsOf } from './connection.js'
import { ending } from './output.js'
import { checked, wrong } from './usage.js'

const TIMEOUT_MS = 20_000
const RESPONSE_BYTES_MAX = 16 << 20
/** Every registry has this route. */
const TYPES_PATH = '/schemas/types'
/** By an error's code. @type {[RegExp, string][]} */
const ADVICE = [
  [/ECONNREFUSED/, 'Start the cluster with --registry-port'],
  [/ECONNRESET/, 'Check the port, and whether it needs https://'],
  [/SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)/, 'For a private CA, set schema.registry.ssl.truststore.location'],
]

export class Registry {
  #url
  #options
  /** Set once the registry has been out of service, which says nothing about a record. @type {Error | undefined} */
  failure

  /** @param {{ ca?: string }} values @param {import('./properties.js').Properties} properties */
  constructor(values, properties) {
    const label = properties.label('schema.registry.url')
    const text = properties.text('schema.registry.url') ?? 'http://localhost:8081'
    if (!/^https?:\/\/[^/?#]+[^@?#,]*$/.test(text) || !URL.canParse(text))
      wrong(`${label}: must be one URL, such as http://localhost:8081`)
    const { username, password, protocol, origin, pathname } = new URL(text)
    for (const prefix of ['', 'schema.registry.'])
      properties.choice(`${prefix}basic.auth.credentials.source`, ['URL', 'USER_INFO'])
    const auth = username
      ? checked(label, () => decodeURIComponent(`${username}:${password}`))
      : properties.text('basic.auth.user.info', 'schema.registry.basic.auth.user.info')
    this.#url = origin + pathname.replace(/\/+$/, '')
    this.#options = { auth, ...(protocol === 'https:' && tlsOf(values, properties, 'schema.registry.ssl')) }
  }

  async openCodec() {
    return (await importRegistry())._openCodec(this)
  }

  /** @param {string} path @param {{ method?: string, body?: unknown }} [init] */
  async fetch(path, { method, body } = {}) {
    const { request } = httpClient(this.#url.startsWith('https:'))
    const headers = { 'content-type': 'application/vnd.schemaregistry.v1+json' }
    /** @type {NodeJS.Timeout | undefined} */ let timer
    try {
      /** @type {import('node:http').IncomingMessage} */
      const response = await new Promise((resolve, reject) => {
        const options = { ...this.#options, method, headers, agent: false, signal: ending.signal }
        const asking = request(this.#url + path, options, resolve)
          .on('error', reject)
          .end(body)
        timer = setTimeout(() => asking.destroy(new Error(`no answer in ${TIMEOUT_MS / 1000} s`)), TIMEOUT_MS)
      })
      let text = ''
      for await (const part of response.setEncoding('utf8'))
        if ((text += part).length > RESPONSE_BYTES_MAX) throw new Error('its response is too large')
      const status = response.statusCode ?? 0
      if (status === 401)
        throw new Error('it wants a valid login. Set the property basic.auth.user.info to NAME:PASSWORD')
      if (![200, 400, 404, 409, 422].includes(status) || !/^\s*[{[]/.test(text))
        throw new Error(`it answers with HTTP ${status}: ${text.slice(0, 200)}`)
      // A wrong URL must not pass for a missing schema, whose records would be consumed undecoded.
      if (status === 404 && path === TYPES_PATH) throw new Error('there is no registry at this URL')
      if (status === 404 && !/"error_code"\s*:\s*404\d\d/.test(text)) await this.fetch(TYPES_PATH)
      return { status, text: async () => text }
    } catch (error) {
      const why = transportReasonOf(error) ?? (error.message || error.code)
      const advice = ADVICE.flatMap(([code, sentence]) => (code.test(error.code) ? `. ${sentence}` : [])).join('')
      this.failure ??=
        ending.signal.reason ?? new Error(`The schema registry at ${this.#url} can't be used: ${why}${advice}`)
      throw this.failure
    } finally {
      clearTimeout(timer)
    }
  }
}
