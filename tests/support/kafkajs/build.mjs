// Bundles the unmodified kafkajs from npm for a page: dist-test/kafkajs.js, an ES module. It uses the built package's plugin.
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { kafkajsForEsbuild } from '../../../dist/sdk/kafkajs-plugin.js'

/** @param {string} path */
const here = (path) => fileURLToPath(new URL(path, import.meta.url))

await build({
  entryPoints: [here('entry.mjs')],
  outfile: here('../../../dist-test/kafkajs.js'),
  bundle: true,
  format: 'esm',
  platform: 'browser',
  target: 'es2022',
  plugins: [kafkajsForEsbuild()],
  logLevel: 'warning',
})
