// Prints the types, bounds and generics of rustdoc's JSON as Rust. An item that `tabmq` does not export becomes
// `_/*Name*/`.

/** The names that the prelude or lib.rs imports. */
const IMPORTED =
  /^(Option|Vec|String|Box|Clone|Copy|Default|(Partial)?(Eq|Ord)|From|Into|(Into)?Iterator|Fn(Mut|Once)?|Send|Sync|Sized|Unpin|(Ref)?UnwindSafe|Debug|Display|Hash|Duration|Bytes|JsValue)$/

/**
 * The public path of another project's item, from the path of its definition.
 * @param {string[]} path
 */
function foreign(path) {
  const crate = path[0]
  const module = path[1]
  const name = path.at(-1)
  if (IMPORTED.test(name) || module === 'result') return name
  if (crate === 'serde_core') return `serde::${module}::${name}`
  return /^(core|alloc|std)$/.test(crate) ? `std::${module}::${name}` : `${crate}::${name}`
}

/** @param {string[]} list */
export const angled = (list) => (list.length ? `<${list.join(', ')}>` : '')

/**
 * @param {ReturnType<typeof import('./rustdoc.mjs').readApi>} api
 * @param {string} block the path that is imported as `It`
 * @param {Record<string, string>} [given] replacements for `Self` and other parameters
 */
export function syntax(api, block, given = {}) {
  const returns = (output) => (output ? ` -> ${type(output)}` : '')
  const binder = (list) => (list?.length ? `for${angled(list.map(({ name }) => name))} ` : '')

  function path({ id, args = null, path: written = '' }, more = []) {
    const item = api.find(id)
    const origin = api.originOf(id)
    const name = origin && !origin[0].startsWith('tabmq') ? foreign(origin) : api.paths.get(item)
    const { parenthesized: call, angle_bracketed: list = { args: [], constraints: [] } } = args ?? {}
    if (call) return `${name}(${call.inputs.map(type).join(', ')})${returns(call.output)}`
    const values = list.args.map((arg) => arg.lifetime ?? arg.const?.expr ?? type(arg.type))
    const alias = item?.inner.type_alias
    if (!name && alias) {
      const pairs = alias.generics.params.map((param, index) => [param.name, values[index]])
      return syntax(api, block, Object.fromEntries(pairs)).type(alias.type)
    }
    if (!name) return `_/*${written.split('::').at(-1)}*/`
    const constraints = list.constraints.map(({ name: key, binding }) =>
      binding.equality ? `${key} = ${type(binding.equality.type)}` : `${key}: ${bounds(binding.constraint)}`,
    )
    return (
      (name === block ? 'It' : name.replace(/^protocol::messages::/, 'm::')) +
      angled([...values, ...constraints, ...more])
    )
  }

  function bound({ trait_bound: it, outlives, use }) {
    if (use) return `use<${use.map(({ lifetime, param }) => lifetime ?? param).join(', ')}>`
    return outlives ?? binder(it.generic_params) + (it.modifier === 'maybe' ? '?' : '') + path(it.trait)
  }
  const bounds = (list) => list.map(bound).join(' + ')

  const kinds = {
    resolved_path: path,
    primitive: (name) => (name === 'never' ? '!' : name),
    generic: (name) => given[name] ?? name,
    tuple: (list) => `(${list.map(type).join(', ')}${list.length === 1 ? ',' : ''})`,
    slice: (it) => `[${type(it)}]`,
    array: (it) => `[${type(it.type)}; ${it.len}]`,
    impl_trait: (list) => `impl ${bounds(list)}`,
    dyn_trait: ({ traits, lifetime }) =>
      `dyn ${bounds(traits.map((it) => ({ trait_bound: it })))}${lifetime ? ` + ${lifetime}` : ''}`,
    borrowed_ref: (it) =>
      `&${it.lifetime ? `${it.lifetime} ` : ''}${it.is_mutable ? 'mut ' : ''}${type(it.type).replace(/^(dyn|impl) .*\+.*/, '($&)')}`,
    function_pointer: (it) =>
      `${binder(it.generic_params)}fn(${it.sig.inputs.map(([, input]) => type(input)).join(', ')})${returns(it.sig.output)}`,
    qualified_path: (it) =>
      it.trait?.path ? `<${type(it.self_type)} as ${path(it.trait)}>::${it.name}` : `${type(it.self_type)}::${it.name}`,
  }
  /** @returns {string} */
  function type(node) {
    const [[kind, value]] = Object.entries(node)
    return kinds[kind]?.(value) ?? `_/*${kind}*/`
  }

  /** The parameters and conditions of nested items together. */
  function generics(...nested) {
    const all = nested.flatMap(({ params }) => params).filter(({ kind }) => !kind.type?.is_synthetic)
    const params = all.map(({ name, kind }) => {
      if (kind.const) return `const ${name}: ${type(kind.const.type)}`
      const limits = kind.lifetime?.outlives.join(' + ') ?? bounds(kind.type.bounds)
      return limits ? `${name}: ${limits}` : name
    })
    const conditions = nested
      .flatMap((it) => it.where_predicates)
      .map(({ bound_predicate: it }) => `${binder(it.generic_params)}${type(it.type)}: ${bounds(it.bounds)}`)
    return {
      names: all.map(({ name }) => name),
      params,
      where: conditions.length ? ` where ${conditions.join(', ')}` : '',
    }
  }
  return { path, type, bounds, returns, generics }
}
