// Asks the outboxes of all tabs why they fail, which no broker knows. www/sdk/outbox/error-channel.js is the other end.

/** Collects the errors of the outboxes in all tabs. */
export class OutboxErrors {
  /** The window's class, so that the channel closes with the devtools' frame. */
  #channel = new window.BroadcastChannel('tabmq outbox errors 1')

  /**
   * By the id of the outbox's group member.
   * @type {Map<string, string | undefined>}
   */
  #messages = new Map()

  constructor() {
    this.#channel.onmessage = ({ data }) => data?.memberId && this.#messages.set(data.memberId, data.message)
  }

  ask() {
    this.#channel.postMessage('ask')
  }

  /** @param {{ id: string }[]} members the members of a group */
  of(members) {
    return members.map(({ id }) => this.#messages.get(id)).find(Boolean)
  }

  close() {
    this.#channel.close()
  }
}
