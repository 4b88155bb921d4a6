// What only a migration to RabbitMQ needs is loaded on first use. With `require`, because Jest has no `import()`.
import { createRequire } from 'node:module'

const load = (/** @type {string} */ name) => createRequire(import.meta.url)(name)

/**
 * The bundle of amqplib.js.
 * @returns {typeof import('./amqplib.js')}
 */
export const amqplib = () => load('./amqplib.cjs')

/**
 * @param {boolean} isSecure
 * @returns {typeof import('node:https')}
 */
export const httpClient = (isSecure) => load(isSecure ? 'node:https' : 'node:http')
