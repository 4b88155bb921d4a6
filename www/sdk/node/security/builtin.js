// Node's modules for TLS and HTTP take each thread about 5 ms and 2 MB, so they are loaded at their first use.
import { createRequire } from 'node:module'

/**
 * @typedef {{ tls: typeof import('node:tls'), http: typeof import('node:http'), https: typeof import('node:https') }} Modules
 */

/** @template {keyof Modules} Name @param {Name} name @returns {Modules[Name]} */
export const builtin = (name) => createRequire(process.execPath)(`node:${name}`)
