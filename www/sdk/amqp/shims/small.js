// The parts of Node's assert, querystring, url, util and timers that amqplib uses.
import { inNextTask, tagOf } from '../../base/index.js'

/**
 * @param {unknown} condition
 * @param {string} [message]
 */
export function assert(condition, message = 'Assertion failed') {
  if (!condition) throw Object.assign(new Error(message), { name: 'AssertionError', code: 'ERR_ASSERTION' })
}
assert.ok = assert
assert.equal = (/** @type {unknown} */ one, /** @type {unknown} */ other) => assert(one === other, `${one} == ${other}`)

/**
 * @param {(...given: unknown[]) => void} run
 * @param {unknown[]} given
 */
export const setImmediate = (run, ...given) => inNextTask(() => run(...given))

export const querystring = {
  /**
   * If a name occurs twice, its first value wins, because amqplib takes the first.
   * @param {string} query
   */
  parse: (query) => Object.fromEntries([...new URLSearchParams(query)].reverse()),
  /** @param {string} text */
  unescape: (text) => new URLSearchParams(`v=${text.replace(/[+&]/g, encodeURIComponent)}`).get('v'),
}

export const url = {
  /** Before Chromium 130 and Firefox 122, `URL` finds no host and no user in an amqp: URL. */
  URL: class extends URL {
    #protocol

    /** @param {string} text */
    constructor(text) {
      const scheme = /^amqps?:/i.exec(text)?.[0]
      super(scheme ? `http:${text.slice(scheme.length)}` : text)
      this.#protocol = scheme?.toLowerCase() ?? super.protocol
    }

    get protocol() {
      return this.#protocol
    }
  },
}

/**
 * Unlike `instanceof`, the test also passes the values of another frame.
 * @param {string[]} tags
 */
const hasTag =
  (...tags) =>
  (/** @type {unknown} */ value) =>
    tags.includes(tagOf(value))

export const util = {
  types: {
    isAnyArrayBuffer: hasTag('ArrayBuffer', 'SharedArrayBuffer'),
    isDataView: hasTag('DataView'),
    isDate: hasTag('Date'),
    isMap: hasTag('Map'),
    isRegExp: hasTag('RegExp'),
    isSet: hasTag('Set'),
    isUint8Array: hasTag('Uint8Array'),
  },
  /**
   * @param {(...given: unknown[]) => unknown} call
   * @param {string} warning
   */
  deprecate(call, warning) {
    let hasWarned = false
    return (/** @type {unknown[]} */ ...given) => {
      if (!hasWarned) console.warn(warning)
      hasWarned = true
      return call(...given)
    }
  },
  /**
   * @param {string} pattern
   * @param {unknown[]} values
   */
  format(pattern, ...values) {
    const text = pattern.replace(/%[sdj%]/g, (mark) => {
      if (mark === '%%' || values.length === 0) return mark === '%%' ? '%' : mark
      const value = values.shift()
      return mark === '%j' ? JSON.stringify(value) : String(mark === '%d' ? Number(value) : value)
    })
    return [text, ...values].join(' ')
  },
  /**
   * @param {Function} child
   * @param {Function} parent
   */
  inherits: (child, parent) => void Object.setPrototypeOf(child.prototype, parent.prototype),
  /** @param {Function} call takes a callback last */
  promisify: (call) =>
    /**
     * @this {unknown}
     * @param {unknown[]} given
     */
    function (...given) {
      return new Promise((resolve, reject) =>
        call.call(this, ...given, (/** @type {unknown} */ error, /** @type {unknown} */ value) =>
          error ? reject(error) : resolve(value),
        ),
      )
    },
}
