// The topics that a compose file creates: by a variable of the broker's image, or by the commands of any service.
import { UNKNOWN, flagValues } from '../compose/shell.js'

/** @typedef {import('../../../index.js').TopicSpec} TopicSpec */

/** The flags of `rpk topic create` that have a value. */
const RPK_FLAG = /^(-[prcX]|--(partitions|replicas|topic-config|brokers|user|password|sasl-mechanism|config|profile))$/

/** A count that is not given, or not known, is the brokers' default. @param {string} [text] */
const countOf = (text = '') => (/^\s*[1-9]\d{0,8}\s*$/.test(text) ? Number(text) : -1)

/** @param {Map<string, string>} env of a broker @returns {TopicSpec[]} */
export function topicsOfVariables(env) {
  const list = env.get('KAFKA_CREATE_TOPICS') ?? env.get('KAFKA_CFG_CREATE_TOPICS') ?? env.get('CREATE_TOPICS') ?? ''
  const separator = env.get('KAFKA_CREATE_TOPICS_SEPARATOR')?.replace(/^\$'\\n'$/, '\n') || ','
  const items = list.replace(/^\s*(['"])(.*)\1\s*$/s, '$2').split(separator)
  return items.flatMap((item) => {
    const [topic, partitions, replicas, policy] = item.split(':').map((part) => part.trim())
    const configEntries = policy ? [{ name: 'cleanup.policy', value: policy }] : []
    return topic
      ? { topic, numPartitions: countOf(partitions), replicationFactor: countOf(replicas), configEntries }
      : []
  })
}

/** The name of a topic contains UNKNOWN if only running the commands would tell it. @param {string[][]} commands */
export function topicsOfCommands(commands) {
  return commands.flatMap((words) => {
    if (words[0] === 'echo') return []
    if (words.includes('--create') && words.some((word) => /kafka-topics(\.sh)?$/.test(word) || word === UNKNOWN))
      return specs(
        flagValues(words, '--topic').slice(0, 1),
        words,
        ['--partitions'],
        ['--replication-factor'],
        ['--config'],
      )
    const parts = words.flatMap((word) => word.split(/\s+/))
    const at = parts.findIndex((word, index) => word === 'topic' && parts[index + 1] === 'create')
    if (at < 0 || (at > 0 && !parts.some((word) => /(^|\/)rpk$/.test(word)))) return []
    const rest = parts.slice(at + 2)
    const redirection = rest.findIndex((word) => /^\d?>/.test(word))
    const names = (redirection < 0 ? rest : rest.slice(0, redirection)).filter(
      (word, index) => word && !word.startsWith('-') && !RPK_FLAG.test(rest[index - 1] ?? ''),
    )
    return specs(names, rest, ['-p', '--partitions'], ['-r', '--replicas'], ['-c', '--topic-config'])
  })
}

/**
 * @param {string[]} names @param {string[]} words
 * @param {string[]} partitions the flags for these @param {string[]} replicas @param {string[]} configs
 * @returns {TopicSpec[]}
 */
function specs(names, words, partitions, replicas, configs) {
  const shape = {
    numPartitions: countOf(flagValues(words, ...partitions)[0]),
    replicationFactor: countOf(flagValues(words, ...replicas)[0]),
    configEntries: flagValues(words, ...configs).flatMap((text) => {
      const [, name, value] = /^([^=]+)=(.*)$/s.exec(text) ?? []
      return name && !text.includes(UNKNOWN) ? { name, value } : []
    }),
  }
  return names.map((topic) => ({ topic, ...shape }))
}
