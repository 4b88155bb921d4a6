// The brokers' TCP ports, and the listeners that they belong to.
export { FROM_COMMAND } from './configured-listeners.js'
export { listenersIn } from './listener-configs.js'
export { hasLogin, hasTls } from './protocols.js'
export { hostInUrl } from './certificate-names.js'
