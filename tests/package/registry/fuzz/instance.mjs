// The registry's wasm without the package around it, which would hide a trap.
import { readFileSync } from 'node:fs'
import * as schemas from '../../../../dist/sdk/schemas.js'
import { fromRoot } from '../../../support/root.mjs'

export const { memory } = schemas.initSync({ module: readFileSync(fromRoot('dist/sdk/schemas_bg.wasm')) })
export const { Schema, readable } = schemas

/** A registry that applies its own records. */
export function startRegistry() {
  const registry = new schemas.Registry()
  const ask = (path, body) => {
    const [, answer, ...records] = registry.handle(body ? 'POST' : 'GET', path, Buffer.from(JSON.stringify(body) ?? ''))
    for (let i = 0; i < records.length; i += 2) registry.apply(Buffer.from(records[i]), Buffer.from(records[i + 1]))
    return JSON.parse(answer)
  }
  return { ask, free: () => registry.free() }
}
