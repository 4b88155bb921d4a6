// For tests on the databases of releases.
import { readFile } from 'node:fs/promises'
import { gunzipSync } from 'node:zlib'
import { fromRoot, startSite } from '../browser.mjs'

export const RELEASES = [
  '6da9f85',
  'd79f899',
  '3576a2af',
  '322de5ff',
  '75605cbf',
  '7b325069',
  '1dd14190',
  '778bca7c',
  '9ff9baa2',
]

/**
 * This release and the later ones.
 * @param {string} commit
 */
export const since = (commit) => RELEASES.slice(RELEASES.indexOf(commit))

/**
 * How many releases have followed this one.
 * @param {string} commit
 */
export const ageOf = (commit) => since(commit).length - 1

export const databasesOf = (commit) => new URL(`../../releases/${commit}/databases.json.gz`, import.meta.url)

/** `{ contents, jobs, databases }`, as make-databases.mjs has kept them. */
export const storedBy = async (commit) => JSON.parse(gunzipSync(await readFile(databasesOf(commit))).toString())

export const largeJobOf = (commit) => new URL(`../../releases/${commit}/large-job.json.gz`, import.meta.url)

/** Serves a build. `deploy` replaces it by another one, for pages that are opened afterwards. */
export async function startRelease(t, dist = fromRoot('dist')) {
  const deployed = [dist]
  const site = await startSite(t, { '/': deployed, '/releases/': fromRoot('tests/releases/pages') })
  return { ...site, blank: `${site.url}/pages/blank.html`, deploy: (other) => void (deployed[0] = other) }
}

/** Calls a function of a script in tests/releases/pages/. */
export const inTab = (page, script, name, ...args) =>
  page.evaluate(
    async ({ script, name, args }) => {
      const result = await (await import(`/releases/${script}.js`))[name](...args)
      return result === globalThis.cluster ? result?.role : result
    },
    { script, name, args },
  )
