// The authorization rules of an ActiveMQ Classic or Artemis service, none of which tabmq can enforce.
import { mountedPaths, withTag } from './activemq-xml.js'

/** @typedef {import('./activemq-xml.js').Element} Element */

const PLUGIN = /^(authorization(Plugin|Map|Entry)|\w+Authorization(Plugin|Map)|shiroPlugin|security-setting-plugin)$/
/** What a role needs to use Artemis's queues and topics without a limit. */
const PERMISSIONS = [
  'send',
  'consume',
  'browse',
  'createAddress',
  'deleteAddress',
  'createDurableQueue',
  'deleteDurableQueue',
  'createNonDurableQueue',
  'deleteNonDurableQueue',
]
/** The role that Artemis gives to the user of its variables, and to anonymous clients. */
const DEFAULT_ROLE = 'amq'

/**
 * Names the rules that limit the service's clients, in a clause that follows "because". Undefined if there are none.
 * @param {import('../compose/service.js').Service} service
 * @param {Element[]} xml
 * @param {string[]} users
 */
export function unenforcedRules(service, xml, users) {
  const plugin =
    xml.find(({ tag }) => PLUGIN.test(tag))?.tag ??
    withTag(xml, 'bean').find(({ attributes }) => /authoriz/i.test(attributes.class ?? ''))?.attributes.class
  if (plugin) return `tabmq can't enforce the rules of its ${plugin}`

  const edit = service.edits.find(([, text]) => /authorization(Plugin|Entry)|<security-setting\b/.test(text))
  // A script may only copy a file that is read anyway.
  if (edit && withTag(xml, 'security-setting').length === 0)
    return `its commands put authorization rules into ${edit[0]}`

  const isOff = withTag(xml, 'security-enabled').some(({ text }) => text.trim() === 'false')
  return isOff || grantsEverything(service, xml, users) ? undefined : "tabmq can't enforce its security-settings"
}

/**
 * True if Artemis's settings refuse nothing to any user, like those that it is installed with.
 * @param {import('../compose/service.js').Service} service
 * @param {Element[]} xml
 * @param {string[]} users
 */
function grantsEverything(service, xml, users) {
  const settings = xml.flatMap(({ tag }, at) => (tag === 'security-setting' ? at : []))
  if (settings.length === 0) return true
  if (!settings.some((at) => xml[at].attributes.match === '#')) return false

  const listOf = (text = '') => text.split(',').map((item) => item.trim())
  const members = mountedPaths(service, /\/artemis-roles\.properties$/).flatMap((path) => [
    ...(service.files.read(path) ?? '').matchAll(/^[ \t]*([^#!\s=:]+)[ \t]*[=:](.*)/gm),
  ])
  const rolesOfUsers =
    members.length > 0 && users.length > 0
      ? users.map((user) => members.flatMap(([, role, names]) => (listOf(names).includes(user) ? role : [])))
      : [[service.env.get('AMQ_ROLE') ?? DEFAULT_ROLE]]

  // The most specific setting replaces the others, so each must grant everything.
  return settings.every((at, index) => {
    const permissions = withTag(xml.slice(at, settings[index + 1]), 'permission').map(({ attributes }) => attributes)
    const grants = (/** @type {string} */ wanted, /** @type {string[]} */ own) =>
      permissions.some(({ type, roles }) => type === wanted && listOf(roles).some((role) => own.includes(role)))
    return PERMISSIONS.every((type) => rolesOfUsers.every((own) => grants(type, own)))
  })
}
