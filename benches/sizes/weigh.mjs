// What a visitor of the site downloads.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

/**
 * A file's bytes after gzip.
 * @param {string} path
 */
export const gzipped = async (path) => gzipSync(await readFile(path), { level: 9 }).length

/**
 * The bytes of the page's scripts after gzip, without the package.
 * @param {string} dist the folder of a build
 */
export async function weigh(dist) {
  /** @type {import('../../scripts/bundle-page.mjs').Bundle} */
  const bundle = JSON.parse(await readFile(join(dist, 'bundle.json'), 'utf8'))
  const left = new Set(Object.keys(bundle))
  /**
   * Weighs scripts with their imports, unless an earlier part has them.
   * @param {string[]} names
   */
  async function take(names) {
    let bytes = 0
    for (const name of names)
      if (left.delete(name)) bytes += (await gzipped(join(dist, name))) + (await take(bundle[name].imports))
    return bytes
  }
  /** @param {...string} entries in www/js/ */
  const part = (...entries) =>
    take([...left].filter((name) => entries.some((entry) => bundle[name].entry === `www/js/${entry}`)))
  return {
    // Korean is the larger language.
    first: await part('main.js', 'views/play/play.js', 'work/worker.js', 'i18n/ko.js'),
    editor: await part('views/code/codemirror.js'),
    lab: await part('views/learn/learn.js', 'views/lab/lab.js', 'lab/worker.js'),
    rest: await take([...left]),
  }
}
