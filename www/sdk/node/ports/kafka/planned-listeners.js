// Decides which listeners a call of `listen` opens. It opens nothing, so the command can ask before it has a cluster.
import { configuredListeners } from './configured-listeners.js'
import { withinFile } from './listener-access.js'
import { givenListeners } from './listener-option.js'

/**
 * Throws TabmqOptionError.
 * @param {Record<string, unknown>} config the configs of all brokers
 * @param {import('./configured-listeners.js').Options & { listeners?: object[] }} options
 * @returns {ReturnType<typeof configuredListeners>}
 */
export const plannedListeners = (config, { listeners, ...options }) =>
  listeners
    ? { listeners: givenListeners(listeners, options).map((one) => withinFile(one, options)), warnings: [] }
    : configuredListeners(config, options)
