// What docs/browser/sync.md promises for the edits of one device. It sees only what a program and its server can see.
// Where the guide leaves a race open, it allows each outcome.
import { isDeepStrictEqual } from 'node:util'

/** @import { Change, Row, Server } from './server.mjs' */

/**
 * @typedef {object} Edit
 * @property {number} number
 * @property {string} path
 * @property {boolean} isDeletion
 * @property {object | undefined} tab undefined for a producer's record
 * @property {number} calledAt
 * @property {number} storedAt Infinity until it is acknowledged
 * @property {number} oldest its writer has seen at least this version of the server
 * @property {number} newest and at most this one
 * @property {number} tries
 * @property {string[]} faults they count once it is acknowledged
 * @property {Row} [row]
 * @property {Change} [sent] its last request
 * @property {boolean} [isObjected] the server has not taken it, for a reason of its own
 * @property {boolean} [isRefused]
 * @property {boolean} [isStuck]
 * @property {boolean} [isDelivered] `send` has returned its acceptance
 * @property {boolean} [isOvertaken] the server has accepted another one while it was stuck
 * @property {boolean} [isTriedAfterThat]
 * @property {boolean} [isApplied]
 * @property {boolean} [mayBeCancelled]
 * @property {boolean} [isCancelled]
 *
 * @typedef {{ row: Row | null, status: string }} Shown
 */

export const POISON = 500
const REFUSALS = [400, 409, 410, 412, 413, 422]
const STUCK_TRIES = 5

/**
 * True if the first edit is surely the earlier one.
 * @param {Edit} a
 * @param {Edit} b
 */
const precedes = (a, b) => a.storedAt < b.calledAt || (a.tab !== undefined && a.tab === b.tab && a.number < b.number)

/** @param {Edit} edit */
const isStored = ({ storedAt }) => storedAt < Infinity

export class Model {
  #name
  #server
  #report
  #clock = 0
  /** @type {Edit[]} */
  #all = []
  /**
   * The edits since their row was last seen to be synced.
   * @type {Edit[]}
   */
  #open = []
  /** The server's version at the last quiet point, and the highest one that a pull has brought. */
  #known = { oldest: 0, newest: 0 }
  /** True from the try of a stuck change until the next acceptance. */
  #mayProbe = false
  /** True if the last acceptance has passed a stuck change. The next stuck one then needs no five tries. */
  #isWary = false

  /**
   * @param {string} name the device's
   * @param {Server} server
   * @param {(fault: string) => void} report
   */
  constructor(name, server, report) {
    this.#name = name
    this.#server = server
    this.#report = report
  }

