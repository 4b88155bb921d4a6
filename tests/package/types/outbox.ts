// What an outbox's `send` may return.
import type { Cluster, UpstreamOptions } from 'tabmq'

declare const cluster: Cluster
declare const request: XMLHttpRequest
declare const ofLibrary: Promise<{ data: string; error: null } | { data: null; error: { message: string } }>
const post = (body: unknown) => fetch('/ingest', { method: 'POST', body: JSON.stringify(body) })
const use = (send: UpstreamOptions['send']) => cluster.upstream({ topic: 'orders', send })

await use(post)
await use(async (records) => (await post(records)).ok)
await use((records) => records.map(post))
await use((records) => Promise.all(records.map(post)))
await use((records) => Promise.allSettled(records.map(post)))
await use(() => request)
await use(() => ofLibrary)
await use(() => Promise.reject(new Error('offline')))

// @ts-expect-error: it returns nothing
await use(() => {})
// @ts-expect-error: it resolves with nothing
await use(async (records) => void (await post(records)))
// @ts-expect-error: it resolves with nothing after a failure
await use((records) => post(records).catch(() => {}))
// @ts-expect-error: each call resolves with nothing
await use((records) => Promise.allSettled(records.map(async (record) => void (await post(record)))))
// @ts-expect-error: a body is no acceptance
await use(async (records) => (await post(records)).text())

const outbox = await cluster.upstream({ topic: 'orders', send: post, mixKeys: true })
await outbox.flush({ timeout: 1000 })
for (const { id, error } of await outbox.failed({ limit: outbox.getSnapshot().failed })) {
  if (!(await outbox.retry(id))) console.log(error.message)
}
// @ts-expect-error: it takes an id
await outbox.cancel((await outbox.failed())[0])

await cluster.upstream<number>({
  topics: ['folders', 'notes'],
  send: ([{ topic, base }]) => post([topic, base?.json()]),
  pull: (cursor = 0) => ({ rows: [{ topic: 'notes', key: '7', value: null }], cursor: cursor + 1 }),
})
console.log(outbox.getSnapshot().error?.status === 401)
// @ts-expect-error: a page has rows
await cluster.upstream({ topic: 'notes', send: post, pull: () => [] })
