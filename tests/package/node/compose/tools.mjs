// What the tests of compose files share.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { configRefusal, initSync } from '../../../../dist/sdk/tabmq.js'
import { planOf } from '../../../../www/sdk/node/config/plan.js'
import { fromRoot } from '../../../support/node.mjs'
import { folderWith } from '../../../support/storage/folders.mjs'

initSync({ module: readFileSync(fromRoot('dist/sdk/tabmq_bg.wasm')) })

/**
 * The plan for the files `read`, with its warnings, its configs as an object, and its topics as in `--topic`.
 * @param {import('node:test').TestContext} t
 * @param {Record<string, string | object>} files
 * @param {Partial<import('../../../../www/sdk/node/config/plan.js').PlanOptions> & { read?: string[] }} [given]
 */
export const planned = (t, files, { read = Object.keys(files).slice(0, 1), ...given } = {}) =>
  plannedIn(folderWith(t, files), read, given)

/**
 * Like `planned`, for the files of a folder.
 * @param {string} folder
 * @param {string[]} read
 * @param {Partial<import('../../../../www/sdk/node/config/plan.js').PlanOptions>} [given]
 */
export function plannedIn(folder, read, given) {
  const texts = read.map((name) => ({ path: join(folder, name), text: readFileSync(join(folder, name), 'utf8') }))
  /** @type {Set<string>} */
  const warnings = new Set()
  const warn = (sentence) => void warnings.add(sentence.replaceAll(folder, '.'))
  const plan = planOf(texts, { env: {}, refusalOf: configRefusal, ...given }, warn)
  const shapes = plan.topics.map(({ topic, numPartitions, replicationFactor, configEntries }) =>
    [topic, numPartitions, replicationFactor, ...configEntries.map(({ name, value }) => `${name}=${value}`)].join(':'),
  )
  return { ...plan, warnings: [...warnings], config: Object.fromEntries(plan.configs), shapes }
}

/**
 * The plan for a compose file with these services.
 * @param {import('node:test').TestContext} t
 * @param {object} services
 */
export const withServices = (t, services, files = {}, given = {}) =>
  planned(t, { 'compose.yml': { services }, ...files }, given)
