import assert from 'node:assert/strict'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { toBase91, unpack } from '../../../www/sdk/embed/packed-data.js'

test('data of any length survives packing, as a string that needs no escapes', async () => {
  for (let length = 0; length < 300; length++) {
    const bytes = Uint8Array.from({ length }, (_, at) => at * 151 + length)
    // Without compression, each length gives a different padding.
    const text = toBase91(gzipSync(bytes, { level: 0 }))
    assert.equal(JSON.stringify(text), `"${text}"`)
    assert.deepEqual(new Uint8Array(await unpack(text).arrayBuffer()), bytes)
  }
})
