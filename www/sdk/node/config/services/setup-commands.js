// The commands of a compose file that would change something in a broker, and which of them tabmq has applied.
import { UNKNOWN } from '../compose/shell.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {'all' | 'some' | 'none'} AppliedExtent */

/** These commands may mention a tool, but don't run it. */
const PASSIVE_COMMANDS = /^(echo|printf|which|type|test|\[\[?|ls|chmod|chown|grep|cat|cp|cd|mkdir|touch)$/
/**
 * Each tool, with the words that make it change something. A tool without such a pattern always changes something.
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
/** The objects of subcommands. Only these words are quoted in a warning, because any other may be a secret. */
const NOUN =
  /^(topic|acl|user|group|config|address|(queue|exchange|binding|vhost|permission|parameter|shovel|definition)s?|polic(y|ies))$/
/** The RabbitMQ plugins that tabmq has built in. */
const PLUGIN =
  /^rabbitmq_(management(_agent)?|shovel(_management)?|(web_)?stomp|(consistent_hash|delayed_message|random|recent_history|jms_topic)_exchange)$/
/** For each HTTP client, the words with which it sends more than a GET. */
const HTTP_CHANGES = {
  curl: /^(-\w*X|--request=)?(PUT|POST|DELETE)$|^(-[fikLqsSv]*[dFT]|--(data|json|form|upload-file))/,
  wget: /^(--method=)?(PUT|POST|DELETE)$|^--post-(data|file)/,
}
const MANAGEMENT_PATH =
  /\/api\/(queues|exchanges|bindings|vhosts|users|(topic-)?permissions|policies|parameters|definitions)\b/

/** @param {string[]} words */
export const isPassive = (words) => PASSIVE_COMMANDS.test(words[0])

/**
 * Names a command by its tool and subcommand, such as `rabbitmqctl add_user`. Returns undefined if it changes nothing
 * in a broker.
 * @param {string[]} words
 */
export function changeOf(words) {
  if (isPassive(words)) return undefined
  const names = words.map((word) => word.slice(word.lastIndexOf('/') + 1).replace(/\.sh$/, ''))
  const [client] =
    Object.entries(HTTP_CHANGES).find(
      ([name, flag]) => names.includes(name) && words.some((word) => flag.test(word)),
    ) ?? []
  if (client) {
    const [path] = MANAGEMENT_PATH.exec(words.join(' ')) ?? []
    return path && `${client} ${path}`
  }

  if (words.some((word) => word.endsWith(UNKNOWN)) && words.includes('--create') && words.includes('--topic'))
    return 'kafka-topics --create'
  if (names[0]?.includes(UNKNOWN) && names.some((name) => /^[a-z]+_(user|password|permissions)$/.test(name)))
    names.unshift('rabbitmqctl')
  if (names[0]?.includes(UNKNOWN) && names.includes('--alter')) names.unshift('kafka-configs')
  // Redpanda's image has rpk as its entrypoint.
  if (/^(topic|acl|security|cluster)\b/.test(words[0])) names.unshift('rpk')
  const toolAt = names.findIndex((name) => TOOLS.some(([tool]) => tool.test(name)))
  if (toolAt < 0) return undefined
  const tool = names[toolAt]
  const rest = names.slice(toolAt + 1).flatMap((word) => word.split(/\s+/))
  const verbs = TOOLS.find(([pattern]) => pattern.test(tool))?.[1]
  if (!verbs) return tool
  const verbAt = rest.findIndex((word) => verbs.test(word))
  const plugins = rest.slice(verbAt + 1).filter((word) => !word.startsWith('-'))
  if (verbAt < 0 || (tool === 'rabbitmq-plugins' && plugins.every((name) => PLUGIN.test(name)))) return undefined
  const nounAt = (/** @type {number} */ index) => (NOUN.test(rest[index] ?? '') ? rest[index] : '')
  const before = /^(rpk|artemis|rabbitmqadmin)$/.test(tool) && nounAt(verbAt - 1)
  const after = nounAt(verbAt + 1)
  // A bare `create` makes the broker's own folder, and changes nothing in a running broker.
  if (/^(artemis|activemq)$/.test(tool) && rest[verbAt] === 'create' && !before) return undefined
  return [tool, before, rest[verbAt], tool === 'rabbitmqadmin' && !before && after].filter(Boolean).join(' ')
}

/**
 * Finds the undecided commands (those that may not run) that declare an object differently than another command does.
 * tabmq doesn't choose between them.
 * @param {{ words?: string[], key: string, form: unknown }[]} changes only an undecided command has its `words`
 */
export function disputedIn(changes) {
  /** @type {Map<string, Set<unknown>>} */
  const forms = new Map()
  for (const { key, form } of changes) forms.getOrInsert(key, new Set()).add(form)
  return new Set(changes.flatMap(({ key, words }) => (words && forms.get(key)?.size !== 1 ? [words] : [])))
}

/**
 * Lists the commands that run or may run, each with its service.
 * @param {Service[]} services
 */
export const stepsOf = (services) =>
  services.flatMap((sender) => {
    const certain = new Set(sender.commands)
    const undecided = new Set(sender.inCases)
    return sender.likely
      .filter((words) => certain.has(words) || undecided.has(words))
      .map((words) => ({ sender, words, isUndecided: !certain.has(words) }))
  })

/** Tracks which setup commands tabmq has applied, so that it can warn of the others. */
export class SetupCommands {
  /** @type {Map<string[], AppliedExtent>} */
  #applied = new Map()

  /**
   * Records how much of a command was applied. A caller that leaves something out must warn of it itself.
   * @param {string[]} words
   * @param {AppliedExtent} applied
   */
  mark(words, applied = 'all') {
    this.#applied.set(words, applied)
  }

  /**
   * Returns a warning that names the commands that were never marked, and those that were applied although they may not
   * run.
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
    // Commands that create topics are left out, because another warning names those topics. One that adds ACLs is
    // applied only if it repeats a certain one.
    const others = inCases
      .filter((words) => !/(create|kafka-acls --add)$/.test(changeOf(words) ?? ''))
      .concat(assumed.filter(changesAccess))
    const applied = [namesOf(others, 'all'), namesOf(others, 'some')].filter(Boolean).join(', ')
    return [
      ignored && `ignored these commands of ${name}: ${ignored}`,
      applied && `applied these commands of ${name}, although ${why}: ${applied}`,
    ]
      .filter(Boolean)
      .join('; ')
  }

  /**
   * Describes how much of a skipped service's commands was applied. Returns undefined if the service changes nothing.
   * @param {Service} service
   */
  summaryOf(service) {
    const extents = new Set(changesOf(service).map((words) => this.#applied.get(words) ?? 'none'))
    if (extents.size === 0) return undefined
    if (extents.size > 1 || extents.has('some'))
      return 'tabmq runs no container, but applied some of the setup commands'
    return extents.has('all')
      ? 'the setup commands are applied without running them'
      : 'the setup commands are not applied'
  }
}

/** @param {Service} service */
const changesOf = ({ commands, inCases }) => [...commands, ...inCases].filter(changeOf)

/** @param {string[]} words */
const changesAccess = (words) =>
  /user|password|permission|import|acl/.test(changeOf(words) ?? '') || /SCRAM-SHA-\d+=/.test(words.join())
