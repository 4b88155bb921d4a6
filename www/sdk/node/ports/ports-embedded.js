// A build (scripts/bundle-sdk.mjs) fills this text in.

/**
 * The script of the thread that serves ports: broker-ports-worker.js in 'tabmq', and queue-ports-worker.js in
 * 'tabmq/amqp'.
 */
export const portsText = ''
