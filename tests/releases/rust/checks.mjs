// Turns an API into statements that compile only while the API is compatible. lib.rs defines their macros.
import { angled, syntax } from './syntax.mjs'

const NO_GENERICS = { params: [], where_predicates: [] }
/** Traits that are unstable, or that only generated code uses. */
const IGNORED =
  /,(Freeze|UnsafeUnpin|StructuralPartialEq|TrivialClone|Drop|Promising)$|^wasm_bindgen,(convert|describe|__rt)/
const AUTO = ['RefUnwindSafe', 'Send', 'Sync', 'Unpin', 'UnwindSafe']

/** @param {string} code */
const isNamed = (code) => !code.includes('_/*')
/**
 * Rust infers no type in an item's signature.
 * @param {string} item
 */
const nested = (item) => (isNamed(item) ? `{ ${item} }` : `// unchecked: ${item}`)
/**
 * Lifetimes come first.
 * @param {string[]} params
 */
const declare = (params) => angled([...params].sort((a, b) => Number(b[0] === "'") - Number(a[0] === "'")))
const isOpen = (item) => item.attrs.includes('non_exhaustive')
/** @param {string} name */
const raw = (name) => name.replace(/^(type|match)$/, 'r#$1')

/**
 * @param {ReturnType<typeof import('./rustdoc.mjs').readApi>} api
 * @returns {import('./api-file.mjs').Checks}
 */
