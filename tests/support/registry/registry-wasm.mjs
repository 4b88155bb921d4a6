// The registry's wasm without the package around it, which would hide a trap.
import { readFileSync } from 'node:fs'
import * as schemas from '../../../dist/sdk/schemas.js'
import { fromRoot } from '../root.mjs'

export const { memory } = schemas.initSync({ module: readFileSync(fromRoot('dist/sdk/schemas_bg.wasm')) })
export const { Schema, readable } = schemas

/** A registry that applies the given records, and then its own, which it adds to `log`. */
export function startRegistry(stored = []) {
  const registry = new schemas.Registry()
  const log = []
  const apply = (record) => {
    log.push(record)
    registry.apply(Buffer.from(record.key), Buffer.from(record.value))
  }
  stored.forEach(apply)
  const ask = (path, body, method = body ? 'POST' : 'GET') => {
    const [, answer, ...records] = registry.handle(method, path, Buffer.from(JSON.stringify(body) ?? ''))
    for (let i = 0; i < records.length; i += 2) apply({ key: records[i], value: records[i + 1] })
    return JSON.parse(answer)
  }
  return { ask, log, free: () => registry.free() }
}
