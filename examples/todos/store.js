// The app's data: two tables that all tabs show, and an outbox that keeps them in step with the server.
import { createCluster } from 'tabmq'

export async function openStore(user) {
  const cluster = await createCluster({ name: `todos-${user}` })
  const tables = {
    lists: cluster.kafka().table({ topic: 'lists', decode: 'json' }),
    todos: cluster.kafka().table({ topic: 'todos', decode: 'json' }),
  }

  // All tabs share the cookie. With X-User, the server answers 401 once someone else has logged in.
  const identity = { 'x-user': user }

  async function send([{ id, topic, key, value, base }], { signal }) {
    const condition = base ? { 'if-match': `"${base.json().version}"` } : { 'if-none-match': '*' }
    const response = await fetch(`/api/${topic}/${encodeURIComponent(key.text())}`, {
      method: value ? 'PUT' : 'DELETE',
      headers: { ...identity, ...condition, 'idempotency-key': id, 'content-type': 'application/json' },
      body: value,
      signal,
    })
    // The answer has the row's new version, on which the next change rests.
    if (response.ok && value) await tables[topic].put(key.text(), await response.json(), { upstream: false })
    return response
  }

  const pull = (cursor, { signal }) => fetch(`/api/changes?since=${cursor ?? 0}`, { headers: identity, signal })

  const outbox = await cluster.upstream({ topics: ['lists', 'todos'], send, pull })
  return { user, cluster, outbox, ...tables }
}
