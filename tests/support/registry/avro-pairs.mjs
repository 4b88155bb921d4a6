// Random Avro schemas. A few are invalid, because a union has a type twice.
import { createHash } from 'node:crypto'

const SIMPLE = [
  ...['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'],
  { type: 'string' },
  { type: 'long', logicalType: 'timestamp-millis' },
  { type: 'bytes', logicalType: 'decimal', precision: 30, scale: 4 },
]
const hash = (text) => createHash('md5').update(text).digest().readUInt32BE()

const VALUES = { null: null, boolean: false, string: '', bytes: '', fixed: '', enum: 'A', array: [], map: {} }

/** A valid default. Java's comparison also takes an invalid one, on which its reader then fails. */
function valueOf(type) {
  if (Array.isArray(type)) return valueOf(type[0])
  if (type.fields) return Object.fromEntries(type.fields.map((field) => [field.name, valueOf(field.type)]))
  const kind = type.type ?? type
  return kind in VALUES ? VALUES[kind] : 0
}

/**
 * Two schemas that differ in a few decisions.
 * @param {number} seed
 */
export const randomPair = (seed) => [false, true].map((isChanged) => randomSchema(seed, isChanged))

function randomSchema(seed, isChanged) {
  const defined = []
  // A decision depends only on its place, so changing one leaves the others as they are.
  const at = (place) => (what, choices) => {
    const number = hash(`${seed} ${place} ${what}`)
    return choices[(isChanged && number % 11 === 0 ? number >>> 20 : number >>> 8) % choices.length]
  }
  function type(place, outer, isBranch = false) {
    const pick = at(place)
    const nested =
      place.length < 4 ? ['record', 'record', 'array', 'map', ...(isBranch ? [] : ['union', 'union', 'known'])] : []
    const kind =
      place === '' && seed % 4 ? 'record' : pick('kind', ['simple', 'simple', 'simple', 'enum', 'fixed', ...nested])
    const some = (all) => all.filter((item, index) => index === 0 || pick(`has ${item}`, [true, true, false]))
    if (kind === 'simple') return pick('simple', SIMPLE)
    if (kind === 'known') return defined.length ? ['null', pick('known', defined)] : 'null'
    if (kind === 'array') return { type: kind, items: type(`${place}i`, outer) }
    if (kind === 'map') return { type: kind, values: type(`${place}i`, outer) }
    if (kind === 'union') return some(['x', 'y', 'z']).map((branch) => type(place + branch, outer, true))
    const namespace = pick('namespace', [undefined, undefined, 'com.shop', 'org'])
    const inner = namespace ?? outer
    const name = pick('name', ['T', 'T', 'T', 'U']) + place
    const named = {
      type: kind,
      name,
      namespace,
      aliases: pick('aliases', [undefined, [], [`T${place}`, `org.U${place}`]]),
    }
    defined.push(inner ? `${inner}.${name}` : name)
    if (kind === 'enum') return { ...named, symbols: some(['A', 'B', 'C']), default: pick('default', [undefined, 'A']) }
    if (kind === 'fixed')
      return {
        ...named,
        size: pick('size', [5, 6]),
        ...pick('logical', [{}, { logicalType: 'decimal', precision: 11 }]),
      }
    const fields = some(['a', 'b', 'c']).map((field) => ({
      name: pick(`name ${field}`, [field, field, `${field}2`]),
      type: type(place + field, inner),
      aliases: pick(`aliases ${field}`, [undefined, [`${field}3`]]),
      default: pick(`default ${field}`, [undefined, null]),
    }))
    for (const field of fields) if (field.default === null) field.default = valueOf(field.type)
    for (const field of fields) field.aliases?.push(field.name.length > 1 ? field.name[0] : `${field.name}2`)
    return { ...named, fields }
  }
  return type('', '')
}
