// A send that nobody awaits reaches the brokers of a data folder before they stop, if its producer knows the topic.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { open } from '../../../support/node.mjs'
import { scratch, valuesOf } from '../../../support/storage/folders.mjs'

const PACKAGE = new URL('../../../../dist/sdk/node.js', import.meta.url)

for (const end of ['await cluster.close()', 'process.exit()'])
  test(`a send just before ${end} is stored`, async (t) => {
    const dataDir = scratch(t)
    const program = `
      const { createCluster } = await import(${JSON.stringify(PACKAGE)})
      const cluster = await createCluster({ dataDir: process.argv[1], topics: ['orders'] })
      const producer = cluster.kafka().producer()
      const send = (value) => producer.send({ topic: 'orders', messages: [{ value }] })
      await send('first')
      send('last').catch(() => {})
      ${end}`
    await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program, dataDir])
    const cluster = await open(t, { dataDir, brokers: 1 })
    assert.deepEqual((await valuesOf(cluster, 'orders')).map(String), ['first', 'last'])
  })
