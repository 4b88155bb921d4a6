// Loaded into the command with --import. It stops the process right after a chosen request to the target, whose answer
// the command thus never sees if the test kills it there. The test hears of the stop, and ends it, on file
// descriptor 3.
import { readSync, writeSync } from 'node:fs'
import { Socket } from 'node:net'

/** @type {import('./command.mjs').Point & { ports: number[] }} */
const { ports, api, naming = '', count } = JSON.parse(process.env.TABMQ_TEST_STOP_AT)
/**
 * The start of a request that is not yet written completely.
 * @type {WeakMap<Socket, Buffer>}
 */
const partial = new WeakMap()
let seen = 0

/**
 * CreateTopics ends with `validate_only` and its tagged fields.
 * @param {Buffer} request
 */
const isDryRun = (request) => api === 19 && request.at(-2) === 1

const write = Socket.prototype.write
Socket.prototype.write = function (/** @type {Uint8Array} */ bytes, ...more) {
  const result = write.call(this, bytes, ...more)
  if (!ports.includes(this.remotePort)) return result
  let rest = Buffer.concat([partial.get(this) ?? Buffer.alloc(0), bytes])
  while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE()) {
    const request = rest.subarray(0, 4 + rest.readInt32BE())
    rest = rest.subarray(request.length)
    if (request.readInt16BE(4) !== api || !request.includes(naming) || isDryRun(request) || ++seen !== count) continue
    while (this.writableCorked) this.uncork()
    writeSync(3, '.')
    readSync(3, Buffer.alloc(1))
  }
  partial.set(this, rest)
  return result
}
