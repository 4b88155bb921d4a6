// Writes results into a Markdown page.
import { readFileSync, writeFileSync } from 'node:fs'

/**
 * Replaces what stands between `<!-- bench:ID -->` and the next `<!-- /bench -->`.
 * @param {string} file @param {string} id @param {string} block
 */
export function publish(file, id, block) {
  const page = readFileSync(file, 'utf8')
  const mark = `<!-- bench:${id} -->`
  const from = page.indexOf(mark)
  const to = page.indexOf('<!-- /bench -->', from)
  if (from < 0 || to < 0) throw new Error(`${file} lacks the marks of "${id}".`)
  writeFileSync(file, `${page.slice(0, from)}${mark}\n\n${block}\n\n${page.slice(to)}`)
}
