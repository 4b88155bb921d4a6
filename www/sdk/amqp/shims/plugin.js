// Plugins for bundlers that give amqplib the shims in place of Node: the package's sub-path `tabmq/amqp/plugin`.
import { shimPlugins } from './shim-plugins.js'

const plugins = shimPlugins({
  name: 'tabmq-amqplib',
  // amqplib 0.10 reads 64-bit numbers with buffer-more-ints.
  files: /[\\/]node_modules[\\/](amqplib(?:[\\/]lib)?|buffer-more-ints)[\\/][\w-]+\.js$/,
  shimsUrl: new URL('./amqp-shims.js', import.meta.url),
  modules: ['assert', 'buffer', 'events', 'net', 'querystring', 'stream', 'tls', 'url', 'util'],
  globals: ['Buffer', 'process', 'setImmediate'],
})

export const { withShims, forEsbuild: amqplibForEsbuild, forVite: amqplibForVite } = plugins
