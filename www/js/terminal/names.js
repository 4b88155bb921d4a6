// Tells what a command does from its name.
import { t } from '../i18n/index.js'
import { PROGRAMS } from './programs.js'
import { refuse, shortened } from './refusal.js'
import { serviceActionOf } from './services.js'
import { BUILTINS } from './shell/builtins.js'
import { REFUSED, SKIPPED } from './substitutes.js'
import { nameOf, unwrapped, withoutFlags } from './wrappers.js'

/** @import { Action, Field, ToolAction } from './types.js' */

/**
 * The tools by the names of Kafka's and Confluent's scripts, with the flags that a name implies.
 * @type {Map<string, [ToolAction['tool'], ...string[]]>}
 */
const SCRIPTS = new Map([
  ['kafka-topics', ['topics']],
  ['kafka-console-producer', ['produce']],
  ['kafka-console-consumer', ['consume']],
  ['kafka-consumer-groups', ['groups']],
  ['kafka-configs', ['configs']],
  ['kafka-reassign-partitions', ['reassign-partitions']],
  ['kafka-leader-election', ['leader-election']],
  ['kafka-metadata-quorum', ['metadata-quorum']],
  ['kafka-log-dirs', ['log-dirs']],
  ['kafka-get-offsets', ['get-offsets']],
  ['kafka-broker-api-versions', ['broker-api-versions']],
  ['kafka-delete-records', ['delete-records']],
  ['kafka-producer-perf-test', ['producer-perf-test']],
])
for (const [format, name] of Object.entries({ avro: 'Avro', protobuf: 'Protobuf', 'json-schema': 'JsonSchema' })) {
  SCRIPTS.set(`kafka-${format}-console-producer`, ['produce', `--line-reader=${name}MessageReader`])
  SCRIPTS.set(`kafka-${format}-console-consumer`, ['consume', `--formatter=${name}MessageFormatter`])
}
const TOOLS = [...[...SCRIPTS.values()].map(([tool]) => tool), /** @type {const} */ ('queues')]

/** The scripts for the classes that courses give to `kafka-run-class`. */
const CLASSES = new Map([
  ['DumpLogSegments', 'kafka-dump-log'],
  ['GetOffsetShell', 'kafka-get-offsets'],
  ['TopicCommand', 'kafka-topics'],
  ['ConsumerGroupCommand', 'kafka-consumer-groups'],
  ['ConsoleProducer', 'kafka-console-producer'],
  ['ConsoleConsumer', 'kafka-console-consumer'],
  ['ProducerPerformance', 'kafka-producer-perf-test'],
])
const SHELL = /^(ba|z|a|da)?sh$/
/** Such as `[topic name]` or `{my ip}`, without quotes. */
const PLACEHOLDER = /(?<=^| |--[\w-]+=)(\[\p{L}[\p{L}\p{N}_ -]{0,60}\]|\{\p{L}[\p{L}\p{N}_ -]{0,60}\})/u
/** The patterns of substitutes.js see only this many characters of a command. */
const LINE_MAX = 1000
const NOT_FOUND = 127

/**
 * Whether the terminal has a command of this name, besides the shell's own.
 * @param {string} name
 */
export const isTool = (name) => SCRIPTS.has(name) || Object.hasOwn(PROGRAMS, name)

/**
 * Finds Kafka's folder bin/, which has the terminal's tools, or one of those.
 * @param {string} path absolute
 * @returns {import('./shell/files.js').Found | undefined}
 */
export function findScript(path) {
  const [, home, name] = /^(.*)\/bin(?:\/([^/]+))?$/.exec(path) ?? []
  if (home === undefined || !/^(\/usr)?$|kafka|confluent/i.test(home)) return undefined
  const children = [...SCRIPTS.keys(), 'kafka-dump-log', 'kafka-server-start', 'kafka-server-stop'].map((script) => ({
    name: `${script}.sh`,
    isFolder: false,
    size: 0,
  }))
  if (!name) return { entry: { name: 'bin', isFolder: true, size: 0 }, children }
  const entry = children.find((child) => child.name === name)
  return entry && { entry }
}

/**
 * A command's name and arguments as one text.
 * @param {Field[]} fields
 */
export const lineOf = ([first, ...rest]) =>
  [nameOf(first), ...rest.slice(0, LINE_MAX).map(({ value }) => value)].join(' ').slice(0, LINE_MAX)

/**
 * Undefined unless the name is that of one of the shell's own commands. `bash` may start one of Kafka's scripts.
 * @param {string} name
 * @param {Field[]} fields
 * @returns {(Action & { kind: 'builtin' }) | undefined}
 */
