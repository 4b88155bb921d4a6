// The package as npm installs it from dist/tabmq.tgz.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { access, cp, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { defer, fromRoot, until } from '../support/node.mjs'

const run = promisify(execFile)

test("the example installs the tarball and passes its tests, npx finds the command, and the documentation's code runs", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-example-'))
  defer(t, () => rm(folder, { recursive: true }))
  for (const name of await readdir(fromRoot('examples/node-test')))
    if (name.endsWith('.js')) await cp(fromRoot(`examples/node-test/${name}`), join(folder, name))
  const here = { cwd: folder, timeout: 60_000 }
  const [, ownTest] = /^```js\n(import.*?)^```/ms.exec(await readFile(fromRoot('docs/node/tests.md'), 'utf8')) ?? []
  await writeFile(join(folder, 'sample.test.js'), ownTest)
  await run('npm', ['init', '--yes'], here)
  await run('npm', ['pkg', 'set', 'type=module'], here)
  // Without a registry: kafkajs is here already.
  await run('npm', ['install', '--offline', fromRoot('node_modules/kafkajs')], here)
  await installAsDocumented(here)
  await checkContents(join(folder, 'node_modules/tabmq'))
  // This process is a test, too, and Node refuses tests within tests.
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined }
  const { stdout } = await run(process.execPath, ['--test', '--test-reporter=tap'], { ...here, env }).catch(
    (error) => error,
  )
  assert.match(stdout, /^# pass 3\n# fail 0$/m, stdout)

  for (const signal of /** @type {const} */ (['SIGTERM', 'SIGKILL'])) {
    const npx = spawn('npx', ['--no', 'tabmq', '--', '--port', '0'], here)
    let printed = ''
    npx.stdout.on('data', (text) => (printed += text))
    const port = await until('the cluster is ready', () => /^broker 1 is at .*:(\d+)$[^]*^ready$/m.exec(printed)?.[1])
    npx.kill(signal)
    await until(`the cluster has ended with npx, by ${signal}`, () => isRefused(Number(port)))
  }

  const required = `require('tabmq').createCluster().then(async (cluster) => {
    await (await require('tabmq/jobs').openJobs(cluster, 'emails')).add('Welcome')
    await require('tabmq/registry').openRegistry(cluster)
    await cluster.close()
    console.log('closed')
  })`
  assert.equal((await run(process.execPath, ['--input-type=commonjs', '-e', required], here)).stdout, 'closed\n')
  await checkStomp(here)
  const readme = await readFile(fromRoot('README.md'), 'utf8')
  const samples = [...readme.matchAll(/^```js\n(.*?)^```/gms)].map(([, code]) => code)
  const sample = `${samples.find((code) => code.includes('cluster.listen'))}\nconsole.log(brokers.length)`
  assert.equal((await run(process.execPath, ['--input-type=module', '-e', sample], here)).stdout, '1\n')
})

/**
 * Runs the first commands of the install page, which end by printing the version.
 * @param {{ cwd: string }} here
 */
async function installAsDocumented(here) {
  const [, commands] = /^```sh\n(.*?)^```/ms.exec(await readFile(fromRoot('docs/start/install.md'), 'utf8'))
  const env = { ...process.env, CLONE: fromRoot('.'), npm_config_offline: 'true' }
  const { stdout } = await run('sh', ['-ec', commands.replace('/path/to/clone', '"$CLONE"')], { ...here, env })
  const { version } = JSON.parse(await readFile(fromRoot('www/sdk/package.json'), 'utf8'))
  assert.equal(stdout.trim().split('\n').at(-1), version)
}

/**
 * stompjs sends through tabmq/stomp and reads from the WebSocket port, with `import` and with `require`.
 * @param {{ cwd: string }} here
 */
async function checkStomp(here) {
  const tool = (name) => `require(${JSON.stringify(fromRoot(`node_modules/${name}`))})`
  for (const load of ['await import', 'require']) {
    const program = `(async () => {
      const { createCluster } = ${load}('tabmq'), { webSocketFactory } = ${load}('tabmq/stomp')
      const { Client } = ${tool('@stomp/stompjs')}, WebSocket = ${tool('ws')}
      const cluster = await createCluster({ brokers: 1 })
      const { stompWsUrl } = await cluster.listen({ stompWsPort: 0 })
      const sender = new Client({ webSocketFactory: webSocketFactory(cluster) })
      const reader = new Client({ webSocketFactory: () => new WebSocket(stompWsUrl) })
      sender.onConnect = () => sender.publish({ destination: '/queue/orders', body: 'a lamp' })
      for (const client of [sender, reader]) client.activate()
      const { body } = await new Promise((resolve) => (reader.onConnect = () => reader.subscribe('/queue/orders', resolve)))
      for (const client of [sender, reader]) await client.deactivate()
      await cluster.close()
      console.log(body)
    })()`
    assert.equal((await run(process.execPath, ['--input-type=commonjs', '-e', program], here)).stdout, 'a lamp\n')
  }
}

/**
 * The package has its licence, and each file that its guides link to.
 * @param {string} folder
 */
async function checkContents(folder) {
  for (const name of ['LICENSE', 'NOTICE', 'THIRD-PARTY-LICENSES.txt']) await access(join(folder, name))
  for (const guide of (await readdir(folder, { recursive: true })).filter((name) => name.endsWith('.md'))) {
    const text = await readFile(join(folder, guide), 'utf8')
    for (const [, path] of text.matchAll(/\]\((?!https?:)([^)#]+)/g)) await access(join(folder, guide, '..', path))
  }
}

/**
 * True if nobody listens on a port of this machine.
 * @param {number} port
 * @returns {Promise<boolean>}
 */
const isRefused = (port) =>
  new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.destroy()
      resolve(false)
    }).on('error', () => resolve(true))
  })
