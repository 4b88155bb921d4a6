// The public paths of the crate `tabmq`, read from the lines that rustfmt has laid out: items, and their variants, fields and
// methods. What macros generate is missing, and so are signatures.
import { readFileSync, readdirSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'

const ITEM = /^pub (?:const fn|async fn|fn|struct|enum|trait|type|const|static) (\w+)/gm
const MODULE = /(?<!#\[(?:cfg\(test\)|doc\(hidden\))\]\n)^pub mod (\w+)/gm
/** An item in a macro. */
const GENERATED = /^ {8}pub (?:fn|struct|enum) (\w+)/gm
const MEMBER = /^ {4}(?:pub (?:const fn |async fn |fn |const )?(?=\w+[(<:])|(?=[A-Z]\w*(?:[,(]| [{=])))(\w+)/gm

/** Gives each inline module a file of its own. @param {string} file @param {string} text @param {Map<string, string>} texts */
function splitModules(file, text, texts) {
  const outer = text.replace(/^pub mod (\w+) \{\n([^]*?)^\}/gm, (_, name, body) => {
    splitModules(join(file.slice(0, -3), `${name}.rs`), body.replace(/^ {4}/gm, ''), texts)
    return `pub mod ${name};`
  })
  texts.set(file, outer)
}

/** @param {string} checkout @returns {import('./names.mjs').Names} */
export function rustNames(checkout) {
  const [own, reachable] = [[], []]
  const source = join(checkout, 'src')
  const root = join(source, 'lib.rs')
  const files = readdirSync(source, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.rs'))
  const texts = new Map(files.map((name) => [join(source, name), readFileSync(join(source, name), 'utf8')]))
  const internals = join(source, 'internals.rs')
  // Its modules are hidden from the docs, but they are public.
  if (texts.has(internals)) splitModules(internals, texts.get(internals).replaceAll('#[doc(hidden)]\n', ''), texts)
  const blocks = [...texts].flatMap(([file, text]) =>
    [...text.matchAll(/^(?:impl(?:<.*?>)?|pub struct|pub enum) (\w+)(?:<.*>)? \{\n([^]*?)^\}/gm)].map(
      ([, type, body]) => ({ file, type, body }),
    ),
  )

  /** The file of a module that this file declares. @param {string} file @param {string} name */
  const child = (file, name) => {
    const folder = /(mod|lib)\.rs$/.test(file) ? dirname(file) : file.slice(0, -3)
    return [join(folder, `${name}.rs`), join(folder, name, 'mod.rs')].find((path) => texts.has(path))
  }
  /** Each folder of src/ with a lib.rs is a crate: `tabmq_log` is src/log. */
  const crates = [...texts.keys()]
    .filter((file) => basename(file) === 'lib.rs' && file !== root)
    .map((home) => ({ name: `tabmq_${basename(dirname(home)).replaceAll('-', '_')}`, home, isModule: true }))
  /** The root of the crate that a file belongs to. @param {string} file */
  const crateOf = (file) => crates.find(({ home }) => file.startsWith(dirname(home) + sep))?.home ?? root
  /**
   * The file's public items. `home` is the file that defines an item, or that a module is.
   * @param {string} file @returns {{ name: string, home?: string, isModule?: boolean }[]}
   */
  const itemsOf = (file) => {
    const text = texts.get(file) ?? ''
    const used = [...text.matchAll(/^pub use (?:([\w:]+)::)?\{?([^;}]+)\}?;/gm)].flatMap(([, path, list]) => {
      const into = (at, name) =>
        name === 'crate'
          ? crateOf(file)
          : (crates.find((crate) => crate.name === name)?.home ?? (at && child(at, name)))
      const there = path ? itemsOf(path.split('::').reduce(into, file)) : [...modulesOf(file), ...crates]
      if (list === '*') return there
      return [...list.matchAll(/(\w+)(?: as (\w+))?/g)].map(([, name, alias = name]) => ({
        ...there.find((item) => item.name === name),
        name: alias,
      }))
    })
    return [...[...text.matchAll(ITEM)].map(([, name]) => ({ name, home: file })), ...modulesOf(file), ...used]
  }
  /** @param {string} file */
  const modulesOf = (file) =>
    [...(texts.get(file) ?? '').matchAll(MODULE)].map(([, name]) => ({ name, home: child(file, name), isModule: true }))
  /** @param {string} file @param {string} path */
  const visit = (file, path) => {
    for (const { name, home, isModule } of itemsOf(file)) {
      own.push(`rust ${path}::${name}`)
      if (isModule) visit(home, `${path}::${name}`)
      for (const block of blocks.filter(({ type }) => type === name)) {
        // A block in another file may belong to a private type of the same name.
        const names = block.file === home ? own : reachable
        for (const [, member] of block.body.matchAll(MEMBER)) names.push(`rust ${path}::${name}::${member}`)
      }
    }
    for (const [, name] of texts.get(file)?.matchAll(GENERATED) ?? []) reachable.push(`rust ${path}::${name}`)
  }
  visit(root, 'tabmq')
  return { own, reachable }
}
