// The page's texts in each language.

/**
 * A language's texts and glossary, with those that only Learn and the lessons about queues load.
 * @param {string} lang
 */
async function withQueues(lang) {
  const files = [lang, ...['course', 'queues', 'queues-course', 'queues-lab'].map((area) => `areas/${area}.${lang}`)]
  const modules = await Promise.all(files.map((file) => import(`../../../www/js/i18n/${file}.js`)))
  const merged = (/** @type {string} */ part) => Object.assign({}, ...modules.map((module) => module[part]))
  return { texts: merged('default'), glossary: merged('glossary') }
}

export const CATALOGUES = { en: await withQueues('en'), ko: await withQueues('ko') }

/**
 * Matches texts of the catalogue, one after the other, whatever their parameters are.
 * @param {string} lang
 * @param {string[]} keys
 */
export function wording(lang, ...keys) {
  const texts = keys.map((key) => CATALOGUES[lang].texts[key]).map((entry) => entry.other ?? entry)
  return new RegExp(texts.map((text) => text.replace(/[.()?|+]/g, '\\$&').replace(/\{[^}]+\}/g, '.*?')).join('.*?'))
}
