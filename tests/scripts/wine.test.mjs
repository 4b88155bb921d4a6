// The build and the package with Windows's own Node. Wine is not Windows, and Rust's tools are stand-ins.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import fs from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { WASM, outputOf, versionOf } from '../../scripts/lib/env.mjs'
import { rust } from '../../scripts/lib/rust.mjs'
import { freePorts, fromRoot } from '../support/node.mjs'
import { untilWith } from '../support/pages/until.js'
import { WINE, inWindows, openWindows } from '../support/system/wine.mjs'

const until = untilWith({ timeoutMs: 60_000, pauseMs: 200 })
const QUICK = ['package/node/ports/registry-port', 'package/node/folders/data-folder', 'clients/kafka/logins/logins']

/** Copies the working copy as Git for Windows checks it out, where a link is a file with its target. */
function checkOut(folder) {
  const names = outputOf(['git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard']).split('\0')
  for (const name of names.filter((name) => name && fs.existsSync(fromRoot(name)))) {
    const from = fromRoot(name)
    const to = join(folder, name)
    fs.mkdirSync(dirname(to), { recursive: true })
    fs.writeFileSync(to, fs.lstatSync(from).isSymbolicLink() ? fs.readlinkSync(from) : fs.readFileSync(from))
  }
}

/** Returns the variables that the stand-ins need. */
async function addRust({ folder, addStandIn }) {
  await rust()
  const args = ['metadata', '--format-version=1', '--locked', `--filter-platform=${WASM}`]
  const metadata = JSON.parse(execFileSync('cargo', args, { cwd: fromRoot(''), encoding: 'utf8', maxBuffer: Infinity }))
  for (const crate of metadata.packages) crate.manifest_path = inWindows(crate.manifest_path)
  metadata.target_directory = metadata.build_directory = inWindows(join(folder, 'target'))
  const versions = {
    cargo: versionOf('cargo'),
    rustc: versionOf('rustc'),
    'wasm-bindgen': metadata.packages.find(({ name }) => name === 'wasm-bindgen').version,
  }
  const libraries = inWindows(outputOf(['rustc', '--print', 'target-libdir', '--target', WASM]))
  const settings = { dist: inWindows(fromRoot('dist')), libraries, metadata, versions }
  fs.writeFileSync(join(folder, '../rust.json'), JSON.stringify(settings))
  for (const name of Object.keys(versions)) addStandIn(name)
  return { TABMQ_STAND_IN: './tests/scripts/rust-stand-in.mjs' }
}

/** An app that has installed the package. */
async function openApp(t) {
  const windows = openWindows(t)
  fs.writeFileSync(join(windows.folder, 'package.json'), '{}')
  await windows.run([windows.npm, 'install', '--no-audit', inWindows(fromRoot('dist/tabmq.tgz'))])
  return windows
}

/** Fails if the command ends first. */
function prints({ child, printed }, pattern) {
  const hasPrinted = () => pattern.test(printed()) || (child.exitCode !== null && assert.fail(printed()))
  return until(() => `${pattern} is in:\n${printed()}`, hasPrinted, { timeoutMs: WINE.timeout })
}

const allEnd = ({ running }) =>
  until(
    () => `these have ended: ${running().map(({ command }) => command)}`,
    () => running().length === 0,
  )

test('a clone in a path with spaces and Korean letters', WINE, async (t) => {
  const windows = openWindows(t)
  checkOut(windows.folder)
  const env = { ...(await addRust(windows)), PORT: String(await freePorts(1)) }

  await t.test('npm start serves the page and all later parts, until Ctrl+C', async () => {
    const npm = windows.start([windows.npm, 'start'], env)
    await prints(npm, /tabmq is at[^]*tabmq is at/)
    assert.doesNotMatch(npm.printed(), /could not be/)
    const get = (path) => fetch(`http://127.0.0.1:${env.PORT}/${path}`)
    for (const path of ['', 'js/main.js', 'sdk/amqp.js', 'sdk/registry.js', 'lab/lab.js', 'docs/', 'bundle.json']) {
      const onLinux = fs.readFileSync(fromRoot(`dist/${path}`.replace(/\/$/, '/index.html')), 'utf8')
      assert.ok((await (await get(path)).text()) === onLinux, `/${path} is the same as on Linux`)
    }
    assert.equal((await get('tabmq.tgz')).status, 200)
    assert.equal((await get('..%5cpackage.json')).status, 404)
    windows.signalAll('SIGINT')
    await allEnd(windows)
  })

  await t.test("some of the package's quick tests pass", async () => {
    const files = QUICK.map((name) => `tests/${name}.test.mjs`)
    assert.match(await windows.run(['scripts/run-tests.mjs', 'quick', ...files]), /^3 of 3 files passed/m)
  })

  await t.test('killing npm ends the compiler', async () => {
    const npm = windows.start([windows.npm, 'start'], { ...env, TABMQ_NEVER_DONE: '1' })
    await prints(npm, /Compiling for ever/)
    npm.child.kill('SIGKILL')
    await allEnd(windows)
  })
})

test('retention and destroy() delete files in a Korean folder', WINE, async (t) => {
  const windows = await openApp(t)
  const program = `import { createCluster } from 'tabmq'
    import { existsSync } from 'node:fs'
    const config = { 'log.retention.check.interval.ms': 100, 'log.segment.bytes': 200_000, 'log.retention.bytes': 1 }
    const cluster = await createCluster({ brokers: 1, dataDir: 'data', config })
    const producer = cluster.kafka().producer()
    for (let n = 0; n < 40; n++) await producer.send({ topic: 'logs', messages: [{ value: Buffer.alloc(100_000) }] })
    console.log('sent')
    while (!existsSync('destroy')) await new Promise((resolve) => setTimeout(resolve, 100))
    await cluster.destroy()`
  fs.writeFileSync(join(windows.folder, 'app.mjs'), program)
  const app = windows.start(['app.mjs'])
  await prints(app, /^sent/m)
  const data = join(windows.folder, 'data')
  const sizeOf = (name) => fs.statSync(join(data, name), { throwIfNoEntry: false })?.size ?? 0
  const names = () => (fs.existsSync(data) ? fs.readdirSync(data, { recursive: true, encoding: 'utf8' }) : [])
  const logBytes = () => names().reduce((sum, name) => sum + (name.endsWith('.log') ? sizeOf(name) : 0), 0)
  await until('most of the 4 MB are deleted', () => logBytes() > 0 && logBytes() < 1e6)
  fs.writeFileSync(join(windows.folder, 'destroy'), '')
  assert.deepEqual([await app.exited, names()], [[0, null], []], app.printed())
})

test('stopping npx ends the command', WINE, async (t) => {
  const windows = await openApp(t)
  // npm's own file also makes cmd.exe wait for Node, but with a trick that Wine's cmd.exe lacks.
  fs.writeFileSync(join(windows.folder, 'node_modules/.bin/tabmq.cmd'), '@node "%~dp0\\..\\tabmq\\cli.js" %*\r\n')
  const npx = windows.start([windows.npx, '--no', 'tabmq', '--', '--port', '0'])
  await prints(npx, /^ready/m)
  assert.ok(windows.running().some(({ command }) => /tabmq.cli\.js/.test(command)))
  npx.child.kill('SIGKILL')
  await allEnd(windows)
})
