// The transaction of a producer that has ended is aborted at once, and no other. Their timeouts are longer than these
// tests.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clientOf } from '../../../dist/sdk/node.js'
import { PATIENT, defer, freePorts, kafkajs, open, sendTo, until } from '../../support/node.mjs'
import { CLUSTER, LONG_MS, beginNote, committed, invoiceUntil } from '../../support/pages/tabs/invoicing.js'
import { inProcess } from '../migrate/source-tools.mjs'
import { scratch } from '../../support/storage/folders.mjs'

/** @typedef {import('../../../dist/sdk/node.js').Cluster} Cluster */

const LIMIT = { timeout: 60_000 }

/**
 * @param {Cluster} cluster
 * @param {string} id
 */
const stateOf = async (cluster, id) => (await cluster.kafka().admin().describeTransactions([id])).transactions[0].state

/**
 * @param {Cluster} cluster
 * @param {string} id
 */
const aborted = (cluster, id) => until(`${id} is aborted`, async () => (await stateOf(cluster, id)) === 'CompleteAbort')

test('the exactly-once recipe goes on when a killed process starts again on its folder', LIMIT, async (t) => {
  const dataDir = scratch(t)
  const recipe = new URL('../../support/pages/tabs/invoicing.js', import.meta.url).href
  const { closed, printed } = inProcess(
    t,
    async ({ createCluster }, dataDir, recipe) => {
      const { CLUSTER, invoiceUntil } = await import(recipe)
      const kafka = (await createCluster({ ...CLUSTER, dataDir })).kafka()
      await kafka.producer().send({ topic: 'orders', messages: [...'abc'].map((value) => ({ value })) })
      await invoiceUntil(kafka, 'b')
      process.kill(process.pid, 'SIGKILL')
    },
    [dataDir, recipe],
  )
  await closed
  assert.equal(printed.err, '')

  const kafka = (await open(t, { ...CLUSTER, dataDir, profile: undefined })).kafka()
  await invoiceUntil(kafka, 'c')
  assert.deepEqual(await committed(kafka, 'invoices', 2), ['a', 'b'])
})

test('producers that outlive a run of the cluster commit in the next one', LIMIT, async (t) => {
  const options = { ...CLUSTER, dataDir: scratch(t) }
  const port = await freePorts(1)
  let cluster = await open(t, options)
  const libraries = {
    tcp: kafkajs([...(await cluster.listen({ port }))]),
    port: kafkajs(cluster.bootstrapServers(), { socketFactory: (given) => cluster.socketFactory()(given) }),
  }
  const transactions = []
  for (const [transactionalId, kafka] of Object.entries(libraries)) {
    // The id's earlier producer ends with the cluster.
    await (await beginNote(cluster.kafka(), transactionalId)).abort()
    const producer = kafka.producer({ transactionalId, transactionTimeout: LONG_MS, retry: PATIENT })
    defer(t, () => producer.disconnect())
    await producer.connect()
    const transaction = await producer.transaction()
    await sendTo(transaction, 'notes', transactionalId)
    transactions.push(transaction)
  }
  await beginNote(cluster.kafka(), 'ended')
  await cluster.close()

  cluster = await open(t, options)
  await cluster.listen({ port })
  await aborted(cluster, 'ended')
  for (const transaction of transactions) await transaction.commit()
  assert.deepEqual(await committed(cluster.kafka(), 'notes', 2), ['tcp', 'port'])
})

test("a lent client's end aborts its transaction, and not that of its successor", LIMIT, async (t) => {
  const cluster = await open(t, CLUSTER)
  const { port, end } = cluster.lend()
  const lent = (await clientOf(port)).kafka()
  await beginNote(lent, 'ended')
  await beginNote(lent, 'taken over')
  const successor = await beginNote(cluster.kafka(), 'taken over')

  end()
  await aborted(cluster, 'ended')
  await successor.commit()
  assert.deepEqual(await committed(cluster.kafka(), 'notes', 1), ['taken over'])
})
