// The schema registry and the codec of its records. They have a bundle of their own, registry.js.
export { openCodec } from './codec.js'
export { openRegistry } from './registry.js'
