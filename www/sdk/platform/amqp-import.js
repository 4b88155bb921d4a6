// Loads tabmq/amqp for a cluster whose program has not imported it. A build (scripts/bundle-sdk.mjs) puts the import of
// the bundle beside the package's here.

/** @type {() => Promise<typeof import('../amqp.js')>} */
export const importAmqp = () => Promise.reject(new Error('Only the built package can load tabmq/amqp'))
