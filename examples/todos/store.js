// The app's data: a table that all tabs show, and an outbox that sends its changes to the server.
import { createCluster } from 'tabmq'

const PULL_EVERY_MS = 10_000

const send = (records, { signal }) => fetch('/todos', { method: 'POST', body: JSON.stringify(records), signal })

/** Copies the server's rows into the table. */
async function pull(todos, outbox) {
  await todos.sync()
  const ours = todos.getSnapshot()
  await outbox.flush({ timeout: PULL_EVERY_MS })
  const response = await fetch('/todos', { signal: AbortSignal.timeout(PULL_EVERY_MS) })
  if (!response.ok) throw new Error(`The server has answered ${response.status}`)
  const theirs = new Map(Object.entries(await response.json()))

  // The answer may lack a change that the user has made meanwhile, in any tab.
  await todos.sync()
  if (todos.getSnapshot() !== ours) return

  const differs = (key) => JSON.stringify(theirs.get(key)) !== JSON.stringify(ours.rows.get(key))
  const copy = (key) =>
    theirs.has(key) ? todos.put(key, theirs.get(key), { upstream: false }) : todos.delete(key, { upstream: false })
  const keys = new Set([...theirs.keys(), ...ours.rows.keys()])
  await Promise.all([...keys].filter(differs).map(copy))
}

async function keepPulling(todos, outbox) {
  // It fails while the server can't be reached, or has refused a change. The page shows both.
  if (outbox.getSnapshot().isActive) await pull(todos, outbox).catch((error) => console.debug('Not pulled:', error))
  setTimeout(() => keepPulling(todos, outbox), outbox.getSnapshot().isActive ? PULL_EVERY_MS : 1000)
}

export async function openStore() {
  // An app with logins puts the user's id into the name, and calls `cluster.destroy()` at a logout.
  const cluster = await createCluster({ name: 'todos' })
  const todos = cluster.kafka().table({ topic: 'todos', decode: 'json' })
  const outbox = await cluster.upstream({ topic: 'todos', send, mixKeys: true })
  keepPulling(todos, outbox)
  return { todos, outbox }
}
