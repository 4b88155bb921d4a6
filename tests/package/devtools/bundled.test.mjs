// The devtools and the elements in the apps of each bundler and framework, with no copied files.
import assert from 'node:assert/strict'
import { cp, mkdir, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { serve } from '../../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../../support/browser.mjs'
import { BUILDS } from '../bundlers/apps.mjs'
import { NEXT_OFFLINE, bundlers, makeApp, run, startServer } from '../bundlers/tools.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const LIMIT = { timeout: 900_000 }
const IMPORTS = `import { createCluster } from 'tabmq'
import { mountDevtools } from 'tabmq/devtools'
import 'tabmq/elements'
const open = () => createCluster({ storage: 'memory', brokers: 1, topics: ['invoices:1'] })`

const SCRIPT = `${IMPORTS}
open().then((cluster) => {
  mountDevtools(cluster)
  const element = Object.assign(document.createElement('tabmq-cluster'), { cluster })
  element.setAttribute('view', 'topics')
  document.body.prepend(element)
  element.insertAdjacentHTML('afterend', '<tabmq-lab lesson="acks-1"></tabmq-lab>')
})`

/** Next checks its types, renders it on the server, and runs its effects twice in development. */
const NEXT_PAGE = `'use client'
import { useEffect, useState } from 'react'
${IMPORTS}
export default function Page() {
  const [cluster, setCluster] = useState<import('tabmq').Cluster>()
  useEffect(() => {
    const opening = open()
    let isCurrent = true
    opening.then((cluster) => isCurrent && setCluster(cluster))
    return () => {
      isCurrent = false
      opening.then((cluster) => cluster.close())
    }
  }, [])
  return (
    <>
      {cluster && <Shown cluster={cluster} />}
      <tabmq-lab lesson="acks-1" step={0} className="lesson" />
    </>
  )
}
function Shown({ cluster }: { cluster: import('tabmq').Cluster }) {
  useEffect(() => mountDevtools(cluster).unmount, [cluster])
  return <tabmq-cluster cluster={cluster} view="topics" />
}
// @ts-expect-error A lesson is a name.
void (<tabmq-lab lesson={1} />)`

/**
 * @param {TestContext} t
 * @param {string} url
 */
async function use(t, url) {
  const page = await (await openChromium(t)).open(url)
  await page.frameLocator('tabmq-cluster iframe').getByRole('link', { name: 'invoices' }).first().waitFor()
  await page.locator('tabmq-lab').scrollIntoViewIfNeeded()
  await page.frameLocator('tabmq-lab iframe').locator('[data-record]').first().waitFor()
  const panel = page.frameLocator('tabmq-devtools iframe')
  await panel.locator('tabmq-traffic [data-clients]').waitFor()
  await panel.locator('[data-entry=play]').click()
  await panel.locator('[name=message]').fill('pears')
  await page.keyboard.press('Enter')
  await panel.locator('[data-do=add-group]').click()
  await panel.locator('.pic-received').getByText('pears').waitFor()
  await panel.locator('[data-switch=rabbitmq]').click()
  await panel.locator('[data-do=start-server]').click()
  await panel.locator('[data-do=add-queue]').waitFor()
}

/**
 * @param {TestContext} t
 * @param {string} folder
 * @param {Record<string, string>} [headers]
 */
async function useBuild(t, folder, headers = {}) {
  const site = await serve({ mounts: { '/': folder }, headers: () => headers })
  defer(t, () => site.close(), { last: true })
  await use(t, site.url)
}

/**
 * @param {string} cwd
 * @param {string} program
 * @param {string[]} args
 */
async function succeed(cwd, program, ...args) {
  const { code, output } = await run(program, args, { cwd })
  assert.equal(code, 0, output)
}

/**
 * @param {TestContext} t
 * @param {import('../bundlers/apps.mjs').App} app
 * @param {string} script
 */
async function installApp(t, { files }, script) {
  const { folder, missing } = await bundlers()
  assert.ok(folder, missing)
  return { folder, cwd: await makeApp(t, folder, { ...files, 'app.js': script }) }
}

/**
 * Resolves with the folder of the build.
 * @param {TestContext} t
 * @param {string} name
 * @param {string} script
 */
async function build(t, name, script) {
  const { folder, cwd } = await installApp(t, BUILDS[name], script)
  const [bin, ...args] = BUILDS[name].command
  await succeed(cwd, process.execPath, join(folder, 'node_modules', bin), ...args)
  return join(cwd, 'dist')
}

/**
 * Copies a project of examples/frameworks, and installs it.
 * @param {TestContext} t
 * @param {string} name
 * @param {Record<string, string | null>} files null removes one
 * @param {string[]} packages to add
 */
async function installExample(t, name, files, packages = []) {
  const cwd = await mkdtemp(join(tmpdir(), 'tabmq-devtools-'))
  defer(t, () => rm(cwd, { recursive: true, maxRetries: 10, retryDelay: 100 }))
  const filter = (/** @type {string} */ path) => !/\/(node_modules|dist|\.next|\.angular)$/.test(path)
  await cp(fromRoot(`examples/frameworks/${name}`), cwd, { recursive: true, filter })
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(cwd, path)), { recursive: true })
    await (text === null ? rm(join(cwd, path)) : writeFile(join(cwd, path), text))
  }
  const flags = ['--no-audit', '--no-fund', '--prefer-offline']
  await succeed(cwd, 'npm', 'install', ...flags, fromRoot('dist/tabmq.tgz'), ...packages)
  return cwd
}

