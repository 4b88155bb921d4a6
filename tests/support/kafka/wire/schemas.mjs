// Reads the tables of src/kafka/protocol, so that a test can send every request without Java. A wrong table would show
// in tests/clients/kafka/acls/compare.mjs, where Apache Kafka reads and writes the same messages.
/// <reference lib="esnext.iterator" />
import assert from 'node:assert/strict'
import { readFileSync, readdirSync } from 'node:fs'
import { fromRoot } from '../../root.mjs'

/**
 * @typedef {object} Field
 * @property {string} name in camel case
 * @property {string} type in Rust
 * @property {string} [initial] the default, in Rust
 * @property {number} first version
 * @property {number} last version
 * @property {number} [tag]
 *
 * @typedef {object} Schema
 * @property {number} flexible the first flexible version
 * @property {Map<string, Field[]>} structs
 */

const FIELD = /^\s*(?:\[(.*?)\] )?(\w+): ([\w<>]+)(?: = (.+))?;$/gm

/** @param {string} path */
const source = (path) => readFileSync(fromRoot(`src/kafka/protocol/${path}`), 'utf8')
const MESSAGES = readdirSync(fromRoot('src/kafka/protocol/messages'))
  .map((file) => source(`messages/${file}`))
  .join('\n')

/** The key of each API that is served to clients, by its name. */
export const API_KEYS = new Map(
  source('api.rs')
    .matchAll(/^ +(\d+) (\w+) \d+\.\.=\d+\s+from (?:client|any)\b/gm)
    .map(([, key, name]) => [name, Number(key)]),
)

/** The name of each error, by its code. */
export const ERRORS = new Map(
  source('error.rs')
    .matchAll(/^ {4}(-?\d+) (\w+)/gm)
    .map(([, code, name]) => [Number(code), name]),
)

/**
 * @param {RegExpExecArray} match
 * @returns {Field}
 */
function field([, marks = '', name, type, initial]) {
  const [, first = 0, open, last] = /(?:^|, )(\d+)(?:(\+)|-(\d+))?/.exec(marks) ?? [marks, 0, '+']
  const tag = /tag (\d+)/.exec(marks)?.[1]
  return {
    name: name.replace(/_(.)/g, (_, letter) => letter.toUpperCase()),
    type,
    initial,
    first: Number(first),
    last: open ? Infinity : Number(last ?? first),
    tag: tag === undefined ? undefined : Number(tag),
  }
}

/** @type {Map<string, Schema>} */
const SCHEMAS = new Map()
for (const [, name, flexible, body] of MESSAGES.matchAll(/^message! \{ \w+::(\w+), flexible (\w+)\+?;(.*?)^\}/gms)) {
  const structs = body.matchAll(/^ {4}(\w+) \{(.*?)^ {4}\}/gms)
  SCHEMAS.set(name, {
    flexible: flexible === 'never' ? Infinity : Number(flexible),
    structs: new Map(structs.map(([, struct, fields]) => [struct, [...fields.matchAll(FIELD).map(field)]])),
  })
}
for (const [, alias, message] of MESSAGES.matchAll(/^pub type (\w+) = (\w+Request);/gm))
  for (const { structs } of SCHEMAS.values()) structs.set(alias, schemaOf(message).structs.get(message) ?? [])

/** @param {string} message as in 'FetchRequest' */
export function schemaOf(message) {
  return SCHEMAS.get(message) ?? assert.fail(`src/kafka/protocol/messages has no ${message}`)
}
