// protoc.json has protoc's descriptor of each file, and a record with its JSON as Google's Python library writes them.
import { readFileSync } from 'node:fs'

const read = (name) => readFileSync(new URL(name, import.meta.url), 'utf8')
const compiled = JSON.parse(read('protoc.json'))

export const order = { ...compiled.order, text: read('order.proto') }
export const legacy = { ...compiled.legacy, text: read('legacy.proto') }

export const proto3 = (text) => `syntax = "proto3"; ${text}`
export const varint = (n) => (n < 128 ? [n] : [(n % 128) + 128, ...varint(Math.floor(n / 128))])

/** A field with a length. */
export function field(number, ...parts) {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)))
  return Buffer.concat([Buffer.from([...varint(number * 8 + 2), ...varint(body.length)]), body])
}
