// Finds the user's browsers, and gets their drivers.
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, join } from 'node:path'
import { download, downloadPrograms } from './download.mjs'
import { Failure, IS_WINDOWS, find, findAll, programIn, say, toolFolder, versionOf } from './env.mjs'
import { locked } from './files.mjs'
import { DISTRIBUTION, IS_ROOT, systemPackages } from './system.mjs'
import { INSTALLED_GECKODRIVER, geckodriver } from './tools.mjs'

/** @import { Package } from './system.mjs' */

const { env } = process

/**
 * Where Windows and macOS install a browser.
 * @param {string} onWindows its path in a folder of programs
 * @param {string} app its name on macOS
 */
function installed(onWindows, app, program = app) {
  if (IS_WINDOWS)
    return [env.ProgramFiles, env['ProgramFiles(x86)'], env.LOCALAPPDATA].flatMap((folder) =>
      folder ? join(folder, onWindows) : [],
    )
  return ['/', homedir()].map((folder) => join(folder, `Applications/${app}.app/Contents/MacOS/${program}`))
}

/**
 * The program that a variable names, or else the first of some others.
 * @param {string} variable
 * @param {string[]} others
 */
const chosen = (variable, ...others) => (env[variable] ? find(env[variable]) : find(...others))

/** The paths of the browsers and of some drivers, each '' if there is none. A variable of the same name chooses one. */
export function findBrowsers() {
  const libraries = existsSync('/usr/lib') ? readdirSync('/usr/lib').map((name) => `/usr/lib/${name}`) : []
  const miniBrowsers = [...libraries, '/usr/libexec'].flatMap((folder) =>
    ['4.0', '4.1'].map((version) => `${folder}/webkit2gtk-${version}/MiniBrowser`),
  )
  // The tests must run in a Chromium that the environment names.
  const shells = env.CHROMIUM ? [] : ['chromium-headless-shell', 'chrome-headless-shell']
  return {
    /** Chromium, Chrome or Edge. */
    CHROMIUM: chosen(
      'CHROMIUM',
      ...['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'],
      ...installed('Google/Chrome/Application/chrome.exe', 'Google Chrome'),
      ...installed('Chromium/Application/chrome.exe', 'Chromium'),
      ...['microsoft-edge', 'microsoft-edge-stable'],
      ...installed('Microsoft/Edge/Application/msedge.exe', 'Microsoft Edge'),
    ),
    HEADLESS_SHELL: chosen('HEADLESS_SHELL', ...shells),
    FIREFOX: chosen(
      'FIREFOX',
      'firefox-esr',
      'firefox',
      ...installed('Mozilla Firefox/firefox.exe', 'Firefox', 'firefox'),
    ),
    GECKODRIVER: chosen('GECKODRIVER', INSTALLED_GECKODRIVER, 'geckodriver'),
    WEBKIT_DRIVER: chosen('WEBKIT_DRIVER', 'WebKitWebDriver'),
    MINIBROWSER: chosen('MINIBROWSER', ...miniBrowsers),
  }
}

/** @satisfies {Record<string, Package>} */
export const PACKAGES = {
  chromium: {
    name: 'Google Chrome, Chromium or Microsoft Edge',
    isInstalled: () => findBrowsers().CHROMIUM,
    apt: 'chromium chromium-driver',
    snap: 'chromium',
  },
  // It only saves time, so nobody is asked to install it.
  headlessShell: {
    name: "Chromium's headless shell",
    isInstalled: () =>
      !IS_ROOT || DISTRIBUTION !== 'debian' || !find('apt-get') || env.CHROMIUM || findBrowsers().HEADLESS_SHELL,
    apt: 'chromium-headless-shell',
  },
  firefox: {
    name: 'Firefox',
    isInstalled: () => findBrowsers().FIREFOX,
    apt: 'firefox-esr',
    snap: 'firefox',
    brew: 'firefox',
  },
  webkit: {
    name: 'WebKitWebDriver with Xvfb',
    isInstalled: () =>
      process.platform !== 'linux' || (findBrowsers().WEBKIT_DRIVER && findBrowsers().MINIBROWSER && find('Xvfb')),
    apt: 'webkit2gtk-driver xvfb',
  },
}

/** @param {string[]} variables that may name programs */
function checkNamed(...variables) {
  const wrong = variables.find((variable) => env[variable] && !chosen(variable))
  if (wrong) throw new Failure(`${wrong} names ${env[wrong]}, which is no program`)
}

/**
 * On Windows, `--version` opens a window, so this reads the program's version resource (VS_FIXEDFILEINFO).
 * @param {string} browser
 * @returns {number} NaN if it is unknown
 */
function majorVersionOf(browser) {
  if (!IS_WINDOWS) return parseInt(versionOf(browser))
  const bytes = readFileSync(browser)
  const key = bytes.lastIndexOf('VS_VERSION_INFO', 'utf16le')
  const info = key < 0 ? -1 : bytes.indexOf('bd04effe', key, 'hex')
  return info < 0 ? NaN : bytes.readUInt16LE(info + 10)
}

