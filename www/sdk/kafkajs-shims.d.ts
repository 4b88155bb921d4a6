/**
 * Lets unmodified kafkajs run in a page. The bundler needs a plugin from `tabmq/kafkajs/plugin`.
 * @module tabmq/kafkajs/shims
 */

/** Node's `Buffer`, from the npm package buffer. kafkajs needs it for binary keys, values and headers. */
export const Buffer: typeof import('./amqp-shims.js').Buffer
