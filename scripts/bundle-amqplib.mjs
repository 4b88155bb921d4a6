// Bundles what lets amqplib run in a page (www/sdk/amqp/shims/), for bundle-sdk.mjs and bundle-page.mjs.
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { amqplibForEsbuild } from '../www/sdk/amqp/shims/plugin.js'

/** @param {string} path */
const here = (path) => fileURLToPath(new URL(path, import.meta.url))
/** @param {string} name */
const shim = (name) => here(`../www/sdk/amqp/shims/${name}`)

/** @type {import('esbuild').BuildOptions} */
const common = { bundle: true, format: 'esm', target: 'es2022', legalComments: 'none', logLevel: 'warning' }
/** @type {import('esbuild').Plugin} */
const ownProcess = {
  name: 'own-process',
  setup: ({ onResolve }) => onResolve({ filter: /^process\/?$/ }, () => ({ path: shim('process.cjs') })),
}

/** Writes the package's amqp-shims.js and amqp-plugin.js. @param {string} outdir */
export async function bundleShims(outdir) {
  const shims = { entryPoints: { 'amqp-shims': shim('index.js') }, minify: true, plugins: [ownProcess] }
  await build({ ...common, outdir, ...shims })
  await build({ ...common, outdir, entryPoints: { 'amqp-plugin': shim('plugin.js') }, platform: 'node' })
}

/** How to build the page's amqp-clients.js: the shims with amqplib and @cloudamqp/amqp-client. */
export const CLIENTS = {
  ...common,
  entryPoints: { 'vendor/amqp-clients': here('amqp-clients.mjs') },
  keepNames: true,
  plugins: [ownProcess, amqplibForEsbuild({ shims: shim('index.js') })],
}
