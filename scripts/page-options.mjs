// The esbuild options that the site's and the package's builds of the page share.
import { fileURLToPath } from 'node:url'

/** @type {import('esbuild').BuildOptions} */
export const PAGE_OPTIONS = {
  absWorkingDir: fileURLToPath(new URL('../', import.meta.url)),
  bundle: true,
  format: 'esm',
  charset: 'utf8',
  legalComments: 'none',
  logLevel: 'warning',
  // The same names and hashes where node_modules is a link.
  preserveSymlinks: true,
  alias: {
    // Its build for browsers is not an ES module.
    '@stomp/stompjs': './node_modules/@stomp/stompjs/esm6/index.js',
  },
}
