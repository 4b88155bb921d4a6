// Bundles the unmodified kafkajs from npm for a page: dist-test/kafkajs.js, an ES module. It uses the built package's plugin.
// A test whose page loads the bundle imports this file.
import { rename } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { kafkajsForEsbuild } from '../../../dist/sdk/kafkajs-plugin.js'

/** @param {string} path */
const here = (path) => fileURLToPath(new URL(path, import.meta.url))

const bundle = here('../../../dist-test/kafkajs.js')
// Another test may be serving the bundle, so it is replaced in one step.
const outfile = `${bundle}.${process.pid}`

await build({
  entryPoints: [here('entry.mjs')],
  outfile,
  bundle: true,
  format: 'esm',
  platform: 'browser',
  target: 'es2022',
  plugins: [kafkajsForEsbuild()],
  logLevel: 'warning',
})
await rename(outfile, bundle)
