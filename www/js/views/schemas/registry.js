// The page's registry and codec. Their code and wasm are loaded with the first call.
import { app } from '../../app.js'
import { SCHEMAS_TOPIC } from '../../state/internal-topics.js'
import { endOf } from '../../state/lag.js'
import { hasRegistry } from '../../state/schemas.js'

/** @type {Record<string, string>} */
export const TYPES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' }

async function open() {
  const { openRegistry, _openCodec } = /** @type {import('../../../sdk/registry/types.js').RegistryModule} */ (
    await import('../../../sdk/registry.js')
  )
  const registry = await openRegistry(app.source.can('writeSchemas') ? app.source.cluster : app.source)
  return { registry, codec: await _openCodec(registry) }
}

/** @type {ReturnType<typeof open> | undefined} */
let opening
const RETRY_MS = 2000

const opened = () =>
  (opening ??= open().catch((error) => {
    setTimeout(() => (opening = undefined), RETRY_MS)
    throw error
  }))

export const openCodec = async () => (await opened()).codec

/**
 * Resolves with the answer's JSON, or rejects with its `status`.
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 */
export async function ask(method, path, body) {
  const answer = await (await opened()).registry.fetch(path, { method, body: body && JSON.stringify(body) })
  const json = await answer.json()
  if (!answer.ok) throw Object.assign(new Error(json.message), { status: answer.status })
  return json
}

/** @param {string} subject */
export const versionsPath = (subject) => `/subjects/${encodeURIComponent(subject)}/versions`

/** @type {unknown} */
let incarnation
let incarnations = 0

/** `log` changes when the registry's topic is replaced, and `content` whenever an answer may have changed. */
export function registryState() {
  const { sources } = app.store
  if (incarnation !== (incarnation = sources.incarnation(SCHEMAS_TOPIC))) incarnations++
  const [known] = sources.partitions(SCHEMAS_TOPIC)
  const content = [incarnations, known?.leader, known && endOf(known)].join()
  return { log: incarnations, content, isDown: known?.leader === null }
}

/** @type {{ content: string, names: Promise<Set<string>> } | undefined} */
let listed

export async function subjects() {
  if (!hasRegistry()) return /** @type {Set<string>} */ (new Set())
  const { content } = registryState()
  if (listed?.content !== content) {
    listed = { content, names: ask('GET', '/subjects').then((names) => new Set(names)) }
    listed.names.catch(() => setTimeout(() => (listed = undefined), RETRY_MS))
  }
  return listed.names
}
