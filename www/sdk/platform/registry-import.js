// Loads tabmq/registry in Node. A build (scripts/bundle-sdk.mjs) puts the import of the bundle beside the package's
// here.

/** @type {() => Promise<import('../registry/types.js').RegistryModule>} */
export const importRegistry = () => Promise.reject(new Error('Only the built package can load tabmq/registry'))
