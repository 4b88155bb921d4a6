// Appends to the topic of schemas. All writers have one transactional id, so a new one aborts the transaction of a tab
// that has died or frozen.
import { SCHEMAS_TOPIC } from '../base/index.js'

const TRANSACTIONAL_ID = 'tabmq-registry'
/** An abandoned transaction is aborted after this long, in ms, even if no other writer comes. */
const TRANSACTION_MS = 10000

/** The registry's transactional producer. */
export class Writer {
  #producer

  /** @param {import('../index.js').Kafka} kafka */
  constructor(kafka) {
    this.#producer = kafka.producer({
      transactionalId: TRANSACTIONAL_ID,
      transactionTimeout: TRANSACTION_MS,
      deliveryTimeout: TRANSACTION_MS,
      allowAutoTopicCreation: false,
    })
  }

  /** Resolves when the transaction of the previous writer has its marker. */
  async fence() {
    await (await this.#producer.transaction()).abort()
  }

  /**
   * @param {string[]} records keys and values in turn; an empty value is a tombstone
   * @param {(offset: number) => Promise<boolean>} mayCommit gets the offset of the first record
   */
  async append(records, mayCommit) {
    const messages = records.flatMap((key, at) => (at % 2 ? [] : { partition: 0, key, value: records[at + 1] || null }))
    const transaction = await this.#producer.transaction()
    const [{ baseOffset }] = await transaction.send({ topic: SCHEMAS_TOPIC, messages })
    await ((await mayCommit(Number(baseOffset))) ? transaction.commit() : transaction.abort())
  }

  close() {
    void this.#producer.disconnect({ force: true })
  }
}
