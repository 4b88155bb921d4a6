// The virtual host of ActiveMQ's destinations. Only a cluster of the command can have another one than `/`.

export let VHOST = '/'

/**
 * Keeps the last answer while the server gives none.
 * @param {import('../../../sdk/amqp.js').Queues} queues
 */
export async function askVhost(queues) {
  const response = await queues.api('GET', '/api/tabmq/jms/vhost').catch(() => null)
  VHOST = Object(response?.body).name ?? VHOST
}
