// A build (scripts/bundle-sdk.mjs) fills this text in.

/** The script of the thread that serves ports: gates-worker.js in 'tabmq', queue-ports-worker.js in 'tabmq/amqp'. */
export const portsText = ''
