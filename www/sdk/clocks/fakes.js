// Recognises the fake clocks of Jest, Vitest, Sinon, node:test and Playwright, and finds the real ones behind them.

/** The properties with which these libraries mark their fakes and spies of `Date` and `Date.now`. */
const MARKS = ['isFake', 'isMock', 'mock', 'isSinonProxy']
/** A date that differs by more than this was moved, and not just read at another moment. In ms. */
const DATE_TOLERANCE_MS = 60_000

/**
 * `owner[name]`, or what it has replaced. The fakes of Jest, Vitest and Sinon keep that on their clock.
 * @template {object} Owner
 * @template {keyof Owner & string} Name
 * @param {Owner} owner
 * @param {Name} name
 * @returns {Owner[Name]}
 */
export function unfaked(owner, name) {
  return Object(owner[name]).clock?.[`_${name}`] ?? owner[name]
}

/**
 * The `Date` that tells the real date. Undefined if a fake hides it, as those of node:test do.
 * A replacement without any mark counts as real: a privacy extension has one, and its date must still follow a sleep.
 * @param {typeof globalThis} scope
 * @returns {DateConstructor | undefined}
 */
export function realDateClass(scope) {
  let date = Object(scope).__pwClock?.builtins?.Date ?? unfaked(scope, 'Date')

  // Vitest's `setSystemTime` sets no mark, but its class extends the real one.
  while (Object.getPrototypeOf(date).UTC) date = Object.getPrototypeOf(date)

  return MARKS.some((mark) => date[mark] || date.now?.[mark]) ? undefined : date
}

/**
 * True if the program's own `Date` shows another date than `realDate`, by whatever means.
 * @param {number} realDate in ms, from a thread that the program's fakes don't reach
 */
export function isDateOff(realDate) {
  // The bundles for Node replace the expression `Date.now`.
  const { Date: Shown } = globalThis

  try {
    return ![Shown.now(), new Shown().getTime()].every((shown) => Math.abs(shown - realDate) <= DATE_TOLERANCE_MS)
  } catch {
    // A mock of the constructor, such as `jest.spyOn(global, 'Date')`, may have no `now`, or return no date.
    return true
  }
}

/**
 * True if Node's timers were replaced, also by a fake that does not keep the real ones.
 * @param {Pick<typeof import('node:timers'), 'setTimeout' | 'clearTimeout'>} timers
 * @param {Function} Timeout the class of a real timer
 */
export function areTimersFake(timers, Timeout) {
  const probe = timers.setTimeout(() => {}, 1)
  timers.clearTimeout(probe)
  return !(probe instanceof Timeout)
}
