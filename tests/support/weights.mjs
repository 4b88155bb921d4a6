// What a visitor of the site downloads, for each part, gzipped (level 9).
import { readFile, readdir } from 'node:fs/promises'
import { gzipSync } from 'node:zlib'
import { fromRoot } from './root.mjs'

const EDITOR = 'vendor/codemirror.js'
/** No visitor of the site loads these files: only the page of `npx tabmq pipe --ui` does. */
const FOR_KAFKA = /^js\/(source\/(kafka|survey|changes)|views\/cluster\/kafka)\.js$/
/** The files of the package that the page loads. The others are for other sites, for Node and for development. */
const PACKAGE = ['index.js', 'model.js', 'archive.js', 'tabmq_bg.wasm'].map((name) => `sdk/${name}`)

/** @param {string} name of a file in dist/ */
function partOf(name) {
  if (name === EDITOR) return 'editor'
  if (name.startsWith('vendor/')) return 'libraries'
  if (name.startsWith('sdk/')) return 'package'
  if (name.startsWith('lab/')) return 'labWasm'
  return /\/(lab|lessons|glossary)\//.test(name) ? 'lab' : 'page'
}

/** @returns {Promise<Record<'page' | 'libraries' | 'editor' | 'package' | 'lab' | 'labWasm', number>>} bytes, gzipped */
export async function weigh() {
  const weights = { page: 0, libraries: 0, editor: 0, package: 0, lab: 0, labWasm: 0 }
  for (const name of await readdir(fromRoot('dist'), { recursive: true })) {
    if (!/\.(js|css|html|wasm)$/.test(name) || (name.startsWith('sdk/') && !PACKAGE.includes(name))) continue
    if (FOR_KAFKA.test(name)) continue
    weights[partOf(name)] += gzipSync(await readFile(fromRoot(`dist/${name}`)), { level: 9 }).length
  }
  return weights
}
