// The apps for the bundlers: files, and the command that a person would run.
import { readFile } from 'node:fs/promises'
import { samplesOf } from '../../support/project/markdown.mjs'
import { fromRoot } from '../../support/browser.mjs'
import { NEXT_OFFLINE, STRICT_POLICY } from './tools.mjs'

/**
 * @typedef {object} App
 * @property {string[]} command
 * @property {Record<string, string>} [files]
 * @property {Record<string, string>} [headers] of the site. Most sites have no Content-Security-Policy
 * @property {boolean} [embedsWasm] true if the build has no wasm files
 * @property {boolean} [onlyForRelease] true if only `make release-check` tests it
 */

const APP = await readFile(fromRoot('tests/package/bundlers/app/app.js'), 'utf8')
const inline = { 'app.js': APP.replace(/'(tabmq.*?)'/g, "'$1/inline'") }
const urls = {
  'app.js':
    "import wasmUrl from 'tabmq/tabmq_bg.wasm?url'\nimport workerUrl from 'tabmq/worker.js?url'\nimport hubUrl from 'tabmq/hub.js?url'\n" +
    APP.replace("{ name: 'shop' }", "{ name: 'shop', wasmUrl, workerUrl, hubUrl }"),
}
const sample = (/** @type {string} */ text) =>
  samplesOf('docs/browser/frameworks.md').find((code) => code.includes(text))
const nodeClients = {
  'vite.config.js': sample('kafkajsForVite'),
  'app.js':
    "import { checkNodeClients } from './node-clients.js'\n" +
    APP.replace('  return {', '  await checkNodeClients(cluster, queues)\n$&'),
  'sample.js': sample('new Kafka').replace('\n\n', '\nexport default async (cluster) => {\n') + 'return kafka }',
}
const page = (/** @type {string} */ script) => ({
  'dist/index.html': `<!doctype html><meta charset="utf-8" />${script}`,
})
const module = page('<script type="module" src="app.js"></script>')

const svelteKit = {
  'vite.config.js': "import { sveltekit } from '@sveltejs/kit/vite'\nexport default { plugins: [sveltekit()] }",
  'src/app.html': '<!doctype html><html><head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body></html>',
  // The server imports it, too.
  'src/routes/+page.svelte':
    "<script>import { onMount } from 'svelte'; import 'tabmq'; onMount(() => import('../../app.js'))</script><p>app</p>",
}
const next = {
  // The bundlers are installed in the folder above, as in a workspace.
  'next.config.js': `import { dirname } from 'node:path'\nexport default { ${NEXT_OFFLINE} output: 'export', distDir: 'dist', turbopack: { root: dirname(import.meta.dirname) } }`,
  'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>',
  'app/page.js':
    "'use client'\nimport { useEffect } from 'react'\nexport default function Page() { useEffect(() => { import('../app.js') }, []); return <p>app</p> }",
}

/**
 * Builds, whose output is in `dist`.
 * @type {Record<string, App>}
 */
export const BUILDS = {
  'Vite 7': { command: ['vite7/bin/vite.js', 'build'], headers: STRICT_POLICY },
  'Vite 7, with the URLs given': { command: ['vite7/bin/vite.js', 'build'], files: urls, headers: STRICT_POLICY },
  'Vite 7, with kafkajs and amqplib': {
    command: ['vite7/bin/vite.js', 'build'],
    files: nodeClients,
    onlyForRelease: true,
  },
  'Vite 8': { command: ['vite/bin/vite.js', 'build'], headers: STRICT_POLICY, onlyForRelease: true },
  'Vite 8, with kafkajs and amqplib': { command: ['vite/bin/vite.js', 'build'], files: nodeClients },
  'webpack 5': {
    command: ['webpack/bin/webpack.js', './app.js', '--mode=production', '-o', 'dist', '--output-filename=app.js'],
    headers: STRICT_POLICY,
    files: module,
  },
  'webpack 5, for development': {
    command: ['webpack/bin/webpack.js', './app.js', '--mode=development', '-o', 'dist', '--output-filename=app.js'],
    files: module,
  },
  Rspack: {
    command: ['@rspack/cli/bin/rspack.js', 'build', '--entry=./app.js', '--mode=production', '-o', 'dist'],
    headers: STRICT_POLICY,
    files: page('<script type="module" src="main.js"></script>'),
  },
  Parcel: {
    command: ['parcel/lib/bin.js', 'build', 'index.html', '--dist-dir=dist', '--no-cache'],
    onlyForRelease: true,
  },
  Next: { command: ['next/dist/bin/next', 'build'], files: next, onlyForRelease: true },
  Rollup: {
    command: ['rollup/dist/bin/rollup', 'app.js', '-p', 'node-resolve', '-f', 'es', '-d', 'dist'],
    embedsWasm: true,
    files: module,
  },
  'Rollup, resolving for browsers': {
    command: ['rollup/dist/bin/rollup', 'app.js', '-p', 'node-resolve={browser:true}', '-f', 'es', '-d', 'dist'],
    embedsWasm: true,
    files: { ...module, ...inline },
  },
  'esbuild, as a module for production': {
    command: [
      'esbuild/bin/esbuild',
      'app.js',
      '--bundle',
      '--minify',
      '--format=esm',
      '--conditions=production',
      '--outdir=dist',
    ],
    embedsWasm: true,
    files: module,
  },
  'esbuild, as a plain script': {
    command: ['esbuild/bin/esbuild', 'app.js', '--bundle', '--minify', '--outdir=dist'],
    embedsWasm: true,
    files: page('<script src="app.js"></script>'),
  },
}

/**
 * Development servers.
 * @type {Record<string, App>}
 */
export const SERVERS = {
  'Vite 7': { command: ['vite7/bin/vite.js', '--host=127.0.0.1'] },
  'Vite 7, with kafkajs and amqplib': {
    command: ['vite7/bin/vite.js', '--host=127.0.0.1'],
    files: nodeClients,
    onlyForRelease: true,
  },
  'Vite 8': { command: ['vite/bin/vite.js', '--host=127.0.0.1'], onlyForRelease: true },
  'Vite 8, with kafkajs and amqplib': {
    command: ['vite/bin/vite.js', '--host=127.0.0.1'],
    files: nodeClients,
    onlyForRelease: true,
  },
  SvelteKit: { command: ['vite/bin/vite.js', 'dev', '--host=127.0.0.1'], files: svelteKit },
  Next: { command: ['next/dist/bin/next', 'dev', '--hostname=127.0.0.1'], files: next, onlyForRelease: true },
}
