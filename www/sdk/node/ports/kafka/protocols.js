// Kafka's security protocols.

/** @typedef {'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL'} Protocol */

/** @type {Protocol[]} */
export const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL']

/** @param {Protocol} protocol */
export const hasLogin = (protocol) => protocol.startsWith('SASL')

/** @param {Protocol} protocol */
export const hasTls = (protocol) => protocol.endsWith('SSL')

/**
 * @param {unknown} login
 * @param {unknown} tls each counts as true or false
 */
export const protocolWith = (login, tls) => PROTOCOLS[(login ? 2 : 0) + (tls ? 1 : 0)]

/**
 * Undefined if no protocol has this name.
 * @param {string | undefined} name
 */
export const protocolNamed = (name) => PROTOCOLS.find((protocol) => protocol === name?.toUpperCase())
