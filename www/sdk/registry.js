// tabmq/registry: a schema registry on a cluster. Importing this file does nothing else.
// `_openCodec` is for the page and the commands, and no part of the package's API.
export { openCodec as _openCodec, openRegistry } from './registry/index.js'
