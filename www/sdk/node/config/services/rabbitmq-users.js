// Who can log in to a RabbitMQ service, and what keeps tabmq from knowing that.
import { createHash } from 'node:crypto'
import { rabbitmqDoubts } from './rabbitmq-conf.js'

/** @typedef {import('./rabbitmq-definitions.js').Item} User */

/** The variables with a password. One that is empty usually comes from a `.env` that is not at hand. */
const PASSWORDS = ['RABBITMQ_DEFAULT_PASS', 'RABBITMQ_PASSWORD']

/** True for guest with the password guest. This is needed before a queue server runs. @param {User} user */
export const isUsualGuest = (user) => user.name === 'guest' && hasPassword(user, 'guest')

/** @param {User} user @param {string} expected */
export function hasPassword({ password, password_hash: encoded }, expected) {
  if (password !== undefined) return password === expected
  const hash = Buffer.from(typeof encoded === 'string' ? encoded : '', 'base64')
  const hashed = (/** @type {string} */ algorithm) => createHash(algorithm).update(hash.subarray(0, 4)).update(expected)
  return ['sha256', 'sha512', 'md5'].some((algorithm) => hashed(algorithm).digest().equals(hash.subarray(4)))
}

/**
 * Why tabmq can't check the logins as the service would.
 * @param {import('../compose/service.js').Service} service @param {Map<string, string>} settings
 */
export function loginDoubts(service, settings) {
  const { env, files } = service
  const listed = (/** @type {RegExp} */ pattern) => [...settings].filter(([key]) => pattern.test(key))
  const [backends, mechanisms] = [listed(/^auth_backends\b/), listed(/^auth_mechanisms\b/)]
  // The other backends of a chain only admit further users.
  const hasInternal = backends.some(([key, value]) => /^\w+\.\w+$/.test(key) && /(^|_)internal$/.test(value))
  const missing = files.targets.filter((path) => /\.conf(ig)?$|\/definitions\.json$/.test(path) && !files.has(path))
  const empty = PASSWORDS.find((name) => env.get(name) === '' && !env.get(`${name}_FILE`))
  return [
    ...rabbitmqDoubts(service),
    ...missing.map((path) => `its ${path} is not mounted from a file that exists`),
    ((backends.length > 0 && !hasInternal) || /^(yes|true|1)$/i.test(env.get('RABBITMQ_ENABLE_LDAP') ?? '')) &&
      'tabmq has none of its auth_backends',
    mechanisms.length > 0 &&
      !mechanisms.some(([, value]) => /PLAIN|ANONYMOUS/.test(value)) &&
      `tabmq has none of its auth_mechanisms (${mechanisms.map(([, value]) => value).join(', ')})`,
    listed(/^default_users\./).length > 0 && 'tabmq does not read its default_users',
    /http/.test(settings.get('definitions.import_backend') ?? '') && 'its definitions come from a URL',
    (empty || settings.get('default_pass') === '') && `its ${empty ?? 'default_pass'} is empty`,
  ].flatMap((cause) => cause || [])
}
