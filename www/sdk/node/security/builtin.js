// Node's modules for TLS and HTTP take each thread about 5 ms and 2 MB, so they are loaded at their first use.
import { createRequire } from 'node:module'

/**
 * @typedef {object} Modules
 * @property {typeof import('node:tls')} tls
 * @property {typeof import('node:http')} http
 * @property {typeof import('node:https')} https
 */

/**
 * @template {keyof Modules} Name
 * @param {Name} name
 * @returns {Modules[Name]}
 */
export const builtin = (name) => createRequire(process.execPath)(`node:${name}`)
