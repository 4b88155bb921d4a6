// Finds the tab that owns the cluster: asks all tabs, and connects to the one that answers through the hub.
import { connectHub, hubFor } from '../platform/index.js'
import { Heartbeat } from './heartbeat.js'

/** The time in which an owner that answered must connect to the hub, in ms. */
const MEET_WAIT_MS = 5000
/** Leaves the time to take over from a busy owner before `createCluster` gives up. */
const BUSY_BEATS = 23

/** Why this page or worker can't share a cluster with other tabs; null if it can. */
export function whyUnshared() {
  if (globalThis.SharedWorker) return null
  return 'WorkerGlobalScope' in globalThis
    ? "a worker can't share a cluster (to share it, open it in the page, and give the worker its clients with cluster.lend())"
    : 'this browser has no SharedWorker, through which tabs share one'
}

/**
 * Waits at a hub for the other tab of a meeting.
 * @param {string} meeting @param {string} hub its URL @param {() => void} [refused] called if the browser does not
 *   start this hub
 */
export function meet(meeting, hub, refused = () => {}) {
  const hubPort = connectHub(hub, refused)
  /** @type {Promise<MessagePort>} */
  const port = new Promise((resolve) => {
    hubPort.onmessage = ({ ports: [end] }) => {
      hubPort.close()
      resolve(end)
    }
  })
  hubPort.postMessage(meeting)
  return { port, end: () => hubPort.close() }
}

export class Search {
  #presence
  #hubUrl
  #on
  #beats
  /**
   * The meeting at which this tab waits for the owner.
   * @type {{ id: string, hub: string, end: () => void }}
   */
  #meeting
  /** Ends the wait for the owner at the hub. @type {ReturnType<typeof setTimeout> | undefined} */ #apart
  #stopped = false

  /**
   * @param {import('./presence.js').Presence} presence @param {string | URL | undefined} hubUrl
   * @param {{ found: (port: MessagePort) => void, refused: (why: string) => void, apart: () => void,
   *   silent: () => void, asking: () => void }} on asking: called with each question to the tabs; found: this tab is connected to the owner; refused: the owner does not let this tab
   *   join; apart: the owner answered, but did not come to the hub; silent: no tab answers
   */
  constructor(presence, hubUrl, on) {
    this.#presence = presence
    this.#hubUrl = hubUrl
    this.#on = on
    this.#arrange()
    this.#beats = new Heartbeat(
      () => this.ask(),
      () => {
        this.stop()
        on.silent()
      },
      { busyBeats: BUSY_BEATS, isBusy: () => presence.isOwnerBusy() },
    )
  }

  get isRunning() {
    return !this.#stopped
  }

  #arrange() {
    const id = crypto.randomUUID()
    const hub = hubFor(this.#hubUrl)
    const { port, end } = meet(id, hub, () => {
      if (this.#stopped || this.#meeting.id !== id) return
      end()
      this.#arrange()
      this.ask()
    })
    this.#meeting = { id, hub, end }
    port.then((end) => {
      if (this.#stopped || this.#meeting.id !== id) return end.close()
      this.stop()
      this.#on.found(end)
    })
  }

  ask() {
    const { id, hub } = this.#meeting
    this.#presence.say({ type: 'seek', meeting: id, hub })
    if (!this.#stopped) this.#on.asking()
  }

  /** @param {any} message `met`, `starting` or `refused` */
  heard(message) {
    if (this.#stopped) return
    this.#beats.answered()
    if (message.type === 'starting') return
    if (message.type === 'refused') {
      this.stop()
      return this.#on.refused(message.why)
    }
    this.#apart ??= setTimeout(() => {
      this.#apart = undefined
      this.#meeting.end()
      this.#arrange()
      this.#on.apart()
    }, MEET_WAIT_MS)
  }

  stop() {
    this.#stopped = true
    this.#meeting.end()
    this.#beats?.stop()
    clearTimeout(this.#apart)
  }
}
