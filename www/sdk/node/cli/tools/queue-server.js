// Connects `npx tabmq queues` to the server that its flags name.
import { checked, textFileOf, wrong } from '../../../tools/index.js'
import { addressOf, apiAddressOf, usualApiAddresses } from '../../migrate/rabbitmq/address.js'
import { Api, pathOf } from '../../migrate/rabbitmq/api.js'
import { openConnection } from '../../migrate/rabbitmq/connect.js'
import { withoutPemComments } from '../../../base/index.js'

const LOGIN_MS = 10_000

/** @type {import('../../../tools/types.js').Host['queueServer']} */
export async function queueServer(io, values, changesData) {
  const ca = values.ca && textFileOf(io, '--ca', values.ca, withoutPemComments)
  const address = checked('--url', () => addressOf(values.url ?? 'amqp://localhost', ca))
  address.password ||=
    process.env.TABMQ_AMQP_PASSWORD || wrong('--url: has a user, but no password. Set TABMQ_AMQP_PASSWORD')
  const unknown = address.ignored.join(', ')
  if (unknown && changesData) wrong(`--url: these parameters are not supported: ${unknown}`)
  if (unknown) io.warn(`these parameters of --url have no effect: ${unknown}`)
  if (values.ca && !(values['management-url'] ? /^https:/i.test(values['management-url']) : address.isSecure))
    wrong('--ca: needs a URL with amqps:// or https://')

  return {
    username: address.username,
    async list() {
      const given = values['management-url']
      const endpoint = given
        ? apiAddressOf('--management-url', given, address.tls, address)
        : usualApiAddresses(address)[0]
      const api = new Api(endpoint ?? wrong('--list: needs --management-url'), io.signal)
      await api.logIn(LOGIN_MS).catch(withAdvice('--management-port', '--management-url'))
      /** @type {Record<string, unknown>[] | undefined} */
      const listed = await api.list(values.url ? pathOf('queues', address.vhost) : 'queues')
      if (!listed) throw new Error(`User '${api.username}' can't list the queues of virtual host '${address.vhost}'.`)
      return listed
    },
    async connect(hooks, browses) {
      const connection = await openConnection(address, address.vhost, hooks, 'tabmq queues', browses).catch(
        withAdvice('--amqp-port', '--url'),
      )
      if (connection) return connection
      throw new Error(`Virtual host '${address.vhost}' is missing, or closed to user '${address.username}'.`)
    },
  }
}

/**
 * @param {string} portFlag
 * @param {string} urlFlag
 * @returns {(error: Error) => never}
 */
const withAdvice = (portFlag, urlFlag) => (error) => {
  if (error.message.includes('ECONNREFUSED'))
    error.message += `. Start npx tabmq with ${portFlag}, or name another server with ${urlFlag}`
  throw error
}
