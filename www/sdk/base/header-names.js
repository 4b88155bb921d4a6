// The order of a record's headers. kafkajs's object loses it when a name is repeated or is a number.

const NAMES = Symbol.for('tabmq.headerNames')

/**
 * @param {object} headers
 * @param {string[]} names
 */
export const keepHeaderNames = (headers, names) => Object.defineProperty(headers, NAMES, { value: names })

/**
 * The name of each header of a consumed record, in order.
 * @param {object} headers
 * @returns {string[]}
 */
export const headerNamesOf = (headers) => Reflect.get(headers, NAMES) ?? Object.keys(headers)
