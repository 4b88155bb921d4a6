// Writes results into a Markdown page.
import { readFileSync, writeFileSync } from 'node:fs'

/**
 * Replaces what stands between `<!-- bench:ID -->` and the next `<!-- /bench -->`.
 * The hardware is named below the table, unless the page already states it for the tables at that place.
 * @param {string} file
 * @param {string} id
 * @param {string} table
 * @param {string} hardware
 */
export function publish(file, id, table, hardware) {
  const page = readFileSync(file, 'utf8')
  const mark = `<!-- bench:${id} -->`
  const from = page.indexOf(mark)
  const to = page.indexOf('<!-- /bench -->', from)
  if (from < 0 || to < 0) throw new Error(`${file} lacks the marks of "${id}".`)
  const stated = [...page.slice(0, from).matchAll(/^The following tables were measured on (.+)\.$/gm)].at(-1)?.[1]
  const block = hardware === stated ? table : `${table}\n\nMeasured on ${hardware}.`
  writeFileSync(file, `${page.slice(0, from)}${mark}\n\n${block}\n\n${page.slice(to)}`)
}
