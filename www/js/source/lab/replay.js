// Makes the events of a live cluster from the facts of a run. While listeners handle an event, `now` is that event's
// time. So rates and charts come out the same, whether the clock has played or jumped.
import { ClusterModel } from '../../../sdk/model.js'
import { FREQUENT } from './frequent-events.js'

/**
 * @typedef {import('../cluster-source.js').ClusterEvent} ClusterEvent
 * @typedef {import('../../lab/types.js').Fact} Fact
 * @typedef {import('../../lab/types.js').RunSnapshot} RunSnapshot
 */

/** What brokers' clocks show at the start of a run (lab/src/fact.rs). */
const ORIGIN = Date.UTC(2027, 0, 1)
const NO_FAULTS = { cut: false, delayMs: 0, lossRatio: 0 }

/** Replays a run's facts as events. It only goes forward: a rewind needs a new one. */
export class Replay {
  model = new ClusterModel()
  /** The brokers' time, in ms since the epoch. */
  now = ORIGIN
  /** The run's time up to which all events were emitted, in ms. */
  told = -1
  #listener
  #nextSecond = 0

  /**
   * The state that each frozen broker had before it froze.
   * @type {Map<number, { facts: object, wasController: boolean }>}
   */
  #frozen = new Map()

  /** @param {(event: ClusterEvent) => void} listener */
  constructor(listener) {
    this.#listener = listener
  }

  /** @param {number} broker */
  listens(broker) {
    return ['starting', 'running', 'stopping'].includes(this.model.brokers.get(broker)?.state ?? '')
  }

  /**
   * Emits the events of what has happened since the last call.
   * @param {Fact[]} facts
   * @param {RunSnapshot} snapshot
   * @param {boolean} isPlaying
   */
  advance(facts, { clock, script, scene }, isPlaying) {
    const commands = script.commands.filter(({ at = 0 }) => this.told < at && at <= clock.now)
    const steps = [
      ...facts.map((fact) => ({ at: fact.at, tell: () => this.#emitFact(fact, scene) })),
      ...commands.map((command) => ({ at: command.at ?? 0, tell: () => this.#emitLinkChanges(command) })),
    ]
    for (; this.#nextSecond <= clock.now; this.#nextSecond += 1000)
      steps.push({ at: this.#nextSecond, tell: () => this.#emit('secondPassed', null, { frequent: true }) })

    for (const { at, tell } of steps.sort((a, b) => a.at - b.at)) {
      this.now = ORIGIN + at
      tell()
    }

    this.told = clock.now
    this.now = ORIGIN + clock.now
    if (!isPlaying) this.#emit('clockStopped', null, { frequent: true })
  }

  /**
   * @param {string} type
   * @param {number | null} broker
   */
  #emit(type, broker, fields = {}) {
    const event = /** @type {ClusterEvent} */ ({ frequent: FREQUENT.has(type), ...fields, type, broker, at: this.now })
    this.model.apply(event)
    this.#listener(event)
  }

  /**
   * @param {Fact} fact
   * @param {RunSnapshot['scene']} scene
   */
  #emitFact({ node: id, event, state }, scene) {
    if (typeof id !== 'number') return
    if (event) return this.#emit(event.type, id, event)

    const known = this.model.brokers.get(id)
    const frozen = this.#frozen.get(id)
    const emitWorkerState = (/** @type {object} */ facts) =>
      this.#emit('workerState', id, { facts: { reason: '', ...facts } })
    this.#frozen.delete(id)
    switch (state) {
      case 'running': {
        const isVoter = scene.brokers.some((one) => one.id === id && one.isVoter)
        const roles = known?.roles ?? (isVoter ? ['broker', 'controller'] : ['broker'])
        emitWorkerState({ id, roles, state: 'starting', ...frozen?.facts })
        if (frozen?.wasController && this.model.controller === null) this.#emit('controllerActive', id)
        return
      }
      case 'frozen': {
        const facts = { state: known?.state, quorumRole: known?.quorumRole }
        this.#frozen.set(id, { facts, wasController: this.model.controller === id })
        return emitWorkerState({ state: 'crashed', quorumRole: '', reason: 'frozen' })
      }
      case 'crashed':
        return emitWorkerState({ state, quorumRole: '', reason: 'killed' })
      case 'stopped':
        return emitWorkerState({ state, quorumRole: '' })
      case 'removed':
        return this.#emit('brokerRemoved', id)
      default:
        return emitWorkerState({ state })
    }
  }

  /**
   * Emits the link changes of a command. The scene has the links' faults too, but only the script says since when.
   * @param {RunSnapshot['script']['commands'][0]} command
   */
  #emitLinkChanges({ do: name, from, to, brokers, cut = false, delayMs = 0, lossPercent = 0 }) {
    if (!['link', 'isolate', 'heal'].includes(name)) return
    const ids = [...this.model.brokers.keys()]
    for (const [a, b] of ids.flatMap((a) => ids.map((b) => [a, b]))) {
      const faults = this.model.links.get(`${a}>${b}`) ?? NO_FAULTS
      const change = (/** @type {object} */ changes) => this.#emit('linkChanged', a, { to: b, ...faults, ...changes })
      if (name === 'link' && a === from && b === to) change({ cut, delayMs, lossRatio: lossPercent / 100 })
      if (name === 'isolate' && brokers.includes(a) !== brokers.includes(b)) change({ cut: true })
      if (name === 'heal' && Object.values(faults).some(Boolean)) change(NO_FAULTS)
    }
  }
}
