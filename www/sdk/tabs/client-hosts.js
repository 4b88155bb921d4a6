// Names of clients' hosts, as brokers see them. A host is a tab, or a worker with a lent client. Groups store the host
// of each member (Kafka's `client_host`), so it survives a reload.
//
//   /tab-<id>             a tab
//   /tab-<id>/worker-1    a worker of that tab

const PREFIX = '/tab-'

/** @param {string} tab its id, as in presence.js */
export const hostOf = (tab) => PREFIX + tab

/**
 * @param {string} host a tab's
 * @param {number} number the number of the worker
 */
export const workerOn = (host, number) => `${host}/worker-${number}`

/**
 * The id of the tab that a host is or belongs to; null for other hosts.
 * @param {string} host
 */
export const tabOf = (host) => (host.startsWith(PREFIX) ? host.slice(PREFIX.length).split('/')[0] : null)

/**
 * False for the owner of a cluster in memory, because all of those have the same host.
 * @param {string} host
 */
export const isUnique = (host) => host !== hostOf('own')
