// Decides which listeners a call of `listen` opens. It opens nothing, so the command can ask before it has a cluster.
import { accessTo, unmetRules } from '../../access.js'
import { unenforcedIn } from '../../config/authorization.js'
import { configuredListeners } from './configured-listeners.js'
import { withinFile } from './listener-access.js'
import { givenListeners } from './listener-option.js'

/** @typedef {import('./configured-listeners.js').Options & { listeners?: object[] }} Options */

/**
 * Throws TabmqOptionError.
 * @param {Record<string, unknown>} config the configs of all brokers
 * @param {Options} options
 * @returns {ReturnType<typeof configuredListeners>}
 */
export function plannedListeners(config, options) {
  const { command, hasAuthorizer } = options
  // The command has decided this for all of its ports.
  const unmet = unmetRules(command ? command.unenforced : unenforcedIn(hasAuthorizer ? [config] : []))
  if (unmet.length === 0) return listenersFor(config, options)

  const exposure = { host: options.host, insecure: command?.insecure, isProgram: !command }
  const accessOf = (/** @type {string} */ name) => accessTo({ name: `listener ${name}`, unmet }, exposure)
  const { isOpen, host } = accessOf('')
  const { listeners, warnings } = listenersFor(config, { ...options, host })
  return isOpen
    ? { listeners, warnings: [...warnings, ...listeners.map(({ name }) => String(accessOf(name).warning))] }
    : { listeners: listeners.map((one) => ({ ...one, isOpen, warning: accessOf(one.name).warning })), warnings }
}

/**
 * @param {Record<string, unknown>} config
 * @param {Options} options
 * @returns {ReturnType<typeof configuredListeners>}
 */
const listenersFor = (config, { listeners, ...options }) =>
  listeners
    ? { listeners: givenListeners(listeners, options).map((one) => withinFile(one, options)), warnings: [] }
    : configuredListeners(config, options)
