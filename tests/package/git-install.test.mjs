// The package as npm installs it from a git URL, outside the checkout.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdir, mkdtemp, readFile, readdir, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { useCargoFolders } from '../../scripts/lib/target.mjs'
import { bareEnvironment } from '../support/system/bare-path.mjs'
import { defer } from '../support/defer.mjs'
import { repositoryIn } from '../support/project/repository.mjs'
import { fromRoot } from '../support/root.mjs'

const run = promisify(execFile)
/** npm installs the clone's own dependencies too, and has them in its cache. */
const ENV = { npm_config_prefer_offline: 'true', npm_config_audit: 'false' }
const PROGRAM = `
import { createCluster } from 'tabmq'
const cluster = await createCluster({ brokers: 1, profile: 'lab' })
await cluster.kafka().producer().send({ topic: 'orders', messages: [{ value: 'two apples' }] })
const consumer = cluster.kafka().consumer({ groupId: 'billing' })
await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
console.log(await new Promise((resolve) => consumer.run({ eachMessage: async ({ message }) => resolve(message.value.text()) })))
await cluster.close()`

/** An empty app, and the URL of a repository that has the working copy's files, also those that are not committed. */
async function appAndRepository(t) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-install-'))
  defer(t, () => rm(folder, { recursive: true }))
  const app = join(folder, 'app')
  await mkdir(app)
  await writeFile(join(app, 'package.json'), '{}')
  return { app, url: `git+${await repositoryIn(folder)}` }
}

/** Commits a package.json without the build's tools, which npm would install before the build looks for Rust. */
async function dropTools(url) {
  const repository = url.replace('git+file://', '')
  const cwd = await mkdtemp(`${repository}-`)
  const manifest = JSON.parse(await readFile(fromRoot('package.json'), 'utf8'))
  await writeFile(join(cwd, 'package.json'), JSON.stringify({ ...manifest, devDependencies: {} }))
  const git = ['--git-dir', repository, '--work-tree', cwd, '-c', 'user.name=test', '-c', 'user.email=']
  await run('git', [...git, 'add', 'package.json', 'package-lock.json'], { cwd })
  await run('git', [...git, 'commit', '--quiet', '--no-gpg-sign', '--message', 'Without tools'], { cwd })
}

/**
 * What `make build` has compiled from the same sources. It is dated a day later, or Cargo would take npm's clone for
 * newer.
 */
async function copyOfCompiled(copy) {
  const { build } = useCargoFolders()
  for (const folder of ['release', 'wasm32-unknown-unknown/release'])
    await cp(join(build, folder), join(copy, folder), { recursive: true, preserveTimestamps: true })
  for (const name of await readdir(copy, { recursive: true })) {
    const later = (await stat(join(copy, name))).mtimeMs / 1000 + 24 * 3600
    await utimes(join(copy, name), later, later)
  }
  return copy
}

test(
  "npm finds the package's name, version and command in the repository's package.json",
  { tags: ['ci'] },
  async () => {
    const read = async (path) => {
      const { name, version, bin } = JSON.parse(await readFile(fromRoot(path), 'utf8'))
      return { name, version, command: join(bin.tabmq) }
    }
    assert.deepEqual(await read('package.json'), await read('www/sdk/package.json'))
  },
)

test('an install from a git URL has the files of the tarball, and they produce and consume', async (t) => {
  const { app, url } = await appAndRepository(t)
  const CARGO_TARGET_DIR = await copyOfCompiled(join(dirname(app), 'target'))
  const env = { ...(await bareEnvironment(dirname(app))), ...ENV, CARGO_TARGET_DIR, TABMQ_TARGET_DIR: undefined }
  await run('npm', ['install', url, '--allow-git=root'], { cwd: app, env })

  const subfolders = (await readdir(CARGO_TARGET_DIR)).filter((name) => name.startsWith('tabmq-'))
  assert.deepEqual(subfolders, [])

  const installed = await readdir(join(app, 'node_modules/tabmq'), { recursive: true, withFileTypes: true })
  const files = installed.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name))
  const packed = (await run('tar', ['-tzf', fromRoot('dist/tabmq.tgz')])).stdout.trim().split('\n')
  assert.deepEqual(files.map((path) => path.replace(join(app, 'node_modules/tabmq'), 'package')).sort(), packed.sort())
  assert.match((await run('npx', ['--no', 'tabmq', '--', '--help'], { cwd: app })).stdout, /--brokers/)
  const { stdout } = await run(process.execPath, ['--input-type=module', '-e', PROGRAM], { cwd: app })
  assert.equal(stdout, 'two apples\n')
})

test('without Rust the install fails with a sentence that says what to do', async (t) => {
  const { app, url } = await appAndRepository(t)
  await dropTools(url)
  // What the shell does for a command that it can't find. Cargo may be in one folder with Node, so no folder leaves the
  // PATH.
  const commands = join(app, 'commands')
  await mkdir(commands)
  await writeFile(join(commands, 'cargo'), '#!/bin/sh\nexit 127\n', { mode: 0o755 })
  const env = { ...process.env, ...ENV, PATH: commands + delimiter + process.env.PATH }
  await assert.rejects(run('npm', ['install', url, '--allow-git=root'], { cwd: app, env }), ({ stderr }) => {
    assert.match(stderr, /Rust is needed to build tabmq: install it from https:\/\/rustup\.rs/)
    return true
  })
  assert.equal(existsSync(join(app, 'node_modules/tabmq')), false)
})
