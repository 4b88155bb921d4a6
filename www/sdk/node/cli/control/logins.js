// Checks the logins at the control port. access.js decides whose they are.
import { createHash, timingSafeEqual } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { loginOf } from '../../ports/queues/management-port.js'
import { Refusal } from './port.js'

/** The time that the queue server gets to check a login, in ms. */
const CHECK_MS = 5000

const digest = (/** @type {string} */ text) => createHash('sha256').update(text).digest()

/**
 * @param {ReturnType<typeof import('../../access.js').controlAccess>} access
 * @param {import('../../../amqp.js').Queues} [queues]
 * @returns {(authorization: string, route: string) => Promise<void>} rejects with a Refusal
 */
export function controlLogins({ realms, openRoutes, advice }, queues) {
  /** Who has stopped the queue server by killing the brokers must be able to start them. @type {Map<string, string>} */
  const administrators = new Map()

  /** @param {import('../../access.js').Realm} realm @param {{ user: string, password: string }} login */
  async function admits({ users }, login) {
    const { user, password } = login
    if (!users && queues && (user !== 'guest' || password !== 'guest')) {
      const asked = queues.request({ method: 'GET', path: '/api/whoami', login }).catch(() => undefined)
      const { status = 503, body = '' } = (await Promise.race([asked, sleep(CHECK_MS, undefined)])) ?? {}
      if (status === 200 && JSON.parse(body).tags.includes('administrator')) administrators.set(user, password)
      else if (status < 500 && administrators.get(user) === password) administrators.delete(user)
    }
    const known = (users ? new Map(Object.entries(users)) : administrators).get(user)
    return known !== undefined && timingSafeEqual(digest(known), digest(password))
  }

  return async (authorization, route) => {
    const login = loginOf(authorization)
    for (const realm of openRoutes.includes(route) ? [] : realms)
      if (!login || !(await admits(realm, login))) throw new Refusal(401, advice)
  }
}
