// A replicated log without an engine: the messages and the commits to IndexedDB that a send needs, and nothing else. It
// shows what the storage alone costs. It reads one part at a time, so a broker that reads ahead may be faster.
import { noise } from './cluster.js'

/** @typedef {{ send: Uint8Array } | { read: number } | { open: true }} Call */

/**
 * Starts a worker for each replica. Each finds what an earlier one has stored under this name.
 * @param {string} name @param {number} replicas @param {number} partitions
 */
export function startBareLog(name, replicas, partitions) {
  const url = new URL('bare-log-worker.js', import.meta.url)
  const workers = Array.from({ length: replicas }, () => new Worker(url, { type: 'module' }))
  /** @type {MessagePort[][]} */
  const ports = workers.map(() => [])
  for (let one = 0; one < replicas; one++)
    for (let other = 0; other < one; other++) {
      const { port1, port2 } = new MessageChannel()
      ports[one].push(port1)
      ports[other].push(port2)
    }
  workers.forEach((worker, at) => worker.postMessage({ name: `${name}-${at}`, partitions }, ports[at]))
  const leaders = workers.slice(0, partitions)
  const random = new Uint8Array(4 * 65536)
  for (let at = 0; at < random.length; at += 65536) random.set(noise(65536), at)

  /** @param {Worker} worker @param {Call} call @returns {Promise<Uint8Array[]>} */
  const ask = (worker, call) =>
    new Promise((resolve) => {
      worker.onmessage = ({ data }) => resolve(data)
      worker.postMessage(call, 'send' in call ? [call.send.buffer] : [])
    })
  return {
    /** Reads what opening a log needs: the journal, and the last row of each partition. */
    open: () => Promise.all(workers.map((worker) => ask(worker, { open: true }))),
    /** Resolves when all replicas have committed. @param {number} bytes at most 256 KiB, divided among the leaders */
    send: (bytes) =>
      Promise.all(leaders.map((leader) => ask(leader, { send: random.slice(0, bytes / leaders.length) }))),
    /** About 1 MiB of a single partition, from this row on. @param {number} row */
    read: (row) => ask(workers[0], { read: row }),
    close: () => workers.forEach((worker) => worker.terminate()),
  }
}
