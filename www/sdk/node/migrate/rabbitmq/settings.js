// The definitions that only the management API can make: virtual hosts, policies, users, permissions and parameters.
import { KafkaJSNonRetriableError } from '../../../base/index.js'
import { pathOf } from './api.js'
import { canonical, digestOf, nameIn } from './definitions.js'

/** These global parameters don't move, because they describe the source's cluster, not the application. */
const CLUSTER_PARAMETERS = ['cluster_name', 'cluster_tags', 'internal_cluster_id']
const TOPIC_PERMISSION = 'topic permission'
const URI = /^amqps?:\/\/(?:([^:@/]*)(?::[^@/]*)?@)?([^/?]*)(?:\/([^?]*))?/i

/**
 * @typedef {Record<string, unknown>} Json
 */

/**
 * A definition that is made with a PUT of `body` to `path` in the management API.
 * @typedef {Object} Setting
 * @property {string} kind
 * @property {string} name
 * @property {string} path
 * @property {Json} body
 * @property {'administrator' | 'policymaker'} tag that the user needs
 * @property {(existing: Json) => string[]} differences the fields that differ
 * @property {boolean} [mayVanish] it deletes itself
 *
 * @typedef {Pick<import('./target.js').Target, 'api' | 'absence' | 'findings' | 'settings'>} Context
 */

/**
 * @param {Json} body
 * @returns {Setting['differences']}
 */
const differencesFrom = (body) => (existing) =>
  Object.keys(body).filter((key) => canonical(body[key]) !== canonical(existing[key]))

/**
 * @param {import('./definitions.js').Vhost} vhost
 * @param {string} target its name there
 * @returns {Setting}
 */
export const vhostSetting = ({ metadata }, target) => ({
  kind: 'virtual host',
  name: target,
  path: pathOf('vhosts', target),
  body: { ...metadata, tags: metadata.tags.join(',') },
  tag: 'administrator',
  differences: () => [],
})

/**
 * @param {{ name: string }} vhost
 * @param {string} target
 * @param {import('./definitions.js').Policy} policy
 * @returns {Setting}
 */
export function policySetting(vhost, target, { name, pattern, 'apply-to': appliesTo, priority, definition }) {
  const body = { pattern, 'apply-to': appliesTo, priority, definition }
  const path = pathOf('policies', target, name)
  return {
    kind: 'policy',
    name: nameIn(vhost, name),
    path,
    body,
    tag: 'policymaker',
    differences: differencesFrom(body),
  }
}

/**
 * @param {import('./definitions.js').User} user
 * @returns {Setting}
 */
export function userSetting({ name, password_hash: hash, hashing_algorithm: algorithm, tags }) {
  const differences = (/** @type {Json} */ existing) => [
    ...(existing.password_hash === hash ? [] : ['password hash']),
    ...(String([existing.tags].flat().sort()) === String([...tags].sort()) ? [] : ['tags']),
  ]
  const body = { password_hash: hash, hashing_algorithm: algorithm, tags: tags.join(',') }
  return { kind: 'user', name, path: pathOf('users', name), body, tag: 'administrator', differences }
}

/**
 * @param {{ name: string }} vhost
 * @param {string} target
 * @param {import('./definitions.js').Permission} permission
 * @returns {Setting}
 */
export function permissionSetting(vhost, target, { user, ...body }) {
  const name = nameIn(vhost, user)
  const path = pathOf('permissions', target, user)
  return { kind: 'permission', name, path, body, tag: 'administrator', differences: differencesFrom(body) }
}

/**
 * @param {{ name: string }} vhost
 * @param {string} target
 * @param {import('./definitions.js').TopicPermission} permission
 * @returns {Setting}
 */
export function topicPermissionSetting(vhost, target, { user, exchange, write, read }) {
  // The application's keys don't change with the name of the virtual host, so the patterns keep the old name.
  const variable = target === vhost.name ? '{vhost}' : vhost.name.replace(/[\\^$.|?*+()[\]{}]/g, '\\$&')
  const moved = (/** @type {string} */ pattern) => pattern.split('{vhost}').join(variable)
  const body = { exchange, write: moved(write), read: moved(read) }
  return {
    kind: TOPIC_PERMISSION,
    name: nameIn(vhost, `${user} on ${exchange}`),
    path: pathOf('topic-permissions', target, user, exchange),
    body,
    tag: 'administrator',
    differences: differencesFrom(body),
  }
}

/**
 * @param {import('./definitions.js').Globals} globals
 * @returns {Setting[]}
 */
export const globalSettings = ({ global_parameters: parameters }) =>
  parameters
    .filter(({ name }) => !CLUSTER_PARAMETERS.includes(name))
    .map(({ name, value }) => ({
      kind: 'global parameter',
      name,
      path: pathOf('global-parameters', name),
      body: { name, value },
      tag: 'policymaker',
      differences: differencesFrom({ value }),
    }))

/**
 * Every shovel of tabmq works within its server, so its URIs become ones without a host. Undefined if it uses a virtual
 * host that does not move.
 * @param {{ name: string }} vhost
 * @param {import('./definitions.js').Parameter} shovel
 * @param {Map<string, string>} targets the names of the virtual hosts on the target
 * @param {Set<string>} users that move
 * @returns {Setting | undefined}
 */
