/**
 * @typedef {object} Run
 * @property {import('../../services/types.js').Services} services
 * @property {import('../../setups/translate.js').Note[]} notes
 * @property {(() => string) | null} [hint] what to try, until the map has got it
 */

/**
 * The latest run of one system on each broker.
 * @type {Map<import('../../services/types.js').Broker, Run>}
 */
export const runs = new Map()
