// One migration of the shop, with the checks of its result.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdir, readFile, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ConfigResourceTypes } from '../../../../dist/sdk/node.js'
import { seeded } from '../../../support/seeded.mjs'
import { BILLING, RESIZING, WORKERS, mapWork } from './apps.mjs'
import { serveJournal, startMigrate } from './command.mjs'
import { describe, kafkaOf, readCompressed, readTopics } from './records.mjs'
import { Shop, TOPICS } from './shop.mjs'

/** @typedef {import('./apps.mjs').App} App */

const PRODUCE = 0
const FETCH = 1
const METADATA = 3
const OFFSET_COMMIT = 8
const CREATE_TOPICS = 19
const INIT_PRODUCER_ID = 22
/**
 * Where the command can be killed, in the order of its work. Each run gets that far after a kill at any earlier point.
 * `most` is the number of such requests that it is sure to make.
 */
export const KILL_POINTS = {
  planning: { api: METADATA, most: 3 },
  'creating topics': { api: CREATE_TOPICS, naming: 'logs', most: 1 },
  'fencing the run before': { api: INIT_PRODUCER_ID, most: 1 },
  'copying its first records': { api: PRODUCE, most: 6 },
  'copying small batches': { api: PRODUCE, naming: 'logs', most: 8 },
  'copying more small batches': { api: PRODUCE, naming: 'logs', most: 8 },
  'saving its progress': { api: OFFSET_COMMIT, naming: 'logs', most: 1 },
  verifying: { api: FETCH, most: 3 },
  'copying the journal': { api: PRODUCE, naming: '__queues', most: 1 },
  'setting offsets': { api: OFFSET_COMMIT, naming: 'billing', most: 1 },
}

export class Migration {
  /** @type {Shop} */
  shop
  /** @type {import('./targets.mjs').Target} */
  target

  /**
   * What each app has processed.
   * @type {Map<App, Set<string>>}
   */
  #done

  #t

  /**
   * @param {import('node:test').TestContext} t
   * @param {App[]} apps
   */
  constructor(t, apps) {
    this.#t = t
    this.#done = new Map(apps.map((app) => [app, new Set()]))
  }

  /**
   * Opens a shop whose apps have done half of their work.
   * @param {import('node:test').TestContext} t
   * @param {import('./targets.mjs').Target} target
   * @param {App[]} [moreApps]
   */
  static async prepare(t, target, moreApps = []) {
    const migration = new Migration(t, [BILLING, RESIZING, WORKERS, ...moreApps])
    migration.target = target
    migration.shop = await Shop.open(t)
    await mkdir(migration.#tmpdir)
    await migration.processHalf()
    return migration
  }

  get #tmpdir() {
    return join(this.shop.folder, 'tmp')
  }

