// `tabmq/kafkajs/plugin`: bundler plugins that give kafkajs the shims in place of Node.
import { shimPlugins } from '../amqp/shims/shim-plugins.js'

const plugins = shimPlugins({
  name: 'tabmq-kafkajs',
  files: /[\\/]node_modules[\\/]kafkajs[\\/]src[\\/].+\.js$/,
  shimsUrl: new URL('./kafkajs-shims.js', import.meta.url),
  modules: ['assert', 'crypto', 'events', 'net', 'tls', 'util', 'zlib'],
  globals: ['Buffer', 'global', 'process'],
})

export const { withShims, forEsbuild: kafkajsForEsbuild, forVite: kafkajsForVite } = plugins
