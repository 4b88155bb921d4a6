// A registry with each kind of record of `_schemas`. `fillSchemas` runs with a release, `checkSchemas` with this build.
import assert from 'node:assert/strict'
import { openRegistry } from '../../dist/sdk/registry.node.js'
import { Schema } from '../support/registry/registry-wasm.mjs'

/** @typedef {import('../../dist/sdk/node.js').Cluster} Cluster */

const ADDRESS = '{"type":"record","name":"Address","fields":[{"name":"city","type":"string"}]}'
const SCHEMAS = {
  address: { schema: ADDRESS },
  customer: {
    schema: '{"type":"record","name":"Customer","fields":[{"name":"home","type":"Address"}]}',
    references: [{ name: 'Address', subject: 'address', version: 1 }],
  },
  order: {
    schemaType: 'PROTOBUF',
    schema: 'syntax = "proto3";\n\nmessage Order {\n  map<string, string> labels = 1;\n}\n',
  },
  // Version 2 of a Protobuf text, with a message after a map.
  bill: {
    schemaType: 'PROTOBUF',
    schema: `// Message indexes do not count the entries of map<> fields.
syntax = "proto3";

message Bill {
  map<string, string> labels = 1;
  message Paid {
    string id = 1;
  }
}
`,
  },
  hidden: { schemaType: 'JSON', schema: '{"type":"object"}' },
  gone: { schema: '"long"' },
}

/** @param {Awaited<ReturnType<typeof openRegistry>>} registry */
function callsOf(registry) {
  return async (method, path, body) => {
    const headers = { 'content-type': 'application/json' }
    const response = await registry.fetch(`/${path}`, { method, headers, body: JSON.stringify(body) })
    assert.ok(response.ok, `${method} ${path}`)
    return response.json()
  }
}

/**
 * @param {Cluster} cluster
 * @param {typeof openRegistry} open the release's
 */
export async function fillSchemas(cluster, open) {
  const registry = await open(cluster)
  const call = callsOf(registry)
  for (const [subject, schema] of Object.entries(SCHEMAS)) await call('POST', `subjects/${subject}/versions`, schema)
  for (const path of ['hidden', 'gone', 'gone?permanent=true']) await call('DELETE', `subjects/${path}`)
  await call('PUT', 'config/order', { compatibility: 'FULL' })
  await call('PUT', 'mode/address', { mode: 'READONLY' })
  await registry.close()
}

/**
 * @param {Cluster} cluster
 * @param {boolean} hasBill false for 0.5.0
 */
export async function checkSchemas(cluster, hasBill) {
  const registry = await openRegistry(cluster)
  const call = callsOf(registry)
  const stored = Object.entries(SCHEMAS).filter(([subject]) => hasBill || subject !== 'bill')
  assert.deepEqual(await call('GET', 'subjects'), ['address', ...(hasBill ? ['bill'] : []), 'customer', 'order'])
  for (const [at, [subject, schema]] of stored.slice(0, -1).entries()) {
    const found = await call('POST', `subjects/${subject}?deleted=true`, schema)
    assert.deepEqual([found.id, found.schema], [at + 1, schema.schema])
  }
  if (hasBill) {
    const { id, schema } = await call('GET', 'subjects/bill/versions/1')
    const indexes = new Schema('PROTOBUF', schema, []).encode('{}', id, 'Bill.Paid').subarray(6)
    assert.deepEqual([...indexes], [0, 0], "the map's entry does not count")
  }
  assert.equal((await call('GET', 'config/order')).compatibilityLevel, 'FULL')
  assert.equal((await call('GET', 'mode/address')).mode, 'READONLY')
  const { id } = await call('POST', 'subjects/new/versions', { schema: '"int"' })
  assert.equal(id, stored.length + 1, 'no id is used twice')
  await registry.close()
}
