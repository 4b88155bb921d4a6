// A registry with each kind of record of `_schemas`. `fillSchemas` runs with a release, `checkSchemas` with this build.
import assert from 'node:assert/strict'
import { openRegistry } from '../../dist/sdk/registry.node.js'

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

/** @param {Cluster} cluster @param {typeof openRegistry} open the release's */
export async function fillSchemas(cluster, open) {
  const registry = await open(cluster)
  const call = callsOf(registry)
  for (const [subject, schema] of Object.entries(SCHEMAS)) await call('POST', `subjects/${subject}/versions`, schema)
  for (const path of ['hidden', 'gone', 'gone?permanent=true']) await call('DELETE', `subjects/${path}`)
  await call('PUT', 'config/order', { compatibility: 'FULL' })
  await call('PUT', 'mode/address', { mode: 'READONLY' })
  await registry.close()
}

/** @param {Cluster} cluster */
export async function checkSchemas(cluster) {
  const registry = await openRegistry(cluster)
  const call = callsOf(registry)
  assert.deepEqual(await call('GET', 'subjects'), ['address', 'customer', 'order'])
  for (const [at, [subject, schema]] of Object.entries(SCHEMAS).slice(0, -1).entries()) {
    const found = await call('POST', `subjects/${subject}?deleted=true`, schema)
    assert.deepEqual([found.id, found.schema], [at + 1, schema.schema])
  }
  assert.equal((await call('GET', 'config/order')).compatibilityLevel, 'FULL')
  assert.equal((await call('GET', 'mode/address')).mode, 'READONLY')
  assert.equal((await call('POST', 'subjects/new/versions', { schema: '"int"' })).id, 6, 'no id is used twice')
  await registry.close()
}
