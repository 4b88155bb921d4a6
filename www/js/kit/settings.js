// What the page keeps in localStorage, under `tabmq.<name>`: the user's settings (language, theme, shortcuts), code, lessons
// and progress. A value that a newer page has stored is neither used nor replaced.
import { NEWEST_VERSION } from '../formats/lesson-version.js'
import { LANGUAGES, onLanguage, setLanguage, t } from '../i18n/index.js'
import { option } from '../app.js'

export const THEMES = ['auto', 'light', 'dark']

/**
 * `all`: that of the names and their meanings, in `tabmq.version`. The others: the field `version` of the JSON under that
 * name, and under `<name>.<id>`. A missing version is 1.
 * @type {Record<string, number>}
 */
export const VERSIONS = { all: 1, lesson: 1, draft: NEWEST_VERSION }

/** What is not in localStorage, because it has refused or has a newer value. Lost on a reload. @type {Map<string, string>} */
const refused = new Map()
let hasToldOfNewer = false
const hasTexts = new Promise((resolve) => onLanguage(() => resolve(true)))

/**
 * A stored setting, or null.
 * @param {string} name
 */
export function stored(name) {
  try {
    return refused.get(name) ?? (isNewer(name) ? null : localStorage.getItem(`tabmq.${name}`))
  } catch {
    return null
  }
}

/** @param {string} name @param {string} value */
export function store(name, value) {
  refused.set(name, value)
  try {
    if (isNewer(name)) return
    localStorage.setItem('tabmq.version', String(VERSIONS.all))
    localStorage.setItem(`tabmq.${name}`, value)
    refused.delete(name)
  } catch {
    // The value lasts as long as the page.
  }
}

const isWork = (/** @type {string} */ name) => /^(tabmq\.)?(draft|code\.(?!chosen))/.test(name)

/** True if a reload would lose code or a lesson. */
export const hasUnsavedWork = () => [...refused.keys()].some(isWork)

/** True if the user has written code or a lesson at this origin. */
export function hasOwnWork() {
  try {
    return hasUnsavedWork() || Object.keys(localStorage).some(isWork)
  } catch {
    return false
  }
}

const warn = async (/** @type {string} */ text) => (await import('./toasts.js')).toast(text, 'bad')

/** Tells the user, once. @param {string} name */
function isNewer(name) {
  const known = VERSIONS[name.split('.')[0]]
  const found =
    Number(localStorage.getItem('tabmq.version')) > VERSIONS.all ||
    (known > 0 && versionOf(localStorage.getItem(`tabmq.${name}`)) > known)
  // Later, because the first settings are read before the page has its language.
  if (found && !hasToldOfNewer) hasTexts.then(() => warn(t('settings.newer')))
  hasToldOfNewer ||= found
  return found
}

/** @param {string | null} json */
function versionOf(json) {
  try {
    return Number(JSON.parse(json ?? '').version)
  } catch {
    return NaN
  }
}

/** Applies the language and theme from the address, from an earlier choice, or from the browser. */
export async function applySettings() {
  showTheme(theme())
  const preferred = navigator.languages.map((tag) => tag.slice(0, 2)).find((tag) => Object.hasOwn(LANGUAGES, tag))
  await setLanguage(option('lang') ?? stored('lang') ?? preferred ?? 'en').catch((error) => {
    // There is no catalogue to take this from.
    document.body.textContent =
      'The page could not be loaded: reload it. 페이지를 불러오지 못했습니다. 새로 고쳐 주세요.'
    document.body.dataset.failed = error.name
    throw error
  })
}

/** @param {string} language */
export async function chooseLanguage(language) {
  store('lang', language)
  await setLanguage(language).catch(() => warn(t('language.notLoaded', { name: LANGUAGES[language] })))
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
