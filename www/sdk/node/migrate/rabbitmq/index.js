// The step of a migration that moves the queues to RabbitMQ. docs/operate/migrate.md says what it promises.
import { JOURNAL_TOPIC, TabmqOptionError } from '../../../base/index.js'
import { addressOf, apiAddressOf } from './address.js'
import { Api, pathOf } from './api.js'
import { Backlog } from './backlog.js'
import { countMessages, messagesText } from './contents.js'
import { definitionsOf, isUsed, nameIn } from './definitions.js'
import { RECORDS } from './names.js'
import { addFromMemory, digestOfMemory, ownApi } from './running-source.js'
import {
  Settings,
  globalSettings,
  hasShovelPlugin,
  whyNotAllowed,
  permissionSetting,
  shovelSetting,
  topicPermissionSetting,
  userSetting,
  vhostSetting,
} from './settings.js'
import { Target } from './target.js'
import { VhostMove } from './vhost.js'

const IN_MEMORY =
  "the running source has its transient messages (amqplib's default) and non-durable queues only in memory. To move them, give the address of its management API with --source-management-url"
/** The users that don't move, and why. */
const OWN_USERS = new Map([
  ['guest', 'its password is well known'],
  ['tabmq-page', "only tabmq's page logs in with it"],
])

/**
 * @typedef {import('../../../migrate/step.js').Context<string> & { mayBeServed: () => Promise<boolean> }} Context
 * @typedef {import('../../../migrate/step.js').Step} Step
 * @typedef {import('./definitions.js').Definitions} Definitions
 */

/**
 * @param {Context} context
 * @returns {Promise<Step>}
 */
export async function planRabbitmq(context) {
  const step = new RabbitmqStep(context)
  try {
    await step.plan()
    return step
  } catch (error) {
    await step.close()
    throw error
  }
}

/** Moves the virtual hosts, users and shovels, each virtual host through a `VhostMove`. */
class RabbitmqStep {
  /** @type {Step['items']} */
  items = []
  /** @type {Step['conflicts']} */
  conflicts = []
  /** @type {Step['missingPermissions']} */
  missingPermissions = []
  /** @type {Step['leftOut']} */
  leftOut = []
  /** @type {string[]} */
  warnings = []
  #context
  #target
  /** @type {Backlog | undefined} */
  #backlog

  /**
   * The name on the target of each virtual host that moves.
   * @type {Map<string, string>}
   */
  #names = new Map()

  /** @type {VhostMove[]} */
  #moves = []
  #hasMemoryChanged = async () => false
  #vhosts
  #accounts
  #shovels

  /** @param {Context} context */
  constructor(context) {
    this.#context = context
    this.#target = new Target(addressOf(context.target, context.options.ca), this, context)
    this.#vhosts = new Settings(this.#target)
    this.#accounts = new Settings(this.#target)
    this.#shovels = new Settings(this.#target)
  }

