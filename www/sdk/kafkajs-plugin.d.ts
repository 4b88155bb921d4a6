/**
 * Bundler plugins that replace Node's modules and globals in kafkajs's files, and in no others.
 * @module tabmq/kafkajs/plugin
 */
import type { amqplibForEsbuild, amqplibForVite } from './amqp-plugin.js'

export interface Options {
  /**
   * The module from which kafkajs's files require the shims. Default: the path of this package's `kafkajs-shims.js`.
   */
  shims?: string
}

/** For esbuild's `plugins`. */
export function kafkajsForEsbuild(options?: Options): ReturnType<typeof amqplibForEsbuild>

/** For Vite's `plugins`, in the dev server and the build. Server code keeps Node's modules. */
export function kafkajsForVite(options?: Options): ReturnType<typeof amqplibForVite>

/** For other bundlers: transforms the source of one of kafkajs's files to use the shims. */
export function withShims(source: string, options?: Options): string
