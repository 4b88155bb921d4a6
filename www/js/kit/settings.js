// The user's settings for the page, which are kept in this browser: language, theme, and whether shortcuts are on.
import { LANGUAGES, setLanguage } from '../i18n/index.js'
import { option } from '../app.js'

export const THEMES = ['auto', 'light', 'dark']

/** What localStorage has refused. It is lost on a reload. @type {Map<string, string>} */
const refused = new Map()

/**
 * A stored setting, or null.
 * @param {string} name
 */
export function stored(name) {
  try {
    return refused.get(name) ?? localStorage.getItem(`tabmq.${name}`)
  } catch {
    return null
  }
}

/** @param {string} name @param {string} value */
export function store(name, value) {
  try {
    localStorage.setItem(`tabmq.${name}`, value)
    refused.delete(name)
  } catch {
    refused.set(name, value)
  }
}

/** Applies the language and theme from the address, from an earlier choice, or from the browser. */
export function applySettings() {
  const preferred = navigator.languages.map((tag) => tag.slice(0, 2)).find((tag) => Object.hasOwn(LANGUAGES, tag))
  setLanguage(option('lang') ?? stored('lang') ?? preferred ?? 'en')
  showTheme(theme())
}

/** @param {string} language */
export function chooseLanguage(language) {
  store('lang', language)
  setLanguage(language)
}

export function theme() {
  const chosen = stored('theme') ?? 'auto'
  return THEMES.includes(chosen) ? chosen : 'auto'
}

/** @param {string} chosen */
export function chooseTheme(chosen) {
  store('theme', chosen)
  showTheme(chosen)
}

/** @param {string} chosen */
function showTheme(chosen) {
  document.documentElement.classList.toggle('light', chosen === 'light')
  document.documentElement.classList.toggle('dark', chosen === 'dark')
  document.dispatchEvent(new CustomEvent('tabmq-theme'))
}
