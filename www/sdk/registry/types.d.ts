// What the page, the commands and the port use of tabmq/registry.
import type { restored } from '../base/errors.js'
import type { committedReader } from '../kafka/committed-reader.js'
import type { Shared } from '../kafka/kafka.js'
import type { Registry, RegistryOptions, openRegistry } from '../registry.js'
import type { openCodec } from './codec.js'

export type { Codec } from './codec.js'
export type { Schema } from './schema.js'

export type SchemaType = 'AVRO' | 'PROTOBUF' | 'JSON'
export type SchemaRef = { id: number } | { guid: string } | { subject: string; version?: number | string }

/** A schema in the registry's API. */
export interface SchemaEntry {
  schema: string
  schemaType?: SchemaType
  references?: { name: string; subject: string; version: number }[]
  id?: number
  guid?: string
  subject?: string
  version?: number
}

/** Any registry with Confluent's API. */
export interface SchemaSource {
  fetch(
    path: string,
    init: { method: string; headers: Record<string, string>; body?: string },
  ): Promise<{ status: number; text(): Promise<string> }>
  readonly _generation?: number
}

export interface Answer {
  status: number
  body: string
}

export interface InnerOptions extends RegistryOptions {
  /** The default compatibility level. */
  _compatibility?: string
  /** For clients that get no events: a number that changes when `_schemas` is deleted. */
  _changes?: () => number
}

export interface InnerRegistry extends Registry {
  /** Never fails. `target` is an escaped path and query. */
  _request(method: string, target: string, body?: string | Uint8Array): Answer | Promise<Answer>
  /** Changes when ids may get another meaning. */
  readonly _generation: number
}

export interface RegistryModule {
  openRegistry(cluster: Parameters<typeof openRegistry>[0], options?: InnerOptions): Promise<InnerRegistry>
  _openCodec: typeof openCodec
}

/** What the registry needs of a `Kafka`. It is bundled by itself, so it can't import the clients. */
export interface RegistryLink extends Pick<Shared, 'closed' | 'watch'> {
  /** With `bootstrap`, it gets its first metadata from that broker. */
  openReader(
    topic: string,
    patienceMs: number,
    bootstrap?: { host: string; port: number },
  ): ReturnType<typeof committedReader>
  restored: typeof restored
}
