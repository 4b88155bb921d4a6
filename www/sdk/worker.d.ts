/**
 * The script of a broker's worker. Don't import it, but pass its URL as `workerUrl`. `tabmq/amqp-worker.js` is the
 * same for `openQueues`.
 * @module tabmq/worker.js
 */
export {}
