// What a shell remembers between commands.
import { t } from '../../i18n/index.js'
import { refuse } from '../refusal.js'
import { NAMES_MAX, TEXT_MAX } from './limits.js'

/**
 * Those that courses expect without setting them.
 * @type {Record<string, string>}
 */
const PRESET = {
  HOME: '/',
  USER: 'learner',
  HOSTNAME: 'localhost',
  PATH: '/usr/bin',
  KAFKA_HOME: '/opt/kafka',
  CONFLUENT_HOME: '/opt/confluent',
}

/**
 * @param {string} name
 * @param {string[] | undefined} values
 */
const lengthOf = (name, values) => values?.reduce((sum, value) => sum + value.length + 1, name.length + 1) ?? 0

export class Scope {
  /**
   * Each is an array, as in bash. An alias is kept under `alias NAME`.
   * @type {Map<string, string[]>}
   */
  #variables = new Map()
  #length = 0
  #began = Date.now()

  cwd = '/'
  /** The last command's exit code. */
  status = 0
  /** `$0` and the arguments of a script. */
  args = ['bash']
  /** What `set -e` and `set -o pipefail` switch on. */
  options = { errexit: false, pipefail: false }

  /**
   * The container in which the user has opened a shell.
   * @type {string | undefined}
   */
  container

  /** The characters at which words are split. */
  get separators() {
    return this.variable('IFS') ?? ' \t\n'
  }

  /**
   * The first value of a variable that has been set. `get` also knows the shell's own.
   * @param {string} name
   */
  variable(name) {
    return this.#variables.get(name)?.[0]
  }

  /** For a subshell, whose changes are its own. */
  copy() {
    const scope = Object.assign(new Scope(), this, { options: { ...this.options } })
    scope.#variables = new Map(this.#variables)
    scope.#length = this.#length
    scope.#began = this.#began
    return scope
  }

  /**
   * @param {string} name
   * @returns {string[] | undefined}
   */
  get(name) {
    if (name === '@' || name === '*') return this.args.slice(1)
    const value = this.#variables.get(name) ?? this.#special(name)
    if (Array.isArray(value)) return value
    return value === undefined ? undefined : [String(value)]
  }

  /** @param {string} name */
  #special(name) {
    if (/^\d+$/.test(name)) return this.args[Number(name)]
    if (name === '?') return this.status
    if (name === '#') return this.args.length - 1
    if (name === '$') return this.#began % 32768
    if (name === 'PWD') return this.cwd
    if (name === 'RANDOM') return Math.floor(Math.random() * 32768)
    if (name === 'SECONDS') return Math.floor((Date.now() - this.#began) / 1000)
    return Object.hasOwn(PRESET, name) ? PRESET[name] : undefined
  }

  /**
   * @param {string} name
   * @param {string[] | undefined} values undefined unsets it
   */
  set(name, values) {
    if (name === 'SECONDS') return void (this.#began = Date.now() - 1000 * (Number(values?.[0]) || 0))
    const before = this.#variables.get(name)
    const length = this.#length - lengthOf(name, before) + lengthOf(name, values)
    if (length > TEXT_MAX || (values && !before && this.#variables.size >= NAMES_MAX))
      refuse(t('commands.variablesFull', { max: NAMES_MAX, length: TEXT_MAX }))
    this.#length = length
    if (values) this.#variables.set(name, values)
    else this.#variables.delete(name)
  }

  /**
   * Makes a path absolute. It may be written as on Windows.
   * @param {string} written
   */
  resolve(written) {
    const path = written.replaceAll('\\', '/').replace(/^[A-Z]:\//i, '/')
    const names = []
    for (const name of (path.startsWith('/') ? path : `${this.cwd}/${path}`).split('/'))
      if (name === '..') names.pop()
      else if (name && name !== '.') names.push(name)
    return `/${names.join('/')}`
  }
}
