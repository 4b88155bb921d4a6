// The page's services, for tests: through their form, or through their API where the form is not the subject.
import { submit } from './forms.mjs'
import { ready } from '../page.mjs'

/** @typedef {import('playwright-core').Page} Page */

/**
 * The methods of `Services` (www/js/services/types.d.ts).
 * @param {Page} page
 * @returns {Record<string, Function>}
 */
export const services = (page, broker = 'kafka', vhost = undefined) =>
  new Proxy(
    {},
    {
      get:
        (_, method) =>
        (...given) =>
          page.evaluate(
            async ({ path, broker, vhost, method, given }) =>
              (await (await import(path)).servicesOf(broker, vhost))[method](...given),
            { path: '/js/views/services/index.js', broker, vhost, method: String(method), given },
          ),
    },
  )

/**
 * Opens the form of a service.
 * @param {Page} page
 * @param {string} broker
 * @param {object} service
 */
export async function edit(page, broker, service) {
  await page.evaluate(async ({ path, ...options }) => void (await import(path)).editService(options), {
    path: '/js/views/services/index.js',
    broker,
    service,
  })
  await page.waitForSelector('dialog')
}

/**
 * In the view Produce.
 * @param {Page} page
 * @param {Record<string, string>} values
 */
export async function startGenerator(page, values, preset = 'gentle') {
  await page.click(`[data-preset=${preset}]`)
  await submit(page, values)
}

/**
 * A handler's state as an object.
 * @param {ReturnType<typeof services>} system
 * @param {string} name
 */
export const stateOf = async (system, name) =>
  Object.fromEntries((await system.stateOf(name)).rows.map(({ key, json }) => [key, JSON.parse(json)]))

/**
 * Puts rows into the database in which the first cluster's handlers keep their state, and resolves with all its rows.
 * @param {Page} page
 * @param {object[]} rows
 * @param {number} [version] the database's
 */
export const overwriteRows = (page, rows, version) =>
  page.evaluate(
    async ({ rows, version }) => {
      const request = indexedDB.open('tabmq/playground/services', version)
      request.onupgradeneeded = () => request.result.createObjectStore('rows', { keyPath: 'key' })
      await new Promise((resolve, reject) => Object.assign(request, { onsuccess: resolve, onerror: reject }))

      const transaction = request.result.transaction('rows', 'readwrite')
      for (const row of rows) transaction.objectStore('rows').put(row)
      const all = transaction.objectStore('rows').getAll()
      await new Promise((resolve, reject) => Object.assign(transaction, { oncomplete: resolve, onabort: reject }))

      request.result.close()
      return all.result
    },
    { rows, version },
  )

/** @param {Page} page */
export const storedRows = (page) => overwriteRows(page, [])

/**
 * Lets an app create the cluster `shop`, and opens it in the page.
 * @param {Page} page a blank one of the site
 */
export async function openAppsCluster(page) {
  await page.evaluate(async (path) => {
    await (await (await import(path)).createCluster({ name: 'shop', brokers: 1 })).close()
  }, '/sdk/index.js')
  await page.goto(new URL('/?lang=en&name=shop#/transactions', page.url()).href)
  await ready(page)
}
