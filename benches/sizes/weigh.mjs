// What a visitor of the site downloads, over all its views.
import { readFile, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

/** No visitor of the site loads these files: only the page of `npx tabmq pipe --ui` does. */
const FOR_KAFKA = /^js\/(source\/(kafka|survey|changes)|views\/network\/kafka)\.js$/
/** A visitor loads one language, as one file. Korean, the larger one, is counted. */
const OTHER_TEXTS = /^js\/i18n\/(en[./]|ko\/|glossary\/(en|ko)\.js|areas\/.*\.en\.js)/
/** The files of the package that the page loads. The others are for other sites, for Node and for development. */
const PACKAGE = ['index.js', 'model.js', 'archive.js', 'tabmq_bg.wasm'].map((name) => `sdk/${name}`)

/** A file's bytes after gzip. @param {string} path */
export const gzipped = async (path) => gzipSync(await readFile(path), { level: 9 }).length

/** @param {string} name of a file in the build */
function partOf(name) {
  if (name === 'vendor/codemirror.js') return 'editor'
  if (/^vendor\/.*(amqp|stomp)/.test(name)) return 'amqpClients'
  if (name.startsWith('vendor/')) return 'libraries'
  if (name.startsWith('sdk/')) return 'package'
  if (name.startsWith('lab/')) return 'labWasm'
  // A user of Kafka alone loads none of these.
  if (/\bqueues\b/.test(name)) return 'queues'
  return /\/(lab|learn)\//.test(name) ? 'lab' : 'page'
}

/** The bytes of each part after gzip. @param {string} dist the folder of a build */
export async function weigh(dist) {
  const weights = { page: 0, libraries: 0, editor: 0, package: 0, lab: 0, labWasm: 0, queues: 0, amqpClients: 0 }
  for (const name of await readdir(dist, { recursive: true })) {
    if (!/\.(js|css|html|wasm)$/.test(name) || (name.startsWith('sdk/') && !PACKAGE.includes(name))) continue
    if (!FOR_KAFKA.test(name) && !OTHER_TEXTS.test(name)) weights[partOf(name)] += await gzipped(join(dist, name))
  }
  return weights
}
