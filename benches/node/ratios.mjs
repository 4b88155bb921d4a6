// What transactions and share groups cost: `make build && node benches/node/ratios.mjs [folder of another build of the package]`.
// Three brokers in Node, one partition with three replicas, batches of 1000 records of 100 bytes. The contenders take turns, and
// each ratio is taken within a round, so that other work on the machine affects both of its sides.
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import * as built from '../../dist/sdk/node.js'

const [ROUNDS, BATCHES, BATCH] = [15, 20, 1000]
const messages = Array.from({ length: BATCH }, () => ({ value: new Uint8Array(100) }))

/** Records per second. @param {() => Promise<unknown>} sendBatch */
async function producing(sendBatch) {
  // The first batch opens the connections.
  await sendBatch()
  const begun = performance.now()
  for (let batch = 0; batch < BATCHES; batch++) await sendBatch()
  return (BATCHES * BATCH * 1000) / (performance.now() - begun)
}

/** Records per second, from the end of the first batch. @param {built.Consumer | built.ShareConsumer} consumer */
async function consuming(consumer) {
  let [count, begun] = [0, 0]
  const ended = await new Promise((done, failed) => {
    const eachMessage = async () => {
      if (++count === BATCH) begun = performance.now()
      if (count === (BATCHES + 1) * BATCH) done(performance.now())
    }
    consumer.run({ eachMessage }).catch(failed)
  })
  await consumer.disconnect()
  return (BATCHES * BATCH * 1000) / (ended - begun)
}

/** @param {built.Cluster} cluster @param {string} topic */
async function round(cluster, topic) {
  const kafka = cluster.kafka()
  const [admin, producer, inTransactions] = [
    kafka.admin(),
    kafka.producer(),
    kafka.producer({ transactionalId: topic }),
  ]
  await admin.createTopics({ topics: [{ topic, numPartitions: 1, replicationFactor: 3 }] })
  const plain = await producing(() => producer.send({ topic, messages }))
  const reader = kafka.consumer({ groupId: `${topic}-readers` })
  await reader.subscribe({ topics: [topic], fromBeginning: true })
  const group = await consuming(reader)
  await admin.setShareOffsets({ groupId: topic, topic, partitions: [{ partition: 0, offset: '0' }] })
  const worker = kafka.shareConsumer({ groupId: topic })
  await worker.subscribe({ topics: [topic] })
  const share = await consuming(worker)
  const transactional = await producing(async () => {
    const transaction = await inTransactions.transaction()
    await transaction.send({ topic, messages })
    await transaction.commit()
  })
  await admin.deleteTopics({ topics: [topic] })
  await Promise.all([admin, producer, inTransactions].map((client) => client.disconnect()))
  return { plain, transactional, group, share }
}

/** Prints the median, the least and the most. @param {string} what @param {number[]} figures */
function print(what, figures) {
  const sorted = figures.sort((a, b) => a - b).map((figure) => figure.toFixed(figure < 100 ? 2 : 0))
  console.log(what.padEnd(36), `${sorted[ROUNDS >> 1]} (${sorted[0]} to ${sorted.at(-1)})`)
}

const others = await Promise.all(
  process.argv.slice(2).map((folder) => import(pathToFileURL(resolve(folder, 'node.js')).href)),
)
const clusters = await Promise.all([built, ...others].map((sdk) => sdk.createCluster({ brokers: 3 })))
const rounds = []
for (let number = 0; number <= ROUNDS; number++) {
  const results = []
  for (const cluster of clusters) results.push(await round(cluster, `round-${number}`))
  // In the first round the code is still being compiled.
  if (number > 0) rounds.push(results)
}
await Promise.all(clusters.map((cluster) => cluster.close()))
print(
  'transactional / plain',
  rounds.map(([own]) => own.transactional / own.plain),
)
print(
  'share / group',
  rounds.map(([own]) => own.share / own.group),
)
for (const name of Object.keys(rounds[0][0])) {
  print(
    `${name}, records/s`,
    rounds.map(([own]) => own[name]),
  )
  if (others.length > 0)
    print(
      `${name} / the other build's`,
      rounds.map(([own, other]) => own[name] / other[name]),
    )
}
