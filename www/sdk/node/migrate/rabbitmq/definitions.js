// The source's definitions: from the JSON of src/queues/management/migration.rs to the form that the other files use.
import { createHash } from 'node:crypto'

/**
 * `Exact` values are those of src/queues/management/messages/exact.rs.
 * @typedef {string | { base64: string }} ExactText
 * @typedef {[name: ExactText, type: string, value: unknown][]} ExactTable
 * @typedef {{ typed: Record<string, unknown>, plain: Record<string, unknown> }} Arguments for amqplib, and as JSON has
 *   them
 *
 * @typedef {{ name: string, type: string, durable: boolean, auto_delete: boolean, internal: boolean, id?: number | null
 *   }} ExchangeFields `id`: that of its delayed messages
 */

/**
 * A queue as the queue server exports it, without its arguments.
 * @typedef {object} QueueFields
 * @property {string} name
 * @property {string} type
 * @property {boolean} durable
 * @property {boolean} auto_delete
 * @property {number} id
 * @property {string | null} [policy]
 * @property {string | null} [topic]
 * @property {string | null} [topic_id]
 * @property {[partition: number, offset: number][]} [positions]
 * @property {boolean} [is_of_shovel]
 */

/**
 * A binding as the queue server and the management API list it, without its arguments.
 * @typedef {object} BindingFields
 * @property {string} source
 * @property {string} destination
 * @property {string} destination_type
 * @property {ExactText} routing_key
 * @property {number | null} [rank] the binding's place on the ring of a consistent-hash exchange
 *
 * @typedef {ExchangeFields & { args: Arguments }} Exchange
 * @typedef {QueueFields & { args: Arguments, isMadeDurable?: boolean }} Queue
 */

/**
 * A binding from an exchange to a queue or to another exchange.
 * @typedef {object} Binding
 * @property {string} source
 * @property {string} destination
 * @property {boolean} isToQueue
 * @property {string} key
 * @property {Arguments} args
 *
 * @typedef {{ name: string, pattern: string, 'apply-to': string, priority: number, definition: Record<string, unknown>
 *   }} Policy
 */

/**
 * A runtime parameter of a virtual host, such as a shovel.
 * @typedef {object} Parameter
 * @property {string} name
 * @property {string} component
 * @property {Record<string, unknown>} value
 */

/**
 * The patterns of the names that a user may use in a virtual host.
 * @typedef {object} Permission
 * @property {string} user
 * @property {string} configure
 * @property {string} write
 * @property {string} read
 */

/**
 * The patterns of the routing keys that a user may use with an exchange.
 * @typedef {object} TopicPermission
 * @property {string} user
 * @property {string} exchange
 * @property {string} write
 * @property {string} read
 */

/**
 * A user, with the hash of the password.
 * @typedef {object} User
 * @property {string} name
 * @property {string} password_hash
 * @property {string} hashing_algorithm
 * @property {string[]} tags
 */

/**
 * A virtual host without its exchanges, queues and bindings.
 * @typedef {object} VhostFields
 * @property {string} name
 * @property {{ description: string, tags: string[], default_queue_type: string }} metadata
 * @property {Permission[]} permissions
 * @property {TopicPermission[]} topic_permissions
 * @property {Policy[]} policies
 * @property {Parameter[]} parameters
 *
 * @typedef {VhostFields & { exchanges: Exchange[], queues: Queue[], bindings: Binding[] }} Vhost
 */

/**
 * The definitions that belong to no virtual host.
 * @typedef {object} Globals
 * @property {User[]} users
 * @property {{ name: string, value: unknown }[]} global_parameters
 *
 * @typedef {Globals & { vhosts: Vhost[] }} Definitions
 * @typedef {Globals & { vhosts: (VhostFields & { exchanges: (ExchangeFields & { arguments: ExactTable })[], queues:
 *   (QueueFields & { arguments: ExactTable })[], bindings: (BindingFields & { arguments: ExactTable })[] })[] }}
 *   ExportedDefinitions
 */

/**
 * True for the exchanges that every virtual host has.
 * @param {string} name
 */
export const isBuiltIn = (name) => name === '' || name.startsWith('amq.')

/** @param {Vhost} vhost */
export const isUsed = ({ queues, exchanges, policies, parameters, bindings }) =>
  queues.length + policies.length + parameters.length + bindings.length > 0 ||
  exchanges.some(({ name }) => !isBuiltIn(name))

/**
 * The name of a queue, exchange or setting as the plan shows it.
 * @param {{ name: string }} vhost
 * @param {string} name
 */
