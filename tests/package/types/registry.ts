// The schema registry in strict TypeScript, in a page and in Node.
import { clientOf, connectKafka, createCluster } from 'tabmq'
import { openRegistry } from 'tabmq/registry'

const cluster = await createCluster()
await using registry = await openRegistry(cluster, { timeout: 5000 })
const ask: typeof fetch = registry.fetch
console.log((await ask('/subjects')).status)

await openRegistry(await clientOf(cluster.lend().port))
await openRegistry(await connectKafka({ brokers: ['localhost:9092'] }))
// @ts-expect-error: the cluster is not awaited
await openRegistry(createCluster())
