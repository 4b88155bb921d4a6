// The registry's wasm without a cluster, for tests of Avro and JSON Schema. A schema is given as a value.
import { readFileSync } from 'node:fs'
import { initSync, Registry, Schema } from '../../../dist/sdk/schemas.js'
import { fromRoot } from '../root.mjs'

initSync({ module: readFileSync(fromRoot('dist/sdk/schemas_bg.wasm')) })

/** @param {string} schemaType */
export function schemaFormat(schemaType) {
  /**
   * @param {string} text
   * @param {Record<string, unknown>} imports
   */
  const parseText = (text, imports = {}) =>
    new Schema(
      schemaType,
      text,
      Object.entries(imports).flatMap(([name, schema]) => [name, JSON.stringify(schema)]),
    )
  /** @param {unknown} schema */
  const parse = (schema, imports = {}) => parseText(JSON.stringify(schema), imports)
  /**
   * The code and path of each problem.
   * @param {unknown} reader
   * @param {unknown} writer
   */
  function problems(reader, writer, readerImports = {}, writerImports = {}) {
    const both = [parse(reader, readerImports), parse(writer, writerImports)]
    /** @type {{ code: string, path: string }[]} */
    const found = JSON.parse(both[0].problems(both[1]))
    for (const schema of both) schema.free()
    return found.map(({ code, path }) => `${code} ${path}`.trim()).join(', ')
  }
  /**
   * The ids that these texts get in a new registry, each in its own subject.
   * @param {string[]} texts
   */
  function ids(...texts) {
    const registry = new Registry()
    const found = texts.map((schema, subject) => {
      const body = Buffer.from(JSON.stringify({ schemaType, schema }))
      const [, answer, ...records] = registry.handle('POST', `/subjects/${subject}/versions`, body)
      for (let at = 0; at < records.length; at += 2)
        registry.apply(Buffer.from(records[at]), Buffer.from(records[at + 1]))
      return JSON.parse(answer).id ?? answer
    })
    registry.free()
    return found
  }
  return { parse, parseText, problems, ids }
}

/**
 * The result, or undefined after a refusal. A trap or a stack overflow is thrown.
 * @template T
 * @param {() => T} run
 */
export function unlessRefused(run) {
  try {
    return run()
  } catch (error) {
    if (Object.getPrototypeOf(error) !== Error.prototype) throw error
    return undefined
  }
}
