// One seed: random steps on two devices, quiet points at which the model judges them, and the end at which all agree.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { until } from '../../node.mjs'
import { seeded } from '../../seeded.mjs'
import { TOPICS } from '../rest.mjs'
import { Device, MISHAPS, OUTAGES, PATHS, tablesOf, viewOf } from './device.mjs'
import { POISON } from './model.mjs'
import { Server } from './server.mjs'

/** @import { Machine, Tab } from './device.mjs' */
/** @import { Row } from './server.mjs' */

const STEPS = 14
const TABS_MAX = 3
const FLAWS = [400, 413, 422, POISON, POISON]

export class Story {
  #random
  #timing
  #server
  #devices
  #paths
  #mayRestart
  #edits = 0
  #startedAt = performance.now()
  /** @type {string[]} */
  #faults = []
  /** @type {string[]} */
  #notes = []

  /**
   * @param {number} seed
   * @param {Machine[]} machines with empty clusters
   */
  constructor(seed, machines) {
    const random = (this.#random = seeded(seed))
    this.#timing = seeded(-seed)
    const app = { mixKeys: random(3) === 0, storesAnswers: random(2) === 0 }
    const kind = { hasFeed: random(3) > 0, checksVersions: app.storesAnswers, goneStatus: this.#pick([404, 410, 412]) }
    const server = (this.#server = new Server(kind))
    // With few rows, the edits meet more often.
    this.#paths = random(2) === 0 ? PATHS : ['folders/a', 'notes/1']
    this.#mayRestart = random(4) === 0
    const report = (/** @type {string} */ fault) => {
      this.#faults.push(fault)
      this.#note(`FAULT ${fault}`)
    }
    const world = { server, app, random: this.#timing, note: this.#note, report }
    this.#devices = machines.map((machine, at) => new Device('AB'[at], machine, world))
    this.#note(JSON.stringify({ ...app, ...kind }))
  }

  #note = (/** @type {string} */ line) =>
    void this.#notes.push(`${String(Math.round(performance.now() - this.#startedAt)).padStart(6)} ${line}`)

  /**
   * @template T
   * @param {T[]} choices
   */
  #pick(choices) {
    return choices[this.#random(choices.length)]
  }

  /** Rejects with the first fault, and all that has happened. */
  async play() {
    try {
      for (const path of this.#paths) if (this.#random(2) === 0) this.#server.set(path, { edit: ++this.#edits }, 'C')
      await Promise.all(this.#devices.map((device) => this.#begin(device, this.#random(4) > 0)))
      const quietStep = STEPS / 2 + this.#random(STEPS / 2)
      for (let step = 0; step < STEPS; step++) {
        await this.#step()
        if (step === quietStep) await this.#quiet(this.#random(2) === 0)
      }
      await this.#finish()
    } catch (error) {
      const notes = this.#notes.filter((line, at, all) => line.slice(6) !== all[at - 1]?.slice(6))
      throw new Error(`${this.#faults[0] ?? error}\n${notes.slice(0, 400).join('\n')}`, { cause: error })
    } finally {
      await Promise.all(this.#devices.map((device) => device.end()))
    }
  }

  /**
   * @param {Device} device
   * @param {boolean} withOutbox false lets the first writes come before it
   */
  async #begin(device, withOutbox) {
    const tab = await device.open()
    await Promise.all(Object.values(tab.tables).map(({ ready }) => ready))
    if (withOutbox) await device.outboxOf(tab)
  }

  async #step() {
    const device = this.#devices[this.#random(4) === 0 ? 1 : 0]
    const tab = this.#pick(device.tabs)
    const { requests } = device
    /** @type {[weight: number, step: () => unknown][]} */
    const steps = [
      [8, () => this.#write(device, tab)],
      [3, () => Promise.all([0, 1, 2].map(() => this.#write(device, tab)))],
      [2, () => Promise.all(device.tabs.map((one) => this.#write(device, one, 'update', 'notes/1')))],
      [2, () => this.#write(device, undefined)],
      [4, () => this.#colleague()],
      [
        4,
        () => tab && device.decide(tab, () => /** @type {const} */ (['retry', 'cancel', undefined])[this.#timing(3)]),
      ],
      [3, () => tab && device.tryNow(tab)],
      [3, () => this.#weather(device)],
      [3, () => this.#mishaps(device)],
    ]
    const step = this.#pick(steps.flatMap(([weight, one]) => Array.from({ length: weight }, () => one)))
    const done = step()

    // The tabs and the broker also end while that is under way.
    const event = this.#random(16)
    if (event < 3) await sleep(this.#random(8))
    if (event === 0 && tab) await device.close(tab)
    if (event === 1 && tab && device.tabs.length === TABS_MAX) await device.close(tab)
    if (event === 1 || (device.tabs.length === 0 && this.#random(4) > 0)) device.outboxOf(await device.open())
    if (event === 2 && this.#mayRestart) {
      this.#mayRestart = false
      this.#note(`${device.name}'s broker restarts`)
      await device.restartBroker()
    }

    const pace = this.#random(4)
    if (pace > 0) await done
    const wanted = requests + (pace === 3 ? 6 : pace - 1)
    const deadline = performance.now() + 150
    await until('some requests are made', () => device.requests >= wanted || performance.now() > deadline)
    assert.deepEqual(this.#faults, [])
  }

  /**
   * @param {Device} device
   * @param {Tab | undefined} tab
   * @param {'put' | 'update'} [how]
   */
  #write(device, tab, how = tab && this.#random(3) === 0 ? 'update' : 'put', path = this.#pick(this.#paths)) {
    const number = ++this.#edits
    /** @type {Row} */
    const row = { edit: number }
    if (this.#random(6) === 0) row.flaw = this.#pick(FLAWS)
    if (this.#random(4) === 0 && path.startsWith('notes')) row.folder = 'folders/a'
    const isDeletion = this.#random(4) === 0 && how === 'put' && device.model.canTellDeletion(path)
    return device.write(tab, how, { number, path, row: isDeletion ? undefined : row })
  }

  #colleague() {
    const path = this.#pick(this.#paths)
    const row = this.#random(3) === 0 ? null : { edit: ++this.#edits }
    this.#server.set(path, row, 'C')
    this.#note(`a colleague sets ${path}=${row?.edit ?? null} as version ${this.#server.version}`)
  }

  /** @param {Device} device */
  #weather(device) {
    const kind = /** @type {keyof typeof OUTAGES} */ (this.#pick(['offline', ...Object.keys(OUTAGES)]))
    const pull = this.#random(3) > 0 ? kind : undefined
    device.outage = device.outage.send ? {} : { send: kind, pull }
    this.#note(`${device.name} has the outage ${JSON.stringify(device.outage)}`)
  }

  /** @param {Device} device */
  #mishaps(device) {
    const kind = /** @type {keyof typeof MISHAPS} */ (
      this.#pick(['lost', 'lost', 'slow', 'slow', ...Object.keys(MISHAPS)])
    )
    const count = kind === 'hangs' ? 1 : this.#pick([1, 1, 2, 7])
    device.mishaps[this.#random(3) > 0 ? 'send' : 'pull'].push(...Array.from({ length: count }, () => kind))
  }

  /**
   * Waits until `look` finds nothing wrong.
   * @param {() => Promise<string | undefined> | string | undefined} look
   */
  async #untilRight(look) {
    /** @type {string | undefined} */
    let wrong
    const isRight = async () => {
      assert.deepEqual(this.#faults, [])
      if ((wrong = await look())) await sleep(20)
      return !wrong
    }
    await until(() => `${wrong}`, isRight, { timeoutMs: 60_000 })
    assert.deepEqual(this.#faults, [])
  }

  /**
   * Waits until all tabs show the server's rows, with their device's changes over them.
   * @param {boolean} canSend false keeps the changes waiting, while pulls work
   */
  async #quiet(canSend) {
    const devices = this.#devices
    this.#note(`a quiet point, ${canSend ? 'with' : 'without'} sends`)
    for (const device of devices) {
      device.outage = canSend ? {} : { send: 401 }
      device.mishaps = { send: [], pull: [] }
      if (device.tabs.length === 0) await device.open()
      for (const tab of device.tabs) device.outboxOf(tab)
    }
    await this.#untilRight(() => (devices.every(({ isIdle }) => isIdle) ? undefined : 'a call has not ended'))
    await Promise.all(
      devices.flatMap(({ tabs }) => tabs.flatMap(({ tables }) => TOPICS.map((one) => tables[one].sync()))),
    )

    // A listing can't show that a repeated answer is out of date, so that lasts until the next pull.
    const news = () => this.#server.version + (this.#server.kind.hasFeed ? 0 : this.#server.repeats)
    let version = -1
    await this.#untilRight(async () => {
      // Only the server's news get a pull. More calls would cost time, and hide an outbox that has stalled.
      if (version !== news() && !(canSend && devices.some((device) => device.isSending))) {
        version = news()
        for (const device of devices) device.tryNow(device.tabs[0])
      }
      const looks = await Promise.all(devices.map((device) => device.look()))
      const wrong = looks.findIndex((look) => typeof look === 'string')
      if (wrong >= 0) return `${devices[wrong].name}: ${looks[wrong]}`
      if (version !== news()) return 'the server keeps changing'
      looks.forEach((look, at) => typeof look === 'string' || devices[at].model.agreed(look.synced))
      return undefined
    })
  }

  async #finish() {
    const devices = this.#devices
    const expected = () =>
      Object.fromEntries(PATHS.map((path) => [path, { row: this.#server.row(path), status: 'synced' }]))
    const isDone = (/** @type {Device} */ { tabs }) => isDeepStrictEqual(viewOf(tabs[0].tables), expected())
    this.#server.isMended = true
    this.#note('the server is mended')
    await this.#quiet(true)
    // A retry can meet a conflict with the other device.
    for (let round = 0; !devices.every(isDone); round++) {
      assert.ok(round < 10, 'the changes fail without end')
      for (const device of devices) await device.decide(device.tabs[0], () => (this.#timing(3) ? 'retry' : 'cancel'))
      await this.#quiet(true)
    }

    const checks = devices.map(async ({ name, cluster }) => {
      await this.#untilRight(async () => {
        await sleep(100)
        const rows = await lastRecords(cluster)
        const isRight = PATHS.every((path) => isDeepStrictEqual(rows[path] ?? null, this.#server.row(path)))
        return isRight ? undefined : `${name}'s topics end with ${JSON.stringify(rows)}`
      })
      const tables = tablesOf(cluster)
      await Promise.all(TOPICS.map((topic) => tables[topic].ready))
      const view = viewOf(tables)
      await Promise.all(TOPICS.map((topic) => tables[topic].close()))
      assert.deepEqual(view, expected(), `${name}'s freshly loaded tables have ${JSON.stringify(view)}`)
    })
    await Promise.all(checks)
    assert.ok(devices.every(isDone), 'a tab has changed after the end')
  }
}

/**
 * Each key's last record, by path.
 * @param {Machine['cluster']} cluster
 */
async function lastRecords(cluster) {
  /** @type {Record<string, Row | undefined>} */
  const rows = {}
  for (const topic of TOPICS)
    for await (const { message } of cluster.kafka().consumer({ topic, to: 'latest' }))
      rows[`${topic}/${message.key}`] = message.value?.json()
  return rows
}
