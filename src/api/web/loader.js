// Runs the npm package's modules on the wasm of a Rust app, which contains the engine. This script is also the entry of the
// brokers' workers and of the hub where tabs meet, so an app copies no file.
/* global MODULES */

/**
 * @typedef {{ initSync: (options: { module: WebAssembly.Module }) => object }} Glue what wasm-bindgen has generated
 * @typedef {typeof import('../../../www/sdk/index.js').createCluster} CreateCluster
 */

/** The exports of each module that has run, or that this file provides. @type {Record<string, object>} */
const loaded = {
  // Only Node needs this, and an app's build may rename the exports that it uses.
  'broker/memory-growth.js': { headroom: () => undefined },
  // Only `joinCluster` needs this.
  'net/websocket-port.js': {},
}

/** @param {string} path @returns {object} */
const load = (path) => (loaded[path] ??= MODULES[path](load))

/**
 * @param {string} glueUrl @param {WebAssembly.Module} module
 * @param {(data: Uint8Array, bytesMax: number) => Uint8Array | undefined} inflate
 * @param {Parameters<CreateCluster>[0]} options
 */
export async function openCluster(glueUrl, module, inflate, options) {
  const glue = await importGlue(glueUrl)
  const [script, argument] = [import.meta.url, glueUrl].map((url) => JSON.stringify(url))
  /** @param {Record<string, string>} query */
  const scriptWith = (query) => `${import.meta.url.split('?')[0]}?${new URLSearchParams(query)}`
  Object.assign(loaded, {
    'tabmq.js': { ...glue, default: async () => {} },
    'platform/compile.js': { compile: async () => module },
    'platform/embedded.js': {
      workerText: `import(${script}).then((script) => script.runBroker(${argument})).catch((error) => reportError(error))`,
      hubText: `import ${JSON.stringify(scriptWith({ hub: '' }))}`,
    },
    'platform/file-urls.js': {
      workerFile: () => scriptWith({ broker: new URL(glueUrl).pathname.replace(/.*\//, '') }),
      hubFile: () => scriptWith({ hub: '' }),
    },
    'zip/inflate.js': { inflate: (/** @type {Parameters<typeof inflate>} */ ...given) => inflate(...given) ?? null },
  })
  return /** @type {{ createCluster: CreateCluster }} */ (load('tabs/cluster-tab.js')).createCluster(options)
}

/** @param {string} url @returns {Promise<Glue>} */
async function importGlue(url) {
  // In a bundle, this script and the glue have one URL.
  const glue = url === import.meta.url ? {} : await import(/* webpackIgnore: true */ /* @vite-ignore */ url)
  if (glue.BrokerHost && glue.initSync) return glue
  const advice = 'Serve the files of `--target web` unbundled, or use the npm package with Cluster::from_js'
  throw Object.assign(new Error(`Brokers cannot load this app's wasm from ${url}. ${advice}`), {
    name: 'TabmqStartError',
  })
}

/** @param {string} glueUrl */
export async function runBroker(glueUrl) {
  const glue = await importGlue(glueUrl)
  /** @param {{ module_or_path: WebAssembly.Module }} options */
  const init = (options) => initWithoutMain(glue, options.module_or_path)
  loaded['tabmq.js'] = { ...glue, default: init }
  load('worker.js')
}

/**
 * The glue always calls the start function, which prepares the table of JavaScript values and then runs the app's `main`. A
 * broker needs only the table, so the glue gets an instance with another start function.
 * @param {Glue} glue @param {WebAssembly.Module} module
 */
function initWithoutMain(glue, module) {
  const { Instance } = WebAssembly
  WebAssembly.Instance = class {
    /** @param {WebAssembly.Module} module @param {WebAssembly.Imports} imports */
    constructor(module, imports = {}) {
      const [initTable = () => {}] = Object.values(imports).flatMap((one) => one.__wbindgen_init_externref_table ?? [])
      this.exports = { ...new Instance(module, imports).exports, __wbindgen_start: /** @type {Function} */ (initTable) }
    }
  }
  try {
    return glue.initSync({ module })
  } finally {
    WebAssembly.Instance = Instance
  }
}

const here = new URL(import.meta.url)
if (here.searchParams.has('hub')) load('hub.js')
// Only a file name, so that nobody can make this script import code from elsewhere. wasm-bindgen puts it two folders down.
const glueName = /^[\w.-]+$/.exec(here.searchParams.get('broker') ?? '')
if (glueName) runBroker(new URL(`../../${glueName[0]}`, here).href).catch((error) => reportError(error))
