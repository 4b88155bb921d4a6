// An ActiveMQ Classic or Artemis service: its ports and its users.
import { Properties } from 'properties-file/parser'
import { closingGaps } from '../../access.js'
import { unenforcedRules } from './activemq-authorization.js'
import { mountedPaths, withTag, xmlOf } from './activemq-xml.js'
import { loginWith, noCertificate, portsOf } from './queue-service.js'
import { unreadPartOf } from './unread-setup.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {import('./activemq-xml.js').Element} Element */
/** @typedef {import('./queue-service.js').PortName} PortName */

const MQTT = 'MQTT is not supported'
const JMX = 'JMX is not supported'
/** @type {Record<number, string>} */
const UNSUPPORTED = {
  1883: MQTT,
  5672: 'its XML has no connector for AMQP there',
  1098: JMX,
  1099: JMX,
  5445: "HornetQ's protocol is not supported",
  8161: 'the web console is not supported; --ui shows the queues',
}
/**
 * The schemes of activemq.xml.
 * @type {Record<string, PortName>}
 */
const SCHEMES = {
  tcp: 'openwire',
  nio: 'openwire',
  ssl: 'openwire',
  auto: 'openwire',
  amqp: 'activemqAmqp',
  stomp: 'stomp',
  ws: 'stompWs',
  wss: 'stompWs',
}
/** @type {Record<string, number>} */
const USUAL_PORTS = { openwire: 61616, stomp: 61613, stompWs: 61614, activemqAmqp: 5672 }
const IMAGE_URIS = ['tcp://:61616', 'stomp://:61613', 'ws://:61614', 'amqp://:5672']
/** A connector's scheme, its address, and its port unless that is a variable. */
const URI = /^(\w+)(?:\+\w+)*:\/\/([^/?]*):(?:(\d{1,5})\b|\$\{)/
/** The variables for a user and its password in the common images. */
const LOGINS = [
  ['ACTIVEMQ_CONNECTION_USER', 'ACTIVEMQ_CONNECTION_PASSWORD'],
  ['ACTIVEMQ_USERNAME', 'ACTIVEMQ_PASSWORD'],
  ['ARTEMIS_USER', 'ARTEMIS_PASSWORD'],
  ['ARTEMIS_USERNAME', 'ARTEMIS_PASSWORD'],
  ['AMQ_USER', 'AMQ_PASSWORD'],
]

/** CONFIG_FILES may have any setting, and LOGIN_FILES only logins. */
const CONFIG_FILES = /\/((activemq|broker)[\w-]*\.xml|conf)$/
const LOGIN_FILES = /\/(login\.config|(artemis-)?users\.properties)$/
/** Elements that change where messages go. */
const IGNORED_ELEMENTS = ['compositeQueue', 'compositeTopic', 'mirroredQueue', 'networkConnector', 'divert']

/**
 * @param {Service} service
 * @param {boolean} isArtemis
 * @param {boolean} [isExposed] other machines reach the ports
 * @returns {import('./queue-service.js').QueueService}
 */
export function activemqService(service, isArtemis, isExposed) {
  const { name, files } = service
  const { elements: xml, failures, unreadRules } = xmlOf(service)

  const served = connectorsIn(xml)
  const { ports, skippedPorts, warnings } = portsOf(service, served, UNSUPPORTED, [...served.keys()])
  if (isArtemis && ports.some(({ openwirePort }) => openwirePort !== undefined))
    warnings.push(
      `the main port of ${name} speaks only OpenWire here, so Artemis's Core clients can't use it, and AMQP 1.0 clients need its port 5672`,
    )
  const ignored = IGNORED_ELEMENTS.filter((tag) => withTag(xml, tag).length > 0)
  if (ignored.length > 0)
    warnings.push(`these elements in the XML of ${name} have no effect here: ${ignored.join(', ')}`)

  const { users, doubt } = usersOf(service, xml)
  // Docker fills a named volume from the image.
  const isMissing = (/** @type {string} */ path) =>
    path.endsWith('/conf') ? files.locate(path).source && !files.filesIn(path).length : !files.has(path)
  const missing = (/** @type {RegExp} */ pattern) =>
    files.targets
      .filter((path) => pattern.test(path) && isMissing(path))
      .map((path) => `its mounted ${path} is missing`)
  const isSecured = Boolean(users) || [...served.values()].some(({ kind, secure }) => secure && kind !== 'activemqAmqp')
  const missingConfigs = [...service.gaps, ...missing(CONFIG_FILES), unreadPartOf(service) ?? []].flat()
  const gaps = closingGaps(missingConfigs, { isSecured, isExposed })
  // If only the AMQP 1.0 port has TLS, a missing file closes that port alone.
  for (const { unmet } of gaps.length === 0 ? ports : [])
    unmet?.push(...missingConfigs.map((cause) => /** @type {const} */ ({ need: 'login', cause })))

  const doubts = [...service.doubts, ...failures, ...gaps, ...missing(LOGIN_FILES), ...(doubt ? [doubt] : [])]
  const unenforced = unenforcedRules(service, xml, Object.keys(users ?? {})) ?? unreadRules
  const login = users || unenforced || doubts.length > 0 ? loginWith(Object.entries(users ?? {})) : undefined
  return { name, isJms: true, ports, definitions: [], login, doubts, unenforced, users, skippedPorts, warnings }
}

/**
 * ActiveMQ's connectors, or Artemis's acceptors.
 * @param {Element[]} xml
 */
function connectorsIn(xml) {
  const uris = [
    ...withTag(xml, 'transportConnector').map(({ attributes }) => attributes.uri ?? ''),
    ...withTag(xml, 'acceptor').map(({ text }) => text.trim()),
  ]
  const hasTls = (/** @type {string} */ uri) => /^[\w+]*(ssl|wss)|sslEnabled=true/.test(uri)
  const hasAnyTls = uris.some(hasTls)

  /** @type {Map<number, import('./queue-service.js').ServicePort>} */
  const served = new Map()
  for (const uri of uris.length > 0 ? uris : IMAGE_URIS) {
    const [, scheme, address, port] = URI.exec(uri) ?? []
    const [, protocols = 'OPENWIRE'] = /protocols=([\w,]+)/.exec(uri) ?? []
    if (!Object.hasOwn(SCHEMES, scheme) || !/OPENWIRE|STOMP|AMQP/.test(protocols)) continue
    const unmet = [noCertificate("tabmq does not read ActiveMQ's keystores")]
    if (/needClientAuth=true/.test(uri)) unmet.push({ need: 'login', cause: 'it asks for client certificates' })
    const kind = protocols.includes('OPENWIRE')
      ? SCHEMES[scheme]
      : protocols.includes('STOMP')
        ? 'stomp'
        : 'activemqAmqp'
    // The usual port stands in for a variable, but takes no connector's place and offers no way around TLS.
    if (!port && (hasAnyTls || served.has(USUAL_PORTS[kind]))) continue
    served.set(Number(port ?? USUAL_PORTS[kind]), { kind, address, secure: hasTls(uri) ? { unmet } : undefined })
  }
  return served
}

/**
 * Returns the service's users, or a `doubt`: the reason why tabmq can't tell who they are. Returns neither if anybody
 * may connect.
 * @param {Service} service
 * @param {Element[]} xml
 * @returns {{ users?: Record<string, string>, doubt?: string }}
 */
function usersOf(service, xml) {
  const { env, files } = service
  const read = (/** @type {RegExp} */ pattern) =>
    mountedPaths(service, pattern).flatMap((path) => files.read(path) || [])
  const has = (/** @type {string} */ tag) => withTag(xml, tag).length > 0
  const isOn = (/** @type {string} */ variable) => /^(true|yes)$/i.test(env.get(variable) ?? '')
  const isSecurityOff = withTag(xml, 'security-enabled').some(({ text }) => text.trim() === 'false')
  if (['ANONYMOUS_LOGIN', 'DISABLE_SECURITY'].some(isOn) || isSecurityOff) return {}
  if (xml.some(({ attributes }) => attributes.anonymousAccessAllowed === 'true'))
    return has('authorizationPlugin') ? { doubt: "tabmq can't limit what its anonymous clients do" } : {}

  const plugin = xml.find(({ tag }) => /AuthenticationPlugin$|^(authenticationUser|security-enabled)$/.test(tag))?.tag
  const artemisUserFiles = read(/\/artemis-users\.properties$/)
  const hasJaas = has('jaasAuthenticationPlugin')
  const modules =
    hasJaas || !has('broker')
      ? read(/\/login\.config$/)
          .join()
          .match(/\b\w+LoginModule/g)
      : []
  const names = xml.flatMap(({ tag, attributes }) => [tag, ...Object.values(attributes)]).join()
  const unsupportedPlugin =
    /\b(jaas(Certificate|Dual)\w+|[sS]hiroPlugin)/.exec(names)?.[0] ??
    withTag(xml, 'bean').find(({ attributes }) => /auth|security/i.test(attributes.class ?? ''))?.attributes.class ??
    modules?.find((module) => !/^(Properties|Guest)/.test(module))
  if (unsupportedPlugin) return { doubt: `tabmq has no ${unsupportedPlugin}` }

  const valueOf = (/** @type {string} */ variable) =>
    env.has(`${variable}_FILE`) ? (files.read(env.get(`${variable}_FILE`) ?? '')?.trim() ?? '') : env.get(variable)
  const userFiles = [...artemisUserFiles, ...(hasJaas ? read(/\/users\.properties$/) : [])]
  const logins = [
    ...userFiles.flatMap(loginsIn),
    ...LOGINS.map((variables) => variables.map(valueOf)),
    ...withTag(xml, 'authenticationUser').map(({ attributes }) => [attributes.username, attributes.password]),
  ]
  // ActiveMQ fills in ${…} from files of the image, and ENC(…) is encrypted or hashed.
  const readableLogins = logins.filter((login) => login.every((text) => text && !/\$\{|^ENC\(/.test(text)))
  if (readableLogins.length > 0) return { users: Object.fromEntries(readableLogins) }

  const loginSetting =
    plugin ??
    LOGINS.flat().find((variable) => valueOf(variable) !== undefined) ??
    ['ACTIVEMQ_ENABLED_AUTH', 'AMQ_REQUIRE_LOGIN'].find(isOn) ??
    (/--require-login/.test([...env.values()].join())
      ? '--require-login'
      : artemisUserFiles[0] && 'artemis-users.properties')
  return loginSetting
    ? { doubt: `its ${loginSetting} asks for a login, but tabmq finds no user with a readable password` }
    : {}
}

/** @param {string} text of a users.properties */
function loginsIn(text) {
  try {
    return Object.entries(new Properties(text).toObject())
  } catch (cause) {
    // The parser's message quotes the password.
    throw new Error('a mounted users.properties has \\u without four hex digits. Write a backslash as \\\\', { cause })
  }
}
