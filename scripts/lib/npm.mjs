// Installs the npm packages.
import { lstatSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ROOT, say } from './env.mjs'
import { locked } from './files.mjs'
import { run } from './processes.mjs'

/**
 * Installs what a folder's package-lock.json lists, unless that is done.
 * @param {string} folder
 * @param {string} name for messages
 */
export async function installIn(folder, name) {
  const modules = join(folder, 'node_modules')
  // `npm ci` would empty the folder that a link points to.
  if (lstatSync(modules, { throwIfNoEntry: false })?.isSymbolicLink()) return
  const stamp = join(modules, '.tabmq-lock')
  // Windows and WSL can share a clone, but need different programs in it.
  const wanted = `${process.platform} ${process.arch}\n${await readFile(join(folder, 'package-lock.json'), 'utf8')}`
  await locked(modules, async () => {
    if ((await readFile(stamp, 'utf8').catch(() => '')) === wanted) return
    const what = `installing ${name}`
    say(what)
    // The `prepare` script of package.json has nothing to do here, and no package needs its own.
    const flags = ['--ignore-scripts', '--include=dev', '--include=optional', '--loglevel=error', '--no-progress']
    await run(['npm', 'ci', ...flags], { cwd: folder, what })
    await writeFile(stamp, wanted)
  })
}

/** npm has installed them itself for an install from git. */
let installed = process.env.TABMQ_NPM_READY === '1' ? Promise.resolve() : undefined

export const npmPackages = () => (installed ??= installIn(ROOT, 'the npm packages'))
