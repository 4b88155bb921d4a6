// What the services of a compose file run, and tabmq can't read. Any of it could take a right away.
import { basename } from 'node:path/posix'
import { UNKNOWN } from '../compose/shell.js'
import { changeOf, isPassive } from './setup-commands.js'

/** @typedef {import('../compose/service.js').Service} Service */

const HAS_TOOLS = /(kafka|cp-server|redpanda|rabbitmq)$/
/** The scripts that well-known images bring, and those that only wait. */
const STOCK_SCRIPT =
  /^\/(etc\/(confluent|kafka)\/docker|opt\/bitnami)\/|(^|\/)(docker-entrypoint|start-kafka|wait-for(-it)?|zkServer|zookeeper-(server-\w+|shell)|connect-(distributed|standalone|mirror-maker))\.sh$/
/** Kafka's own tools, unlike a team's kafka-setup.sh. */
const KAFKA_TOOL =
  /(^|\/)kafka-(acls|topics|configs|storage|cluster|features|groups|transactions|(broker|client|console|consumer|delete|dump|get|leader|log|metadata|producer|reassign|run|server|share|streams|verifiable)-[a-z-]+)(\.sh)?$/
/** In a broker's image, these are its own, too. */
const START_SCRIPT = /^\/((opt|usr)\/.*\/)?([\w-]*[_-])?(entrypoint|run|start|launch)\.sh$/
export const SOURCE = /\.(py|[cm]?[jt]s|rb|go|java)$/

/** @param {string} word */
export const isPath = (word) => /^[\w./-]+$/.test(word)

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
  // Another product's own scripts are in a folder such as /opt/keycloak/bin.
  const startsProduct = (/** @type {string} */ path) =>
    isBrokerImage ? START_SCRIPT.test(path) : service.images.some((image) => path.includes(`/${basename(image)}/bin/`))
  const isStock = (/** @type {string} */ path) =>
    STOCK_SCRIPT.test(path) || KAFKA_TOOL.test(path) || startsProduct(path)
  return paths
    .filter((path) => isMounted(service, path) || (countsAll && !isStock(path)))
    .map((path) => path.replaceAll(UNKNOWN, '…'))
}

/**
 * A clause that follows "because" for the first part of a service's commands that tabmq can't read.
 * @param {Service} service
 * @param {boolean} [setsUp] it may set up a broker, so the team's programs count in any language
 * @returns {string | undefined}
 */
export function unreadPartOf(service, setsUp = hasTools(service)) {
  const { name, files, programs, errors, isCut } = service
  if (isCut || errors.length > 0) return `tabmq can't read all commands of ${name}${isCut ? '' : ` (${errors[0]})`}`

  // A program outside the folders named bin is the team's own.
  const isScript = (/** @type {string} */ program) =>
    program.endsWith(UNKNOWN) || isMounted(service, program) || (setsUp && /^(?!.*bin\/).*\//.test(program))
  // Any program may run a script that it is given, as `timeout` does.
  const isCode = (/** @type {string} */ word, /** @type {string} */ previous) =>
    isPath(word) && (/\.(ba)?sh$/.test(word) || (setsUp && (SOURCE.test(word) || previous === '-jar')))
  const paths = programs
    .filter((words) => !isPassive(words) && !changeOf(words))
    .flatMap((words) =>
      words.filter(
        (word, at) => (at === 0 && isScript(word)) || (isCode(word, words[at - 1]) && files.find(word).length === 0),
      ),
    )
  const [path] = unreadScriptsOf(service, true, [...service.unread, ...paths])
  return path && `tabmq can't read ${path === '…' ? 'a script' : `the script ${path}`} of ${name}`
}
