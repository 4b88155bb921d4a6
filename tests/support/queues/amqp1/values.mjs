// AMQP 1.0's composite types on top of rhea's codec, and a notation that shows each value's type.
import rhea from 'rhea'

/**
 * rhea's declarations lack the reader and the writer.
 * @type {Record<string, any>}
 */
export const types = rhea.types

/** The descriptor and the fields of each. A field is `name`, `name:type` or `name:type=default`. */
const COMPOSITES = {
  open: '10 container hostname maxFrame:uint channelMax:ushort idle:uint outLocales inLocales offered:symbols desired:symbols properties:fields',
  begin: '11 remoteChannel:ushort nextOut:uint inWindow:uint outWindow:uint handleMax:uint',
  attach:
    '12 name handle:uint isReceiver sendMode:ubyte=2 receiveMode:ubyte=0 source target unsettled incomplete initialCount:uint maxMessage:ulong offered:symbols desired:symbols properties:fields',
  flow: '13 nextIn:uint inWindow:uint nextOut:uint outWindow:uint handle:uint count:uint credit:uint available:uint drain echo properties:fields',
  transfer: '14 handle:uint id:uint tag format:uint settled more receiveMode:ubyte state resume aborted',
  disposition: '15 isReceiver first:uint last:uint settled state',
  detach: '16 handle:uint closed error',
  end: '17 error',
  close: '18 error',
  error: '1d condition:symbol description info:fields',
  accepted: '24',
  rejected: '25 error',
  released: '26',
  modified: '27 failed undeliverableHere annotations:fields',
  source:
    '28 address durable:uint=0 expiry:symbol=session-end timeout:uint=0 dynamic nodeProperties:fields distribution:symbol filter:fields defaultOutcome outcomes:symbols capabilities:symbols',
  target:
    '29 address durable:uint=0 expiry:symbol=session-end timeout:uint=0 dynamic nodeProperties:fields capabilities:symbols',
  coordinator: '30 capabilities:symbols',
  declare: '31 globalId',
  discharge: '32 transaction fail',
  declared: '33 transaction',
  transactional: '34 transaction outcome',
  mechanisms: '40 mechanisms:symbols',
  init: '41 mechanism:symbol response hostname',
  outcome: '44 code:ubyte',
  header: '70 durable priority:ubyte=4 ttl:uint firstAcquirer deliveryCount:uint=0',
  properties:
    '73 messageId userId to subject replyTo correlationId contentType:symbol contentEncoding:symbol expiresAt:timestamp createdAt:timestamp groupId groupSequence:uint replyToGroupId',
}
/** The sections of a message, from the descriptor 0x70 on. */
const SECTIONS = 'header delivery annotations properties application data sequence value footer'.split(' ')

const LAYOUTS = Object.entries(COMPOSITES).map(([name, text]) => {
  const [code, ...fields] = text.split(' ')
  return { name, code: parseInt(code, 16), fields: fields.map((field) => field.split(/[:=]/)) }
})
const layoutOf = (typed) => LAYOUTS.find(({ code }) => code === typed.descriptor?.value)

export const described = (descriptor, value) => types.wrap_described(value, descriptor)
export const { wrap_symbol: symbol, wrap_long: long, wrap_int: int, wrap_ulong: ulong, wrap_uuid: uuid } = types

function wrap(type, value) {
  if (value === undefined || value === null || !type) return types.wrap(value)
  if (type === 'symbols') return types.wrap_array(value, types.Sym8.typecode)
  return types[type === 'fields' ? 'wrap_symbolic_map' : `wrap_${type}`](value)
}

/** A composite value, such as `make('modified', { failed: true })`. */
export function make(name, values = {}) {
  const { code, fields } = LAYOUTS.find((layout) => layout.name === name)
  const list = fields.map(([field, type]) => wrap(type, values[field]))
  while (list.at(-1)?.value === null) list.pop()
  return described(code, list)
}

/**
 * A composite's fields as plain values, with its `kind`, and its `typed` fields.
 * @returns {Record<string, any>}
 */
export function fieldsOf(composite) {
  const { name, fields } = layoutOf(composite)
  const typed = Object.fromEntries(fields.map(([field], at) => [field, composite.value[at] ?? types.Null()]))
  const plain = Object.entries(typed).map(([field, { value }]) => [field, value])
  return { ...Object.fromEntries(plain), kind: name, typed, composite }
}

