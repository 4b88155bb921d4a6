// Helpers that the tabs, the host and the worker of the queue server share. Their messages are in messages.d.ts.

/** The usual port of each protocol, for the name of a connection in a page. */
export const PORTS = { amqp: 5672, stomp: 61613, 'rabbitmq-stomp': 61613, openwire: 61616, 'activemq-amqp': 5672 }

/**
 * The management API's response while no server runs.
 * @param {string} reason
 */
export const unavailable = (reason) => ({ status: 503, body: JSON.stringify({ error: 'service_unavailable', reason }) })

/**
 * The request that imports definitions.
 * @param {string} body
 * @returns {import('./messages.js').ApiRequest}
 */
export const importing = (body) => ({ method: 'POST', path: '/api/definitions', body })

/**
 * The reason in a response that refuses a request.
 * @param {import('./messages.js').ApiResponse} response
 */
export const reasonOf = ({ status, body }) => String(JSON.parse(body || '{}').reason ?? `status ${status}`)
