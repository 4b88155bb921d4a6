// A Kafka service as a plain consumer or producer, for the views of groups and for "Copy as".
import { groupOf, isSource } from '../services/model.js'

/**
 * @typedef {import('./types.js').KafkaService} Service
 * @typedef {ReturnType<typeof memberSpec>} MemberSpec
 * @typedef {ReturnType<typeof generatorSpec>} GeneratorSpec
 */

/** A broker that is cut off holds a request until it times out, which takes 30 s by default. */
export const REQUEST_TIMEOUT_MS = 5000

/** @param {Service} service */
export const memberSpec = (service, clientId = service.name) => ({
  ...service.options,
  ...{ clientId, group: groupOf(service), topics: service.inputs.map(({ name }) => name) },
})

/** @param {Service} service */
const generatorSpec = ({ outputs, rate, count, key, keys, text, options }) => ({
  ...options,
  ...{ topic: outputs[0].name, rate: Math.ceil(rate), count, keys: keys || 1, size: options.size || text.length },
  distribution: key ? options.distribution : 'none',
  idempotent: options.idempotent && options.acks === -1,
})

/**
 * For `commandsOf`.
 * @param {Service} service
 */
export const actionOf = (service) =>
  isSource(service)
    ? { what: 'generate', given: [generatorSpec(service)] }
    : { what: 'join', given: [memberSpec(service)] }
