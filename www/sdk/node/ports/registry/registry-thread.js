// The schema registry's port of `listen`. A thread of its own has the port and the registry (registry-worker.js).
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { SCHEMAS_TOPIC, TabmqStartError, hasAuthorizer } from '../../../base/index.js'
import { followAcceptors } from '../acceptors.js'
import { packageFolder } from '../page/site.js'
import { PortsThread } from '../ports-thread.js'

/** @typedef {import('./registry-worker.js').RegistryCalls} Calls */

/**
 * @param {import('../../../net/listeners.js').ListenerBackend} backend
 * @param {Parameters<Calls['open']>[0]} options
 */
export async function openRegistryPortInThread(backend, options) {
  const file = join(packageFolder(), 'registry-thread.js')
  if (!packageFolder() || !existsSync(file))
    throw new TabmqStartError(
      `registryPort needs ${file}. If a bundler has moved the package, leave 'tabmq' out of the bundle.`,
    )
  /** @type {PortsThread<Calls>} */
  const thread = new PortsThread('tabmq schema registry', null, file)
  const unfollow = followAcceptors(backend, (id, acceptor) => thread.call('useAcceptor', id, acceptor))
  // The deletions of the registry's topic are counted in shared memory, so that no request after a reset gets a deleted
  // schema.
  const deletions = new Int32Array(new SharedArrayBuffer(4))
  const unwatch = backend.watch(
    ({ type, topic }) => type === 'topicDeleted' && topic === SCHEMAS_TOPIC && Atomics.add(deletions, 0, 1),
  )
  function close() {
    unwatch()
    unfollow()
    thread.callNow('close')
    thread.end()
  }
  try {
    return { url: await thread.call('open', options, deletions, hasAuthorizer(backend.runningConfig())), close }
  } catch (error) {
    close()
    throw error
  }
}
