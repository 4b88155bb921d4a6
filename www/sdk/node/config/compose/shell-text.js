// What a shell and its simplest tools do with text: parameter expansions, `read`, `test`, `echo`, `cat` and `xargs`.

/** Stands in a word for what only running the script would tell. */
export const UNKNOWN = '\0'

/** A line that only prints. */
const PRINTING = /^[ \t]*(?:echo|printf)[ \t](?!.*\$\()[^\n;&|<>`]*$/gm

/**
 * Lets such a line have bytes that are not text. They become unknown, in case the script captures its output.
 * @param {string} script with U+FFFD for those bytes
 */
export const withUnknownPrints = (script) => script.replace(PRINTING, (line) => line.replaceAll('\ufffd', UNKNOWN))

/** The greatest length of a replacement's result. */
const LENGTH_MAX = 1_000_000

/**
 * The result of `${NAME%%:*}` and the like. A pattern can have one `*`, and no other wildcard.
 * @param {string} value
 * @param {string} operation what follows the name
 */
export function applyExpansion(value, operation) {
  if (operation === '' || /^:?\?/.test(operation)) return value
  if (value.includes(UNKNOWN)) return UNKNOWN
  if (operation === '^^') return value.toUpperCase()
  if (operation === ',,') return value.toLowerCase()
  const [, offset, length = Infinity] = /^:(\d+)(?::(\d+))?$/.exec(operation) ?? []
  if (offset) return value.slice(Number(offset), Number(offset) + Number(length))

  const [, all, from, to = ''] = /^\/(\/?)([^/*?[\\#%'"]+)(?:\/([^\\'"]*))?$/.exec(operation) ?? []
  if (from && value.length * to.length <= LENGTH_MAX) return value[all ? 'replaceAll' : 'replace'](from, () => to)

  const [, operator, head, tail] = /^(##?|%%?)([^*?[\\'"]*)(?:\*([^*?[\\'"]*))?$/.exec(operation) ?? []
  if (!operator) return UNKNOWN
  const isLongest = operator.length === 2
  if (operator[0] === '#') {
    if (!value.startsWith(head)) return value
    const rest = value.slice(head.length)
    if (tail === undefined) return rest
    const at = isLongest ? rest.lastIndexOf(tail) : rest.indexOf(tail)
    return at < 0 ? value : rest.slice(at + tail.length)
  }

  const end = tail ?? head
  if (!value.endsWith(end)) return value
  const rest = value.slice(0, value.length - end.length)
  if (tail === undefined) return rest
  const at = isLongest ? rest.indexOf(head) : rest.lastIndexOf(head)
  return at < 0 ? value : rest.slice(0, at)
}

/**
 * Splits a text at the characters of IFS. The last of `maxFields` fields has the rest.
 * @param {string} text
 * @param {string} separators
 */
export function fieldsOf(text, separators, maxFields = Infinity) {
  if (separators.includes(UNKNOWN)) return [UNKNOWN]
  const separatorSet = new Set(separators)
  const fields = ['']
  let isAfterBlank = false
  for (const character of text) {
    const isBlank = separatorSet.has(character) && /\s/.test(character)
    if (isBlank && isAfterBlank) continue
    if (separatorSet.has(character) && fields.length < maxFields) fields.push('')
    else fields[fields.length - 1] += character
    isAfterBlank = isBlank && fields[fields.length - 1] === ''
  }
  return fields
}

/**
 * Splits a text into lines, without empty lines and comments, which the scripts that read such a list skip.
 * @param {string} text
 */
export const linesOf = (text) => text.split(/\r?\n/).filter((line) => !/^\s*(#|$)/.test(line))

/**
 * What a command prints.
 * @param {string[]} words
 * @param {string} input
 * @param {(path: string) => string} read
 */
export function outputOf([name, ...rest], input, read) {
  if (name === 'cat') return rest.length > 0 ? rest.map(read).join('') : input
  if (name === 'echo' && !/^-|\\/.test(rest.join(' '))) return `${rest.join(' ')}\n`
  if (name === 'printf' && rest[0] === '%s\\n') return `${rest.slice(1).join('\n')}\n`
  return UNKNOWN
}

/**
 * The result of `test`, if the files decide it.
 * @param {string[]} words
 * @param {(path: string) => boolean} isMounted
 */
export function evalTest([name, ...rest], isMounted) {
  const [a, operator, b, more] = rest.slice(Number(rest[0] === '!'), name === 'test' ? undefined : -1)
  /** @type {boolean | undefined} */
  let result
  if (more || rest.join().includes(UNKNOWN)) return undefined
  if (/^-(eq|ne)$/.test(operator) && ![a, b].every((one) => /^(0|[1-9]\d*)$/.test(one))) return undefined
  if (/^-[nz]$/.test(a) && b === undefined) result = (a === '-z') === !operator
  else if (/^([!=]?=|-eq|-ne)$/.test(operator) && !/[*?[]/.test(b)) result = (a === b) !== /!|ne/.test(operator)
  // Data volumes are not used, so Kafka's folder is never formatted.
  else if (a === '-f' && operator)
    result = operator.endsWith('/meta.properties') ? false : isMounted(operator) || undefined
  return result === undefined ? result : result !== (rest[0] === '!')
}

/**
 * The commands that `xargs` runs.
 * @param {string[]} words after its name
 * @param {string} input
 */
export function* xargsCommands(words, input) {
  /** @type {Map<string, string>} */
  const flags = new Map()
  let at = 0
  for (; words[at]?.startsWith('-'); at++) {
    const flag = words[at][1]
    const value = words[at].slice(2)
    flags.set(flag, value || ('adEILnPs'.includes(flag) ? (words[++at] ?? '') : ''))
  }

  const command = words.slice(at)
  const text = [...flags.keys()].every((flag) => 'ILnPrt'.includes(flag)) ? input : UNKNOWN
  const lines = linesOf(text).map((line) => line.trim())
  const placeholder = flags.get('I')
  if (placeholder) {
    const isShort = (/** @type {string} */ line) => line.length * command.join().length <= LENGTH_MAX
    for (const line of lines)
      yield command.map((word) => word.replaceAll(placeholder, () => (isShort(line) ? line : UNKNOWN)))
    return
  }

  const items = flags.has('L') ? lines : lines.flatMap((line) => line.split(/\s+/))
  const size = Math.max(1, Number(flags.get('L') ?? flags.get('n')) || items.length)
  for (let from = 0; from < items.length; from += size)
    yield [...command, ...items.slice(from, from + size).flatMap((item) => item.split(/\s+/))]
}
