// Makes a typed message one that can be followed across services.
import { randomHex } from '../../services/messages.js'

/** The value of W3C Trace Context's header. */
export const newTraceparent = () => `00-${randomHex(32)}-${randomHex(16)}-01`

/**
 * True if a service passes messages on, or is stopped and lets them wait. Otherwise Play sends only what the user has
 * typed.
 * @param {import('../../services/types.js').Service[]} services
 */
export const needsTrace = (services) =>
  services.some(({ inputs, outputs, running }) => inputs.length && (outputs.length || !running))
