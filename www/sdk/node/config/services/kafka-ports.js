// What `listen` needs to know of a broker's listeners and published ports. It decides where they open.
import { PORT_MAX } from '../../../base/index.js'
import { listenersIn, listenersOfFile, needsLogin } from '../../ports/kafka/index.js'
import { isLoopback } from '../../ports/hosts.js'
import { byName } from './kafka-configs.js'

/**
 * @typedef {import('../config-file.js').Config} Config
 * @typedef {import('./kafka.js').Warn} Warn
 */

const KAFKA_PORT = 9092

/**
 * The configs by Kafka's names, without the advertised listeners that can't be read, as after an unset variable.
 * @param {Config[]} configs
 * @param {Warn} warn
 */
export function usableConfig(configs, warn) {
  const config = byName(configs)
  for (const name of ['listeners', 'advertised.listeners'].filter((one) => one in config))
    config[name] = config[name]
      // In a list of variables, quotes are part of the value.
      .replace(/['"]/g, '')
      .split(',')
      .filter((item) => {
        try {
          return listenersIn({ 'advertised.listeners': item })
        } catch {
          warn(`ignored '${item.trim().slice(0, 100)}' in ${name}, which is not NAME://HOST:PORT`)
          return false
        }
      })
      .join()
  return config
}

/**
 * A listener has one port on this machine, so each further one that is published for it becomes a listener of its own.
 * @param {import('./kafka.js').Broker} broker
 * @param {Map<string, import('../../ports/kafka/listener-access.js').ListenerRequirements>} requirements by listener
 */
export function listeningOf({ config, published, service }, requirements) {
  const listeners = listenersOfFile(config)
  const demands = new Map(requirements)
  /**
   * @param {string} name
   * @param {(typeof listeners)[0]} listener
   * @param {number} inside
   * @param {number} [outside]
   */
  function setAddresses(name, listener, inside, outside) {
    const addresses = service?.addressesOf(inside, outside, published)
    const listenerRequirements = requirements.get(listener.name)
    if (listenerRequirements && published)
      demands.set(name, { ...listenerRequirements, addresses: isLoopback(listener.host ?? '') ? [] : addresses })
  }

  const byPort = new Map(listeners.map((listener) => [listener.port ?? listener.advertised?.port, listener]))
  /** @type {Map<number, number>} */
  const ports = new Map()
  /** @type {number[]} */
  const otherPorts = []
  /** @type {{ name: string, protocol: string, port: number }[]} */
  const copies = []
  for (const [inside, outside] of published ?? []) {
    const listener = byPort.get(inside)
    const mainPort = outside.find((port) => port === listener?.advertised?.port) ?? outside.find(Boolean) ?? 0
    ports.set(inside, mainPort)
    for (const port of new Set(outside.filter(Boolean)))
      if (!listener) otherPorts.push(port)
      else if (port !== mainPort) {
        // The copy needs a port in the container. Any that the file does not use will do.
        const unusedPort = PORT_MAX - copies.length
        copies.push({ name: `${listener.name}_${copies.length + 2}`, protocol: listener.protocol, port: unusedPort })
        ports.set(unusedPort, port)
        setAddresses(copies[copies.length - 1].name, listener, inside, port)
      }
  }

  for (const listener of listeners) {
    const configuredPort = listener.port ?? listener.advertised?.port ?? 0
    // A file may name only the published port of its one listener.
    const inside =
      listeners.length === 1 && listener.port === undefined && !ports.has(configuredPort) ? KAFKA_PORT : configuredPort
    setAddresses(listener.name, listener, inside, ports.get(inside))
  }

  const reachable = [...demands.values()].filter(({ addresses }) => addresses?.length)
  if (reachable.length > 0 && reachable.every(needsLogin))
    for (const { unmet } of [...demands.values()].filter((one) => !needsLogin(one)))
      unmet.push({ need: 'login', cause: 'the file publishes only listeners with a login', flag: '--user' })

  const all = [...listeners, ...copies]
  const withCopies = copies.length > 0 && {
    listeners: all.flatMap(({ name, port }) => (port === undefined ? [] : `${name}://:${port}`)).join(),
    'listener.security.protocol.map': all.map(({ name, protocol }) => `${name}:${protocol}`).join(),
  }
  return {
    config: { ...config, ...withCopies },
    protocols: listeners.map(({ protocol }) => protocol),
    published: published && ports,
    otherPorts,
    demands,
  }
}
