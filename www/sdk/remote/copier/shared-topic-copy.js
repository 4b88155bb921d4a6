// Copies partition 0 of a keyed log, such as the journal, to a topic that gets other records, too.
//
// The checkpoint follows each chunk. After an interruption the last chunk may be written again, which leaves each key
// with the same value. Each run writes in a new epoch of one producer, so the leader refuses what a suspended run sends
// after its successor has begun.
import { KafkaJSNonRetriableError } from '../../base/index.js'
import { appendChunk, readChunk } from './chunks.js'
import { configsOf, offsetsOf, packingOf } from './topics.js'

/** The copy of a log into a topic that has other writers. */
export class SharedTopicCopy {
  #clients
  #topic
  #sourceTopicId
  /** @type {import('./checkpoints.js').Checkpoint | undefined} */
  #checkpoint
  /** @type {Promise<import('./chunks.js').Client> | undefined} */
  #producer

  /**
   * @param {import('./clients.js').Clients} clients
   * @param {string} topic
   * @param {string} sourceTopicId
   */
  constructor(clients, topic, sourceTopicId) {
    this.#clients = clients
    this.#topic = topic
    this.#sourceTopicId = sourceTopicId
  }

  /**
   * @param {import('./clients.js').Clients} clients
   * @param {string} topic
   * @param {string} sourceTopicId
   */
  static async inspect(clients, topic, sourceTopicId) {
    const copy = new SharedTopicCopy(clients, topic, sourceTopicId)
    await copy.#load()
    return copy
  }

  /** The source offset after the last copied record. Undefined if the copy has not begun. */
  get next() {
    return this.#checkpoint?.position.source
  }

  /** Gets this run's epoch. Call it before the read on which the first write depends. */
  open() {
    return this.#clients.call(() => (this.#producer ??= this.#clients.openFencingProducer()))
  }

  /**
   * Appends a batch that is not from the source.
   * @param {Uint8Array} batch
   */
  append(batch) {
    return this.#clients.call(async () => (await this.open()).append(this.#topic, 0, batch, new Float64Array()))
  }

  async #load() {
    const checkpoints = await this.#clients.checkpointsOf(this.#topic, this.#sourceTopicId)
    this.#checkpoint = (await checkpoints?.read())?.get(0)
    return checkpoints
  }

  /**
   * Copies up to the offset `until`, or the last stable offset. Resolves with the source offset that it has reached.
   * @param {{ until?: number, onProgress?: (progress: import('./topic-copy.js').Progress) => unknown }} [options]
   */
  run({ until = Infinity, onProgress } = {}) {
    return this.#clients.call(async () => {
      const { source, target } = this.#clients
      const topic = this.#topic
      const checkpoints = await this.#load()
      if (!checkpoints) throw new KafkaJSNonRetriableError(`The target has no topic '${topic}'`)

      const place = { topic, partition: 0 }
      const packing = packingOf(await configsOf(target.admin, topic))
      const end = Math.min(until, (await offsetsOf(source.batches, topic, [0], 'lastStable'))[0])

      const totals = { records: 0, bytes: 0, next: this.next ?? 0 }
      const producer = await this.open()
      while (totals.next < end) {
        const start = { source: totals.next, target: this.#checkpoint?.position.target ?? 0 }
        const chunk = await readChunk(source.batches, place, start, end, packing)
        const position = chunk.ends.at(-1)
        if (position) {
          await appendChunk(producer, place, chunk)
          this.#checkpoint = { start: 0, position, pending: [] }
          await checkpoints.write([[0, this.#checkpoint]])
        }
        totals.records += chunk.records
        totals.bytes += chunk.bytes.length
        totals.next = chunk.next
        await onProgress?.({ records: totals.records, bytes: totals.bytes, left: Math.max(0, end - totals.next) })
      }
      return totals
    })
  }
}
