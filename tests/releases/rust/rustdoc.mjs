// Joins rustdoc's JSON of several crates, and finds the paths by which `tabmq` exports their items.
// The format is unstable: https://docs.rs/rustdoc-types describes it.
import assert from 'node:assert/strict'
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

const FORMAT = 57
const ID_LISTS = ['items', 'fields', 'variants', 'tuple']

/** @param {string} folder */
export function readApi(folder) {
  const items = new Map()
  const origins = new Map()
  const byOrigin = new Map()
  for (const file of readdirSync(folder).filter((name) => name.endsWith('.json'))) {
    // Each crate numbers the items on its own.
    const unique = (id) => (typeof id === 'number' ? `${file}:${id}` : id)
    const crate = JSON.parse(readFileSync(join(folder, file), 'utf8'), (key, value) => {
      if (key === 'id') return unique(value)
      return ID_LISTS.includes(key) && Array.isArray(value) ? value.map(unique) : value
    })
    assert.equal(crate.format_version, FORMAT, "Use Rust 1.95, or adapt this folder to rustdoc's format")
    for (const item of Object.values(crate.index)) if (item.crate_id === 0) items.set(item.id, item)
    for (const [number, { kind, path }] of Object.entries(crate.paths)) {
      const id = unique(Number(number))
      origins.set(id, { path, key: `${kind} ${path}` })
      if (items.has(id)) byOrigin.set(`${kind} ${path}`, items.get(id))
    }
  }
  const find = (id) => items.get(id) ?? byOrigin.get(origins.get(id)?.key)
  /** A module's exports. Those of other projects have no `item`. */
  const exportsOf = (module) =>
    module.inner.module.items.map(find).flatMap((item) => {
      const { name, id, is_glob: isGlob } = item.inner.use ?? item
      return isGlob ? exportsOf(find(id)) : [{ name, id, item: find(id) }]
    })

  // The search is breadth-first, so each item gets its shortest path.
  const modules = [{ path: 'tabmq', members: exportsOf(byOrigin.get('module tabmq')) }]
  const paths = new Map()
  for (const module of modules) {
    for (const { name, item } of module.members.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = `${module.path}::${name}`.replace(/^tabmq::/, '')
      if (item && !paths.has(item)) paths.set(item, path)
      if (item?.inner.module) modules.push({ path, members: exportsOf(item) })
    }
  }
  const impls = [...items.values()].map(({ inner }) => inner.impl).filter((impl) => impl && !impl.blanket_impl)
  // In `impl GroupCoordinator`, rustdoc expands the alias to a type that has no public path.
  const keyOf = (type) => JSON.stringify(type, (key, value) => (key === 'path' ? undefined : value))
  const aliases = [...paths.keys()].filter(({ inner }) => inner.type_alias?.generics.params.length === 0)
  const byTarget = new Map(aliases.map(({ id, inner }) => [keyOf(inner.type_alias.type), { resolved_path: { id } }]))
  for (const impl of impls) impl.for = byTarget.get(keyOf(impl.for)) ?? impl.for
  return { find, modules, paths, impls, originOf: (id) => origins.get(id)?.path }
}
