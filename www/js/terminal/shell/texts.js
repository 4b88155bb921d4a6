// The commands that make a text: `echo`, `printf`, `seq`, `date` and `uuidgen`.
import { fail, lacks, shortened } from '../refusal.js'
import { EXPANSION_MAX, checkLength, giveWay } from './limits.js'
import { optionsOf } from './options.js'
import { remembered } from './remembered.js'

/** @import { Builtin } from '../types.js' */

/** @type {Record<string, string>} */
const ESCAPES = { a: '\x07', b: '\b', e: '\x1b', E: '\x1b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v', '\\': '\\' }
const CONVERSION = /(%[-+0]{0,3}\d{0,4}(?:\.\d{1,2})?.?)/s
/** About how many characters `seq` writes at once. */
const CHUNK_LENGTH = 8192
/** @type {Record<string, number>} */
const SECONDS = { second: 1, sec: 1, minute: 60, min: 60, hour: 3600, day: 86_400, week: 604_800 }

/** @type {Builtin} */
export function echo([...args], { stdout }) {
  let flags = ''
  while (/^-[neE]+$/.test(args[0])) flags += args.shift()
  const text = args.join(' ')
  return stdout((/e[^E]*$/.test(flags) ? unescaped('echo', text) : text) + (flags.includes('n') ? '' : '\n'))
}

/** @type {Builtin} */
export function printf(args, { stdout }) {
  if (/^-[^-]/.test(args[0])) lacks('printf', args[0])
  const [format = '', ...values] = args[0] === '--' ? args.slice(1) : args
  return stdout(formatted(format, values))
}

/** Texts and conversions take turns. */
const piecesOfFormat = remembered((format) =>
  format.split(CONVERSION).map((piece, at) => (at % 2 ? piece : unescaped('printf', piece, '"\''))),
)

/**
 * @param {string} format It is used again while there are values.
 * @param {string[]} values
 */
function formatted(format, values) {
  const pieces = piecesOfFormat(format)
  let text = ''
  let used = 0
  do {
    for (const [at, piece] of pieces.entries()) {
      text += at % 2 === 0 ? piece : piece === '%%' ? '%' : converted(piece, values[used++] ?? '')
      checkLength(text.length, EXPANSION_MAX, 'printf')
    }
  } while (used > 0 && used < values.length)
  return text
}

/**
 * @param {string} conversion such as `%03d`
 * @param {string} value
 */
function converted(conversion, value) {
  const [, flags, digits, precision, letter] =
    /^%([-+0]*)(\d*)(?:\.(\d+))?([sbdifg])$/.exec(conversion) ?? lacks('printf', conversion)
  const width = Number(digits)
  let text = letter === 'b' ? unescaped('printf', value) : value
  if ('sb'.includes(letter)) text = precision ? text.slice(0, Number(precision)) : text
  else {
    if (!('di'.includes(letter) ? /^(-?(0|[1-9]\d{0,18}))?$/ : /^-?\d{0,15}(\.\d+)?$/).test(value))
      fail(`printf: ${shortened(value)}: invalid number`)
    if (precision && letter !== 'f') lacks('printf', conversion)
    const number = letter === 'f' ? Number(value).toFixed(Number(precision ?? 6)) : value || '0'
    const sign = number.startsWith('-') ? '-' : flags.includes('+') ? '+' : ''
    const zeros = flags.includes('0') && !flags.includes('-') ? width - sign.length : 0
    text = sign + number.replace('-', '').padStart(zeros, '0')
  }
  return flags.includes('-') ? text.padEnd(width) : text.padStart(width)
}

/**
 * @param {string} name of the command
 * @param {string} text
 * @param {string} [literals] further characters that lose their backslash
 */
export const unescaped = (name, text, literals = '') =>
  text.replace(/\\(0[0-7]{0,3}|x[\da-fA-F]{1,2}|u[\da-fA-F]{4}|.)/gs, (escape, code) => {
    const number = /^(0|[xu].)/.test(code) ? parseInt(code.slice(1) || '0', code[0] === '0' ? 8 : 16) : undefined
    // Bash would send a byte that is no text, or cut the text short.
    if (number === undefined ? /[1-7cU]/.test(code) : number > 127 && code[0] !== 'u') lacks(name, escape)
    if (number !== undefined) return String.fromCharCode(number)
    return ESCAPES[code] ?? (literals.includes(code) ? code : escape)
  })

