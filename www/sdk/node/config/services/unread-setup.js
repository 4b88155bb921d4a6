// What the services of a compose file run, and tabmq can't read. Any of it could take a right away.
import { UNKNOWN } from '../compose/shell.js'
import { changeOf, isPassive } from './setup-commands.js'

/** @typedef {import('../compose/service.js').Service} Service */

const HAS_TOOLS = /(kafka|cp-server|redpanda|rabbitmq)$/
/** The scripts that well-known images bring, and those that only wait. */
const STOCK_SCRIPT =
  /^\/(etc\/(confluent|kafka)\/docker|opt\/bitnami)\/|(^|\/)(docker-entrypoint|start-kafka|wait-for(-it)?|(kafka|zookeeper)-(server-\w+|shell)|connect-(distributed|standalone|mirror-maker))\.sh$/
/** In a broker's image, these are its own, too. */
const START_SCRIPT = /(entrypoint|[/-]run|start|launch)\.sh$/

/** @param {Service} service */
export const hasTools = ({ images }) => images.some((image) => HAS_TOOLS.test(image))

/**
 * @param {Service} service
 * @param {string} path
 */
const isMounted = ({ files }, path) => path.startsWith('/') && files.locate(path).source !== undefined

/**
 * The scripts that a service runs, and that the files don't have. A mounted one always counts.
 * @param {Service} service
 * @param {boolean} [countsAll] those of its image count too, except for stock scripts
 */
export function unreadScriptsOf(service, countsAll = hasTools(service), paths = service.unread) {
  const isBrokerImage = hasTools(service) || /activemq|artemis|amq-broker/.test(service.images.join())
  const isStock = (/** @type {string} */ path) => STOCK_SCRIPT.test(path) || (isBrokerImage && START_SCRIPT.test(path))
  return paths
    .filter((path) => isMounted(service, path) || (countsAll && !isStock(path)))
    .map((path) => path.replaceAll(UNKNOWN, '…'))
}

/**
 * True if a service's name, image or commands mention a subject.
 * @param {Service} service
 * @param {RegExp} subject
 */
export const mentions = ({ name, images, programs }, subject) =>
  [name, ...images, ...programs.flat()].some((word) => subject.test(word))

/**
 * False for a server that has nothing to do with a broker's product, as far as the file shows.
 * @param {Service} service
 * @param {RegExp} product
 */
export const maySetUp = (service, product) => !service.published()?.size || mentions(service, product)

/**
 * A clause that follows "because" for the first part of a service's commands that tabmq can't read.
 * @param {Service} service
 * @returns {string | undefined}
 */
export function unreadPartOf(service) {
  const { name, files, programs, errors, isCut } = service
  if (isCut || errors.length > 0) return `tabmq can't read all commands of ${name}${isCut ? '' : ` (${errors[0]})`}`

  // Any program may run a script that it is given, as `timeout` does.
  const paths = programs
    .filter((words) => !isPassive(words) && !changeOf(words))
    .flatMap(([program = '', ...rest]) => [
      ...(program.endsWith(UNKNOWN) || isMounted(service, program) ? [program] : []),
      ...rest.filter((word) => /^[\w./-]+\.sh$/.test(word) && files.find(word).length === 0),
    ])
  const [path] = unreadScriptsOf(service, true, [...service.unread, ...paths])
  return path && `tabmq can't read ${path === '…' ? 'a script' : `the script ${path}`} of ${name}`
}
