// For the tests of options and configs.
import { sectionOf } from './project/markdown.mjs'

/** @param {Record<string, unknown>} configs */
export const entriesOf = (configs) => Object.entries(configs).map(([name, value]) => ({ name, value: String(value) }))

/**
 * The configs in effect.
 * @param {import('../../dist/sdk/node.js').Admin} admin
 * @param {string} name
 */
export async function configsOf(admin, name, type = 2) {
  const { resources } = await admin.describeConfigs({ resources: [{ type, name }] })
  return Object.fromEntries(resources[0].configEntries.map((entry) => [entry.configName, entry.configValue]))
}

/**
 * Collects the console's warnings during a test.
 * @param {import('node:test').TestContext} t
 */
export function warningsOf(t) {
  /** @type {string[]} */
  const warnings = []
  t.mock.method(console, 'warn', (text) => void warnings.push(text))
  return warnings
}

/**
 * The rows of a table in docs/reference/configs.md, which is generated from the brokers' own tables.
 * @param {string} heading
 * @returns {{ name: string, value: string | null, isIgnored: boolean, defaultOf?: string }[]}
 *   value: the default; defaultOf: the topic config that inherits it
 */
export function documentedConfigs(heading) {
  const ofTopics = heading === 'Brokers' ? documentedConfigs('Topics') : []
  const rows = sectionOf('docs/reference/configs.md', heading).matchAll(/^\| `([\w.]+)` \| .*? \| (.*?) \| (.*) \|$/gm)
  return [...rows].map(([, name, value, meaning]) => {
    const defaultOf = /^The default of a topic's ([\w.]*\w)/.exec(meaning)?.[1]
    const isIgnored = /no effect here/i.test(meaning) || ofTopics.some((one) => one.name === defaultOf && one.isIgnored)
    return { name, value: value === 'empty' ? '' : (/^`(.*?)`/.exec(value)?.[1] ?? null), isIgnored, defaultOf }
  })
}
