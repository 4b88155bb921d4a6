// Plugins for bundlers that give amqplib the shims in place of Node: the package's sub-path `tabmq/amqp/plugin`.
// An alias would do the same for each package of the app, and can't provide `Buffer` and `process` without globals.
import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'

const NAME = 'tabmq-amqplib'
/** amqplib's files, and those of the package with which amqplib 0.10 reads 64-bit numbers. */
const FILES = /[\\/]node_modules[\\/](amqplib(?:[\\/]lib)?|buffer-more-ints)[\\/][\w-]+\.js$/
/** The keys of `modules` and `globals` in index.js. */
const REQUIRE = /\brequire\((['"])(?:node:)?(assert|buffer|events|net|querystring|stream|tls|url|util)\1\)/g
const GLOBALS = ['Buffer', 'process', 'setImmediate']

/** @type {typeof import('../../amqp-plugin.js').withShims} */
export function withShims(source, { shims = fileURLToPath(new URL('./amqp-shims.js', import.meta.url)) } = {}) {
  const free = GLOBALS.filter((name) => !new RegExp(`\\b(const|let|var) +(\\{ *)?${name}\\b`).test(source))
  // All in the first line, so that the numbers of lines stay.
  const head = `var tabmqShims = require(${JSON.stringify(shims)}), { ${free.join(', ')} } = tabmqShims.globals; `
  return head + source.replace(REQUIRE, '(tabmqShims.modules.$2)')
}

/** @type {typeof import('../../amqp-plugin.js').amqplibForEsbuild} */
export const amqplibForEsbuild = (options) => ({
  name: NAME,
  setup(/** @type {import('esbuild').PluginBuild} */ build) {
    build.onLoad({ filter: FILES }, async ({ path }) => ({
      contents: withShims(await readFile(path, 'utf8'), options),
    }))
  },
})

/** @type {typeof import('../../amqp-plugin.js').amqplibForVite} */
export function amqplibForVite(options) {
  /** @param {string} source @param {string} id @param {{ ssr?: boolean }} [target] */
  const transform = (source, id, target) =>
    FILES.test(id) && !target?.ssr ? { code: withShims(source, options), map: null } : null
  return {
    name: NAME,
    enforce: 'pre',
    transform,
    /** The dev server bundles packages by itself: with Rolldown from Vite 8, else with esbuild. @this {{ meta?: object } | undefined} */
    config() {
      const optimizeDeps =
        this?.meta && 'rolldownVersion' in this.meta
          ? { rolldownOptions: { plugins: [{ name: NAME, transform }] } }
          : { esbuildOptions: { plugins: [amqplibForEsbuild(options)] } }
      return { optimizeDeps }
    },
  }
}
