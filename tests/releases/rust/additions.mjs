// Finds internals that `tabmq::` reaches although no release has them. rustdoc would take minutes, so this reads the
// lines that rustfmt has laid out, and misses names that macros compose.
import { readFileSync, readdirSync } from 'node:fs'
import { dirname, join, sep } from 'node:path'
import { readChecks } from './api-file.mjs'

const EXPORT = /pub mod (\w+) \{|pub use tabmq_(\w+)((?:::\w+)*)::\{?([^;}]+)\}?;|\}|\bpub .*/g
const ITEM = /^(?:pub (?:const fn|async fn|fn|struct|enum|trait|type|const|static|mod) |message! \{ \w+::)(\w+)/gm
const DEFINITION = /^ *(pub )?(?:pub\(.*\) )?(?:struct|enum|type|trait) (\w+)/gm
const BLOCK = /^( *)(impl(?:<.*?>)?|pub struct|pub trait) (?!.* for )(?:\w+::)*(\w+)[^{;]*\{\n([^]*?)^\1\}/gm
const MEMBER = /^ +pub (?:const |async |fn )*(\w+)[(<:]/gm
const TRAIT_MEMBER = /^ {4}(?:const |async |fn )+(\w+)[(<:]/gm

/**
 * What src/internals.rs exports.
 * @param {string} text
 */
function exportsOf(text) {
  const modules = []
  return [...text.replace(/\/\/.*/g, '').matchAll(EXPORT)].flatMap(
    ([all, module, from = '', inner = '', list = all]) => {
      if (module) modules.push(module)
      if (all === '}') modules.pop()
      if (module || all === '}') return []
      const crate = from.replaceAll('_', '-')
      return list.match(/[^\s,][^\n,]*/g).map((entry) => {
        const [name, alias = name] = entry.split(' as ')
        const source = `${crate}${inner.replaceAll('::', '/')}/${name}`
        return { crate, name, path: [...modules, alias].join('::'), source }
      })
    },
  )
}

/**
 * @param {string} source the folder src/
 * @returns {string[]}
 */
export function additions(source) {
  const checks = readChecks()
  /** @param {string} path */
  const textOf = (path) => [...(checks.get(path) ?? [])].join('\n')
  /** @param {string} path */
  const isReleased = (path) => {
    const [, owner = 'tabmq', name] = path.match(/^(?:(.*)::)?(\w+)$/) ?? []
    return (
      checks.has(path) ||
      new RegExp(`(It|>)::${name}\\b|[{ ]${name}: `).test(textOf(owner)) ||
      [...checks.keys()].some((key) => key.startsWith(`${path}::`))
    )
  }
  // src/api is the documented API, which may grow.
  const paths = readdirSync(source, { recursive: true, encoding: 'utf8' }).map((path) => path.replaceAll(sep, '/'))
  const folders = paths.filter((path) => path.endsWith('/Cargo.toml')).map((path) => dirname(path))
  const files = paths
    .filter((file) => file.endsWith('.rs') && !/^api\/|\btests\b/.test(file))
    .map((file) => {
      const text = readFileSync(join(source, file), 'utf8')
      const code = text.replace(/^( *)#\[cfg\((?:test|feature.*)\)\]\n(?:.*;$|[^]*?^\1\})/gm, '')
      const folder = folders.find((one) => file.startsWith(`${one}/`))
      if (!folder) return { path: file, file, crate: file, code }

      const [, crate] = readFileSync(join(source, folder, 'Cargo.toml'), 'utf8').match(/^name = "tabmq-(.+)"/m) ?? []
      return { path: file, file: crate + file.slice(folder.length), crate, code }
    })
  const exported = exportsOf(readFileSync(join(source, 'internals.rs'), 'utf8'))
  // Some modules are exported whole.
  const modules = exported.filter(({ path }) => [...checks.keys()].some((key) => key.startsWith(`${path}::`)))
  for (const { file, crate, code } of files) {
    const module = modules.find((one) => file.replace(/\.rs$/, '/').startsWith(`${one.source}/`))
    if (module)
      for (const [, name] of code.matchAll(ITEM))
        exported.push({ crate, name, path: `${module.path}::${name}`, source: file })
  }
  const found = exported.map(({ path }) => path).filter((path) => !isReleased(path))

  const definitions = files.flatMap(({ file, crate, code }) =>
    [...code.matchAll(DEFINITION)].map(([, isPublic, name]) => ({ file, crate, name, isPublic })),
  )
  for (const { path, file, crate, code } of files) {
    for (const [, , kind, type, body] of code.matchAll(BLOCK)) {
      // Many types share a name. A block belongs to the one whose file has the longest common prefix with its own.
      const namesakes = definitions.filter(({ name }) => name === type)
      const closeness = (other) => [...`${file} `].findIndex((letter, index) => letter !== other.file[index])
      const [definition] = namesakes.filter((one) => one.crate === crate).sort((a, b) => closeness(b) - closeness(a))
      const isOnlyOne = namesakes.filter(({ isPublic }) => isPublic).length <= 1
      if (definition && !definition.isPublic) continue
      const owners = exported
        .filter((one) => one.name === type && (isOnlyOne || one.crate === crate))
        .map(({ path }) => path)
        .filter((path) => checks.has(path) && textOf(path).includes('struct Me') === (kind === 'pub trait'))
      for (const [, name] of body.matchAll(kind === 'pub trait' ? TRAIT_MEMBER : MEMBER))
        if (owners.length && !owners.some((owner) => isReleased(`${owner}::${name}`)))
          found.push(`${type}::${name} in src/${path}`)
    }
  }
  return found
}
