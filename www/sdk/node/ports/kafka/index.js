// The brokers' TCP ports, and the listeners that they belong to.
export { FROM_COMMAND } from './configured-listeners.js'
export { needsLogin } from './listener-access.js'
export { itemsOf, listenersIn, listenersOfFile, protocolOf } from './listener-configs.js'
export { hasLogin, hasTls, protocolWith } from './protocols.js'
export { hostInUrl } from './certificate-names.js'
export { plannedListeners } from './planned-listeners.js'
