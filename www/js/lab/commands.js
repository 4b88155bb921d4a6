// The commands and figures that forms offer. The engine checks them; docs/dev/lessons.md explains them.

/** The newest version of scripts, which has services. */
export const SCRIPT_VERSION = 5

/**
 * The rules for the input that the engine accepts. It is empty until `Engine.loadRules` fills it, when a run or a
 * lesson is opened.
 */
export const RULES = /** @type {import('./types.js').Rules} */ ({ commands: {} })

/**
 * A command's fields; none for an unknown command.
 * @param {string} kind its name
 */
export const fieldsOf = (kind) => (Object.hasOwn(RULES.commands, kind) ? RULES.commands[kind] : [])

/**
 * @param {string} kind a command's name
 * @param {string} name
 */
export const fieldOf = (kind, name) =>
  /** @type {import('./types.js').Field} */ (fieldsOf(kind).find((field) => field.name === name))

/** The commands by what they act on. */
export const SUBJECTS = {
  clients: 'producer consumer send seek pace keepSending crashClient stopClient startClient configureGroup',
  topics: 'topic partitions reassign electPreferred configureTopic',
  brokers: 'crash stop freeze start addBroker addVoter removeBroker',
  network: 'isolate holdReplication link loseAck heal',
}

export const FIGURES =
  `sent acked waiting failed inLog lost missing duplicates aborted deleted latencyMs partitionsUsed switches splitKeys
  largest smallest delivered deliveredAgain processed processedAgain skipped lag outOfOrder keyOutOfOrder idle revoked pausedMs
  leader leaderEpoch isr elr logStart highWatermark logEnd segments done requests failures controller quorumEpoch voters
  refusals errors events violations`.split(/\s+/)

/** @param {import('./types.js').Command} command */
export const isService = (command) =>
  fieldsOf(command.do).some(({ name, isOfService }) => isOfService && command[name] !== undefined)

/**
 * The clients that a command starts.
 * @param {Partial<import('./types.js').Command>} command
 * @returns {string[]}
 */
export const instancesOf = ({ client, instances = 1 }) =>
  Array.from({ length: instances }, (_, at) => (at ? `${client}-${at + 1}` : client))

/**
 * The command with the settings of a client's service at a time.
 * @param {import('./types.js').Script} script
 * @param {string} name
 * @param {number} time
 */
export function commandOf({ commands }, name, time) {
  const starts = commands.filter((one) => (one.at ?? 0) <= time && fieldOf(one.do, 'instances'))
  const first = starts.find((one) => instancesOf(one).includes(name))
  return starts.findLast((one) => one.replaces && one.client === first?.client) ?? first
}

/**
 * A value as people type it. The values of a lesson's runs are separated by `|`.
 * @param {any} value
 * @returns {string}
 */
export function typed(value) {
  if (Array.isArray(value?.byRun)) return value.byRun.map(typed).join(' | ')
  if (Array.isArray(value)) return value.join(', ')
  if (value && typeof value === 'object')
    return Object.entries(value)
      .map(([name, one]) => `${name}=${typed(one)}`)
      .join('; ')
  return String(value ?? '')
}

/**
 * The reverse of `typed`. A text that is not of this kind is returned as it is, and the engine says what is wrong.
 * @param {string | unknown[]} kind
 * @param {string} text
 * @returns {any}
 */
export function valueOf(kind, text) {
  const split = (/** @type {string} */ sign) => text.split(sign).map((part) => part.trim())
  if (kind === 'config') {
    const pairs = split(';')
      .filter(Boolean)
      .map((pair) => pair.split(/\s*=\s*(.*)/))
    return Object.fromEntries(pairs.map(([name, value = '']) => [name, valueOf('name', value)]))
  }
  if (text.includes('|')) return { byRun: split('|').map((part) => valueOf(kind, part)) }
  if (Array.isArray(kind)) return kind.find((choice) => String(choice) === text) ?? text
  if (kind.endsWith('s'))
    return split(',')
      .filter(Boolean)
      .map((part) => valueOf(kind.slice(0, -1), part))
  return kind === 'number' && /^-?\d+$/.test(text) ? Number(text) : text || null
}
