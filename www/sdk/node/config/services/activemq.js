// An ActiveMQ Classic or Artemis service: its ports and its users.
import { portsOf } from './queue-service.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {import('./queue-service.js').PortName} PortName */

const [MQTT, AMQP, JMX] = ['MQTT is not supported', 'AMQP 1.0 is not supported', 'JMX is not supported']
/** @type {Record<number, string>} */
const UNSUPPORTED = {
  1883: MQTT,
  5672: AMQP,
  1098: JMX,
  1099: JMX,
  5445: "HornetQ's protocol is not supported",
  8161: 'the web console is not supported; --ui shows the queues',
}
/** The schemes of activemq.xml. @type {Record<string, PortName>} */
const SCHEMES = { tcp: 'openwire', nio: 'openwire', auto: 'openwire', stomp: 'stomp', ws: 'stompWs' }
/** The variables for a user and its password in the common images. */
const LOGINS = [
  ['ACTIVEMQ_CONNECTION_USER', 'ACTIVEMQ_CONNECTION_PASSWORD'],
  ['ACTIVEMQ_USERNAME', 'ACTIVEMQ_PASSWORD'],
  ['ARTEMIS_USER', 'ARTEMIS_PASSWORD'],
  ['ARTEMIS_USERNAME', 'ARTEMIS_PASSWORD'],
  ['AMQ_USER', 'AMQ_PASSWORD'],
]

/** @param {Service} service @param {boolean} isArtemis @returns {import('./queue-service.js').QueueService} */
export function activemqService(service, isArtemis) {
  const { name, env, files } = service
  const path = files.targets
    .flatMap((target) => [target, `${target}/activemq.xml`])
    .find((one) => one.endsWith('/activemq.xml') && files.has(one))
  const xml = (path && files.read(path)?.replace(/<!--.*?(-->|$)/gs, '')) || ''

  /** @type {Map<number, PortName>} */ const served = new Map([[61616, 'openwire']])
  served.set(61613, 'stomp').set(61614, 'stompWs')
  for (const { uri = '' } of elementsIn(xml, 'transportConnector')) {
    const [, scheme, port] = /^(\w+)(?:\+nio)?:\/\/[^:]*:(\d{1,5})\b/.exec(uri) ?? []
    if (Object.hasOwn(SCHEMES, scheme)) served.set(Number(port), SCHEMES[scheme])
  }
  const { ports, skippedPorts, warnings } = portsOf(service, served, UNSUPPORTED, Object.values(SCHEMES))
  if (isArtemis && ports.some(({ openwirePort }) => openwirePort !== undefined))
    warnings.push(
      `the main port of ${name} speaks only OpenWire here, so Artemis's Core and AMQP 1.0 clients can't use it`,
    )

  const logins = [
    ...LOGINS.map((variables) => variables.map((variable) => env.get(variable))),
    ...elementsIn(xml, 'authenticationUser').map(({ username, password }) => [username, password]),
  ]
  // ActiveMQ fills in ${…} from files of the image.
  const known = logins.filter((login) => login.every((text) => text && !text.includes('${')))
  const isOpen =
    known.length === 0 ||
    ['ANONYMOUS_LOGIN', 'DISABLE_SECURITY'].some((variable) => env.get(variable) === 'true') ||
    xml.includes('anonymousAccessAllowed="true"')
  const users = isOpen ? undefined : Object.fromEntries(known)
  return { name, ports: ports.map((some) => ({ ...some, users })), definitions: [], skippedPorts, warnings }
}

/** The attributes of each such element. @param {string} xml @param {string} tag @returns {Record<string, string | undefined>[]} */
const elementsIn = (xml, tag) =>
  [...xml.matchAll(new RegExp(`<${tag}(\\s[^<>]*)`, 'g'))].map(([, attributes]) =>
    Object.fromEntries(
      [...attributes.matchAll(/\s(\w+)="([^"]*)"/g)].map(([, name, value]) => [name, value.replaceAll('&amp;', '&')]),
    ),
  )
