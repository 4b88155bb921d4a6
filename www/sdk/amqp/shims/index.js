// What amqplib needs of Node, for a page: the package's sub-path `tabmq/amqp/shims`. plugin.js gives these to amqplib's
// files alone, so the page gets no global, and its other packages don't take it for Node.
import { Buffer, kMaxLength } from 'buffer'
import EventEmitter from 'events'
import { Duplex, PassThrough, Readable, Writable } from 'readable-stream'
import { net, useQueues } from './net.js'
import process from './process.cjs'
import { assert, querystring, setImmediate, url, util } from './small.js'

export { Buffer, useQueues }

/** Node's globals that amqplib uses. */
export const globals = { Buffer, process, setImmediate }

/** Node's modules that amqplib requires. A connection never leaves the page, so `amqps:` needs no TLS. */
export const modules = {
  assert,
  buffer: { Buffer, constants: { MAX_LENGTH: kMaxLength } },
  events: EventEmitter,
  net,
  querystring,
  stream: { Duplex, PassThrough, Readable, Writable },
  tls: net,
  url,
  util,
}
