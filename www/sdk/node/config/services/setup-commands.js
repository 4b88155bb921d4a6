// The commands of a compose file that would change something in a broker, and which of them tabmq has applied.
import { UNKNOWN } from '../compose/shell.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {'all' | 'some' | 'none'} Applied */

/** These only mention a tool. */
const PASSIVE = /^(echo|printf|which|type|test|\[\[?|ls|chmod|grep)$/
/** Each tool, with the words that make it change something. Without them, it always does. @type {[RegExp, RegExp?][]} */
const TOOLS = [
  [/^kafka-([a-z-]+-producer|producer-perf-test|delete-records|leader-election)$/],
  [/^kafka-[a-z-]+$/, /^(--(create|alter|delete|delete-offsets|add|remove|execute|add-scram)|upgrade|downgrade)$/],
  [/^(kcat|kafkacat)$/, /^-P$/],
  [/^rpk$/, /^(create|delete|update|set|import|produce|seek|alter-config|add-partitions|trim-prefix)$/],
  [/^rabbitmqctl$/, /^((add|set|clear|change|delete|import|purge|join|update)_[a-z_]+|eval)$/],
  [/^rabbitmqadmin$/, /^(declare|delete|publish|import|purge|bind|unbind)$/],
  [/^rabbitmq-plugins$/, /^(enable|set)$/],
  [/^amqp-(declare-queue|delete-queue|publish)$/],
  [/^(artemis|activemq)$/, /^(create|delete|update|add|rm|purge|producer)$/],
]
/** What a subcommand is about. Any other word may be a secret. */
const NOUN =
  /^(topic|acl|user|group|config|address|(queue|exchange|binding|vhost|permission|parameter|shovel|definition)s?|polic(y|ies))$/
/** tabmq has these built in. */
const PLUGIN =
  /^rabbitmq_(management(_agent)?|shovel(_management)?|(web_)?stomp|(consistent_hash|delayed_message|random|recent_history|jms_topic)_exchange)$/
const MANAGEMENT_PATH = /\/api\/(queues|exchanges|bindings|vhosts|users|permissions|policies|parameters|definitions)\b/

/** The tool and subcommand, if the command changes something. @param {string[]} words */
export function changeOf(words) {
  if (PASSIVE.test(words[0])) return undefined
  const names = words.map((word) => word.slice(word.lastIndexOf('/') + 1).replace(/\.sh$/, ''))
  if (
    names.includes('curl') &&
    words.some((word) => /^(-X|--request=)?(PUT|POST|DELETE)$|^(-[dFT]$|--data|--json)/.test(word))
  ) {
    const [path] = MANAGEMENT_PATH.exec(words.join(' ')) ?? []
    return path && `curl ${path}`
  }
  if (words.some((word) => word.endsWith(UNKNOWN)) && words.includes('--create') && words.includes('--topic'))
    return 'kafka-topics --create'
  // Redpanda's image has rpk as its entrypoint.
  if (/^(topic|acl|security|cluster)\b/.test(words[0])) names.unshift('rpk')
  const at = names.findIndex((name) => TOOLS.some(([tool]) => tool.test(name)))
  if (at < 0) return undefined
  const [tool, rest] = [names[at], names.slice(at + 1).flatMap((word) => word.split(/\s+/))]
  const verbs = TOOLS.find(([pattern]) => pattern.test(tool))?.[1]
  if (!verbs) return tool
  const verb = rest.findIndex((word) => verbs.test(word))
  const plugins = rest.slice(verb + 1).filter((word) => !word.startsWith('-'))
  if (verb < 0 || (tool === 'rabbitmq-plugins' && plugins.every((name) => PLUGIN.test(name)))) return undefined
  const nounAt = (/** @type {number} */ index) => (NOUN.test(rest[index] ?? '') ? rest[index] : '')
  const [before, after] = [/^(rpk|artemis|rabbitmqadmin)$/.test(tool) && nounAt(verb - 1), nounAt(verb + 1)]
  // These make the folder of the broker itself.
  if (/^(artemis|activemq)$/.test(tool) && rest[verb] === 'create' && !before) return undefined
  return [tool, before, rest[verb], tool === 'rabbitmqadmin' && !before && after].filter(Boolean).join(' ')
}

export class SetupCommands {
  /** @type {Map<string[], Applied>} */ #applied = new Map()

  /** Notes how much of a command has an effect. Who leaves something out also warns. @param {string[]} words @param {Applied} applied */
  mark(words, applied = 'all') {
    this.#applied.set(words, applied)
  }

  /** A warning for the commands that nothing has read. @param {Service} service */
  warningFor(service) {
    const [unknown, undecided] = [service.commands, service.inCases].map((commands) =>
      [...new Set(commands.flatMap((words) => (!this.#applied.has(words) && changeOf(words)) || []))].join(', '),
    )
    const names = [unknown, undecided && `${undecided} (tabmq can't tell whether the script gets there)`].filter(
      Boolean,
    )
    return names.length > 0 ? `ignored these commands of ${service.name}: ${names.join('; ')}` : undefined
  }

  /** For the line about a skipped service. Undefined if it changes nothing. @param {Service} service */
  summaryOf(service) {
    const all = new Set(changesOf(service).map((words) => this.#applied.get(words) ?? 'none'))
    if (all.size === 0) return undefined
    if (all.size > 1 || all.has('some')) return 'the setup commands are applied only in part'
    return all.has('all') ? 'the setup commands are applied without running them' : 'the setup commands are not applied'
  }
}

/** @param {Service} service */
const changesOf = ({ commands, inCases }) => [...commands, ...inCases].filter(changeOf)
