// Loads tabmq/amqp for a cluster whose program has not imported it. The build (scripts/bundle-sdk.mjs) points this at
// the bundle beside the package's, in a way that keeps bundlers from following it in a browser's build.

/** @returns {Promise<typeof import('../amqp.js')>} */
export const importAmqp = () => import('tabmq/amqp')
