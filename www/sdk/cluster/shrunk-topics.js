// Warns when a topic that `reset` has deleted is created automatically with fewer partitions than it had. An app that
// stays up doesn't declare its topics again, and its producer would wait for partitions that no longer exist.

/** Remembers how many partitions each deleted topic had. */
export class ShrunkTopics {
  #model

  /**
   * The number of partitions that each deleted topic had.
   * @type {Map<string, number>}
   */
  #partitionsBefore = new Map()

  /**
   * The deleted topics that a broker has begun to create since the last reset.
   * @type {Set<string>}
   */
  #created = new Set()

  /** @type {Set<string>} */
  #warned = new Set()

  /**
   * @param {import('../events/feed.js').Feed} feed
   * @param {AbortSignal} closed
   */
  constructor(feed, closed) {
    this.#model = feed.model

    // A microtask later, the model has all partitions of the topic.
    const unwatch = feed.watch(({ type, topic }) => {
      if (type === 'partitionChanged' && this.#created.has(topic)) void Promise.resolve(topic).then(this.#check)
    })
    closed.addEventListener('abort', unwatch)
  }

  /** @param {{ name: string, partitions: number }[]} topics */
  deleted(topics) {
    this.#created.clear()
    for (const { name, partitions } of topics) this.#partitionsBefore.set(name, partitions)
  }

  /** @param {string[]} topics */
  autoCreating(topics) {
    for (const topic of topics.filter((topic) => this.#partitionsBefore.has(topic))) {
      this.#created.add(topic)
      this.#check(topic)
    }
  }

  /** @param {string} topic */
  #check = (topic) => {
    const before = this.#partitionsBefore.get(topic) ?? 0
    const now = this.#model.topics.get(topic)?.length
    if (now === undefined || now >= before || this.#warned.has(topic)) return

    this.#warned.add(topic)
    console.warn(
      `tabmq: reset deleted the topic '${topic}', which had ${before} partitions, and a client has had it created again with ${now}. ` +
        'If your app stays up between tests, use reset({ keepDefinitions: true }) or POST /reset?keepDefinitions=true.',
    )
  }
}
