// The way to the services of any broker (services/types.d.ts). The queue clients and the form load on demand.
import { kafkaServices } from '../../work/services.js'

/**
 * @param {import('../../services/types.js').Broker} broker
 * @param {string} [vhost] RabbitMQ's; by default the one that its Play shows
 * @returns {Promise<import('../../services/system.js').System<import('../../services/types.js').Instance>>}
 */
export async function servicesOf(broker, vhost) {
  const system =
    broker === 'kafka' ? kafkaServices() : (await import('../../queues/clients.js')).queueServices(broker, vhost)
  await system.registry.open()
  return system
}

/** @param {import('../../services/types.js').EditOptions} options */
export async function editService(options) {
  const { openServiceForm } = await import('./form.js')
  return openServiceForm(options, options.submit ? null : await servicesOf(options.broker, options.vhost))
}
