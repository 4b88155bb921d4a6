// Asks a running source's management API for its queues, when they move to Kafka.
import { TabmqOptionError } from '../../base/index.js'
import { apiAddressOf } from './rabbitmq/address.js'
import { Api } from './rabbitmq/api.js'

/**
 * @param {string} url
 * @param {string | undefined} ca
 * @param {AbortSignal} signal
 * @returns {Promise<unknown[]>}
 */
export async function listSourceQueues(url, ca, signal) {
  const api = await new Api(apiAddressOf('sourceManagementUrl', url, ca === undefined ? {} : { ca }), signal).logIn()
  // Other users see only some virtual hosts.
  const queues = api.may('administrator') && (await api.list('queues'))
  if (!queues) throw new TabmqOptionError('sourceManagementUrl', 'needs the login of an administrator')
  return queues
}
