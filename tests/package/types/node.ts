// Code of a test in strict TypeScript, in Node.
import { createCluster, TabmqListenError } from 'tabmq'

await using cluster = await createCluster({ brokers: 3, storage: 'memory' })
try {
  const brokers: string[] = await cluster.listen({ port: 9092 })
  console.log(brokers.join())
} catch (error) {
  if (error instanceof TabmqListenError && error.code === 'EADDRINUSE') console.log(error.port)
}
await cluster.kill(2, { silent: true })
await cluster.reset()
// @ts-expect-error: a port is a number
await cluster.listen({ port: '9092' })
