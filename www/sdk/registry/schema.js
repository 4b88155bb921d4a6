// Schemas that decode and encode records. They keep their texts, so that a new wasm instance can parse them again.

/** A wasm instance is replaced once the schemas that it has parsed weigh more than this together. */
const PARSED_WEIGHT_MAX = 8 << 20
/** What a schema weighs besides its characters. */
export const BASE_WEIGHT = 2048

/**
 * @typedef {import('./wasm.js').Wasm} Wasm
 * @typedef {import('../schemas.js').Schema} Parsed
 */

/** Parses schemas in a wasm instance, which it replaces when that has grown too large or has trapped. */
export class Parser {
  #instantiate
  /** @type {{ wasm: Wasm, parsed: WeakMap<Schema, Parsed>, weight: number } | undefined} */
  #instance

  /** @param {() => Wasm} instantiate */
  constructor(instantiate) {
    this.#instantiate = instantiate
  }

  /**
   * @template T
   * @param {Schema[]} schemas
   * @param {(parsed: Parsed[], wasm: Wasm) => T} call
   */
  use(schemas, call) {
    if (!this.#instance || this.#instance.weight > PARSED_WEIGHT_MAX)
      this.#instance = { wasm: this.#instantiate(), parsed: new WeakMap(), weight: 0 }
    const instance = this.#instance
    const parse = (/** @type {Schema} */ schema) => {
      const parsed = new instance.wasm.Schema(schema.type, schema.text, schema.imports)
      instance.parsed.set(schema, parsed)
      instance.weight += schema.weight
      return parsed
    }
    try {
      return call(
        schemas.map((schema) => instance.parsed.get(schema) ?? parse(schema)),
        instance.wasm,
      )
    } catch (error) {
      // Rust throws plain errors. Any other error has interrupted the instance, which can't be used again.
      if (error.name === 'Error') throw error
      this.#instance = undefined
      throw new Error(`The schema or the record could not be processed: ${error.message}`, { cause: error })
    }
  }
}

/** One parsed schema, which encodes and decodes values. */
export class Schema {
  #parser

  /**
   * Throws if the schema is invalid.
   * @param {Parser} parser
   * @param {import('./types.js').SchemaEntry} entry
   * @param {string[]} imports the name and the text of each, before those that need it
   */
  constructor(parser, { schema, schemaType, id, guid, subject, version }, imports) {
    this.#parser = parser
    this.type = schemaType ?? 'AVRO'
    this.text = schema
    this.imports = imports
    this.id = id
    this.guid = guid
    this.subject = subject
    this.version = version
    this.weight = imports.reduce((sum, text) => sum + text.length, BASE_WEIGHT + schema.length)
    parser.use([this], () => {})
  }

  /**
   * One line of JSON for a whole key or value.
   * @param {Uint8Array} bytes
   * @param {{ header?: Uint8Array | null, message?: string, framed?: boolean, keepsNames?: boolean }} [how] `framed`:
   *   the bytes or the header name a schema. `message`: Protobuf's, for bytes that are not framed. `keepsNames`: the
   *   fields of a framed Protobuf message are named as in its file
   * @returns {string}
   */
  decode(bytes, { header, message, keepsNames, framed = (this.id ?? this.guid) !== undefined } = {}) {
    return this.#parser.use([this], ([parsedSchema]) =>
      framed ? parsedSchema.decode(bytes, header, keepsNames) : parsedSchema.decodeBare(bytes, message),
    )
  }

  /**
   * The full name of the Protobuf message that a key or value names.
   * @param {Uint8Array} bytes
   * @param {{ header?: Uint8Array | null }} [how]
   * @returns {string | undefined}
   */
  messageOf(bytes, { header } = {}) {
    return this.type === 'PROTOBUF'
      ? this.#parser.use([this], ([parsedSchema]) => parsedSchema.messageOf(bytes, header))
      : undefined
  }

  /**
   * Encodes a JSON value. The result begins with the schema's id, if there is one. A JSON Schema takes any JSON.
   * @param {string} json
   * @param {{ message?: string, id?: number | null }} [how]
   * @returns {Uint8Array}
   */
  encode(json, { message, id = this.id } = {}) {
    return this.#parser.use([this], ([parsedSchema]) => parsedSchema.encode(json, id, message))
  }

  /**
   * @param {string} [message]
   * @returns {string}
   */
  example(message) {
    return this.#parser.use([this], ([parsedSchema]) => parsedSchema.example(message))
  }

  /** @returns {string[]} */
  messages() {
    return this.#parser.use([this], ([parsedSchema]) => parsedSchema.messages())
  }

  /**
   * Why this schema can't read the writer's records.
   * @param {Schema} writer
   * @returns {{ code: string, path: string, message: string }[]}
   */
  problems(writer) {
    return JSON.parse(
      this.#parser.use([this, writer], ([parsedSchema, writerSchema]) => parsedSchema.problems(writerSchema)),
    )
  }
}