  /**
   * Starts the command.
   * @param {string} source
   * @param {{ flags?: string[], stopAt?: import('./command.mjs').Point }} [options]
   */
  start(source, { flags = [], stopAt } = {}) {
    if (source === this.shop.settings.brokers.join())
      flags = [...flags, '--source-management-url', this.shop.managementUrl]
    return startMigrate(this.#t, { source, target: this.target, tmpdir: this.#tmpdir, flags, stopAt })
  }

  /**
   * Runs the command to its end.
   * @param {string} source
   */
  async run(source) {
    const end = await this.start(source).succeeded()
    assert.match(end.out, /^Migrated and verified/m)
    return end
  }

  /**
   * Starts the command once for each point, and kills it there.
   * @param {string} source
   * @param {(keyof typeof KILL_POINTS)[]} names
   * @param {number} seed
   */
  async kill(source, names, seed) {
    const below = seeded(seed)
    for (const name of names) {
      const { most, ...request } = KILL_POINTS[name]
      const command = this.start(source, { stopAt: { ...request, count: 1 + below(most) } })
      await command.stopped()
      command.child.kill('SIGKILL')
      assert.equal((await command.ended).status, 'SIGKILL')
    }
  }

  /**
   * Runs the command to its end, and restarts a broker to which it has just sent records.
   * @param {string} source
   */
  async runThroughRestart(source) {
    const command = this.start(source, { stopAt: { api: PRODUCE, naming: 'logs', count: 5 } })
    await command.stopped()
    await this.target.restartLeader('logs', command.resume)
    await command.succeeded()
  }

  /** Each app processes half of what waits for it on the source. */
  async processHalf() {
    await this.#eachApp(async (app, waiting) => {
      const done = await app.half(this.shop.settings, waiting)
      assert.ok(Object.values(done).flat().length > 0, app.name)
      return done
    })
  }

  /**
   * Each app processes exactly what it has left, on the target. New records follow the migrated ones, and show that
   * nothing comes between the two.
   */
  async processRest() {
    const settings = this.target.settingsOf('app')
    const producer = kafkaOf(settings).producer()
    await producer.connect()
    for (const [topic, partition] of /** @type {const} */ ([
      ['payments', 0],
      ['payments', 1],
      ['unused', 1],
      ['audit', 1],
    ])) {
      const message = { partition, value: `new in ${topic} ${partition}`, timestamp: String(Date.now()) }
      await producer.send({ topic, messages: [message] })
      this.shop.records[`${topic}/${partition}`].push(describe(message))
      if (topic === 'payments') this.shop.messages.shipping.push(message.value)
    }
    await producer.disconnect()

    const server = await serveJournal(this.#t, this.target)
    await this.#eachApp(async (app, waiting) => {
      const done = await app.rest({ ...settings, amqpUrl: server.amqpUrl }, waiting)
      assert.deepEqual({ [app.name]: done }, { [app.name]: waiting })
      return done
    })
    await server.stop()
  }

  /** The target has the source's committed records and no others, at both isolation levels, and keeps them as long. */
  async checkTopics() {
    const settings = this.target.settingsOf('admin')
    const topics = Object.keys(TOPICS).filter((topic) => topic !== 'metrics')
    const [compressed, ...reads] = await Promise.all([
      readCompressed(settings, 'metrics'),
      ...[false, true].map((readUncommitted) => readTopics(settings, topics, { readUncommitted })),
    ])
    for (const read of reads) assert.deepEqual({ ...read, 'metrics/0': compressed }, this.shop.records)

    const defaults = { 'retention.ms': '-1', 'cleanup.policy': 'delete', 'message.timestamp.type': 'CreateTime' }
    const resources = Object.keys(TOPICS).map((name) => ({ type: ConfigResourceTypes.TOPIC, name }))
    const described = await this.#withAdmin((admin) => admin.describeConfigs({ resources, includeSynonyms: false }))
    for (const { resourceName: topic, configEntries } of described.resources)
      for (const [name, value] of Object.entries(defaults))
        assert.equal(
          `${topic} has ${name}=${configEntries.find((one) => one.configName === name).configValue}`,
          `${topic} has ${name}=${TOPICS[topic].configs?.[name] ?? value}`,
        )
  }

  /** The target's topics with their log end offsets, and the offsets of all its groups but the migration's own. */
  targetState() {
    return this.#withAdmin(async (admin) => {
      /** @type {Record<string, unknown>} */
      const state = {}
      for (const topic of await admin.listTopics())
        if (!/^__(consumer_offsets|transaction_state|share_group_state)$/.test(topic))
          state[topic] = (await admin.fetchTopicOffsets(topic)).map((one) => `${one.partition}:${one.high}`).sort()
      for (const { groupId } of (await admin.listGroups()).groups)
        state[`group ${groupId}`] = groupId === 'billing' && (await offsetsOf(admin, groupId))
      return state
    })
  }

  /** @param {(app: App, waiting: import('./apps.mjs').Work) => Promise<import('./apps.mjs').Work>} process */
  async #eachApp(process) {
    const runs = [...this.#done].map(async ([app, done]) => {
      const waiting = mapWork(app.all(this.shop), (all, place) => all.filter((one) => !done.has(`${place} ${one}`)))
      for (const [place, messages] of Object.entries(await process(app, waiting)))
        for (const message of messages) done.add(`${place} ${message}`)
    })
    await Promise.allSettled(runs)
    await Promise.all(runs)
  }

  /**
   * @template T
   * @param {(admin: import('kafkajs').Admin) => Promise<T>} use
   */
  async #withAdmin(use) {
    const admin = kafkaOf(this.target.settingsOf('admin')).admin()
    await admin.connect()
    return use(admin).finally(() => admin.disconnect())
  }
}

/**
 * @param {import('kafkajs').Admin} admin
 * @param {string} groupId
 */
const offsetsOf = async (admin, groupId) =>
  (await admin.fetchOffsets({ groupId }))
    .flatMap(({ topic, partitions }) =>
      partitions.map((one) => `${topic}/${one.partition} ${one.offset} ${one.metadata}`),
    )
    .sort()

/**
 * The checksum of each file in a folder, and the names of everything else.
 * @param {string} folder
 */
export async function contentsOf(folder) {
  const names = (await readdir(folder, { recursive: true })).sort()
  /** @param {string} name */
  const sumOf = (name) =>
    readFile(join(folder, name)).then(
      (bytes) => createHash('sha1').update(bytes).digest('hex'),
      (error) => error.code,
    )
  return Promise.all(names.map(async (name) => `${name} ${await sumOf(name)}`))
}