export function checksOf(api) {
  const checks = new Map()
  /**
   * @param {string} block
   * @param {string[]} lines
   */
  const add = (block, lines) => {
    const notes = [...lines.join().matchAll(/_\/\*(\w+)/g)].map(([, name]) => `// unchecked: ${name} has no path`)
    checks.set(block, new Set([...(checks.get(block) ?? []), ...lines, ...notes]))
  }
  for (const { path, members } of api.modules) add(path, moduleChecks(api, path, members))
  for (const [item, path] of api.paths) {
    if (item.inner.trait) add(path, traitChecks(api, path, item.inner.trait))
    if (item.inner.struct ?? item.inner.enum ?? item.inner.type_alias) add(path, typeChecks(api, path, item))
  }
  const impls = new Map()
  for (const impl of api.impls) {
    const trait = impl.trait && api.originOf(impl.trait.id)
    // Traits that `tabmq` does not export are how the engine extends released types.
    const isInternal = impl.trait && (!trait || trait[0].startsWith('tabmq')) && !api.paths.has(api.find(impl.trait.id))
    if (impl.is_negative || isInternal || IGNORED.test(String(trait))) continue
    if (/^(&\S* ?)?_\//.test(syntax(api, '').type(impl.for))) continue
    const ids = [...JSON.stringify([impl.for, impl.trait]).matchAll(/"id":"(.*?)"/g)]
    const block = ids.map(([, id]) => api.paths.get(api.find(id))).find(Boolean)
    if (block) impls.set(block, [...(impls.get(block) ?? []), impl])
  }
  for (const [block, list] of impls) add(block, implChecks(api, block, list))
  for (const lines of checks.values()) foldSetters(lines)
  return checks
}

function moduleChecks(api, block, members) {
  const print = syntax(api, block)
  return members.flatMap(({ name, id, item }) => {
    if (item?.inner.function ?? item?.inner.constant) return valueCheck(print, `It::${name}`, item)
    if (item?.inner.module) return []
    if (!item) return `same!(It::${name}, ${print.path({ id })});`
    const type = item.inner.struct ?? item.inner.enum ?? item.inner.type_alias
    if (!type && !item.inner.trait) return `{ use It::${name}; } // unchecked: all but the name`
    if (api.paths.get(item) === `${block}::${name}`.replace(/^tabmq::/, '')) return []
    return type?.generics.params.length === 0 ? `same!(It::${name}, ${print.path({ id })});` : `{ use It::${name}; }`
  })
}

/** A function or a constant. `outer` has the generics of its impl or trait, and `more` further parameters. */
function valueCheck(print, callee, { name, inner }, outer = NO_GENERICS, more = []) {
  const { params, where } = print.generics(outer, inner.function?.generics ?? NO_GENERICS)
  params.push(...more)
  if (!inner.function) {
    const check = `let _: ${print.type((inner.constant ?? inner.assoc_const).type)} = ${callee};`
    return params.length ? nested(`fn f${declare(params)}()${where} { ${check} }`) : check
  }
  const { sig, header, generics } = inner.function
  const inputs = sig.inputs.map(([, input]) => print.type(input))
  let output = print.returns(sig.output)
  // The feature `mutations`, which the tests switch on, takes `const` from this function.
  const prefix = header.is_async ? 'async ' : header.is_const && name !== 'mutated' ? 'const ' : ''
  // `_` in a function pointer can't stand for a type that borrows.
  const mayBorrow = !isNamed(output) && JSON.stringify(sig.output).includes(`"'_"`)
  const isPlain = !prefix && !mayBorrow && !params.length && !/\bimpl /.test(inputs + output)
  // Without `self`, Rust does not know which argument the result borrows from.
  const self = sig.inputs[0]?.[0] === 'self' && sig.inputs[0][1].borrowed_ref
  if (self && /&(?!')|'_/.test(output) && (!isPlain || /.[&']/.test(inputs.join()))) {
    const lifetime = self.lifetime ?? "'it"
    if (!self.lifetime) params.push(lifetime)
    inputs[0] = inputs[0].replace(/^&(?!')/, `&${lifetime} `)
    output = output.replace(/&(?!')/g, `&${lifetime} `).replaceAll("'_", lifetime)
  }
  if (isPlain)
    return `let _: ${params.length ? `for${angled(params)} ` : ''}fn(${inputs.join(', ')})${output} = ${callee};`
  const types = print.generics(generics).names.filter((param) => param[0] !== "'")
  const args = inputs.map((input, index) => (isNamed(input) ? `a${index}` : `any::<${input}>()`))
  const call = `${callee}${types.length ? `::${angled(types)}` : ''}(${args.join(', ')})${header.is_async ? '.await' : ''}`
  const head = `${prefix}fn f${declare(params)}(${inputs
    .map((input, index) => `a${index}: ${input}`)
    .filter(isNamed)
    .join(', ')})`
  if (!isNamed(head + where) || /\bimpl /.test(call)) return nested(`${head}${output}${where} { ${call} }`)
  return isNamed(output)
    ? `{ ${head}${output}${where} { ${call} } }`
    : `{ ${head}${where} { ${call}; } } // unchecked:${output}`
}

function typeChecks(api, block, item) {
  const { generics, variants, type: target } = item.inner.struct ?? item.inner.enum ?? item.inner.type_alias
  const { names, params, where } = syntax(api, block).generics(generics)
  const self = `It${angled(names)}`
  const print = syntax(api, block, { Self: self })
  const scoped = (check) => (params.length ? `{ fn f${angled(params)}(_: ${self})${where} { ${check} } }` : check)
  const prefix = params.length ? `It::${angled(names)}` : 'It'

  function shape(path, owner) {
    const { kind } = owner.inner.struct ?? owner.inner.variant
    if (typeof kind === 'string') return isOpen(owner) ? `fields!(${path} {} ..);` : `let _: ${self} = ${path};`
    const named = kind.plain ?? kind.struct
    const fields = (named?.fields ?? kind.tuple).filter(Boolean).map(api.find)
    const types = fields.map(({ inner }) => print.type(inner.struct_field))
    const hasMore = isOpen(owner) || (named?.has_stripped_fields ?? kind.tuple.includes(null))
    if (!named && !hasMore) return `let _: fn(${types.join(', ')}) -> ${self} = ${path};`
    const list = fields.map(({ name }, index) => `${raw(name)}: ${types[index]}`)
    return `fields!(${path} {${list.join(', ')}}${hasMore ? ' ..' : ''});`
  }

  if (target) return [scoped(`same!(${self}, ${print.type(target)});`)]
  if (!variants) return [scoped(shape(prefix, item))]
  const all = variants.map(api.find)
  const isUnit = (variant) => variant.inner.variant.kind === 'plain' && !isOpen(variant)
  const patterns = all.map((variant) => variant.name + (isUnit(variant) ? '' : ' {..}'))
  const numbered = all.filter(({ inner }) => inner.variant.discriminant && all.every(isUnit))
  const numbers = numbered.map(({ name, inner }) => `${name} = ${inner.variant.discriminant.value}`)
  return [
    `variants!(${self}: ${patterns.join(', ')}${isOpen(item) ? '; _' : ''});`,
    ...(numbers.length ? [`numbers!(${numbers.join(', ')});`] : []),
    ...all.filter((variant) => !isUnit(variant)).map((variant) => shape(`${prefix}::${variant.name}`, variant)),
  ].map(scoped)
}

/** Uses each member of a trait, and implements the required ones. */
function traitChecks(api, block, trait) {
  const user = syntax(api, block, { Self: 'Me' })
  const print = syntax(api, block)
  const { names, params } = print.generics(trait.generics)
  const it = `It${angled(names)}`
  const supertraits = print.bounds(trait.bounds)
  const members = trait.items.map(api.find)
  const types = members.filter(({ inner }) => inner.assoc_type)
  const required = members.flatMap(({ name, inner: { assoc_type: type, assoc_const: constant, function: method } }) => {
    if (type) return `type ${name} = My${name};`
    if (constant) return constant.value ? [] : `const ${name}: ${print.type(constant.type)} = any();`
    if (method.has_body) return []
    const own = print.generics(method.generics)
    const inputs = method.sig.inputs.map(([arg, input]) => `${arg === 'self' ? arg : '_'}: ${print.type(input)}`)
    const rest = `(${inputs.join(', ')})${print.returns(method.sig.output)}${own.where}`
    return `${method.header.is_async ? 'async ' : ''}fn ${name}${angled(own.params)}${rest} { any() }`
  })
  const chosen = types.map(({ name, inner }) => `My${name}: ${print.bounds(inner.assoc_type.bounds)}`)
  const mine = `Me<(My, ${types.map(({ name }) => `My${name}`).join(', ')})>`
  const lines = members
    .filter((member) => !types.includes(member))
    .map((member) => valueCheck(user, `<Me as ${it}>::${member.name}`, member, trait.generics, [`Me: ${it}`]))
  const impl = `impl${angled([...params, 'My', ...chosen])} ${it} for ${mine} where Self: ${supertraits}`
  lines.push(nested(`struct Me<T>(T); ${impl} { ${required.join(' ')} }`))
  if (supertraits) lines.push(nested(`fn f${angled(params)}(it: impl ${it}) -> impl Sized + ${supertraits} { it }`))
  const object = `It${angled([...names, ...types.map(({ name }) => `${name} = My${name}`)])}`
  if (trait.is_dyn_compatible) lines.push(nested(`fn f${angled([...params, ...chosen])}(_: &dyn ${object}) {}`))
  return lines
}

function implChecks(api, block, impls) {
  const lines = []
  let traits = []
  for (const impl of impls) {
    const self = syntax(api, block).type(impl.for).replaceAll("'_", "'own")
    const more = self.includes("'own") ? ["'own"] : []
    const print = syntax(api, block, { Self: self })
    const members = impl.items.map(api.find).filter(Boolean)
    if (!impl.trait) {
      const owner = self === 'It' ? self : `<${self}>`
      lines.push(...members.map((member) => valueCheck(print, `${owner}::${member.name}`, member, impl.generics, more)))
      continue
    }
    const types = members.filter(({ inner }) => inner.assoc_type)
    const trait = print.path(
      impl.trait,
      types.map(({ name, inner }) => `${name} = ${print.type(inner.assoc_type.type)}`),
    )
    // rustdoc leaves the type's own bounds out of the impl of an auto trait.
    const own = impl.is_synthetic ? api.find(impl.for.resolved_path.id).inner.struct?.generics : undefined
    const { params, where } = print.generics({ ...impl.generics, params: (own ?? impl.generics).params })
    if (self === 'It' && !params.length && !/[&'/]/.test(trait)) traits.push(trait)
    else
      lines.push(
        nested(
          `fn f${declare([...params, ...more])}(it: ${self}) -> impl ${trait.replace(/&(?!')/g, "&'static ").replaceAll("'_", "'static")}${where} { it }`,
        ),
      )
  }
  if (AUTO.every((name) => traits.includes(name))) traits = ['Auto', ...traits.filter((name) => !AUTO.includes(name))]
  return traits.length ? [...lines, `is!(${traits.sort().join(' + ')});`] : lines
}

/**
 * Each of Kafka's messages has a setter for each field, so one line can check both.
 * @param {Set<string>} lines
 */
function foldSetters(lines) {
  const line = [...lines].find((one) => /^fields!\(It \{.+\}\);$/.test(one))
  const fields = [...(line ?? '').matchAll(/(\w+): (.+?)(?=, [\w#]+: |\})/g)]
  const setters = fields.map(([, name, type]) => `let _: fn(It, ${type}) -> It = It::with_${name};`)
  if (!line || !setters.every((setter) => lines.has(setter))) return
  for (const folded of [line, ...setters]) lines.delete(folded)
  lines.add(line.replace('fields!', 'message!'))
}
