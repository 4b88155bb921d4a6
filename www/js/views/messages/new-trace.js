// Makes a typed message one that can be followed across services.
import { randomHex } from '../../services/messages.js'

/** The value of W3C Trace Context's header. */
export const newTraceparent = () => `00-${randomHex(32)}-${randomHex(16)}-01`

/** True if a service passes messages on. Without one, Play sends only what the user has typed. @param {import('../../services/types.js').Service[]} services */
export const passesOn = (services) => services.some(({ inputs, outputs }) => inputs.length && outputs.length)
