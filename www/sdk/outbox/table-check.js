// Notices that the topic of an outbox of records has become a table's, whose changes only tables/ may send.
import { TABLE_MARK } from '../base/index.js'
import { POLICY, hasRows, topicConfigs, unlessUnknown } from '../kafka/index.js'
import { commitsOf, isTableCommit } from './progress.js'

/** Tells the host of what it finds. The host then stops this engine, and starts the one for tables. */
export class TableCheck {
  #host

  /** @param {import('./upstream.js').Host} host */
  constructor(host) {
    this.#host = host
  }

  /** A table marks its topic before it writes, so this finds the table of any record that was read before the call. */
  async checkConfigs() {
    const { admin, options, foundTable } = this.#host
    const configs = await topicConfigs(admin, options.topic, [POLICY, TABLE_MARK]).catch(unlessUnknown)
    if (configs && hasRows(configs)) foundTable()
  }

  /** The commits of the outbox, by partition. Rejects if they are a table's, which this engine must not replace. */
  async commits() {
    const { admin, options, foundTable, signal } = this.#host
    const commits = await commitsOf(admin, options.topic)
    if ([...commits.values()].some(isTableCommit)) {
      foundTable()
      signal.throwIfAborted()
    }
    return commits
  }
}
