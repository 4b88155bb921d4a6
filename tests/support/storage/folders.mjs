// Temporary folders, and what the tests of data folders read from them.
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { defer } from '../node.mjs'

/**
 * A folder that is deleted after the test.
 * @param {import('node:test').TestContext} t
 */
export function scratch(t) {
  const folder = mkdtempSync(join(tmpdir(), 'tabmq-test-'))
  defer(t, () => rm(folder, { recursive: true, force: true, maxRetries: 10 }))
  return folder
}

/**
 * The paths of all regular files below a folder.
 * @param {string} folder
 */
export const filesIn = (folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.isFile())
    .sort()

/**
 * @param {string} folder
 * @returns {[string, Buffer][]}
 */
export const contentsOf = (folder) => filesIn(folder).map((name) => [name, readFileSync(join(folder, name))])

/**
 * The values of a topic, up to its end.
 * @param {Pick<import('../../../dist/sdk/node.js').Cluster, 'kafka'>} cluster
 * @param {string} topic
 */
export async function valuesOf(cluster, topic) {
  const kafka = cluster.kafka()
  const ends = await kafka.admin().fetchTopicOffsets(topic)
  const count = ends.reduce((sum, { low, high }) => sum + Number(high) - Number(low), 0)
  /** @type {Buffer[]} */
  const values = []
  if (count === 0) return values
  for await (const { message } of kafka.consumer({ topic, from: 'earliest' }))
    if (values.push(Buffer.from(message.value ?? [])) === count) break
  return values
}

/**
 * Writes files into a new folder. An object is written as JSON, which is YAML, too.
 * @param {import('node:test').TestContext} t
 * @param {Record<string, string | object>} files by their paths in it
 */
export function folderWith(t, files) {
  const folder = scratch(t)
  for (const [name, contents] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), typeof contents === 'string' ? contents : JSON.stringify(contents, null, 2))
  }
  return folder
}