/** @type {Builtin} */
export async function seq(args, { stdout, signal }) {
  const from = args.findIndex((arg, at) => /^-?\d+$/.test(arg) && !/^-[sf]$/.test(args[at - 1]))
  const { flags, operands } = optionsOf('seq', args.slice(0, from), 'ws:f:')
  const given = args.slice(from)
  if (from < 0 || operands.length > 0 || given.length > 3 || !given.every((arg) => /^-?\d{1,15}$/.test(arg)))
    lacks('seq', args.join(' '))
  const numbers = given.map(Number)
  const last = numbers.pop() ?? 0
  const [first = 1, step = 1] = numbers
  if (step === 0) fail("seq: invalid Zero increment value: '0'")
  const format = flags.f ?? (flags.w && `%0${Math.max(...given.map(({ length }) => length))}d`)

  const count = Math.floor((last - first) / step) + 1
  let text = ''
  for (let at = 0; at < count; at++) {
    const number = String(first + at * step)
    text += (format ? formatted(format, [number]) : number) + (at < count - 1 ? (flags.s ?? '\n') : '\n')
    if (at < count - 1 && text.length < CHUNK_LENGTH) continue
    await stdout(text)
    await giveWay(signal)
    text = ''
  }
}

/** @type {Builtin} */
export function date(args, { stdout }) {
  const isoAt = args.findIndex((arg) => /^(-I|--iso-8601=?)(s(econds)?|date)?$/.test(arg))
  const others = args.filter((_, at) => at !== isoAt)
  const { flags, operands } = optionsOf('date', others, 'ud:', { utc: 'u', date: 'd' })
  const iso = isoAt >= 0 && (/[I=]s/.test(args[isoAt]) ? '+%FT%T%:z' : '+%F')
  const [format = iso || '+%a %b %e %T %Z %Y', other] = operands
  if (other || !format.startsWith('+')) lacks('date', other ?? format)

  const ms = timeOf(flags.d ?? 'now', Boolean(flags.u))
  const offset = flags.u ? 0 : -new Date(ms).getTimezoneOffset()
  const shifted = new Date(ms + offset * 60_000)
  const [Y, m, d, H, M, S, millis] = shifted.toISOString().split(/\D/)
  const [a, , b] = shifted.toUTCString().split(/,? /)
  const zone = (offset < 0 ? '-' : '+') + new Date(Math.abs(offset) * 60_000).toISOString().slice(11, 16)
  const z = zone.replace(':', '')
  /** @type {Record<string, string>} */
  const fields = {
    ...{ Y, m, d, H, M, S, a, b, z, ':z': zone, Z: offset ? z : 'UTC', y: Y.slice(2), e: d.replace(/^0/, ' ') },
    ...{ F: `${Y}-${m}-${d}`, T: `${H}:${M}:${S}`, s: String(Math.floor(ms / 1000)), '%': '%' },
    ...{ '3N': millis, '6N': `${millis}000`, N: `${millis}000000` },
  }
  return stdout(`${format.slice(1).replace(/%([36:]?.)/g, (field, name) => fields[name] ?? lacks('date', field))}\n`)
}

/**
 * @param {string} text such as `@1700000000`, `5 minutes ago` or `2026-01-31 12:00`
 * @param {boolean} isUtc
 */
function timeOf(text, isUtc) {
  if (/^@\d{1,11}$/.test(text)) return Number(text.slice(1)) * 1000
  const relative = { now: '0 sec', yesterday: '-1 day', tomorrow: '1 day' }[text] ?? text
  const [, count, unit, ago] = /^([-+]?\d{1,4}) ?([a-z]+?)s?( ago)?$/.exec(relative) ?? []
  if (Object.hasOwn(SECONDS, unit)) return Date.now() + Number(count) * SECONDS[unit] * (ago ? -1000 : 1000)
  const [, day, time = '00:00', zone = isUtc ? 'Z' : ''] =
    /^(\d{4}-\d\d-\d\d)(?:[T ]([\d:.]+)(Z|[-+]\d\d:\d\d)?)?$/.exec(text) ?? []
  const ms = day ? Date.parse(`${day}T${time}${zone}`) : NaN
  return Number.isNaN(ms) ? lacks('date', text) : ms
}

/** @type {Builtin} */
export const uuidgen = (_, { stdout }) => stdout(`${crypto.randomUUID()}\n`)
