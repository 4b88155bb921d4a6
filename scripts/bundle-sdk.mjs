// Bundles the package's JavaScript from www/sdk/: `node scripts/bundle-sdk.mjs FOLDER [engine|queues|registry]`. A part
// needs its wasm file in the folder, and the glue of all parts up to it (lib/package.mjs). The default is each part
// that is there.
//
//   index.js    everything but the wasm; contains the scripts of the workers as strings
//   inline.js   the same with the wasm, for apps that can't load files at run time
//   slim.js     index.js, but it loads `migrate` and `salvage` on demand. index.js stays one file, because sites cache it by name
//   lazy.js     for Angular: imports the wasm of inline.js on first use. Its lazy-main.js is index.js, but has the outbox, the waits and the worker's script in chunks
//   worker.js   the worker of a broker; hub.js: the SharedWorker that connects tabs. For pages whose CSP forbids scripts from strings
//   node.js     the package for Node, and node.cjs for `require`, which Jest uses; contains thread.js, the script of a broker's thread. cli.js: `npx tabmq`
//   ui.js       serves the page in ui/, for `cluster.ui()`
//   ws.cjs      the npm package ws, for WebSockets in Node; loaded when the first one is opened
//   amqplib.cjs   the npm package amqplib; loaded for a migration to RabbitMQ
//   keystores.cjs   the npm packages jks-js and node-forge; loaded for a Java keystore
//   amqp.js, amqp.inline.js, amqp.lazy.js, amqp-worker.js, amqp.node.js and amqp.node.cjs   the same for the queue server, `tabmq/amqp`.
//               amqp.lazy.js loads amqp.chunk.js on demand
//   jobs.js and so on   `tabmq/jobs`; each imports the amqp file with the same ending. jobs.lazy.js loads jobs.js on demand
//   registry.js and so on   `tabmq/registry`, in the same variants; registry-thread.js serves its port.
//               registry.lazy.js loads registry.chunk.js on demand
//   amqp-shims.js and amqp-plugin.js   let amqplib run in a page; kafkajs-shims.js and kafkajs-plugin.js do that for kafkajs
//   model.js, archive.js, text.js, tools.js and json-schema.js   other parts that only the page (www/js) uses
//
// A bundle gets only the files whose exports it uses, not all that a folder's index.js names, because package.json
// declares them free of side effects.
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { appendFile, readFile, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { bundleShims, bundleTools } from './bundle-amqplib.mjs'
import { gzipped, slashed } from './lib/portable.mjs'

const sources = fileURLToPath(new URL('../www/sdk/', import.meta.url))
const out = resolve(process.argv[2])

/**
 * Replaces source files by texts, and finds the glue in the output folder.
 * @param {Record<string, string>} texts by file
 */
const replacing = (texts) => ({
  name: 'replacing',
  setup(/** @type {import('esbuild').PluginBuild} */ { onLoad, onResolve }) {
    onResolve({ filter: /^(\.\.?\/)+(tabmq|queues)\.js$/ }, ({ path, resolveDir }) =>
      join(resolveDir, path) === join(sources, basename(path))
        ? { path: join(out, basename(path)), sideEffects: false }
        : undefined,
    )
    onLoad({ filter: /(file-urls|file-names|embedded|-import|glue)\.js$/ }, ({ path }) => {
      const name = path.slice(dirname(path).length + 1)
      return name in texts ? { contents: texts[name] } : undefined
    })
  },
})

/**
 * Begins the wasm's glue for Node. A client's timers must not keep the process alive: stayAlive in node/platform.js
 * does, while a call is pending. A look at `Response` or `Request` would load all of fetch, which takes 50 ms.
 * @param {string} timers the module that has them, in quotes
 */
const glue = (timers) => `import { setTimeout as realTimeout } from ${timers}
const setTimeout = (...timer) => realTimeout(...timer).unref()
const [Response, Request] = []
`

/** Takes the parts for Node (www/sdk/node/). `npx tabmq` uses the package beside it, as does tabmq/amqp. */
const forNode = (/** @type {string} */ format) => ({
  name: 'for-node',
  setup(/** @type {import('esbuild').PluginBuild} */ { onLoad, onResolve }) {
    onResolve({ filter: /^\.\/browser\.js$/ }, () => ({ path: join(sources, 'node/index.js'), sideEffects: false }))
    // By package.json these have no side effects, but they are what thread.js does.
    onResolve({ filter: /^(\.\/runtime\/thread|\.\.\/(amqp-)?worker)\.js$/ }, ({ resolveDir, path }) => ({
      path: join(resolveDir, path),
      sideEffects: true,
    }))
    onResolve({ filter: /^(\.\.\/)+index\.js$/ }, ({ resolveDir, path }) =>
      join(resolveDir, path) === join(sources, 'index.js')
        ? { path: format === 'cjs' ? './node.cjs' : './node.js', external: true }
        : undefined,
    )
    onResolve({ filter: /^\.\/ui\.js$/ }, () => ({ path: './ui.js', external: true }))
    onResolve({ filter: /^bufferutil$/ }, () => ({ path: join(sources, 'node/runtime/masks.js') }))
    // Its build for Node has `require`, which a module lacks.
    onResolve({ filter: /^yaml$/ }, () => ({ path: join(sources, '../../node_modules/yaml/browser/index.js') }))
    // A thread's script is a text, beside which there is no file: it contains ws.
    onResolve({ filter: /^ws$/ }, ({ importer }) =>
      slashed(importer).endsWith('node/ws.js') || format === 'iife' ? undefined : { path: './ws.cjs', external: true },
    )
    onLoad({ filter: /[\\/](tabmq|queues)\.js$/ }, async ({ path }) =>
      dirname(path) === out ? { contents: glue(`'node:timers'`) + (await readFile(path, 'utf8')) } : undefined,
    )
    onResolve({ filter: /^tabmq\/(amqp|registry)$/ }, ({ path }) => ({
      path: `./${basename(path)}.node.${format === 'cjs' ? 'cjs' : 'js'}`,
      external: true,
    }))
  },
})

const GLOBALS = join(sources, 'node/runtime/globals.js')
const CONTEXT_CLASSES = /instanceof (ArrayBuffer|Date|Error|Map|Promise|RegExp|Set|Uint8Array|URL)\b/g

/** For the bundles that a test runner loads: they use node/runtime/globals.js. */
const forTestRunners = {
  name: 'for-test-runners',
  setup(/** @type {import('esbuild').PluginBuild} */ { initialOptions, onLoad, onResolve }) {
    initialOptions.inject = [GLOBALS]
    onResolve({ filter: /^node:timers$/ }, ({ importer }) => (importer === GLOBALS ? undefined : { path: GLOBALS }))
    onLoad({ filter: /\.js$/ }, async ({ path }) => {
      if (path === GLOBALS || (dirname(path) !== out && !path.startsWith(sources))) return undefined
      const text = (dirname(path) === out ? glue(JSON.stringify(GLOBALS)) : '') + (await readFile(path, 'utf8'))
      return { contents: text.replace(CONTEXT_CLASSES, 'instanceof ofAnyContext.$1') }
    })
  },
}

/**
 * A browser's bundle imports amqp.js by a name that bundlers neither follow nor warn about. esbuild would drop these
 * comments, so it writes a name of the same length, which keeps the source map right.
 */
const AMQP_IMPORT = '/* webpackIgnore: true */ /* @vite-ignore */ [".", "amqp.js"].join("/")'
const AMQP_PLACEHOLDER = 'x'.repeat(AMQP_IMPORT.length - 2)

const forBrowser = {
  name: 'for-browser',
  setup(/** @type {import('esbuild').PluginBuild} */ { onResolve }) {
    onResolve({ filter: /^tabmq\/amqp$/ }, () => ({ path: AMQP_PLACEHOLDER, external: true }))
  },
}

/** @param {string} name of a bundle of tabmq/jobs */
const besideAmqp = (name) => ({
  name: 'beside-amqp',
  setup(/** @type {import('esbuild').PluginBuild} */ { onResolve }) {
    onResolve({ filter: /^\.\/amqp\.js$/ }, () => ({ path: name.replace('jobs', './amqp'), external: true }))
  },
})

const onDemand = {
  name: 'on-demand',
  setup(/** @type {import('esbuild').PluginBuild} */ { onLoad, onResolve }) {
    onResolve({ filter: /^\.\/rare\.js$/ }, ({ kind, path }) =>
      kind === 'dynamic-import' ? undefined : { path, namespace: 'on-demand' },
    )
    const calls = ['migrate', 'salvage'].map(
      (name) => `export const ${name} = async (options) => (await import('./rare.js')).${name}(options)`,
    )
    onLoad({ filter: /./, namespace: 'on-demand' }, () => ({ contents: calls.join('\n'), resolveDir: sources }))
  },
}

/** The text of zip/fflate-import.js, with all of its code in a function. */
async function fflateOnFirstUse() {
  const { outputFiles } = await build({
    entryPoints: [join(sources, 'zip/fflate-import.js')],
    bundle: true,
    format: 'iife',
    globalName: 'evaluated',
    // It leaves out the comments with the files' paths, which differ between clones.
    minifyWhitespace: true,
    write: false,
  })
  return `function evaluate() {\n${outputFiles[0].text}\nreturn evaluated.importFflate()\n}
let fflate
export const importFflate = () => (fflate ??= evaluate())`
}
const LAZY_FFLATE = await fflateOnFirstUse()

/**
 * @param {string} name
 * @param {{ format: 'esm' | 'iife' | 'cjs', texts?: Record<string, string>, source?: string, node?: boolean,
 *   chunkNames?: string }} how
 */
async function bundle(name, { format, texts = {}, source = name, node = false, chunkNames }) {
  // Jest has no `import()` in a CommonJS file.
  const load = format === 'cjs' ? 'require' : 'import'
  const replaced = replacing({
    'amqp-import.js': `export const importAmqp = async () => ${load}('tabmq/amqp')`,
    'fflate-import.js': LAZY_FFLATE,
    ...(node && { 'registry-import.js': `export const importRegistry = async () => ${load}('tabmq/registry')` }),
    ...texts,
  })
  const common = source === 'jobs.js' ? [replaced, besideAmqp(name)] : [replaced]
  const loadsWasm = !node && ['index.js', 'amqp.js', 'registry.js'].includes(source)
  const contents = `export * from './${source}'\nexport { embeddedWasm as _wasm } from './platform/wasm-text.js'`
  const { outputFiles } = await build({
    ...(loadsWasm ? { stdin: { contents, resolveDir: sources } } : { entryPoints: [join(sources, source)] }),
    ...(chunkNames
      ? { splitting: true, outdir: out, entryNames: basename(name, '.js'), chunkNames: `${chunkNames}-[hash]` }
      : { outfile: join(out, name) }),
    bundle: true,
    external: ['./amqp.chunk.js', './lazy-worker.js'],
    // Node prints the line of an error that nobody catches.
    minify: !node,
    // The other bundles aren't minified, or mostly repeat the sources of these.
    sourcemap: process.env.TABMQ_DEBUG_JS === '1' || ['index.js', 'amqp.js'].includes(name),
    format,
    target: 'es2022',
    legalComments: 'none',
    logLevel: 'warning',
    platform: node ? 'node' : 'browser',
    // No test replaces the timers of a worker.
    inject: node || format === 'iife' ? [] : [join(sources, 'platform/real-timers.js')],
    plugins: node
      ? [...common, ...(format === 'iife' ? [] : [forTestRunners]), forNode(format)]
      : [forBrowser, ...common, ...(name === 'slim.js' ? [onDemand] : [])],
    // The workers use no URL, but are bundled from folders that have some.
    logOverride: { 'empty-import-meta': 'silent' },
    write: false,
    ...(format === 'cjs' && {
      define: { 'import.meta.url': 'hereUrl' },
      banner: { js: "const hereUrl = require('node:url').pathToFileURL(__filename).href" },
    }),
  })
  // esbuild's hash depends on the output folder, so each chunk gets a number instead.
  const hashes = outputFiles.flatMap(({ path }) => path.match(/-[A-Z0-9]{8}\.js$/) ?? [])
  const numbered = (/** @type {string} */ text) =>
    hashes.reduce((changed, hash, at) => changed.replaceAll(hash, `-${at}.js`), text)
  for (const { path, text } of outputFiles)
    await writeFile(
      numbered(path),
      path.endsWith('.map') ? withoutTexts(text) : numbered(text).replace(`"${AMQP_PLACEHOLDER}"`, AMQP_IMPORT),
    )
  const script = outputFiles.find(({ path }) => path.endsWith('.js'))
  return (script?.text ?? '').replace(/\n\/\/# sourceMappingURL=.*\n*$/, '')
}

/**
 * Removes the replaced texts from a source map, since the bundle contains them.
 * @param {string} map
 */
function withoutTexts(map) {
  /** @type {{ sources: string[], sourcesContent: string[] }} */
  const { sources, sourcesContent, ...rest } = JSON.parse(map)
  const kept = sourcesContent.map((text, at) => (sources[at].endsWith('embedded.js') ? null : text))
  return JSON.stringify({ ...rest, sources, sourcesContent: kept })
}

/** @param {Record<string, string | undefined>} texts */
const exporting = (texts) =>
  Object.entries(texts)
    .map(([name, text]) => `export const ${name} = ${JSON.stringify(text)}\n`)
    .join('')

const NO_FILES = ['wasmFile', 'workerFile', 'hubFile']
  .map((name) => `export const ${name} = () => undefined\n`)
  .join('')

/**
 * A wasm file as `inline.js` has it.
 * @param {string} name
 */
const packed = async (name) => gzipped(await readFile(join(out, name))).toString('base64')

/**
 * Writes the entry for Angular, which package.json recognises by the condition `es2020`. Angular copies no files from a
 * package and limits the initial bundle, so the wasm must be in a chunk.
 * @param {string} main the bundle without the wasm
 * @param {string} prefix of the other files' names
 */
async function writeLazyEntry(main, prefix, name = `${prefix}lazy.js`) {
  const entry = `import { _wasm } from './${main}'
export * from './${main}'
_wasm.load = async () => (await import('./${prefix}inline.js'))._wasm.load()
`
  await writeFile(join(out, name), entry)
}

/** Angular warns of an initial bundle above 500 kB. */
const LAZY_JOBS = `export async function openJobs(...given) {
  const [{ openJobs }] = await Promise.all([import('./jobs.js'), import('./amqp.chunk.js')])
  return openJobs(...given)
}
`
/** It loads at once, because an app may start its outbox when the network is gone. `upstream` reports a failure. */
const LAZY_OUTBOX = `export const importOutbox = () => import('../outbox/index.js')
importOutbox().catch(() => {})
`
/** The devtools call `_openCodec`. */
const LAZY_REGISTRY = ['openRegistry', '_openCodec']
  .map((name) => `export const ${name} = async (...given) => (await import('./registry.chunk.js')).${name}(...given)\n`)
  .join('')

/**
 * The default of Vite's `build.assetsInlineLimit`. Its query `?no-inline` would change the URL that service workers
 * cache.
 */
const INLINE_LIMIT_BYTES = 4096
const HUB_PADDING = `// Padding: Vite turns a smaller file into a data: URL, which tabs can't share.\n//${'.'.repeat(INLINE_LIMIT_BYTES)}\n`

/**
 * The script of a thread that serves ports, for the bundle that starts it.
 * @param {string} folder
 * @param {string} name
 */
const portsThread = async (folder, name) => ({
  'ports-embedded.js': exporting({
    portsText: await bundle(`${name}-thread.js`, {
      format: 'iife',
      source: `node/ports/${folder}/${name}-worker.js`,
      node: true,
    }),
  }),
})

/** tabmq/amqp loads its wasm and starts its worker with the same code as the package, but has other files. */
async function bundleAmqp() {
  const files = {
    'file-urls.js': await readFile(join(sources, 'amqp/file-urls.js'), 'utf8'),
    'file-names.js': exporting({
      WASM_NAME: 'queues_bg.wasm',
      WORKER_NAME: 'amqp-worker.js',
      INLINE_NAME: "'tabmq/amqp/inline' or 'tabmq/jobs/inline'",
      OPENER_NAME: 'openQueues',
    }),
  }
  /**
   * @param {string} workerText
   * @param {string} [wasmText]
   */
  const having = (workerText, wasmText) => ({
    ...files,
    'embedded.js': exporting({ workerText, wasmText, hubText: undefined }),
  })
  const script = await bundle('amqp-worker.js', { format: 'iife' })
  await bundle('amqp.js', { format: 'esm', texts: having(script) })
  const inline = { ...having(script, await packed('queues_bg.wasm')), 'file-urls.js': NO_FILES }
  await bundle('amqp.inline.js', { format: 'esm', source: 'amqp.js', texts: inline })
  await writeLazyEntry('amqp.js', 'amqp.', 'amqp.chunk.js')
  const onFirstUse = { 'amqp-import.js': "export const importAmqp = () => import('./amqp.chunk.js')" }
  await bundle('amqp.lazy.js', { format: 'esm', source: 'amqp-lazy.js', texts: onFirstUse })
  const thread = await bundle('amqp-thread.js', { format: 'iife', source: 'node/amqp-worker.js', node: true })
  const inNode = {
    source: 'node/amqp.js',
    texts: { ...having(thread), ...(await portsThread('queues', 'queue-ports')) },
    node: true,
  }
  await bundle('amqp.node.js', { format: 'esm', ...inNode })
  await bundle('amqp.node.cjs', { format: 'cjs', ...inNode })
}

/** The text of registry/glue.js. An instance is dropped whole, and a finalizer would call one that has trapped. */
async function registryGlue() {
  const text = await readFile(join(out, 'schemas.js'), 'utf8')
  const names = [...text.matchAll(/^export (?:class|function) (\w+)/gm)].map(([, name]) => name)
  const body = text.replace(/^export (\{.*)?/gm, '')
  return `export function newGlue() {\nconst FinalizationRegistry = undefined\n${body}\nreturn { initSync, ${names} }\n}`
}

async function bundleRegistry() {
  const source = 'registry.js'
  const wasm = 'schemas_bg.wasm'
  const texts = {
    'glue.js': await registryGlue(),
    'file-urls.js': NO_FILES.replace('undefined', `new URL('./${wasm}', import.meta.url)`),
    'file-names.js': exporting({
      WASM_NAME: wasm,
      WORKER_NAME: undefined,
      INLINE_NAME: "'tabmq/registry/inline'",
      OPENER_NAME: 'openRegistry',
    }),
  }
  const embedded = exporting({ wasmText: await packed(wasm), workerText: undefined, hubText: undefined })
  const inline = { ...texts, 'embedded.js': embedded, 'file-urls.js': NO_FILES }
  await bundle(source, { format: 'esm', texts })
  await bundle('registry.inline.js', { format: 'esm', source, texts: inline })
  await writeLazyEntry(source, 'registry.', 'registry.chunk.js')
  await writeFile(join(out, 'registry.lazy.js'), LAZY_REGISTRY)
  await bundle('registry.node.js', { format: 'esm', source, texts, node: true })
  await bundle('registry.node.cjs', { format: 'cjs', source, texts, node: true })
}

/** Kafka in a browser, which is all that the page's first screen needs. */
async function bundleEngine() {
  const workerText = await bundle('worker.js', { format: 'iife' })
  const hubText = await bundle('hub.js', { format: 'iife' })
  await appendFile(join(out, 'hub.js'), HUB_PADDING)
  const wasmText = await packed('tabmq_bg.wasm')
  const texts = { 'embedded.js': exporting({ workerText, hubText }) + 'export const wasmText = undefined\n' }
  const whole = await bundle('index.js', { format: 'esm', texts })
  // An open page must not get another build's chunk.
  const hash = createHash('sha256').update(whole).digest('hex').slice(0, 8)
  await bundle('slim.js', { format: 'esm', source: 'index.js', texts, chunkNames: `slim-[name]-${hash}` })
  await bundle('inline.js', {
    format: 'esm',
    source: 'index.js',
    texts: {
      'embedded.js': exporting({ workerText, hubText, wasmText }),
      'file-urls.js': NO_FILES,
    },
  })
  await bundle('lazy-main.js', {
    format: 'esm',
    source: 'index.js',
    texts: {
      ...texts,
      'outbox-import.js': LAZY_OUTBOX,
      'waits-import.js': "export const importWaits = () => import('../waits/index.js')",
      'worker-import.js': "export const importWorker = () => import('./lazy-worker.js')",
    },
    chunkNames: `lazy-[name]-${hash}`,
  })
  await writeFile(join(out, 'lazy-worker.js'), exporting({ workerText }))
  await writeLazyEntry('lazy-main.js', '')
  await bundleShims(out)
  await bundleTools(out)
  for (const name of ['model.js', 'archive.js', 'text.js', 'records.js', 'json-schema.js'])
    await bundle(name, { format: 'esm' })
}

/** The bundles for Node contain the queue server's glue too, for migrations to RabbitMQ. */
async function bundleQueues() {
  const threadText = await bundle('thread.js', { format: 'iife', source: 'node/worker.js', node: true })
  const withoutWasm = exporting({ workerText: threadText }) + 'export const wasmText = undefined, hubText = undefined\n'
  const nodeParts = {
    source: 'index.js',
    texts: { 'embedded.js': withoutWasm, ...(await portsThread('kafka', 'broker-ports')) },
    node: true,
  }
  await bundle('node.js', { format: 'esm', ...nodeParts })
  await bundle('node.cjs', { format: 'cjs', ...nodeParts })
  await bundle('cli.js', { format: 'esm', source: 'node/cli/command.js', node: true })
  await bundle('registry-thread.js', { format: 'esm', source: 'node/ports/registry/registry-worker.js', node: true })
  await bundle('ui.js', { format: 'esm', source: 'node/ui.js', node: true })
  await bundle('ws.cjs', { format: 'cjs', source: 'node/ws.js', node: true })
  await bundle('amqplib.cjs', { format: 'cjs', source: 'node/migrate/rabbitmq/amqplib.js', node: true })
  await bundle('keystores.cjs', { format: 'cjs', source: 'node/config/services/keystores.cjs', node: true })
  await bundleAmqp()
  await writeFile(join(out, 'jobs.lazy.js'), LAZY_JOBS)
  for (const name of ['jobs.js', 'jobs.inline.js', 'jobs.node.js', 'jobs.node.cjs'])
    await bundle(name, {
      format: name.endsWith('.cjs') ? 'cjs' : 'esm',
      source: 'jobs.js',
      node: name.includes('node'),
    })
}

const PARTS = [
  { name: 'engine', glueFile: 'tabmq.js', write: bundleEngine },
  { name: 'queues', glueFile: 'queues.js', write: bundleQueues },
  { name: 'registry', glueFile: 'schemas.js', write: bundleRegistry },
]
const asked = process.argv[3]
const parts = PARTS.filter(({ name, glueFile }) => (asked ? name === asked : existsSync(join(out, glueFile))))
if (!parts.length) throw new Error(`${out} has nothing to bundle: run node scripts/build.mjs quick`)
for (const { write } of parts) await write()
