// The devtools and the elements in each bundler's app, with no copied files.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { serve } from '../../../scripts/serve.mjs'
import { defer, fromRoot, openChromium } from '../../support/browser.mjs'
import { testByName } from '../../support/tiers.mjs'
import { BUILDS, SERVERS } from '../bundlers/apps.mjs'
import { bundlers, makeApp, run, startServer } from '../bundlers/tools.mjs'
import { CSP } from './tools.mjs'

const APP = `import { createCluster } from 'tabmq'
import { mountDevtools } from 'tabmq/devtools'
import 'tabmq/elements'
createCluster({ storage: 'memory', brokers: 1, topics: ['invoices:1'] }).then((cluster) => {
  mountDevtools(cluster)
  document.body.insertAdjacentHTML('afterbegin', '<tabmq-lab lesson="acks-1"></tabmq-lab>')
})`

/** @param {import('node:test').TestContext} t @param {(typeof BUILDS)[string]} recipe */
async function install(t, { command: [bin, ...args], files }) {
  const { folder, missing } = await bundlers()
  assert.ok(folder, missing)
  const cwd = await makeApp(t, folder, fromRoot('dist/tabmq.tgz'), { ...files, 'app.js': APP })
  return { cwd, folder, command: [join(folder, 'node_modules', bin), ...args] }
}

/** @param {import('node:test').TestContext} t @param {string} url */
async function use(t, url) {
  const page = await (await openChromium(t)).open(url)
  const panel = page.frameLocator('tabmq-devtools iframe')
  await page.frameLocator('tabmq-lab iframe').locator('[data-record]').first().waitFor()
  await panel.locator('[name=message]').fill('pears')
  await page.keyboard.press('Enter')
  await panel.locator('[data-do=add-group]').click()
  await panel.locator('.pic-received').getByText('pears').waitFor()
  await panel.locator('nav [href="#/rabbitmq"]').click()
  await panel.locator('[data-do=start-server]').click()
  await panel.locator('[data-do=example]').waitFor()
}

for (const name of ['Vite 7', 'Vite 8', 'webpack 5', 'Parcel', 'Next', 'Rollup', 'esbuild, as a plain script'])
  testByName(`the devtools and a lesson work in a build of ${name}`, { timeout: 600_000 }, async (t) => {
    const { cwd, command } = await install(t, BUILDS[name])
    const { code, output } = await run(process.execPath, command, { cwd })
    assert.equal(code, 0, output)
    const headers = () => (/Vite|webpack/.test(name) ? { 'content-security-policy': CSP } : {})
    const site = await serve({ mounts: { '/': join(cwd, 'dist') }, headers })
    defer(t, () => site.close())
    await use(t, site.url)
  })

for (const name of ['Vite 7', 'Next'])
  testByName(`the devtools and a lesson work in the development server of ${name}`, { timeout: 600_000 }, async (t) => {
    await use(t, await startServer(t, SERVERS[name].command, await install(t, SERVERS[name])))
  })
