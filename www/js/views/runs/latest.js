/**
 * @typedef {object} Run
 * @property {import('../../services/types.js').Services} services
 * @property {import('../../setups/translate.js').Note[]} notes
 * @property {(() => string) | null} [hint] returns a suggestion for the user; deleted once the map view has it
 */

/**
 * The latest run of the current set of services, for each broker product.
 * @type {Map<import('../../services/types.js').Broker, Run>}
 */
export const runs = new Map()
