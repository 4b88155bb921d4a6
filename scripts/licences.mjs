// Writes the licences of all third-party code in a build: `node scripts/licences.mjs FOLDER`. Those of the crates and
// libraries in the package go into FOLDER/sdk/THIRD-PARTY-LICENSES.txt, those of the page's libraries and data into
// FOLDER/THIRD-PARTY-LICENSES.txt.
import { execFileSync } from 'node:child_process'
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../', import.meta.url))
const out = process.argv[2]
/** The npm packages that bundle-sdk.mjs puts into the package. */
const PACKAGE = [
  'fflate',
  'xxhash-wasm',
  'ws',
  'amqplib',
  'properties-file',
  '@noble/hashes',
  'yaml',
  '@rgrove/parse-xml',
  '@cfworker/json-schema',
  'jks-js',
  'node-forge',
  '@ungap/structured-clone',
  'buffer',
  'events',
  'readable-stream',
]
/** @type {import('./bundle-page.mjs').Bundle} */
const bundle = JSON.parse(readFileSync(join(out, 'bundle.json'), 'utf8'))
/** The npm packages in the page's scripts, and that of its sample data. */
const PAGE = Object.values(bundle)
  .flatMap(({ sources }) => sources)
  .flatMap((path) => /node_modules\/((@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? [])
  .concat('vega-datasets')

/**
 * The text of a package's licence. If there are several to choose from, MIT, which is the shortest.
 * @param {{ name: string, licence: string, folder: string, source: string }} from
 */
function textOf({ licence, folder, source }) {
  const entries = readdirSync(folder, { withFileTypes: true })
  const names = entries.filter((entry) => entry.isFile()).map(({ name }) => name)
  const files = names.filter((name) => /^(licen[cs]e|notice|copying)/i.test(name)).sort()
  const mit = files.filter((name) => /mit/i.test(name))
  const chosen = mit.length ? mit : files
  const texts = chosen.map((name) => readFileSync(join(folder, name), 'utf8').replaceAll('\r', '').trim())
  return texts.join('\n\n') || `${licence}; the package has no copy of the text: ${source}`
}

/**
 * Lists packages with the same licence text together.
 * @param {string} path
 * @param {Parameters<typeof textOf>[0][]} packages
 */
function write(path, packages) {
  packages.sort((a, b) => a.name.localeCompare(b.name))
  const parts = [...Map.groupBy(packages, (each) => textOf(each))].map(
    ([text, group]) => `${'='.repeat(80)}\n${group.map(({ name }) => name).join(', ')}\n\n${text}\n`,
  )
  writeFileSync(path, parts.join('\n'))
}

/**
 * The part of `cargo metadata`'s output that is used here.
 * @typedef {object} Node
 * @property {string} id
 * @property {{ pkg: string, dep_kinds: { kind: string | null }[] }[]} deps
 *
 * @typedef {object} Crate
 * @property {string} id
 * @property {string} name
 * @property {string} license
 * @property {string} manifest_path
 * @property {string} repository
 * @property {{ kind: string[] }[]} targets
 */

/**
 * The crates in wasm files: the run-time dependencies of ours, direct and indirect.
 * @param {...string} ours
 */
function crates(...ours) {
  const args = ['metadata', '--format-version=1', '--locked', '--filter-platform=wasm32-unknown-unknown']
  /** @type {{ packages: Crate[], resolve: { nodes: Node[] } }} */
  const metadata = JSON.parse(execFileSync('cargo', args, { cwd: root, maxBuffer: 1 << 28, encoding: 'utf8' }))
  const nodes = new Map(metadata.resolve.nodes.map((node) => [node.id, node]))
  const isMacro = (/** @type {Crate} */ { targets }) => targets.some(({ kind }) => kind.includes('proc-macro'))
  const macros = new Set(metadata.packages.filter(isMacro).map(({ id }) => id))
  const found = new Set()
  const visit = (/** @type {string} */ id) => {
    if (found.has(id)) return
    found.add(id)
    // Without procedural macros, which only run in the compiler.
    const needed = nodes.get(id)?.deps ?? []
    const runs = needed.filter(({ pkg, dep_kinds }) => !macros.has(pkg) && dep_kinds.some(({ kind }) => kind === null))
    for (const { pkg } of runs) visit(pkg)
  }
  for (const { id, name } of metadata.packages) if (ours.includes(name)) visit(id)
  return metadata.packages
    .filter(({ id, name }) => found.has(id) && !name.startsWith('tabmq'))
    .map(({ name, license, manifest_path, repository }) => ({
      name,
      licence: license,
      folder: dirname(manifest_path),
      source: repository,
    }))
}

/**
 * The npm packages with these names, and their dependencies.
 * @param {string[]} names
 */
function libraries(names) {
  const found = new Map()
  const visit = (/** @type {string} */ name) => {
    if (found.has(name)) return
    const folder = join(root, 'node_modules', name)
    const { license, dependencies = {} } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
    found.set(name, { name, licence: license, folder, source: `https://www.npmjs.com/package/${name}` })
    for (const needed of Object.keys(dependencies)) if (!needed.startsWith('@types/')) visit(needed)
  }
  names.forEach(visit)
  return [...found.values()]
}

write(join(out, 'sdk/THIRD-PARTY-LICENSES.txt'), [
  ...crates('tabmq-web', 'tabmq-queue-web', 'tabmq-registry'),
  ...libraries(PACKAGE),
])
write(join(out, 'THIRD-PARTY-LICENSES.txt'), [...crates('tabmq-lab'), ...libraries(PAGE)])
