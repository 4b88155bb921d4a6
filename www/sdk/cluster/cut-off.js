// A broker that is cut off from the controller does not learn that it was replaced. It goes on serving old metadata,
// and old ends of the partitions that it has led, so a backup must not ask it.
import { HOST_PREFIX, refused } from './connections.js'

/**
 * Refuses connections to such brokers.
 * @param {import('../kafka/kafka.js').ClusterEnd} end
 * @param {import('../events/model.js').ClusterModel} model
 * @returns {import('../kafka/kafka.js').ClusterEnd}
 */
export function avoidingCutOff(end, model) {
  /** @param {number} id */
  const isReplaced = (id) =>
    [`${id}>${model.controller}`, `${model.controller}>${id}`].some((link) => model.links.get(link)?.cut) &&
    ![...model.topics.values()].flat().some((partition) => partition?.leader === id)
  return {
    ...end,
    connect(host, port) {
      if (isReplaced(Number(host.slice(HOST_PREFIX.length)))) throw refused(host, port)
      return end.connect(host, port)
    },
  }
}
