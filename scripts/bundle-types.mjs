// Prints the package's index.d.ts: www/sdk/index.d.ts with the declarations of www/sdk/types/ in place of their
// exports. The package has one file, because apps copy it, augment it, and name its types in their own declarations.
import { readFileSync } from 'node:fs'

const PART = /^export \* from '\.\/(types\/.+)\.js'\n/gm
const IMPORT = /^import type \{([^}]*)\} from '(.+)'\n/gm
/** A file's own comments, and the exports that only its neighbours see. */
const INTERNAL = /^(\/\/ |export (type )?\{).*\n/gm

const read = (/** @type {string} */ name) => readFileSync(new URL(`../www/sdk/${name}.d.ts`, import.meta.url), 'utf8')

const index = read('index')
const parts = ['types/port', ...[...index.matchAll(PART)].map(([, name]) => name)].map(read).join('')
const events = [...parts.matchAll(IMPORT)]
  .filter(([, , file]) => file === '../events.js')
  .flatMap(([, names]) => names.match(/\w+/g))

process.stdout.write(index.replace(PART, ''))
process.stdout.write(`import type { ${[...new Set(events)].sort().join(', ')} } from './events.js'\n`)
process.stdout.write(parts.replace(IMPORT, '').replace(INTERNAL, ''))
