// The page's words for the state of a broker.

/** @typedef {import('../source/cluster-source.js').Broker} Broker */

/**
 * True for a broker that Start can bring back.
 * @param {{ state?: string }} broker
 */
export const isDown = ({ state }) => state === 'crashed' || state === 'stopped'

/**
 * The model calls a broker crashed also after Kill and Freeze. The text of the result is `state.<result>`.
 * @param {{ state?: Broker['state'], reason?: string, coded?: Broker['coded'] }} broker
 */
export const brokerState = ({ state, reason, coded }) => {
  const why = coded?.code ?? reason
  return state === 'crashed' && (why === 'killed' || why === 'frozen') ? why : state
}
