// The properties of a message, as a user types them: `a=1, b=2`.
import { t } from '../../../i18n/index.js'
import { headersFault, parseProperties } from '../../../queues/headers.js'
import { RESERVED_PROPERTIES } from '../../../queues/setup-check.js'

export { parseProperties as propertiesOf }

/**
 * A rule.
 * @param {string} text
 */
export function propertyList(text) {
  const fault = headersFault(text)
  const name = !fault && RESERVED_PROPERTIES.find((one) => Object.hasOwn(parseProperties(text), one))
  return name ? t('activemq.reservedProperty', { name }) : fault
}
