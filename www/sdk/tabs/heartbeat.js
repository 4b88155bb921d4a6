// Detects that another tab no longer responds. If this tab itself was frozen, asleep or busy, it starts to count again.

/** If a beat is this late, this tab itself was paused. */
const LATE_MS = 3000

export class Heartbeat {
  #unanswered = 0
  #last = performance.now()
  #timer

  /**
   * @param {(unanswered: number) => void} ask called at once, and then at each beat
   * @param {() => void} silent called once, which ends the heartbeat
   * @param {{ beatMs?: number, beats?: number }} [patience] the other tab is silent after so many unanswered beats
   */
  constructor(ask, silent, { beatMs = 1000, beats = 8 } = {}) {
    ask(0)
    this.#timer = setInterval(() => {
      const now = performance.now()
      if (now - this.#last > LATE_MS) this.#unanswered = 0
      this.#last = now
      if (this.#unanswered < beats) return ask(this.#unanswered++)
      this.stop()
      silent()
    }, beatMs)
  }

  answered() {
    this.#unanswered = 0
  }

  stop() {
    clearInterval(this.#timer)
  }
}
