// kafkajs's logger: levels, namespaces, and the program's own `logCreator`. By default warnings and errors go to the
// console.

export const logLevel = Object.freeze({ NOTHING: 0, ERROR: 1, WARN: 2, INFO: 4, DEBUG: 5 })

const LEVELS = /** @type {const} */ ([
  ['error', logLevel.ERROR],
  ['warn', logLevel.WARN],
  ['info', logLevel.INFO],
  ['debug', logLevel.DEBUG],
])

/**
 * @typedef {{ namespace: string, level: number, label: string, log: { timestamp: string, logger: string,
 *   message: string, [field: string]: any } }} LogEntry
 * @typedef {(level: number) => (entry: LogEntry) => void} LogCreator
 * @typedef {Record<'error' | 'warn' | 'info' | 'debug', (message: string,
 *   extra?: object) => void> & { namespace: (name: string) => Logger, setLogLevel: (level: number) => void }} Logger
 */

/** @type {LogCreator} */
const toConsole =
  () =>
  ({ namespace, level, label, log: { timestamp: _timestamp, logger: _logger, message, ...extra } }) => {
    // The console prints an error with its stack.
    if (extra.error instanceof Error) delete extra.stack
    const method =
      level === logLevel.ERROR ? 'error' : level === logLevel.WARN ? 'warn' : level === logLevel.INFO ? 'info' : 'debug'
    console[method](
      `[tabmq${namespace ? ` ${namespace}` : ''}] ${label}: ${message}`,
      ...(Object.keys(extra).length ? [extra] : []),
    )
  }

/**
 * @param {{ level?: number, creator?: LogCreator, namespace?: string }} [options]
 * @returns {Logger}
 */
export function createLogger({ level = logLevel.WARN, creator = toConsole, namespace = '' } = {}) {
  const write = creator(level)
  const logger = /** @type {Logger} */ ({
    namespace: (name) => createLogger({ level, creator, namespace: name }),
    setLogLevel: (changed) => {
      level = changed
    },
  })
  for (const [name, of] of LEVELS) {
    logger[name] = (message, extra = {}) => {
      if (of > level) return
      write({
        namespace,
        level: of,
        label: name.toUpperCase(),
        log: { timestamp: new Date().toISOString(), logger: 'tabmq', message, ...extra },
      })
    }
  }
  return logger
}