export const nameIn = (vhost, name) => (vhost.name === '/' ? name : `${vhost.name}/${name}`)

/**
 * A short hash that stands for a definition in the progress.
 * @param {...unknown} parts
 */
export const digestOf = (...parts) => createHash('sha256').update(canonical(parts)).digest('base64url').slice(0, 12)

/**
 * JSON in which the order of keys does not count.
 * @param {unknown} value
 */
export const canonical = (value) =>
  JSON.stringify(value, (_, part) =>
    part?.constructor === Object ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1))) : part,
  )

/**
 * @param {Record<string, unknown>} plain
 * @returns {Arguments}
 */
export const fromJson = (plain) => ({ typed: { ...plain }, plain: { ...plain } })

/**
 * A binding of the management API.
 * @param {BindingFields & { arguments: Record<string, unknown> }} binding
 * @returns {Binding}
 */
export const bindingOfJson = (binding) => bindingOf(binding, fromJson(binding.arguments))

/**
 * @param {ExportedDefinitions} exported
 * @param {import('../../../migrate/step.js').Omission[]} leftOut
 * @returns {Definitions}
 */
export function definitionsOf(exported, leftOut) {
  const vhosts = exported.vhosts.map((vhost) => {
    /**
     * @template {{ arguments: ExactTable }} T
     * @param {T} one
     */
    const withArguments = (one) => ({
      ...one,
      args: argumentsOf(one.arguments),
    })
    for (const { source, destination, routing_key: key } of vhost.bindings)
      if (typeof key !== 'string') {
        const text = `its key is not UTF-8. Let the application bind '${destination}' again`
        leftOut.push({ kind: 'binding', name: nameIn(vhost, source), text, losesMessages: true })
      }

    // The bindings keep their order, because it decides where a consistent-hash exchange sends a key.
    const bindings = vhost.bindings
      .filter(({ routing_key: key }) => typeof key === 'string')
      .sort((one, other) => (one.rank ?? 0) - (other.rank ?? 0))
      .map((binding) => bindingOf(binding, argumentsOf(binding.arguments)))
    return {
      ...vhost,
      exchanges: vhost.exchanges.map(withArguments),
      queues: vhost.queues.map(withArguments),
      bindings,
    }
  })
  return { ...exported, vhosts }
}

/**
 * @param {BindingFields} fields
 * @param {Arguments} args
 * @returns {Binding}
 */
const bindingOf = ({ source, destination, destination_type: type, routing_key: key }, args) => ({
  source,
  destination,
  isToQueue: type === 'queue',
  key: String(key),
  args,
})

/**
 * @param {ExactTable} table
 * @returns {Arguments}
 */
function argumentsOf(table) {
  // The entries are reversed, so that the first of two with the same name wins.
  const values = table.map(([name, type, value]) => ({ name: String(textOf(name)), ...valueOf(type, value) })).reverse()
  return {
    typed: Object.fromEntries(values.map(({ name, typed }) => [name, typed])),
    plain: Object.fromEntries(values.map(({ name, plain }) => [name, plain])),
  }
}

const textOf = (/** @type {ExactText} */ text) => (typeof text === 'string' ? text : Buffer.from(text.base64, 'base64'))

/**
 * @param {string} type
 * @param {unknown} value
 * @returns {{ typed: unknown, plain: unknown }}
 */
function valueOf(type, value) {
  if (type === 'void' || type === 'bool') return { typed: value, plain: value }
  if (type === 'longstr' || type === 'binary') {
    const typed = textOf(type === 'binary' ? { base64: String(value) } : /** @type {ExactText} */ (value))
    return { typed, plain: String(typed) }
  }
  if (type === 'table') {
    const { typed, plain } = argumentsOf(/** @type {ExactTable} */ (value))
    return { typed: { '!': 'table', value: typed }, plain }
  }
  if (type === 'array') {
    const values = /** @type {[string, unknown][]} */ (value).map((element) => valueOf(...element))
    return { typed: values.map(({ typed }) => typed), plain: values.map(({ plain }) => plain) }
  }
  if (type === 'decimal') {
    const [places, digits] = /** @type {number[]} */ (value)
    return { typed: { '!': type, value: { places, digits } }, plain: digits / 10 ** places }
  }
  // amqplib takes the digits of a 64-bit number without rounding.
  const exact = type === 'long' || type === 'timestamp' ? value : Number(value)
  return { typed: { '!': type === 'signedint' ? 'int' : type, value: exact }, plain: Number(value) }
}
