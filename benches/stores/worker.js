// The stores that run in a worker. It answers one call at a time.
import { openChunks } from './indexed-db.js'
import { openSqlite } from './sqlite.js'
import { writeAndRead } from './workload.js'

/** @type {import('./workload.js').Store} */
let chunks

/** @type {Record<string, (argument: never) => unknown>} */
const CALLS = {
  sqlite: async (load) => writeAndRead(await openSqlite(), load),
  open: async () => void (chunks = await openChunks()),
  write: async (values) => void (await chunks.write(values)),
  readAll: () => chunks.readAll(),
  destroy: () => chunks.destroy(),
}

onmessage = async (/** @type {MessageEvent<{ name: string, argument: never }>} */ { data }) => {
  try {
    postMessage({ result: await CALLS[data.name](data.argument) })
  } catch (error) {
    postMessage({ error: String(error) })
  }
}