  async plan() {
    const { source, options, signal } = this.#context
    const target = this.#target
    for (const name of target.address.ignored)
      this.warnings.push(`The parameter '${name}' of the RabbitMQ URL has no effect.`)

    await target.open(options.managementUrl)
    const { queues } = /** @type {import('../../../migrate/source/open.js').OpenSource} */ (source)
    const own = await queues?.api('GET', '/api/connections').catch(() => undefined)
    if (target.hasConnections(own?.body)) throw new TabmqOptionError('to', "must not be the source's own queue server")

    const backlog = (this.#backlog = await Backlog.open(source, signal))
    if (!backlog) return void this.warnings.push('The source has no queues, so nothing moves to RabbitMQ.')
    backlog.user = target.onlyUser
    this.warnings.push(...backlog.warnings)
    const definitions = definitionsOf(backlog.definitions(), this.leftOut)
    await this.#addFromMemory(definitions, backlog, own && queues)

    const moves = await this.#planVhosts(definitions, backlog)
    for (const move of moves) await move.plan()
    const done = new Set(moves.flatMap((move) => [...move.done]))
    await this.#planShovels(definitions, await this.#planAccounts(definitions, done), done)
    for (const move of moves) await move.planLeftovers()
    this.#moves = moves

    if (source.isLive && this.#count > 0)
      this.warnings.push(
        'Messages that are copied stay in the running source. Stop its consumers, or both sides process them.',
      )
  }

  /** @type {Step['run']} */
  async run({ onProgress }) {
    let done = 0
    await this.#vhosts.apply()
    for (const move of this.#moves) await move.begin()

    onProgress({ done, of: this.#count })
    for (const move of this.#moves)
      await move.copy((name, count) => onProgress({ name, done: (done += count), of: this.#count }))
    await this.#accounts.apply()
    return { messages: done }
  }

  /**
   * Shovels change the lengths of queues, so shovels start only after the lengths are verified.
   * @type {Step['verify']}
   */
  async verify({ onProgress }) {
    let done = 0
    for (const move of this.#moves) {
      await move.verifyDefinitions()
      await move.verifyMessages()
      onProgress({ done: (done += move.count), of: this.#count })
    }

    await this.#vhosts.verify()
    await this.#accounts.verify()
    for (const move of this.#moves) await move.finish(this.#accounts.digests)

    if (this.#shovels.digests.length === 0) return
    await this.#shovels.apply()
    await this.#shovels.verify()
    for (const move of this.#moves) await move.remember(this.#shovels.digests)
  }

  async finish() {
    if (this.#context.source.isLive && ((await this.#backlog?.hasChanged()) || (await this.#hasMemoryChanged())))
      this.#context.needsAnotherRun(
        "The source's queues have changed during the migration. Stop their clients, and run this again.",
      )
  }

  async close() {
    await Promise.all([this.#target.close(), this.#backlog?.close()])
  }

  get #count() {
    return this.#moves.reduce((sum, { count }) => sum + count, 0)
  }

  /**
   * @param {Definitions} definitions
   * @param {Backlog} backlog
   * @param {Parameters<typeof ownApi>[0] | undefined} queues
   */
  async #addFromMemory(definitions, backlog, queues) {
    const api = (await this.#sourceApi()) ?? (queues && ownApi(queues))
    if (api) {
      const before = await digestOfMemory(api)
      this.#hasMemoryChanged = async () => (await digestOfMemory(api)) !== before
      await addFromMemory(api, definitions, backlog, this.leftOut)
    } else if (this.#context.source.isLive && (await this.#context.mayBeServed()))
      this.leftOut.push({ kind: 'journal', name: JOURNAL_TOPIC, text: IN_MEMORY, losesMessages: true })
  }

  async #sourceApi() {
    const { source, options, signal } = this.#context
    const { sourceManagementUrl: url, ca } = options
    if (url === undefined) return undefined
    if (!source.isLive) throw new TabmqOptionError('sourceManagementUrl', 'works only with a running source')

    const api = new Api(apiAddressOf('sourceManagementUrl', url, ca === undefined ? {} : { ca }), signal)
    await api.logIn()
    if (this.#target.hasConnections(await api.list('connections')))
      throw new TabmqOptionError(
        'sourceManagementUrl',
        'belongs to the RabbitMQ target. Source and target must be two servers',
      )
    if (!api.may('administrator'))
      throw new TabmqOptionError('sourceManagementUrl', 'needs the login of an administrator')
    return api
  }

  /**
   * Resolves with the source's virtual host that gets the name in the target's URL, if that is not its own name.
   * @param {import('./definitions.js').Vhost[]} used
   */
  async #renamed(used) {
    const target = this.#target
    const named = target.address.vhost
    const main = used.find(({ name }) => name === '/') ?? (used.length === 1 ? used[0] : undefined)
    if (!main || used.some(({ name }) => name === named)) return undefined

    // A URL without a virtual host also means `/`, so that name does not show that the user wants a rename.
    const keepsName = named === '/' && (target.api?.may('administrator') || (await target.connect(main.name)))
    return keepsName ? undefined : main
  }

  /**
   * @param {Definitions} definitions
   * @param {Backlog} backlog
   */
  async #planVhosts({ vhosts }, backlog) {
    const target = this.#target
    const renamed = await this.#renamed(vhosts.filter(isUsed))
    const named = target.address.vhost
    if (renamed) this.warnings.push(`The source's virtual host '${renamed.name}' becomes '${named}' on the target.`)

    const { source, options } = this.#context
    const context = { source, backlog, target, isDryRun: Boolean(options.dryRun) }
    const hasProgress = async (/** @type {string} */ name) =>
      (await (await target.connect(name))?.attempt((channel) => channel.checkQueue(RECORDS)))?.value
    const moves = []
    for (const vhost of vhosts) {
      if (!isUsed(vhost) && (renamed ? [named, '/'].includes(vhost.name) : vhost.name === '/' && named !== '/'))
        continue

      const name = vhost === renamed ? named : vhost.name
      const connection = await target.connect(name)
      const { kind, path, tag } = vhostSetting(vhost, name)
      target.settings.set(path, connection && name !== '/' ? { kind, name, path, tag } : undefined)
      const denial = connection ? undefined : whyNotAllowed(target, 'administrator')
      if (denial) {
        let count = 0
        for (const { id } of [...vhost.queues, ...vhost.exchanges]) count += id ? await countMessages(id, backlog) : 0
        const text = `the user has no access to it on the target, so it stays behind with ${messagesText(count)}. Creating it ${denial}`
        this.leftOut.push({ kind: 'virtual host', name, text, losesMessages: isUsed(vhost) })
        continue
      }

      this.#names.set(vhost.name, name)
      if (connection) this.items.push({ kind: 'virtual host', name, action: 'reuse', counts: {} })
      else await this.#vhosts.plan(vhostSetting(vhost, name), new Set())
      if (!isUsed(vhost) && !(await hasProgress(name))) continue
      if (!connection && target.vhosts.has(name))
        this.missingPermissions.push({ on: 'rabbitmq', operation: 'access', resourceType: 'VirtualHost', name })
      else moves.push(new VhostMove({ ...context, vhost }, name, connection))
    }

    // The URL's virtual host is checked for leftovers even if the source has deleted all that has moved there.
    if (![...this.#names.values()].includes(named) && (await hasProgress(named))) {
      const vhost = { ...vhosts[0], name: named, exchanges: [], queues: [], bindings: [], policies: [] }
      moves.push(new VhostMove({ ...context, vhost }, named, await target.connect(named)))
    }
    target.settings.set(pathOf('vhosts', named), undefined)
    return moves
  }

  /**
   * Resolves with the users that move.
   * @param {Definitions} definitions
   * @param {Set<string>} done
   */
  async #planAccounts(definitions, done) {
    const target = this.#target
    const logins = [target.address.username, target.api?.username]
    const users = new Set()
    for (const user of definitions.users) {
      const { name } = user
      const why = OWN_USERS.get(name) ?? (logins.includes(name) && 'the migration logs in with it')
      if (why) {
        target.settings.set(userSetting(user).path, undefined)
        const text = `is neither created nor changed, nor are its permissions, because ${why}`
        this.leftOut.push({ kind: 'user', name, text, losesMessages: false })
        continue
      }
      await this.#accounts.plan(userSetting(user), done)
      if (!whyNotAllowed(target, 'administrator')) users.add(name)
    }

    for (const vhost of definitions.vhosts) {
      const name = this.#names.get(vhost.name)
      if (name === undefined) continue
      // Topic permissions come first, so that an interrupted run leaves no user with more rights than on the source.
      const permissions = [
        ...vhost.topic_permissions.map((one) => ({
          user: one.user,
          setting: topicPermissionSetting(vhost, name, one),
        })),
        ...vhost.permissions.map((one) => ({ user: one.user, setting: permissionSetting(vhost, name, one) })),
      ]
      for (const { user, setting } of permissions) {
        if (users.has(user)) await this.#accounts.plan(setting, done, !target.vhosts.has(name))
        else target.settings.set(setting.path, undefined)
      }
    }

    for (const setting of globalSettings(definitions)) await this.#accounts.plan(setting, done)
    return users
  }

  /**
   * @param {Definitions} definitions
   * @param {Set<string>} users that move
   * @param {Set<string>} done
   */
  async #planShovels({ vhosts }, users, done) {
    const target = this.#target
    /** @type {boolean | undefined} */
    let hasPlugin
    for (const vhost of vhosts) {
      const name = this.#names.get(vhost.name)
      if (name === undefined) continue
      for (const shovel of vhost.parameters) {
        const setting = shovelSetting(vhost, shovel, this.#names, users)
        hasPlugin ??= !target.api || (await hasShovelPlugin(target.api))
        const text = setting ? 'the target lacks the plugin rabbitmq_shovel' : 'uses a virtual host that does not move'
        if (setting && hasPlugin) await this.#shovels.plan(setting, done, !target.vhosts.has(name))
        else this.leftOut.push({ kind: 'shovel', name: nameIn(vhost, shovel.name), text, losesMessages: true })
      }
    }
  }
}
