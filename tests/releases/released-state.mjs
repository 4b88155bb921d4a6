// Prints what a build stores for an outbox and a mirror: `node tests/releases/released-state.mjs DIST`.
// stored-state.test.mjs has the output of each release.
import { resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

const { createCluster, mirror } = await import(pathToFileURL(resolve(process.argv[2], 'sdk/node.js')).href)
const cluster = await createCluster()
const target = await createCluster()
const messages = [...'abcdef'].map((value) => ({ key: 'be'.includes(value) ? 'ann' : value, value }))
for (const topic of ['orders', 'copied']) await cluster.kafka().producer().send({ topic, messages })

const outbox = await cluster.upstream({
  topic: 'orders',
  retry: { initialRetryTime: 3_600_000 },
  send: ([{ key }]) => new Response(null, { status: key.text() === 'ann' ? 503 : 200 }),
})
while (outbox.getSnapshot().delivered < 4 || outbox.getSnapshot().failing < 2) await setTimeout(5)
await outbox.stop()
await mirror({ from: cluster, to: target, topics: ['copied'] })

for (const one of [cluster, target]) {
  const admin = one.kafka().admin()
  for (const { groupId } of (await admin.listGroups()).groups)
    console.log(groupId, JSON.stringify(await admin.fetchOffsets({ groupId })))
  await one.close()
}
