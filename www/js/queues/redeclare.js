// RabbitMQ can't change a queue's arguments, so Play deletes the queue, and declares it again with its bindings.
import { t } from '../i18n/index.js'
import { canFail } from '../services/model.js'
import { ownerOf } from './client.js'
import { clientsOf } from './clients.js'
import { getExact } from './exact-api.js'
import { path, server } from './server.js'

/**
 * Refuses a queue that has messages, or consumers of a program.
 * @param {string} vhost
 * @param {string} name
 * @param {object} given its new arguments
 */
export async function redeclare(vhost, name, given) {
  const system = clientsOf('rabbitmq').system(vhost)
  const address = path`queues/${vhost}/${name}`
  async function checkIdle() {
    /** @type {import('../views/picture/queues/types.js').Scene} */
    const { queues, consumers } = await getExact(path`tabmq/scene/${vhost}?messages=0`)
    const hasMessages = queues.some((one) => one.name === name && one.ready + one.unacked > 0)
    if (hasMessages || consumers.some(({ queue, tag }) => queue === name && !ownerOf(tag)))
      throw new Error(t('build.editInUse'))
  }
  await checkIdle()
  /** @type {import('./types.js').Definitions} */
  const all = await getExact(path`definitions/${vhost}`)
  const before = all.queues.find((one) => one.name === name)
  const bindings = all.bindings.filter((one) => one.destination_type === 'queue' && one.destination === name)
  // What they sent meanwhile would be lost.
  const paused = system.instances.filter(
    ({ isWanted, service }) =>
      isWanted && (service.outputs.length || canFail(service) || service.inputs.some((one) => one.name === name)),
  )
  await Promise.all(paused.map((one) => system.stop(one.service.name, one.name)))
  try {
    await checkIdle()
    // An auto-delete queue has gone with its consumers.
    await server.api('DELETE', address).catch((error) => error.status === 404 || Promise.reject(error))
    await server
      .api('PUT', address, { ...before, type: undefined, arguments: given })
      .catch((error) => server.api('PUT', address, before).then(() => Promise.reject(error)))
      .finally(() => server.api('POST', path`definitions/${vhost}`, { bindings }))
  } finally {
    await Promise.allSettled(paused.map((one) => system.start(one.service.name, one.name)))
  }
}
