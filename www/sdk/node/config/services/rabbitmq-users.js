// What keeps tabmq from knowing who can log in to a RabbitMQ service, or what they may do.
import { rabbitmqDoubts } from './rabbitmq-conf.js'

/** The keys that look like login settings. */
const FOR_LOGINS = /^(default.?(user|pass)|(management.)?load.?def|auth.?(backend|mechanism))/i
/** The login settings that tabmq understands. */
const KNOWN = /^(default_(user|pass)$|(default_user_tags|(management\.)?load_definitions|auth_(backends|mechanisms))\b)/

/** The variables with a password. One that is empty usually comes from a `.env` that is not at hand. */
const PASSWORDS = ['RABBITMQ_DEFAULT_PASS', 'RABBITMQ_PASSWORD']
const INTERNAL = /(^|_)internal$/

/**
 * A clause if the settings name a backend for authorization alone, such as LDAP or HTTP.
 * @param {Map<string, string>} settings
 */
export function foreignAuthorization(settings) {
  // The backends after the internal one decide only about the further users that they admit.
  const rankOf = (/** @type {string} */ key) => Number(key.split('.')[1])
  const internal = [...settings].filter(([key, value]) => /^auth_backends\.\d+$/.test(key) && INTERNAL.test(value))
  const [key] =
    [...settings].find(
      ([key, value]) =>
        /^auth_backends\.\w+\.authz\b/.test(key) &&
        !INTERNAL.test(value) &&
        !internal.some(([earlier]) => rankOf(earlier) < rankOf(key)),
    ) ?? []
  return key && `tabmq can't ask the backend in its ${key}`
}

/**
 * Why tabmq can't check the logins as the service would.
 * @param {import('../compose/service.js').Service} service
 * @param {Map<string, string>} settings
 */
export function loginDoubts(service, settings) {
  const { env, files } = service
  const listed = (/** @type {RegExp} */ pattern) => [...settings].filter(([key]) => pattern.test(key))
  const backends = listed(/^auth_backends\b/)
  const mechanisms = listed(/^auth_mechanisms\b/)
  // The other backends of a chain only admit further users.
  const hasInternal = backends.some(([key, value]) => /^\w+\.\w+$/.test(key) && INTERNAL.test(value))
  const missing = files.targets.filter((path) => path.endsWith('/definitions.json') && !files.has(path))
  const [unknown] = listed(FOR_LOGINS).find(([key, value]) => !KNOWN.test(key) && value !== 'guest') ?? []
  const empty = PASSWORDS.find((name) => env.get(name) === '' && !env.get(`${name}_FILE`))
  return [
    ...rabbitmqDoubts(service),
    ...missing.map((path) => `its ${path} is not mounted from a file that exists`),
    ((backends.length > 0 && !hasInternal) || /^(yes|true|1)$/i.test(env.get('RABBITMQ_ENABLE_LDAP') ?? '')) &&
      'tabmq has none of its auth_backends',
    mechanisms.length > 0 &&
      !mechanisms.some(([, value]) => /PLAIN|ANONYMOUS/.test(value)) &&
      `tabmq has none of its auth_mechanisms (${mechanisms.map(([, value]) => value).join(', ')})`,
    unknown && `tabmq does not read its ${unknown}`,
    /http/.test(settings.get('definitions.import_backend') ?? '') && 'its definitions come from a URL',
    (empty || settings.get('default_pass') === '') && `its ${empty ?? 'default_pass'} is empty`,
  ].flatMap((cause) => cause || [])
}