for (const name of ['Vite 7', 'Vite 8', 'webpack 5', 'Parcel', 'Rollup', 'esbuild, as a plain script'])
  test(`the devtools and the elements work in a build of ${name}`, LIMIT, async (t) => {
    await useBuild(t, await build(t, name, SCRIPT), BUILDS[name].headers)
  })

for (const name of ['vite7', 'vite'])
  test(`the devtools and the elements work on the dev server of ${name}`, LIMIT, async (t) => {
    const command = [`${name}/bin/vite.js`, '--host=127.0.0.1']
    await use(t, await startServer(t, command, await installApp(t, { command }, SCRIPT)))
  })

test("the docs' conditional import leaves the devtools out of a production build", LIMIT, async (t) => {
  const sample = /^if \(import\.meta\.env\.DEV\).*/m.exec(
    await readFile(fromRoot('docs/browser/devtools.md'), 'utf8'),
  )[0]
  const script = `import { createCluster } from 'tabmq'\nconst cluster = await createCluster()\n${sample}`
  const assets = join(await build(t, 'Vite 8', script), 'assets')
  for (const name of await readdir(assets))
    assert.doesNotMatch(await readFile(join(assets, name), 'utf8'), /tabmq-devtools|tabmq-shell/, name)
})

test('the devtools and the elements work in Next, with their types for TSX', LIMIT, async (t) => {
  const files = {
    'app/page.jsx': null,
    'next.config.js': `export default { ${NEXT_OFFLINE} }`,
    'app/page.tsx': NEXT_PAGE,
  }
  const cwd = await installExample(t, 'next', files, ['typescript@7', '@types/react@19', '@types/node@26'])
  await succeed(cwd, 'npm', 'run', 'build')
  for (const command of ['start', 'dev'])
    await t.test(`next ${command}`, async (t) => {
      await use(t, await startServer(t, ['next/dist/bin/next', command, '--hostname=127.0.0.1'], { cwd }))
    })
})

test('the devtools and the elements work in Angular, within its budget', LIMIT, async (t) => {
  const cwd = await installExample(t, 'angular', { 'src/main.ts': SCRIPT, 'src/app.ts': null, 'src/list.ts': null })
  await succeed(cwd, 'npm', 'run', 'build')
  await t.test('ng build', (t) => useBuild(t, join(cwd, 'dist/shop/browser')))
  await t.test('ng serve', async (t) => {
    await use(t, await startServer(t, ['@angular/cli/bin/ng.js', 'serve', '--host=127.0.0.1'], { cwd }))
  })
})
