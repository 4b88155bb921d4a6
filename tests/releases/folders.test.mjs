// A data folder of each version opens whole.
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { scratch } from '../package/node/folder-tools.mjs'
import { contentsOf } from '../support/contents.mjs'
import { open, sendTo } from '../support/node.mjs'
import { test } from '../support/tiers.mjs'

for (const version of [1])
  test(`a data folder of version ${version} opens whole, and takes records`, async (t) => {
    const kept = readFileSync(new URL(`formats/folder-${version}.json.gz`, import.meta.url))
    const { contents, settings, files } = JSON.parse(gunzipSync(kept).toString())
    const dataDir = scratch(t)
    for (const [name, bytes] of Object.entries(files)) {
      mkdirSync(dirname(join(dataDir, name)), { recursive: true })
      writeFileSync(join(dataDir, name), bytes, 'base64')
    }
    const cluster = await open(t, { dataDir, brokers: undefined, profile: undefined, config: {} })
    assert.deepEqual(JSON.parse(JSON.stringify(await contentsOf(cluster))), contents)
    assert.deepEqual(cluster.settings, settings)
    await sendTo(cluster.kafka().producer(), 'orders', 'one more')
  })
