// readable-stream is Node's `stream`, and has no types of its own.
declare module 'readable-stream' {
  export { Duplex, PassThrough, Readable, Writable } from 'node:stream'
}
