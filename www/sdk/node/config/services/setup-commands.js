// The commands of a compose file that would change something in a broker, and which of them tabmq has applied.
import { UNKNOWN } from '../compose/shell.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {'all' | 'some' | 'none'} AppliedExtent */

/** These only mention a tool. */
const PASSIVE = /^(echo|printf|which|type|test|\[\[?|ls|chmod|grep)$/
/**
 * Each tool, with the words that make it change something. Without them, it always does.
 * @type {[RegExp, RegExp?][]}
 */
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

/**
 * The tool and subcommand, if the command changes something.
 * @param {string[]} words
 */
export function changeOf(words) {
  if (PASSIVE.test(words[0])) return undefined
  const names = words.map((word) => word.slice(word.lastIndexOf('/') + 1).replace(/\.sh$/, ''))
  if (
    names.includes('curl') &&
    words.some((word) => /^(-\w*X|--request=)?(PUT|POST|DELETE)$|^(-[dFT]$|--data|--json)/.test(word))
  ) {
    const [path] = MANAGEMENT_PATH.exec(words.join(' ')) ?? []
    return path && `curl ${path}`
  }
  if (words.some((word) => word.endsWith(UNKNOWN)) && words.includes('--create') && words.includes('--topic'))
    return 'kafka-topics --create'
  if (names[0]?.includes(UNKNOWN) && names.some((name) => /^[a-z]+_(user|password|permissions)$/.test(name)))
    names.unshift('rabbitmqctl')
  if (names[0]?.includes(UNKNOWN) && names.includes('--alter')) names.unshift('kafka-configs')
  // Redpanda's image has rpk as its entrypoint.
  if (/^(topic|acl|security|cluster)\b/.test(words[0])) names.unshift('rpk')
  const at = names.findIndex((name) => TOOLS.some(([tool]) => tool.test(name)))
  if (at < 0) return undefined
  const tool = names[at]
  const rest = names.slice(at + 1).flatMap((word) => word.split(/\s+/))
  const verbs = TOOLS.find(([pattern]) => pattern.test(tool))?.[1]
  if (!verbs) return tool
  const verb = rest.findIndex((word) => verbs.test(word))
  const plugins = rest.slice(verb + 1).filter((word) => !word.startsWith('-'))
  if (verb < 0 || (tool === 'rabbitmq-plugins' && plugins.every((name) => PLUGIN.test(name)))) return undefined
  const nounAt = (/** @type {number} */ index) => (NOUN.test(rest[index] ?? '') ? rest[index] : '')
  const before = /^(rpk|artemis|rabbitmqadmin)$/.test(tool) && nounAt(verb - 1)
  const after = nounAt(verb + 1)
  // These make the folder of the broker itself.
  if (/^(artemis|activemq)$/.test(tool) && rest[verb] === 'create' && !before) return undefined
  return [tool, before, rest[verb], tool === 'rabbitmqadmin' && !before && after].filter(Boolean).join(' ')
}

/**
 * The undecided commands that give something another form than a second command does. tabmq doesn't choose between
 * them.
 * @param {{ words?: string[], key: string, form: unknown }[]} changes words: of the command, if it is undecided
 */
export function disputedIn(changes) {
  /** @type {Map<string, Set<unknown>>} */
  const forms = new Map()
  for (const { key, form } of changes) forms.set(key, (forms.get(key) ?? new Set()).add(form))
  return new Set(changes.flatMap(({ key, words }) => (words && forms.get(key)?.size !== 1 ? [words] : [])))
}

/**
 * The commands that run, or may.
 * @param {Service[]} services
 */
export const stepsOf = (services) =>
  services.flatMap((sender) => {
    const sure = new Set(sender.commands)
    const unsure = new Set(sender.inCases)
    return sender.likely
      .filter((words) => sure.has(words) || unsure.has(words))
      .map((words) => ({ sender, words, isUndecided: !sure.has(words) }))
  })

/** Tracks which setup commands tabmq has applied, so that it can warn of the others. */
export class SetupCommands {
  /** @type {Map<string[], AppliedExtent>} */
  #applied = new Map()

  /**
   * Notes how much of a command has an effect. Who leaves something out also warns.
   * @param {string[]} words
   * @param {AppliedExtent} applied
   */
  mark(words, applied = 'all') {
    this.#applied.set(words, applied)
  }

  /**
   * Names the commands that nothing has read, and the undecided ones.
   * @param {Service} service
   */
  warningFor({ name, commands, inCases, assumed }) {
    /**
     * @param {string[][]} some
     * @param {AppliedExtent} [how]
     */
    const namesOf = (some, how) =>
      [...new Set(some.flatMap((words) => (this.#applied.get(words) === how && changeOf(words)) || []))].join(', ')
    const why = "tabmq can't tell whether the script gets there"
    const ignored = [namesOf(commands), namesOf(inCases).replace(/.$/, `$& (${why})`)].filter(Boolean).join('; ')
    // New topics have a warning with their names.
    const others = inCases.filter((words) => !changeOf(words)?.endsWith('create')).concat(assumed.filter(changesAccess))
    const applied = [namesOf(others, 'all'), namesOf(others, 'some')].filter(Boolean).join(', ')
    return [
      ignored && `ignored these commands of ${name}: ${ignored}`,
      applied && `applied these commands of ${name}, although ${why}: ${applied}`,
    ]
      .filter(Boolean)
      .join('; ')
  }

  /**
   * For the line about a skipped service. Undefined if it changes nothing.
   * @param {Service} service
   */
  summaryOf(service) {
    const all = new Set(changesOf(service).map((words) => this.#applied.get(words) ?? 'none'))
    if (all.size === 0) return undefined
    if (all.size > 1 || all.has('some')) return 'the setup commands are applied only in part'
    return all.has('all') ? 'the setup commands are applied without running them' : 'the setup commands are not applied'
  }
}

/** @param {Service} service */
const changesOf = ({ commands, inCases }) => [...commands, ...inCases].filter(changeOf)

/** @param {string[]} words */
const changesAccess = (words) =>
  /user|password|permission|import/.test(changeOf(words) ?? '') || /SCRAM-SHA-\d+=/.test(words.join())
