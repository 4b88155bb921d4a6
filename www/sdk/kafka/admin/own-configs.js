import { ConfigSource } from '../../base/index.js'

/**
 * The configs that are set on a topic or group itself.
 * @param {import('./admin.js').Admin} admin
 * @param {number} type
 * @param {string} name
 */
export async function ownConfigs(admin, type, name) {
  const {
    resources: [{ configEntries }],
  } = await admin.describeConfigs({ resources: [{ type, name }] })
  const sources = [ConfigSource.TOPIC_CONFIG, ConfigSource.GROUP_CONFIG]
  const own = configEntries.filter(({ configSource }) => sources.includes(/** @type {any} */ (configSource)))
  return Object.fromEntries(own.map(({ configName, configValue }) => [configName, configValue ?? '']))
}