/** @returns {Buffer} */
export function encode(...values) {
  const writer = new types.Writer()
  for (const value of values) writer.write(value)
  return writer.toBuffer()
}

/** The bytes of a message, which is given as bytes, as the text of a data section, or by the names of its sections. */
export function encodeMessage(message) {
  if (Buffer.isBuffer(message)) return message
  const sections = typeof message === 'string' ? { data: message } : message
  return Buffer.concat(
    SECTIONS.flatMap((name, at) => {
      const value = sections[name]
      if (value === undefined) return []
      if (name in COMPOSITES) return [encode(make(name, value))]
      // rhea gives a value only one descriptor, but a body can have its own.
      const section = (content) => Buffer.concat([Buffer.from([0, 0x53, 0x70 + at]), encode(types.wrap(content))])
      if (name === 'data') return [value].flat().map((part) => section(Buffer.from(part)))
      return [section(/delivery|annotations|footer/.test(name) ? wrap('fields', value) : value)]
    }),
  )
}

/**
 * @param {Buffer} bytes
 * @returns {{ name: string, typed: any, bytes: Buffer }[]}
 */
export function sectionsOf(bytes) {
  const reader = new types.Reader(bytes)
  const sections = []
  while (reader.remaining()) {
    const start = reader.position
    const typed = reader.read()
    const name = SECTIONS[typed.descriptor.value - 0x70] ?? typed.descriptor.value
    sections.push({ name, typed, bytes: bytes.subarray(start, reader.position) })
  }
  return sections
}

/** Leaves out the fields that have their default value. */
function shownComposite({ name, fields }, values) {
  const shown = fields.flatMap(([field, type, usual], at) => {
    const value = values[at]?.value ?? false
    if (value === false || String(value) === usual || (Array.isArray(value) && type && !value.length)) return []
    if (field === 'description') return [`«${value}»`]
    if (value === true) return [field]
    if (type === 'symbols') return [`${field}=[${[value].flat().sort().join(' ')}]`]
    return [`${field}=${type?.startsWith('u') ? value : show(values[at])}`]
  })
  return shown.length ? `${name}(${shown.join(' ')})` : name
}

/** Shows a value without its descriptor. The width of an encoding doesn't show, and maps are sorted. */
export function showPlain({ type, value }) {
  const name = type.name.replace(/^Small|\d+$/g, '').toLowerCase()
  if (name === 'list') return `[${value.map(show).join(' ')}]`
  if (name === 'array') return `array[${value.map(show).join(' ')}]`
  if (name === 'map') {
    const pairs = value.flatMap((key, at) => (at % 2 ? [] : [`${show(key)}=${show(value[at + 1])}`]))
    return `{${pairs.sort().join(' ')}}`
  }
  if (name === 'str') return JSON.stringify(value)
  if (name === 'sym') return `:${value}`
  if (name === 'vbin' && /^[ -~]*$/.test(value.toString('latin1'))) return `b"${value}"`
  if (Buffer.isBuffer(value)) return `${name === 'vbin' ? 'binary' : name}(${value.toString('hex')})`
  if (name === 'boolean') return String(Boolean(value))
  return /null|true|false/.test(name) ? name : `${name}(${Number(value)})`
}

/** @returns {string} */
export function show(typed) {
  if (!typed.descriptor) return showPlain(typed)
  const layout = layoutOf(typed)
  return layout ? shownComposite(layout, typed.value) : `@${showPlain(typed.descriptor)}(${showPlain(typed)})`
}

/**
 * Shows the sections with these names, or all. One that says nothing is left out.
 * @param {Buffer} bytes
 */
export function showMessage(bytes, names = SECTIONS) {
  return sectionsOf(bytes)
    .filter(({ name }) => names.includes(name))
    .map(({ name, typed }) => (name in COMPOSITES ? show(typed) : `${name}:${showPlain(typed)}`))
    .filter((text) => !/^(header|properties|(delivery|annotations|application):\{\})$/.test(text))
    .join(' ')
}

/** The text of a delivery's body. */
export const bodyOf = ({ bytes }) =>
  String(sectionsOf(bytes).find(({ name }) => name === 'data' || name === 'value')?.typed.value)

export const UUID = Buffer.from('00112233445566778899aabbccddeeff', 'hex')
