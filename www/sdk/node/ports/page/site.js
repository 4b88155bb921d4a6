// The files of tabmq's page, over HTTP. A request that fails must not end the process: other programs use its cluster.
import { readFile } from 'node:fs/promises'
import { extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The folder of the package. */
const PACKAGE = fileURLToPath(new URL('.', import.meta.url))
/** By the beginning of the path; the first that fits is taken. @type {Record<string, string>} */
const FOLDERS = { '/sdk/': PACKAGE, '/': join(PACKAGE, 'ui') }

/** @type {Record<string, string>} */
const TYPES = {
  '.css': 'text/css',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.json': 'application/json',
  '.txt': 'text/plain; charset=utf-8',
  '.wasm': 'application/wasm',
}

/**
 * Answers requests with files of these types, and others with 404.
 * @type {import('node:http').RequestListener}
 */
export const site = async (request, response) => {
  const body = await contents(request.url ?? '').catch(() => null)
  if (!body) return void response.writeHead(404).end()
  // The package may be replaced by another version while a browser still has this one.
  response.writeHead(200, { 'content-type': body.type, 'cache-control': 'no-cache' }).end(body.bytes)
}

/** @param {string} url */
async function contents(url) {
  // URL resolves `..`. An escaped slash stays escaped, so the path can't leave the folder.
  const { pathname } = new URL(url, 'http://localhost')
  const path = pathname.endsWith('/') ? `${pathname}index.html` : pathname
  const type = TYPES[extname(path)]
  const prefix = Object.keys(FOLDERS).find((start) => path.startsWith(start))
  if (!type || prefix === undefined) return null
  return { type, bytes: await readFile(join(FOLDERS[prefix], path.slice(prefix.length))) }
}
