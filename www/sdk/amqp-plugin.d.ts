/**
 * Bundler plugins that replace Node's modules and globals in amqplib's files, and in no others.
 * @module tabmq/amqp/plugin
 */

/** The options of all three functions. */
export interface Options {
  /** What amqplib's files require the shims from. Default: the path of this package's `amqp-shims.js`. */
  shims?: string
}

/** For esbuild's `plugins`. */
export function amqplibForEsbuild(options?: Options): { name: string; setup(build: object): void }

/** For Vite's `plugins`: the dev server and the build. Code for a server keeps Node's modules. */
export function amqplibForVite(options?: Options): {
  name: string
  enforce: 'pre'
  transform(source: string, id: string, target?: { ssr?: boolean }): { code: string; map: null } | null
  config(): object
}

/** For another bundler: the text of one of amqplib's files, with the shims in place of Node. */
export function withShims(source: string, options?: Options): string