/**
 * @typedef {object} Driver
 * @property {string} name
 * @property {string} capability the key of the browser's options in WebDriver
 * @property {string} page where a user finds it
 * @property {Record<string, string>} systems the publisher's names, by Node's platform and processor
 * @property {(major: number) => string} latest the URL of the newest version for a browser
 * @property {(version: string, system: string) => string} archive
 */

/** @type {Driver} */
const CHROME = {
  name: 'chromedriver',
  capability: 'goog:chromeOptions',
  page: 'https://googlechromelabs.github.io/chrome-for-testing/',
  systems: {
    'linux x64': 'linux64',
    'linux arm64': 'linux-arm64',
    'darwin x64': 'mac-x64',
    'darwin arm64': 'mac-arm64',
    'win32 x64': 'win64',
    'win32 arm64': 'win64',
  },
  latest: (major) => `${CHROME.page}LATEST_RELEASE_${major}`,
  archive: (version, system) =>
    `https://storage.googleapis.com/chrome-for-testing-public/${version}/${system}/chromedriver-${system}.zip`,
}

/** @type {Driver} */
const EDGE = {
  name: 'msedgedriver',
  capability: 'ms:edgeOptions',
  page: 'https://developer.microsoft.com/microsoft-edge/tools/webdriver/',
  systems: {
    'linux x64': 'linux64',
    'darwin x64': 'mac64',
    'darwin arm64': 'mac64_m1',
    'win32 x64': 'win64',
    'win32 arm64': 'arm64',
  },
  latest(major) {
    const system = IS_WINDOWS ? 'WINDOWS' : process.platform === 'darwin' ? 'MACOS' : 'LINUX'
    return `https://msedgedriver.microsoft.com/LATEST_RELEASE_${major}_${system}`
  },
  archive: (version, system) => `https://msedgedriver.microsoft.com/${version}/edgedriver_${system}.zip`,
}

/**
 * @param {Driver} driver
 * @param {number} major
 * @param {string} folder
 */
async function downloadDriver({ name, systems, latest, archive }, major, folder) {
  const system = systems[`${process.platform} ${process.arch}`]
  if (!system) throw new Failure(`no download of ${name} is known for ${process.platform} on ${process.arch}`)
  say(`fetching ${name} ${major}`)
  // Microsoft's answer is in UTF-16.
  const text = (await download(latest(major))).toString('latin1').replaceAll('\0', '')
  const version = new RegExp(`${major}(\\.\\d+){3}`).exec(text)?.[0]
  if (!version) throw new Failure(`${latest(major)} names no version`)
  await downloadPrograms(archive(version, system), [name], folder)
  const path = programIn(folder, name)
  if (!versionOf(path)) throw new Failure(`the download does not run; this shows why: "${path}" --version`)
}

/**
 * @typedef {object} BrowserWithDriver
 * @property {string} browser its path
 * @property {string} driver its path
 * @property {string} variable that names this kind of driver for wasm-bindgen's test runner
 * @property {string} capability
 */

/**
 * The user's Chromium, Chrome or Edge, and a driver of its version.
 * @returns {Promise<BrowserWithDriver>}
 */
export async function chromium() {
  checkNamed('CHROMIUM', 'HEADLESS_SHELL')
  await systemPackages(PACKAGES.chromium)
  const browser = findBrowsers().CHROMIUM
  const kind = /edge/i.test(basename(browser)) ? EDGE : CHROME
  const variable = kind.name.toUpperCase()
  const drivable = { browser, variable, capability: kind.capability }
  checkNamed(variable)
  if (env[variable]) return { ...drivable, driver: chosen(variable) }

  const major = majorVersionOf(browser)
  if (!major)
    throw new Failure(`${browser} tells no version: set CHROMIUM to another browser, or ${variable} to its driver`)
  const folder = toolFolder(kind.name, major)
  // Ubuntu's snap works only with its own driver.
  const ofSnap = basename(browser).startsWith('chromium') ? ['chromium.chromedriver'] : []
  const names = [...ofSnap, programIn(folder, kind.name), kind.name]
  const found = () => findAll(names).find((path) => parseInt(versionOf(path)) === major)
  async function install() {
    if (!found()) await downloadDriver(kind, major, folder).catch((error) => say(error.message))
    if (DISTRIBUTION === 'debian' && browser === '/usr/bin/chromium')
      await systemPackages({ name: `chromedriver ${major}`, isInstalled: found, apt: 'chromium-driver' })
    return found()
  }
  const driver = found() ?? (await locked(folder, install))
  if (driver) return { ...drivable, driver }
  throw new Failure(
    `install ${kind.name} ${major} for ${browser}, from ${kind.page} or your system's packages, and put it on the PATH`,
  )
}

/** @returns {Promise<BrowserWithDriver>} */
export async function firefox() {
  checkNamed('FIREFOX', 'GECKODRIVER')
  await systemPackages(PACKAGES.firefox)
  const { FIREFOX, GECKODRIVER } = findBrowsers()
  const driver = GECKODRIVER || (await geckodriver())
  return { browser: FIREFOX, driver, variable: 'GECKODRIVER', capability: 'moz:firefoxOptions' }
}
