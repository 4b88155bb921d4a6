// Korean particles have two forms, and the last sound of the word before decides: `{이/가}`, `{을/를}`, `{은/는}`,
// `{과/와}`, `{으로/로}`. The form after a consonant stands first.

/** The number of ㄹ among the 27 final consonants of a Hangul syllable. */
const RIEUL = 8

/**
 * @param {string} before the text so far
 * @param {string} forms such as `을/를`
 */
export function particle(before, forms) {
  const [afterConsonant, afterVowel] = forms.split('/')
  const sound = lastSound(before)
  return sound === 'vowel' || (sound === 'l' && afterConsonant.startsWith('으')) ? afterVowel : afterConsonant
}

/**
 * Quotes and brackets are not spoken.
 * @param {string} text
 * @returns {'vowel' | 'l' | 'consonant'}
 */
function lastSound(text) {
  const spoken = text.slice(-80).normalize()
  const word = /([A-Za-z]+|[\p{L}\d%])[^\p{L}\d%]*$/u.exec(spoken)?.[1] ?? ''
  if (/[가-힣]/.test(word)) {
    const final = (word.charCodeAt(0) - 0xac00) % 28
    return final === 0 ? 'vowel' : final === RIEUL ? 'l' : 'consonant'
  }
  // Digits and abbreviations are read sign by sign. A round number ends in 십, 백, 천 or 만, with a consonant as 영 does.
  if (word.length === 1 || /^[A-Z]+$|^[^aeiouy]+$/.test(word))
    return /[178lr]$/i.test(word) ? 'l' : /[036mn]$/i.test(word) ? 'consonant' : 'vowel'
  // An English word as Korean writes it: mail 메일, name 네임, topic 토픽, but test 테스트. Spelling does not always tell.
  if (/le?$/i.test(word)) return 'l'
  return /([mn]e?|ng|ck|oup|ook|(^|[^aeiou])[aeiou][bckpt])$/i.test(word) ? 'consonant' : 'vowel'
}

/**
 * The text of a parameter, which may be a template of lit, a list, or an element.
 * @param {unknown} value
 * @returns {string}
 */
export function textOf(value) {
  if (Array.isArray(value)) return value.map(textOf).join('')
  if (typeof value === 'string' || typeof value === 'number') return String(value)
  const { strings, values, textContent } = Object(value)
  if (!strings) return textContent ?? ''
  const inner = values.map((/** @type {unknown} */ part) => textOf(part).replace(/[<>]/g, ''))
  // An element that draws its own text, such as a term of the glossary, has it in its last binding.
  return (
    String.raw({ raw: strings }, ...inner)
      .replace(/<[^>]*>/g, '')
      .trim() ||
    (inner.at(-1) ?? '')
  )
}
