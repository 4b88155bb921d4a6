// For the tests of options and configs.

/** @param {Record<string, unknown>} configs */
export const entriesOf = (configs) => Object.entries(configs).map(([name, value]) => ({ name, value: String(value) }))

/** The configs in effect. @param {import('../../../dist/sdk/node.js').Admin} admin @param {string} name */
export async function configsOf(admin, name, type = 2) {
  const { resources } = await admin.describeConfigs({ resources: [{ type, name }] })
  return Object.fromEntries(resources[0].configEntries.map((entry) => [entry.configName, entry.configValue]))
}

/** Collects the console's warnings during a test. @param {import('node:test').TestContext} t */
export function warningsOf(t) {
  /** @type {string[]} */ const warnings = []
  t.mock.method(console, 'warn', (text) => void warnings.push(text))
  return warnings
}
