// Finds the volumes in which the brokers of a compose file keep their data, and the folders of a server.properties.
import { posix, resolve } from 'node:path'
import { withTag, xmlOf } from './activemq-xml.js'
import { byName, kafkaConfigs } from './kafka-configs.js'

/** @typedef {import('../compose/service.js').Service} Service */
/** @typedef {import('./roles.js').Role} Role */

const JMS_PATHS = [
  /^\/(opt|var|var\/lib)\/(apache-)?(activemq|artemis|amq)[^/]*\/data(\/.+)?$/,
  /^\/var\/lib\/(activemq|artemis)[^/]*$/,
  /^\/(data(\/activemq)?|mnt\/data|home\/jboss\/broker\/data)$/,
  /\/kahadb$/,
]

/**
 * Where files mount the data of the common images.
 * @type {Partial<Record<Role, RegExp[]>>}
 */
const USUAL_PATHS = {
  kafka: [
    /^\/var\/lib\/(kafka|redpanda)(\/data)?$/,
    /^\/bitnami(\/kafka(\/data)?)?$/,
    /^(\/opt|\/opt\/bitnami)?\/kafka\/(data|kafka-logs[^/]*)$/,
    /^\/tmp\/(kafka-logs|kraft-(combined|broker)-logs)$/,
  ],
  rabbitmq: [
    /^(\/opt\/bitnami\/rabbitmq)?\/var\/lib\/rabbitmq(\/mnesia(\/.+)?)?$/,
    /^\/bitnami(\/rabbitmq(\/mnesia)?)?$/,
    /^\/opt\/bitnami\/rabbitmq\/\.rabbitmq(\/mnesia)?$/,
  ],
  activemq: JMS_PATHS,
  artemis: JMS_PATHS,
}

/**
 * With other images, files mount scripts and certificates at these paths.
 * @type {[image: RegExp, path: string][]}
 */
const PATHS_OF_IMAGES = [
  [/(wurstmeister|debezium)\/kafka$/, '/kafka'],
  [/fast-data-dev$/, '/data'],
]

const VARIABLES = ['RABBITMQ_MNESIA_BASE', 'RABBITMQ_MNESIA_DIR', 'ACTIVEMQ_DATA']

/**
 * The named volumes and bind mounts on the brokers' data paths.
 * @param {Map<Service, Role>} roles
 * @returns {import('../compose/mounts.js').Mount[]}
 */
export const dataVolumesOf = (roles) =>
  [...roles].flatMap(([service, role]) => {
    const usual = USUAL_PATHS[role]
    if (!usual) return []
    const holders = dataPathsOf(service, role).map((path) => service.files.mountOf(path))
    return service.files.mounts.filter(
      (mount) =>
        mount.isDurable &&
        (holders.includes(mount) || usual.some((pattern) => pattern.test(posix.resolve('/', mount.target)))),
    )
  })

/**
 * The folders in which Kafka would keep the data of a server.properties. Its samples name temporary ones. A variable
 * such as KAFKA_LOG_DIRS does not count, because it names a path in a container.
 * @param {import('../config-file.js').Config[]} configs
 * @returns {import('../compose/mounts.js').Mount[]}
 */
export function logFoldersOf(configs) {
  const { 'log.dir': one = '', 'log.dirs': list = one } = Object.fromEntries(configs)
  const paths = list.split(',').map((path) => path.trim())
  return paths.flatMap((target) => (target && !target.startsWith('/tmp/') ? { target, source: resolve(target) } : []))
}

/**
 * The data paths that a service's image or settings name.
 * @param {Service} service
 * @param {Role} role
 */
function dataPathsOf(service, role) {
  const config = role === 'kafka' ? byName(kafkaConfigs(service)) : {}
  const stores = role === 'activemq' ? withTag(xmlOf(service).elements, 'kahaDB') : []
  return [
    ...PATHS_OF_IMAGES.flatMap(([image, path]) => (service.images.some((one) => image.test(one)) ? path : [])),
    ...(config['log.dirs'] ?? config['log.dir'] ?? '').split(',').map((path) => path.trim()),
    ...VARIABLES.map((name) => service.env.get(name) ?? ''),
    ...stores.map(({ attributes }) => attributes.directory ?? ''),
  ].filter((path) => path.startsWith('/'))
}
