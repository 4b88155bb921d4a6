import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import * as sdk from '../../dist/sdk/node.js'
import { PROGRAMS, openShop } from './programs.mjs'

/** @type {sdk.Cluster} */
let cluster
before(async () => (cluster = await openShop(sdk)))
after(() => cluster.close())

for (const [name, [result, program]] of Object.entries(PROGRAMS)) {
  test(`a program of the first release ${name}`, { timeout: 60_000 }, async () => {
    assert.deepEqual(await program({ sdk, cluster, kafka: cluster.kafka({ logLevel: 0 }) }), result)
  })
}