  /** @param {string} path */
  #at(path) {
    return this.#open.filter((edit) => edit.path === path)
  }

  /**
   * A deletion has no row that names it, so only one of a path may be without an id.
   * @param {string} path
   */
  canTellDeletion(path) {
    return this.#at(path).every(({ isDeletion, sent }) => !isDeletion || sent)
  }

  /** @param {Pick<Edit, 'number' | 'path' | 'tab' | 'row'>} write */
  called(write) {
    const times = { calledAt: ++this.#clock, storedAt: Infinity, oldest: this.#known.oldest, newest: Infinity }
    /** @type {Edit} */
    const edit = { ...write, ...times, isDeletion: !write.row, tries: 0, faults: [] }
    this.#all.push(edit)
    this.#open.push(edit)
    return edit
  }

  /** @param {Edit} edit */
  acknowledged(edit) {
    Object.assign(edit, { storedAt: ++this.#clock, newest: this.#known.newest })
    edit.faults.forEach(this.#report)
  }

  /**
   * An update sees each earlier edit of its row, unless that may have been cancelled or the server has moved on.
   * @param {Edit} edit an acknowledged one
   */
  updated(edit) {
    const after = edit.row?.after
    const others = this.#at(edit.path).filter((other) => other !== edit && isStored(other))
    if (after === undefined || this.#at(edit.path).some(({ mayBeCancelled }) => mayBeCancelled)) return
    const seen = others.find(({ number }) => number === after)
    const missed = others.find(
      (other) => other.row?.after === after || (seen && precedes(seen, other) && precedes(other, edit)),
    )
    if (missed) this.#report(`the update ${edit.number} has run on ${after}, and so lost ${missed.number}`)
  }

  /** @param {number} version */
  pulled(version) {
    this.#known.newest = Math.max(this.#known.newest, version)
  }

  /** @param {Change} change */
  #editOf({ id, path, row }) {
    if (row) return this.#all.find((edit) => edit.number === row.edit && edit.path === path)
    return (
      this.#all.find(({ sent }) => sent?.id === id) ??
      this.#at(path).find(({ isDeletion, sent }) => isDeletion && !sent)
    )
  }

  /**
   * Takes a request, with the server's status unless it has not arrived. Returns what to call once `send` has returned
   * an acceptance.
   * @param {Change[]} changes
   * @param {number} [status]
   */
  requested(changes, status) {
    if (new Set(changes.map(({ path }) => path)).size < changes.length) this.#report('a request has a row twice')
    const edits = changes.flatMap((change) => this.#tried(change) ?? [])
    for (const edit of edits) {
      if (status === 200) this.#applied(edit)
      else if (status && changes.length === 1) edit.isObjected = true
      if (status && changes.length === 1 && REFUSALS.includes(status)) edit.isRefused = true
    }
    this.#mayProbe ||= edits.some(({ isStuck }) => isStuck)
    return () => {
      this.#mayProbe = false
      for (const edit of edits) edit.isDelivered = true
      const passed = this.#open.filter(({ isStuck, isDelivered }) => isStuck && !isDelivered)
      for (const edit of passed) edit.isOvertaken = true
      this.#isWary = passed.length > 0
    }
  }

  /** @param {Change} change */
  #tried(change) {
    const edit = this.#editOf(change)
    if (!edit) return void this.#report(`nobody has written ${JSON.stringify(change)}`)
    if (edit.sent && edit.sent.id !== change.id) this.#report(`${edit.number} is sent with another id`)
    if (change.row && !isDeepStrictEqual(change.row, edit.row)) this.#report(`${edit.number} is sent with another row`)
    if (edit.isCancelled) this.#report(`${edit.number} is sent after it was cancelled`)
    else if (!edit.isApplied && !this.#open.includes(edit)) this.#report(`${edit.number} is sent after it was gone`)
    else if (!edit.isApplied && !this.#mayRestOn(edit, change.base))
      this.#report(`${edit.number} rests on ${JSON.stringify(change.base)}, which its writer can't have seen`)
    edit.isStuck ||= ++edit.tries >= STUCK_TRIES || this.#isWary
    return Object.assign(edit, { sent: change, isTriedAfterThat: edit.isOvertaken })
  }

  /**
   * @param {Edit} edit
   * @param {Row | null} base
   */
  #mayRestOn(edit, base) {
    const others = this.#at(edit.path)
    if (!base && others.some((other) => other !== edit && this.#mayBeMoot(other))) return true
    // It may have the base of a failed change that it has replaced.
    const oldest = Math.min(...others.map((other) => other.oldest))
    const newest = Math.min(edit.newest, this.#known.newest)
    return this.#server
      .history(edit.path)
      .filter(({ row, until }) => row?.edit === base?.edit && until > oldest)
      .some(({ version, author }) => version <= newest || author === this.#name)
  }

  /** @param {Edit} edit */
  #applied(edit) {
    if (edit.isApplied) return
    edit.isApplied = true
    const later = this.#at(edit.path).find((other) => other.isApplied && precedes(edit, other))
    if (later) this.#report(`${edit.number} is applied over the later ${later.number}`)
    if (this.#mayProbe) return

    const replaced = this.#at(edit.path).filter((other) => other !== edit && this.#mayFail(other))
    for (const earlier of this.#open) {
      if (!precedes(earlier, edit) || this.#mayFail(earlier) || this.#mayBeOver(earlier)) continue
      if (replaced.some((failed) => !precedes(earlier, failed))) continue
      const fault = `${edit.number} has overtaken ${earlier.number}`
      if (isStored(earlier)) this.#report(fault)
      else earlier.faults.push(fault)
    }
  }

  /**
   * True if the device may have learnt that the row is gone.
   * @param {Edit} edit
   */
  #mayBeGone({ path, sent, oldest }) {
    const history = this.#server.history(path)
    const since = history.find(({ row }) => row && row.edit === sent?.base?.edit)?.version ?? oldest
    return history.some(({ row, until }) => !row && until > since)
  }

  /**
   * An outage is not among the reasons.
   * @param {Edit} edit
   */
  #mayFail(edit) {
    const isStuckOnNothing = edit.isStuck && edit.sent?.base && this.#mayBeGone(edit)
    return Boolean(edit.isRefused || edit.isTriedAfterThat || isStuckOnNothing)
  }

  /**
   * A deletion of a row that is gone counts as accepted.
   * @param {Edit} edit
   */
  #mayBeMoot(edit) {
    return edit.isDeletion && edit.tries > 0 && this.#mayBeGone(edit)
  }

  /**
   * A later write replaces a failed change. It may also overtake a stuck one, and all between them.
   * @param {Edit} edit
   */
  #mayBeReplaced(edit) {
    const others = this.#at(edit.path)
    const isTroubled = (/** @type {Edit} */ other) => this.#mayFail(other) || other.isStuck
    return (
      others.some((other) => other !== edit && !precedes(other, edit)) &&
      others.some((other) => !precedes(edit, other) && isTroubled(other))
    )
  }

  /** @param {Edit} edit */
  #mayBeOver(edit) {
    return Boolean(edit.isApplied || edit.mayBeCancelled) || this.#mayBeMoot(edit) || this.#mayBeReplaced(edit)
  }

  /**
   * Takes an entry of `failed()`.
   * @param {Change} change
   */
  listed(change) {
    const edit = this.#editOf(change)
    if (!edit || !this.#mayFail(edit)) this.#report(`${edit?.number ?? change.id} has failed without a reason`)
    return edit
  }

  /**
   * Takes the call of `retry` or `cancel`. Returns what to call with its result, or with nothing after a close.
   * @param {Edit} edit
   * @param {'retry' | 'cancel'} action
   */
  deciding(edit, action) {
    const edits = this.#at(edit.path)
    if (action === 'cancel') edit.mayBeCancelled = true
    else for (const one of edits) one.newest = Infinity
    return (/** @type {boolean | undefined} */ isDone) => {
      if (action === 'cancel') edit.isCancelled ||= isDone
      else if (isDone !== undefined) for (const one of edits) if (isStored(one)) one.newest = this.#known.newest
    }
  }

  /**
   * What is wrong with a row at a quiet point, if anything.
   * @param {string} path
   * @param {Shown} shown
   * @param {boolean} canSend
   */
  objection(path, { row, status }, canSend) {
    const edits = this.#at(path)
    if (status === 'synced') {
      if (!isDeepStrictEqual(row, this.#server.row(path)))
        return `the server has ${JSON.stringify(this.#server.row(path))}`
      const lost = edits.find((edit) => isStored(edit) && !this.#mayBeOver(edit))
      return lost && `${lost.number} is lost`
    }

    // Two deletions look alike, and one that was not acknowledged may not be stored.
    const candidates = edits
      .filter((edit) => !edit.isCancelled && isDeepStrictEqual(row, edit.row ?? null))
      .filter((edit) => !edits.some((other) => isStored(other) && precedes(edit, other)))
    if (candidates.length === 0) return 'that is not its last edit'
    if (status === 'failed')
      return candidates.some((edit) => this.#mayFail(edit)) ? undefined : 'it has no reason to fail'
    // Behind a stuck change, one that the server does not take keeps its place.
    const mayBeStuck = !this.#server.isMended && this.#open.some(({ row }) => row?.flaw === POISON)
    const isBlocked = mayBeStuck && edits.some(({ isObjected }) => isObjected)
    return canSend && !isBlocked ? 'it can be sent' : undefined
  }

  /**
   * Takes a quiet point without objections.
   * @param {string[]} synced paths
   */
  agreed(synced) {
    this.#known = { oldest: this.#server.version, newest: this.#server.version }
    this.#open = this.#open.filter(({ path }) => !synced.includes(path))
  }
}
