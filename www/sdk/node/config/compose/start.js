// What a container runs, and what its commands do to the settings of its own broker, which tabmq doesn't follow.
import { posix } from 'node:path'
import { UNKNOWN, commandsOf, flagValues } from './shell.js'
import { scalarOf } from './yaml.js'

const STARTS_BROKER =
  /(kafka|zookeeper)-server-start|rabbitmq-server|redpanda start|\/docker\/(run|launch)|\/run\.sh|start-kafka|activemq (console|start)|artemis run/
const SETTING =
  /^(KAFKA|RABBITMQ|ACTIVEMQ|ARTEMIS|SCHEMA_REGISTRY(?!_URL)|KARAPACE)_\w+$|((server|kafka|broker|schema-registry)\.properties|rabbitmq[^/]*\.conf(ig)?|advanced\.config|(activemq|broker)\.xml|(redpanda|bootstrap)\.yaml)$|^\/etc\/rabbitmq/
const SECURE_LISTENER = /(listeners|protocol[._]map)\W.{0,1000}(sasl|ssl)|^s\W.{0,100}PLAINTEXT.{0,100}(sasl_|ssl)/i
const AUTHORIZES = /authorizer[._]class[._]name|authorizationPlugin/i
const ASKS_FOR_LOGIN = new RegExp(
  String.raw`protocol[._]map=${UNKNOWN}|client[._]auth\W+required|enable_sasl\W+true|default_(user|pass)(?![ =:']+guest'?$)|load_definitions|definitions\.local|auth_(backends|mechanisms)|ssl_options|AuthenticationPlugin|\b(ACTIVEMQ|ARTEMIS)_\w*PASSWORD`,
  'im',
)

/**
 * Splits a text into lines, without comments and without pairs such as `SSL:SSL`. Kafka's default protocol map has such
 * a pair for each protocol, which asks for nothing.
 * @param {string} text
 */
const linesIn = (text) => text.replace(/^[ \t]*#.*|\b(\w+):\1\b/gm, '').split('\n')

/**
 * Returns a function that tells whether other settings may require a login or TLS that the applied ones don't.
 * @param {string} applied
 */
export function restrictsMoreThan(applied) {
  const appliedLines = new Set(linesIn(applied))
  const isSecured = [...appliedLines].some((line) => SECURE_LISTENER.test(line))
  const isNew = (/** @type {string} */ line) => !appliedLines.has(line) && !(isSecured && /advertised/i.test(line))
  return (/** @type {string} */ text) =>
    linesIn(text).some((line) => isNew(line) && (ASKS_FOR_LOGIN.test(line) || SECURE_LISTENER.test(line)))
}

export const mayRestrict = restrictsMoreThan('')

/**
 * True if these variables say who may connect. They win over an env_file and a Dockerfile.
 * @param {Map<string, string>} env
 */
export function settlesAccess(env) {
  const text = [...env].map((pair) => pair.join('=')).join('\n')
  const hasProtocols = /^KAFKA_\w*(PROTOCOL_MAP=.|LISTENERS=PLAINTEXT:[^,\n]*(,CONTROLLER:[^,\n]*)?$)/m.test(text)
  if ([...env].some(([name, value]) => AUTHORIZES.test(`${name}=${value}`) && /[^\s'"]/.test(value))) return false
  return hasProtocols
    ? /^KAFKA_\w*LISTENERS=./m.test(text) && !mayRestrict(text)
    : Boolean(env.get('RABBITMQ_DEFAULT_USER') && env.get('RABBITMQ_DEFAULT_PASS'))
}

/**
 * Splits a `command` or an `entrypoint` as Compose does, which uses no shell.
 * @param {unknown} command
 * @param {(clause: string, dropped?: string[]) => void} warn
 */
export function wordsOf(command, warn) {
  if (typeof command !== 'string') return Array.isArray(command) ? command.map(scalarOf) : undefined
  const PART = /'[^']*'|"[^"\\]*(?:\\.[^"\\]*)*"|\\./gs
  const unescaped = (/** @type {string} */ text) =>
    text.replace(/\\(.)/gs, (_, /** @type {string} */ letter) => {
      if (letter === '\n') warn('continues a line with a backslash, which Compose would remove')
      return { n: '\n', t: '\t', '\n': '' }[letter] ?? letter
    })
  /** @type {string[]} */
  const words = []
  for (const match of command.matchAll(new RegExp(String.raw`(\d>|[;&|<>])|(?:${PART.source}|[^\s\\;&|<>])+`, 'gs'))) {
    if (match[1]) {
      warn(`ends at its first ${match[1]}, because Compose uses no shell`, command.slice(match.index).split(/[\s;&|]+/))
      break
    }
    const word = match[0].replace(PART, (part) =>
      part[0] === "'" ? part.slice(1, -1) : unescaped(part[0] === '"' ? part.slice(1, -1) : part),
    )
    if (match[0] !== '\\\n') words.push(word)
  }
  return words
}

/**
 * @param {Parameters<typeof commandsOf>[0]} starts
 * @param {import('./mounts.js').ContainerFiles} files
 * @returns {import('./shell.js').Script} whose edits are only those of a broker's settings
 */
export function scriptOf(starts, files) {
  const script = commandsOf(starts, files)
  const isStart = (/** @type {string[]} */ words) => words[0] !== 'echo' && STARTS_BROKER.test(words.join(' '))
  const edits = script.edits.filter(
    ([target, text]) => SETTING.test(target) || (/[./]/.test(target) && (mayRestrict(text) || AUTHORIZES.test(text))),
  )

  // Whichever way its script takes, a broker's container starts the broker.
  const possibleStarts = script.commands.some(isStart) ? [] : script.inCases.filter(isStart)
  script.commands.push(...possibleStarts.slice(0, 1))
  for (const words of possibleStarts.filter((one) => String(one) !== String(possibleStarts[0]))) {
    const texts = words.map((word) => (word.endsWith('.properties') && files.read(word)) || word)
    edits.push(['the start command', texts.join('\n')])
  }
  for (const text of script.commands.filter(isStart).flatMap((words) => flagValues(words, '--override')))
    if (text.includes(UNKNOWN)) edits.push([`--override ${/^[\w.-]*/.exec(text)}`.trim(), text])
  return { ...script, edits: edits.map(([target, text]) => [posix.basename(target).replaceAll(UNKNOWN, '…'), text]) }
}
