// `tabmq/kafkajs/shims`: the parts of Node that kafkajs uses. plugin.js gives them only to kafkajs's files.
import { Buffer } from 'buffer'
import EventEmitter from 'events'
import { assert, util } from '../amqp/shims/small.js'
import { staggered } from '../base/index.js'

export { Buffer }

/** @param {[seconds: number, nanoseconds: number]} [since] */
function hrtime([seconds, nanoseconds] = [0, 0]) {
  const elapsed = Math.round(performance.now() * 1e6) - (seconds * 1e9 + nanoseconds)
  return [Math.floor(elapsed / 1e9), elapsed % 1e9]
}

/**
 * A function of zlib, on the browser's streams.
 * @param {() => GenericTransformStream} createStream
 * @returns {(input: Uint8Array<ArrayBuffer>, done: (error: Error | null, output?: Buffer) => void) => void}
 */
const codec = (createStream) => (input, done) => {
  const output = new Blob([input]).stream().pipeThrough(createStream())
  new Response(output).arrayBuffer().then((bytes) => done(null, Buffer.from(bytes)), done)
}

/** @param {string} message */
const unavailable = (message) => () => {
  throw new Error(message)
}

const net = {
  connect: unavailable('A page has no TCP. Pass socketFactory: cluster.socketFactory() to new Kafka()'),
  isIP: () => 0,
}

export const globals = {
  Buffer,
  global: globalThis,
  process: { env: {}, hrtime },
  tabmqNextStart: staggered(),
}

export const modules = {
  assert,
  crypto: { randomBytes: unavailable("kafkajs can't use SCRAM in a page. Use connectKafka from 'tabmq' instead") },
  events: EventEmitter,
  net,
  tls: net,
  util,
  zlib: { gzip: codec(() => new CompressionStream('gzip')), unzip: codec(() => new DecompressionStream('gzip')) },
}
