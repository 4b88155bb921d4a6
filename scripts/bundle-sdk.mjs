// Bundles the package's JavaScript from www/sdk/: `node scripts/bundle-sdk.mjs FOLDER`. The folder must have the wasm
// and its glue (build-sdk.sh).
//
//   index.js    everything but the wasm; contains the scripts of the workers as strings
//   inline.js   the same with the wasm, for apps that can't load files at run time
//   worker.js   the worker of a broker; hub.js: the SharedWorker that connects tabs. For pages whose CSP forbids scripts from strings
//   node.js     the package for Node, and node.cjs for `require`, which Jest uses; contains thread.js, the script of a broker's thread. cli.js: `npx tabmq`
//   ui.js       serves the page in ui/, for `cluster.ui()`
//   ws.cjs      the npm package ws, for WebSockets in Node; loaded when the first one is opened
//   elements.js   <tabmq-lab> and <tabmq-cluster>
//   model.js and archive.js   other parts that only the page (www/js) uses
//
// A bundle gets only the files whose exports it uses, not all that a folder's index.js names, because package.json
// declares them free of side effects.
import { readFile, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'

const sources = fileURLToPath(new URL('../www/sdk/', import.meta.url))
const out = resolve(process.argv[2])

/**
 * Replaces source files by texts, and finds the glue in the output folder.
 * @param {Record<string, string>} texts by file
 */
const replacing = (texts) => ({
  name: 'replacing',
  setup(/** @type {import('esbuild').PluginBuild} */ { onLoad, onResolve }) {
    onResolve({ filter: /^(\.\.?\/)+tabmq\.js$/ }, () => ({ path: join(out, 'tabmq.js') }))
    onLoad({ filter: /(file-urls|embedded)\.js$/ }, ({ path }) => {
      const name = path.slice(dirname(path).length + 1)
      return name in texts ? { contents: texts[name] } : undefined
    })
  },
})

/**
 * Begins the wasm's glue for Node. A client's timers must not keep the process alive: stayAlive in node/platform.js does,
 * while a call is pending. A look at `Response` or `Request` would load all of fetch, which takes 50 ms.
 */
const GLUE = `const setTimeout = (...timer) => globalThis.setTimeout(...timer).unref()
const [Response, Request] = []
`

/** Takes the parts for Node (www/sdk/node/). `npx tabmq` uses the package beside it. */
const forNode = {
  name: 'for-node',
  setup(/** @type {import('esbuild').PluginBuild} */ { onLoad, onResolve }) {
    onResolve({ filter: /^\.\/browser\.js$/ }, () => ({ path: join(sources, 'node/index.js'), sideEffects: false }))
    // By package.json these two have no side effects, but they are what thread.js does.
    onResolve({ filter: /^(\.\/thread|\.\.\/worker)\.js$/ }, ({ resolveDir, path }) => ({
      path: join(resolveDir, path),
      sideEffects: true,
    }))
    onResolve({ filter: /^\.\.\/index\.js$/ }, () => ({ path: './node.js', external: true }))
    onResolve({ filter: /^\.\/ui\.js$/ }, () => ({ path: './ui.js', external: true }))
    onResolve({ filter: /^bufferutil$/ }, () => ({ path: join(sources, 'node/masks.js') }))
    onResolve({ filter: /^ws$/ }, ({ importer }) =>
      importer.endsWith('node/ws.js') ? undefined : { path: './ws.cjs', external: true },
    )
    onLoad({ filter: /tabmq\.js$/ }, async ({ path }) => ({ contents: GLUE + (await readFile(path, 'utf8')) }))
  },
}

/**
 * @param {string} name
 * @param {{ format: 'esm' | 'iife' | 'cjs', texts?: Record<string, string>, source?: string, node?: boolean,
 *   external?: string[] }} how
 */
async function bundle(name, { format, texts = {}, source = name, node = false, external }) {
  const { outputFiles } = await build({
    entryPoints: [join(sources, source)],
    outfile: join(out, name),
    bundle: true,
    external,
    // Node prints the line of an error that nobody catches.
    minify: !node,
    sourcemap: true,
    format,
    target: 'es2022',
    legalComments: 'none',
    logLevel: 'warning',
    platform: node ? 'node' : 'browser',
    plugins: node ? [forNode, replacing(texts)] : [replacing(texts)],
    write: false,
    ...(format === 'cjs' && {
      define: { 'import.meta.url': 'hereUrl' },
      banner: { js: "const hereUrl = require('node:url').pathToFileURL(__filename).href" },
    }),
  })
  for (const { path, text } of outputFiles) await writeFile(path, path.endsWith('.map') ? withoutTexts(text) : text)
  const script = outputFiles.find(({ path }) => path.endsWith('.js'))
  return (script?.text ?? '').replace(/\n\/\/# sourceMappingURL=.*\n*$/, '')
}

/** Removes the replaced texts from a source map, since the bundle contains them. @param {string} map */
function withoutTexts(map) {
  /** @type {{ sources: string[], sourcesContent: string[] }} */
  const { sources, sourcesContent, ...rest } = JSON.parse(map)
  const kept = sourcesContent.map((text, at) => (sources[at].endsWith('embedded.js') ? null : text))
  return JSON.stringify({ ...rest, sources, sourcesContent: kept })
}

/** @param {Record<string, string>} texts */
const exporting = (texts) =>
  Object.entries(texts)
    .map(([name, text]) => `export const ${name} = ${JSON.stringify(text)}\n`)
    .join('')

const workerText = await bundle('worker.js', { format: 'iife' })
const hubText = await bundle('hub.js', { format: 'iife' })
const wasm = await readFile(join(out, 'tabmq_bg.wasm'))
const wasmText = gzipSync(wasm, { level: 9 }).toString('base64')
await bundle('index.js', {
  format: 'esm',
  texts: { 'embedded.js': exporting({ workerText, hubText }) + 'export const wasmText = undefined\n' },
})
const threadText = await bundle('thread.js', { format: 'iife', source: 'node/worker.js', node: true })
const withoutWasm = exporting({ workerText: threadText }) + 'export const wasmText = undefined, hubText = undefined\n'
const nodeParts = { source: 'index.js', texts: { 'embedded.js': withoutWasm }, node: true }
await bundle('node.js', { format: 'esm', ...nodeParts })
await bundle('node.cjs', { format: 'cjs', ...nodeParts })
await bundle('cli.js', { format: 'esm', source: 'node/command.js', node: true })
await bundle('ui.js', { format: 'esm', source: 'node/ui.js', node: true })
await bundle('ws.cjs', { format: 'cjs', source: 'node/ws.js', node: true })
await bundle('inline.js', {
  format: 'esm',
  source: 'index.js',
  texts: {
    'embedded.js': exporting({ workerText, hubText, wasmText }),
    'file-urls.js': ['wasmFile', 'workerFile', 'hubFile']
      .map((name) => `export const ${name} = () => undefined\n`)
      .join(''),
  },
})
await bundle('elements.js', { format: 'esm' })
await bundle('model.js', { format: 'esm' })
await bundle('archive.js', { format: 'esm', external: ['fflate'] })
