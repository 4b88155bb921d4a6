// The users with whom a Kafka service lets clients log in.
import { UNKNOWN, flagValues } from '../compose/shell.js'

/** @typedef {[name: string, password: string]} User */

const BITNAMI_JAAS = ['/opt/bitnami/kafka/config/kafka_jaas.conf', '/bitnami/kafka/config/kafka_jaas.conf']

/** @param {Map<string, string>} env */
const jaasPathIn = (env) =>
  /-Djava\.security\.auth\.login\.config==?["']?([^\s"']+)/.exec([...env.values()].join(' '))?.[1]

/** The JAAS file that a broker names, if it is neither mounted nor written by a command. @param {import('./kafka.js').Broker} broker */
export function missingJaas({ env, read, commands }) {
  const path = jaasPathIn(env)
  return path && read(path) === undefined && !commands.flat().join().includes('KafkaServer') ? path : undefined
}

/** A later user replaces an earlier one of the same name. @param {import('./kafka.js').Broker} broker @returns {User[]} */
export function usersOfBroker({ config, env, read, images, commands }) {
  const path = jaasPathIn(env)
  const files = (path ? [path] : BITNAMI_JAAS).map((one) => read(one) ?? '')
  // Some commands write the file.
  const texts = [...files, ...commands.flat().map((word) => word.replaceAll('\\n', '\n'))]
  const inline = Object.entries(config).flatMap(([name, value]) => (/sasl\.jaas\.config$/.test(name) ? value : []))
  const inJaas = [...texts.flatMap(serverSections), ...inline].flatMap(usersInJaas)

  const listOf = (/** @type {string} */ name) =>
    (env.get(name) ?? env.get(`${name}S`))?.split(/[,;]/).map((one) => one.trim())
  const hasDefault = inJaas.length === 0 && images.some((image) => image.includes('bitnami'))
  const passwords = listOf('KAFKA_CLIENT_PASSWORD') ?? ['bitnami']
  const names = listOf('KAFKA_CLIENT_USER') ?? (hasDefault ? ['user'] : [])
  const [, bootstrapUser, bootstrapPassword] = /^([^:]+):([^:]+)/.exec(env.get('RP_BOOTSTRAP_USER') ?? '') ?? []
  return complete([
    [env.get('KAFKA_INTER_BROKER_USER'), env.get('KAFKA_INTER_BROKER_PASSWORD')],
    [bootstrapUser, bootstrapPassword],
    ...names.map((name, at) => [name, passwords[at]]),
    ...inJaas,
  ])
}

/** The SCRAM users that `kafka-configs`, `kafka-storage` and `rpk` add. @param {string[][]} commands @returns {User[]} */
export function usersOfCommands(commands) {
  const field = (/** @type {string} */ text, /** @type {string} */ name) =>
    new RegExp(`[[,]\\s*${name}="?([^\\],"]*)`).exec(text)?.[1]
  return complete(
    commands.flatMap((words) => {
      const [entity] = flagValues(words, '--entity-name', '--user')
      const created = words.findIndex((word, at) => word === 'user' && words[at + 1] === 'create')
      return [
        ...flagValues(words, '--add-scram', '-S').map((text) => [field(text, 'name'), field(text, 'password')]),
        ...flagValues(words, '--add-config').map((text) => [entity, field(text, 'password')]),
        created < 0 ? [] : [words[created + 2], flagValues(words, '-p', '--password')[0]],
      ]
    }),
  )
}

/** @param {(string | undefined)[][]} users @returns {User[]} */
const complete = (users) =>
  users.flatMap(([name, password]) =>
    name && password && !(name + password).includes(UNKNOWN) ? [[name, password]] : [],
  )

/** A quote that does not end takes the rest, so that the text is searched only once. */
const QUOTED = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"?|'[^']*'`

/** The bodies of the sections `KafkaServer` and `LISTENER.KafkaServer`, without comments. @param {string} text */
function serverSections(text) {
  if (!text.includes('KafkaServer')) return []
  /** @type {string[]} */ const sections = []
  let isInside = false
  const token = new RegExp(String.raw`${QUOTED}|//[^\n]*|/\*.*?(?:\*/|$)|KafkaServer\s*\{|\w+|.`, 'gs')
  for (const [part] of text.matchAll(token)) {
    if (/^KafkaServer\s*\{$/.test(part)) isInside = sections.push('') > 0
    else if (part === '}') isInside = false
    else if (isInside && !/^\/[/*]/.test(part)) sections[sections.length - 1] += part
  }
  return sections
}

/** `user_NAME="PASSWORD"`, and the user with whom brokers log in to each other. @param {string} text */
function usersInJaas(text) {
  const option = new RegExp(String.raw`(?<![^\s;])([^\s=;]+)\s*=\s*(${QUOTED}|[^\s;]+)`, 'g')
  const options = [...text.matchAll(option)].map(([, name, value]) => [
    name,
    /^["']/.test(value) ? value.slice(1, -1).replace(/\\(.)/g, '$1') : value,
  ])
  const own = options.flatMap(([name, value], at) => {
    const password = [options[at + 1], options[at - 1]].find((other) => other?.[0] === 'password')
    return name === 'username' ? [[value, password?.[1]]] : []
  })
  return [...own, ...options.flatMap(([name, value]) => (name.startsWith('user_') ? [[name.slice(5), value]] : []))]
}
