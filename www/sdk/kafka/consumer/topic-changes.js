// Tells a consumer when one of its topics is created or gets more partitions. Its own metadata may be ten seconds old.

/** A slow broker may not have the change yet, so the listener is called again after each of these, in ms. */
const DELAYS_MS = [100, 1000]

/**
 * Returns a function that ends the watch.
 * @param {import('../kafka.js').Shared['watch']} watch missing if the cluster has no events
 * @param {{ has: (topic: string) => boolean }} topics
 * @param {() => void} listener
 */
export function watchTopics(watch, topics, listener) {
  /** @type {ReturnType<typeof setTimeout>[]} */
  let timers = []
  const cancel = () => timers.forEach((timer) => clearTimeout(timer))

  const unwatch = watch?.(({ type, topic }) => {
    if ((type !== 'topicCreated' && type !== 'partitionsCreated') || !topics.has(topic)) return
    listener()
    cancel()
    timers = DELAYS_MS.map((delay) => setTimeout(listener, delay))
  })

  return () => {
    unwatch?.()
    cancel()
  }
}