export function shovelSetting(vhost, { name, value: given }, targets, users) {
  const value = { ...given }
  for (const key of ['src-uri', 'dest-uri']) {
    const [, user = '', host, path] = URI.exec(String([given[key]].flat()[0])) ?? []
    const own = path === undefined ? '/' : decodeURIComponent(path)
    const target = targets.get(own)
    if (target === undefined) return undefined
    const login = users.has(decodeURIComponent(user)) ? `${user}@` : ''
    if (host || user || target !== own) value[key] = `amqp://${login}/${encodeURIComponent(target)}`
  }

  // RabbitMQ adds defaults, and may show a single URI as a list, or without its login.
  const plain = (/** @type {unknown} */ one) => canonical([one].flat()).replace(/\/\/[^/"]*@/g, '//')
  return {
    kind: 'shovel',
    name: nameIn(vhost, name),
    path: pathOf('parameters', 'shovel', targets.get(vhost.name) ?? vhost.name, name),
    body: { value },
    tag: 'policymaker',
    differences: (existing) =>
      Object.keys(value).filter((key) => plain(value[key]) !== plain(Object(existing.value)[key])),
    mayVanish: (given['src-delete-after'] ?? given['delete-after'] ?? 'never') !== 'never',
  }
}

/** @param {import('./api.js').Api} api */
export async function hasShovelPlugin(api) {
  if ((await api.send('GET', 'shovels')).status !== 404) return true
  /** @type {{ applications?: { name: string }[] }[] | undefined} */
  const nodes = await api.list('nodes')
  return nodes?.some((node) => node.applications?.some(({ name }) => name === 'rabbitmq_shovel') ?? true) ?? true
}

/**
 * Returns why the user can't make a setting that needs this tag, or undefined if the user can.
 * @param {Context} context
 * @param {Setting['tag']} tag
 */
export function whyNotAllowed({ api, absence }, tag) {
  if (!api) return `needs the management API, but ${absence}`
  return api.may(tag) ? undefined : `needs the tag '${tag}', which the user '${api.username}' lacks`
}

/**
 * Resolves with a setting as the target has it, if it exists there.
 * @param {Context['api']} api
 * @param {Pick<Setting, 'kind' | 'path'>} setting
 * @returns {Promise<Json | undefined>}
 */
export async function readSetting(api, { kind, path }) {
  if (kind !== TOPIC_PERMISSION) return api?.get(path)
  // RabbitMQ answers with the user's topic permissions for all exchanges.
  const exchangeAt = path.lastIndexOf('/')
  /** @type {Json[] | undefined} */
  const all = await api?.get(path.slice(0, exchangeAt))
  return all?.find(({ exchange }) => exchange === decodeURIComponent(path.slice(exchangeAt + 1)))
}

/** A group of settings that are planned one by one, and then applied and verified together. */
export class Settings {
  #context
  /** @type {Setting[]} */
  #pending = []
  /**
   * The target's definitions, which are exported at most once for the plan, and once to verify.
   * @type {Promise<{ users?: Json[] } | undefined> | undefined}
   */
  #exported

  /** @param {Context} context */
  constructor(context) {
    this.#context = context
  }

  /** The digests that the progress saves once the settings are applied. */
  get digests() {
    return this.#pending.map(({ path, body }) => digestOf(path, body))
  }

  /**
   * Adds a setting to the plan: as an item, as a conflict, or as left out if the user can't make it.
   * @param {Setting} setting
   * @param {Set<string>} done
   * @param {boolean} [isNew] its virtual host does not exist yet
   */
  async plan(setting, done, isNew = false) {
    const { findings, settings } = this.#context
    const { kind, name, path, body, tag } = setting
    const list = (/** @type {'create' | 'reuse' | 'none'} */ action) =>
      void findings.items.push({ kind, name, action, counts: {} })

    const text = whyNotAllowed(this.#context, tag)
    settings.set(path, text ? undefined : { kind, name, path, tag })
    if (text) return void findings.leftOut.push({ kind, name, text, losesMessages: true })

    const isDone = done.has(digestOf(path, body))
    if (isDone && setting.mayVanish) return list('none')
    const existing = isNew ? undefined : await this.#read(setting)
    const differences = existing ? setting.differences(existing) : []
    if (differences.length > 0) {
      const text = `exists on the target, and differs in: ${differences.join(', ')}. Delete it on one side, or make them equal`
      return void findings.conflicts.push({ kind, name, text })
    }

    this.#pending.push(setting)
    list(existing ? (isDone ? 'none' : 'reuse') : 'create')
  }

  async apply() {
    const { api } = this.#context
    // A PUT would replace what somebody has made since the plan.
    for (const setting of this.#pending)
      if (!(await readSetting(api, setting))) await api?.call('PUT', setting.path, setting.body)
  }

  async verify() {
    this.#exported = undefined
    for (const setting of this.#pending) {
      const { kind, name, differences, mayVanish } = setting
      const existing = await this.#read(setting)
      const fields = existing ? differences(existing) : []
      if (existing ? fields.length === 0 : mayVanish) continue
      const how = existing ? `differs on the target in: ${fields.join(', ')}` : 'is missing on the target'
      throw new KafkaJSNonRetriableError(`The ${kind} '${name}' ${how}`)
    }
  }

  /**
   * The setting as the target has it. From RabbitMQ 4.4 on, only the export of the definitions has a user's hash.
   * @param {Setting} setting
   * @returns {Promise<Json | undefined>}
   */
  async #read({ kind, name, path }) {
    const { api } = this.#context
    const existing = await readSetting(api, { kind, path })
    if (kind !== 'user' || !existing || 'password_hash' in existing) return existing
    const definitions = await (this.#exported ??= api?.get('definitions'))
    return { ...existing, password_hash: definitions?.users?.find((user) => user.name === name)?.password_hash }
  }
}
