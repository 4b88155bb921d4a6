// Checks the logins at the control port. access.js decides which users may log in.
import { once } from 'node:events'
import { PROBES } from '../../access.js'
import { digest, isAmong, loginOf } from '../../ports/http.js'
import { HttpError } from './port.js'

/** The time that the brokers or the queue server get to check a login, in ms. */
const CHECK_MS = 5000

/** @typedef {import('../../ports/http.js').Login} Login */
/**
 * Rejects if the server can't tell now.
 * @typedef {(login: Login, signal: AbortSignal) => Promise<boolean>} Check
 */

/**
 * @param {import('../../access.js').ControlAccess} access
 * @param {import('../../../amqp.js').Queues} [queues]
 * @returns {(authorization: string, route: string) => Promise<void>} rejects with a HttpError
 */
export function controlLogins({ realms, superUsers, openRoutes, advice }, queues) {
  /** @type {Check} */
  async function isAdministrator(login) {
    if (!queues || (login.user === 'guest' && login.password === 'guest')) return false
    const { status, body } = await queues.request({ method: 'GET', path: '/api/whoami', login })
    if (status >= 500) throw new Error(body)
    return status === 200 && JSON.parse(body).tags.includes('administrator')
  }

  const checks = realms.map(({ users, check }) =>
    withLastVerdict(check ?? (users ? async (login) => isAmong(Object.entries(users), login) : isAdministrator)),
  )
  return async (authorization, route) => {
    const login = loginOf(authorization)
    for (const admits of openRoutes.includes(route) ? [] : checks)
      if (!login || !(await admits(login, route))) throw new HttpError(401, advice)
    if (superUsers && !PROBES.includes(route) && !superUsers.includes(login?.user ?? ''))
      throw new HttpError(403, advice)
  }
}

/**
 * Checks a login. Resolves with undefined if the server can't tell in time.
 * @param {Check} check
 * @param {Login} login
 */
export async function verdictOf(check, login) {
  const ended = new AbortController()
  const timer = setTimeout(() => ended.abort(), CHECK_MS)
  const answer = await Promise.race([check(login, ended.signal), once(ended.signal, 'abort')]).catch(() => {})
  clearTimeout(timer)
  ended.abort()
  return typeof answer === 'boolean' ? answer : undefined
}

/**
 * Keeps a server's last verdict on a login while the server gives none, because a user who has killed the brokers must
 * be able to start them again.
 * @param {Check} check
 * @returns {(login: Login, route: string) => Promise<boolean>}
 */
function withLastVerdict(check) {
  /** @type {Map<string, Login>} */
  const admitted = new Map()
  return async (login, route) => {
    const loginKey = digest(`${login.user}:${login.password}`).toString('hex')
    // A POST may kill the brokers, so it is the last chance to learn that another login was revoked.
    const updates = [...new Map(route.startsWith('POST') ? admitted : []).set(loginKey, login)].map(
      async ([key, one]) => {
        const answer = await verdictOf(check, one)
        if (answer === true) admitted.set(key, one)
        if (answer === false) admitted.delete(key)
      },
    )
    await Promise.all(updates)
    return admitted.has(loginKey)
  }
}
