// Compose's variables: `$NAME`, `${NAME}`, the operators `:-`, `-`, `:+`, `+`, `:?` and `?`, and `$$` for a dollar
// sign.

const DEPTH_MAX = 100
/** Values that refer to each other could otherwise double with each line. */
const LENGTH_MAX = 1_000_000

/**
 * @typedef {object} Variables
 * @property {(name: string) => string | undefined} get
 * @property {(name: string) => void} unset
 */

/**
 * Throws for wrong syntax and for a missing required variable.
 * @param {string} text
 * @param {Variables} variables
 */
export function interpolate(text, variables) {
  if (!text.includes('$')) return text
  const token = /\$\$|\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(\}|:?[-+?])|\$\{?|[{}]|[^${}]+/y

  /**
   * Reads to the end of the text, or of an operator's argument.
   * @param {number} depth
   * @param {boolean} isUsed
   */
  function read(depth, isUsed) {
    if (depth > DEPTH_MAX) throw new Error(`its variables are nested more than ${DEPTH_MAX} deep`)
    let result = ''
    let braces = 0
    for (let match; (match = token.exec(text));) {
      const [matched, bare, braced, operator] = match
      if (matched === '}' && depth > 0 && braces-- === 0) return result
      if (matched === '{') braces++
      if (matched === '${') throw invalid()
      if (bare || operator === '}') result += isUsed ? valueOf(bare ?? braced) : ''
      else if (braced) result += applyOperator(braced, operator, depth, isUsed)
      else result += matched === '$$' ? '$' : matched
      if (result.length > LENGTH_MAX) throw new Error(`a value has more than ${LENGTH_MAX} characters`)
    }
    if (depth > 0) throw invalid()
    return result
  }

  /** @param {string} name */
  function valueOf(name) {
    const value = variables.get(name)
    if (value === undefined) variables.unset(name)
    return value ?? ''
  }

  /**
   * @param {string} name
   * @param {string} operator
   * @param {number} depth
   * @param {boolean} isUsed
   * @returns {string}
   */
  function applyOperator(name, operator, depth, isUsed) {
    const value = variables.get(name)
    const isSet = operator.startsWith(':') ? Boolean(value) : value !== undefined
    const usesArgument = operator.endsWith('+') === isSet
    const argument = read(depth + 1, isUsed && usesArgument)
    if (isUsed && usesArgument && operator.endsWith('?'))
      throw new Error(`it needs the environment variable ${name}${argument && ` (${argument})`}`)
    return usesArgument ? argument : (value ?? '')
  }

  return read(0, true)
}

const invalid = () => new Error('it has a `${` that begins no variable. Write `$$` for a dollar sign')