export function builtinOf(name, fields) {
  if (!Object.hasOwn(BUILTINS, name) || name === 'bash') return undefined
  return { kind: 'builtin', name, args: fields.filter(({ isVoid }, at) => at > 0 && !isVoid).map(({ value }) => value) }
}

/**
 * Throws a refusal for a command that the terminal lacks.
 * @param {Field[]} written
 * @param {string} [container] in which the script runs that has this command
 * @returns {Action}
 */
export function actionOfCommand(written, container) {
  const command = unwrapped(written)
  const builtin = builtinOf(nameOf(command.fields[0]), command.fields)
  if (builtin) return builtin

  const unquoted = written.map(({ text }) => (/['"]/.test(text) ? '""' : text.slice(0, LINE_MAX))).join(' ')
  const [placeholder] = PLACEHOLDER.exec(unquoted) ?? []
  if (placeholder) refuse(t('commands.placeholder', { text: placeholder }))
  if (/(^|[ =])[“”‘’]/.test(unquoted)) refuse(t('commands.curlyQuotes'))
  return actionOf(command.fields, command.container ?? container)
}

/**
 * @param {Field[]} fields
 * @param {string} [container]
 * @returns {Action}
 */
function actionOf(fields, container) {
  const [first, ...rest] = fields
  const name = nameOf(first)
  if (!name) argsOf([first])
  if (SHELL.test(name)) {
    const script = withoutFlags(rest)
    const isKafkas = !rest.some(({ value }) => /^-\w*c$/.test(value)) && /^(kafka|zookeeper)-/.test(nameOf(script[0]))
    return isKafkas ? actionOf(script, container) : { kind: 'builtin', name: 'bash', args: argsOf(rest) }
  }
  const className = name === 'kafka-run-class' && CLASSES.get(rest[0]?.value.split('.').at(-1) ?? '')
  if (className) return actionOf([{ value: className, text: className }, ...rest.slice(1)])
  if (['help', 'clear', 'cls'].includes(name)) return { kind: 'remark', sentence: t('commands.byItself', { name }) }
  if (Object.hasOwn(PROGRAMS, name)) return { kind: 'program', name, args: argsOf(rest) }

  const [script, ...implied] = SCRIPTS.get(name) ?? []
  // Without arguments, Kafka's scripts print their usage.
  if (script)
    return { kind: 'tool', tool: script, name, args: rest.length > 0 ? [...implied, ...argsOf(rest)] : ['-h'] }
  const tool = name === 'tabmq' && TOOLS.find((one) => one === rest[0]?.value)
  if (tool) return { kind: 'tool', tool, name: `npx tabmq ${tool}`, args: argsOf(rest.slice(1)) }

  const line = lineOf(fields)
  if (line === 'kafka-storage random-uuid') return { kind: 'builtin', name: 'echo', args: [clusterId()] }
  const service = serviceActionOf(fields, container)
  // Without a name, `docker compose stop $BROKER` would stop them all.
  if (service?.kind === 'brokers' && service.verb !== 'start') argsOf(rest)
  if (service) return service

  const [, skipped] = SKIPPED.find(([pattern]) => pattern.test(line)) ?? []
  if (skipped) return { kind: 'remark', sentence: t(skipped) }
  // The terminal has some subcommands of these, so their name alone would mislead.
  const hasSome = /^(tabmq|kubectl|systemctl|kafka-run-class|(docker|podman)(-compose)?)$/.test(name)
  const lacking = shortened(hasSome ? line : name || first.text)
  const [, instead = 'commands.instead.help'] = REFUSED.find(([pattern]) => pattern.test(line)) ?? []
  return refuse(`${t('commands.unknown', { name: lacking })} ${t(instead)}`, NOT_FOUND)
}

/** A random id as Kafka prints it. */
const clusterId = () =>
  btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(16))))
    .slice(0, 22)
    .replace(/\W/g, '_')

/**
 * Bash would leave out a variable that has no value, and a tool would then change another topic than the course means.
 * @param {Field[]} fields
 */
const argsOf = (fields) =>
  fields.flatMap(({ value, text, unset, isVoid }) => {
    if (unset) refuse(t('commands.unset', { text: shortened(unset), name: shortened(unset.replace(/[${}]/g, '')) }))
    // A continuation is left like this when its line break is lost.
    return isVoid || text === '\\ ' ? [] : text.startsWith('\\ -') ? value.trimStart() : value
  })
