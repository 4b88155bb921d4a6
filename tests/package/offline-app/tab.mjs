// A tab with the store and the session of examples/todos. It has no React, so it needs no bundler.
import { fromRoot } from '../../support/browser.mjs'

/** @typedef {import('./server.mjs').Row} Row */
/** @typedef {keyof import('./server.mjs').Rows} Topic */

export const MOUNTS = {
  '/': fromRoot('examples/todos'),
  '/sdk/': fromRoot('dist/sdk'),
  '/page/': fromRoot('tests/package/offline-app'),
}

/**
 * @param {{ open: (url: string) => Promise<import('playwright-core').Page> }} browser
 * @param {string} url of the server
 * @param {string} name is in the Referer of the tab's requests
 * @param {string} [user] logs in first
 */
export async function openTab(browser, url, name, user) {
  const page = await browser.open(`${url}/page/tab.html?${name}`)
  await page.evaluate(async (user) => {
    const { session, openStore } = globalThis.example
    if (user) await session.logIn(user)
    globalThis.app = await openStore(session.currentUser())
  }, user)

  return {
    page,
    /**
     * @param {Topic} topic
     * @param {string} key
     * @param {Row} row
     */
    put: (topic, key, row) =>
      page.evaluate(({ topic, key, row }) => globalThis.app[topic].put(key, row), { topic, key, row }),
    /**
     * @param {Topic} topic
     * @param {string} key
     * @param {Partial<Row>} fields
     */
    update: (topic, key, fields) =>
      page.evaluate(({ topic, key, fields }) => globalThis.app[topic].update(key, (row) => ({ ...row, ...fields })), {
        topic,
        key,
        fields,
      }),
    /**
     * @param {Topic} topic
     * @param {string} key
     */
    delete: (topic, key) => page.evaluate(([topic, key]) => globalThis.app[topic].delete(key), [topic, key]),
    tryNow: () => page.evaluate(() => globalThis.app.outbox.tryNow()),
    flush: () => page.evaluate(() => globalThis.app.outbox.flush({ timeout: 60_000 })),
    /** @param {'retry' | 'cancel'} choice for the first failed change */
    decide: (choice) =>
      page.evaluate(async (choice) => {
        const { outbox } = globalThis.app
        return outbox[choice]((await outbox.failed())[0].id)
      }, choice),

    /**
     * A row's title and status, such as `Tea waiting`.
     * @param {Topic} topic
     * @param {string} key
     */
    shown: (topic, key) =>
      page.evaluate(
        ([topic, key]) => `${globalThis.app[topic].get(key)?.title ?? 'nothing'} ${globalThis.app[topic].status(key)}`,
        [topic, key],
      ),
    /** `error` is the last one's status or message. */
    state: () =>
      page.evaluate(() => {
        const { waiting, failed, error } = globalThis.app.outbox.getSnapshot()
        return { waiting, failed, error: error && (error.status ?? error.message) }
      }),
    failed: () =>
      page.evaluate(async () =>
        (await globalThis.app.outbox.failed()).map(({ key, value, base, error }) => ({
          key: key.text(),
          mine: value?.json().title ?? null,
          theirs: base?.json().title ?? null,
          error: `${error.status} ${error.body?.message}`,
        })),
      ),
    /** All rows, and the keys of those that are not synced. */
    rows: () =>
      page
        .evaluate(() => {
          const tables = [globalThis.app.lists, globalThis.app.todos]
          const [lists, todos] = tables.map((table) => Object.fromEntries(table.getSnapshot().rows))
          const unsynced = tables.flatMap((table) =>
            [...table.getSnapshot().rows.keys()].filter((key) => table.status(key) !== 'synced'),
          )
          return JSON.stringify({ lists, todos, unsynced })
        })
        .then(JSON.parse),
  }
}
