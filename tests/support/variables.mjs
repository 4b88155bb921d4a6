// The variables that give a test other seeds or more rounds. A wrong value throws, since a loop over it would run no
// round and pass.

/**
 * The first seed and the count, from a variable in the form FIRST,COUNT.
 * @param {string} variable
 * @param {[first: number, count: number]} otherwise
 */
export const seedsFrom = (variable, otherwise) =>
  read(variable, /^\d{1,9},[1-9]\d{0,8}$/, 'FIRST,COUNT with a count of at least 1, such as 1,20') ?? otherwise

/**
 * One seed, or a number of rounds.
 * @param {string} variable
 * @param {number} otherwise
 */
export const numberFrom = (variable, otherwise) =>
  read(variable, /^[1-9]\d{0,8}$/, 'a whole number from 1 to 999999999')?.[0] ?? otherwise

/**
 * @param {string} variable
 * @param {RegExp} form
 * @param {string} expected the form in words
 */
function read(variable, form, expected) {
  const text = process.env[variable]
  if (!text) return undefined
  if (!form.test(text)) throw new Error(`${variable} must be ${expected}, not ${text}`)
  return text.split(',').map(Number)
}
