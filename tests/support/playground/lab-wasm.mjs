// The Lab's wasm in Node. Importing this fills the page's `RULES`, as an engine does.
import { readFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { RULES, fieldsOf } from '../../../www/js/lab/commands.js'
import { fromRoot } from '../root.mjs'

export const lab = await import(pathToFileURL(fromRoot('dist/lab/lab.js')).href)
lab.initSync({ module: readFileSync(fromRoot('dist/lab/lab_bg.wasm')) })
Object.assign(RULES, JSON.parse(lab.LabRun.rules()))

/**
 * The names of the commands and fields that the editor of lessons offers.
 * @param {Record<string, string>} subjects
 */
export function offered(subjects) {
  const commands = Object.values(subjects).flatMap((names) => names.split(' '))
  const fields = new Set(commands.flatMap(fieldsOf).map(({ name }) => name))
  return { commands, fields: ['at', 'only', 'mayFail', ...fields] }
}
