// The mounted files of an ActiveMQ Classic or Artemis service, and the elements of its XML.
import { posix } from 'node:path'
import { XmlDocumentType, XmlElement, XmlText, parseXml } from '@rgrove/parse-xml'

/**
 * @typedef {import('../compose/service.js').Service} Service
 *
 * @typedef {object} Element
 * @property {string} tag without its namespace's prefix
 * @property {Record<string, string | undefined>} attributes
 * @property {string} text
 */

const DEPTH_MAX = 100
const TOO_DEEP = `its elements are nested more than ${DEPTH_MAX} levels deep`

/** A file without any of these, such as jetty.xml, does not configure the broker. */
const BROKER_TAGS =
  /^(broker|core|transportConnectors?|acceptors?|plugins|authenticationUser|security-(enabled|settings?)|shiroPlugin)$|AuthenticationPlugin$|[aA]uthorization(Plugin|Map|Entry)$/
/** Access rules, or a way to take them from another file. */
const SIGN_OF_RULES = /authoriz|security-setting|shiro|[<:]include\b|<!ENTITY/i

/**
 * The paths in the container of the mounted files that match.
 * @param {Service} service
 * @param {RegExp} pattern
 */
export function mountedPaths({ files }, pattern) {
  const paths = files.targets.flatMap((target) => [
    target,
    ...['.', 'conf', 'etc'].flatMap((folder) => files.filesIn(posix.join(target, folder))),
  ])
  return [...new Set(paths)].filter((path) => pattern.test(path) && files.has(path))
}

/**
 * The elements of the broker's XML files in their order, and a clause for each file that can't be parsed.
 * `unreadRules` is the clause of the first such file that may have access rules.
 * @param {Service} service
 */
export function xmlOf(service) {
  /** @type {string[]} */
  const failures = []
  /** @type {string | undefined} */
  let unreadRules
  const paths = mountedPaths(service, /\.xml$/)
  const elements = paths.flatMap((path) => {
    try {
      return brokerElements(service.files.read(path) ?? '', (href) =>
        paths.some((other) => isTarget(other, href, path)),
      )
    } catch (error) {
      // The parser's message quotes the file, which has passwords. Its recursion has no limit but the stack.
      const message = error instanceof RangeError ? TOO_DEEP : error.message
      const cause = error.name === 'XmlError' ? `line ${error.line} is not well-formed XML` : message
      const isRuled = mayHaveRules(service, path)
      failures.push(`its mounted ${path} can't be read (${cause})${isRuled ? ' and may have access rules' : ''}`)
      if (isRuled) unreadRules ??= failures.at(-1)
      return []
    }
  })
  return { elements, failures, unreadRules }
}

/**
 * Searches the bytes, since the file may be neither XML nor UTF-8.
 * @param {Service} service
 * @param {string} path
 */
function mayHaveRules({ files }, path) {
  try {
    return SIGN_OF_RULES.test(files.bytes(path)?.toString('latin1').replaceAll('\0', '') ?? '')
  } catch {
    return true
  }
}

/**
 * Whether an `href` in the file at `from` names `path`. Only what follows a variable is known.
 * @param {string} path
 * @param {string} href
 * @param {string} from
 */
function isTarget(path, href, from) {
  const rest = href.match(/\}(\/[^}]+)$/)?.[1]
  return rest ? path.endsWith(rest) : path === posix.resolve(posix.dirname(from), href)
}

/**
 * Returns none for a file that does not configure the broker. Throws if ActiveMQ would read other values.
 * @param {string} text
 * @param {(href: string) => boolean} isRead whether an included file is read too
 */
function brokerElements(text, isRead) {
  const document = parseXml(text, { preserveDocumentType: true })
  const elements = elementsBelow(document, [])
  if (!elements.some(({ tag }) => BROKER_TAGS.test(tag))) return []

  if (document.children.some((node) => node instanceof XmlDocumentType && node.internalSubset?.includes('<!ATTLIST')))
    throw new Error('its DOCTYPE declares attributes')

  // A login may be in an included file.
  for (const { href } of withTag(elements, 'include').map(({ attributes }) => attributes))
    if (href && !isRead(href)) throw new Error(`it includes ${href}, which is not mounted beside it`)
  return elements
}

/**
 * @param {import('@rgrove/parse-xml').XmlDocument | XmlElement} parent
 * @param {Element[]} found gets the elements
 */
function elementsBelow(parent, found, depth = 1) {
  for (const child of parent.children) {
    if (!(child instanceof XmlElement)) continue
    if (depth > DEPTH_MAX) throw new Error(TOO_DEEP)
    const text = child.children.map((node) => (node instanceof XmlText ? node.text : '')).join('')
    found.push({ tag: child.name.slice(child.name.indexOf(':') + 1), attributes: child.attributes, text })
    elementsBelow(child, found, depth + 1)
  }
  return found
}

/**
 * @param {Element[]} elements
 * @param {string} tag
 */
export const withTag = (elements, tag) => elements.filter((element) => element.tag === tag)
