import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { fromRoot } from '../root.mjs'

const run = promisify(execFile)

/**
 * Makes a repository that has the working copy's files, also those that are not committed, and returns its URL.
 * @param {string} folder
 */
export async function repositoryIn(folder) {
  const repository = join(folder, 'tabmq.git')
  await run('git', ['init', '--bare', repository])
  // Compressing the files and looking for deltas would take most of the time, here and in a clone.
  for (const name of ['core.compression', 'pack.window'])
    await run('git', ['--git-dir', repository, 'config', name, '0'])
  const git = ['--git-dir', repository, '--work-tree', fromRoot(''), '-c', 'user.name=test', '-c', 'user.email=']
  await run('git', [...git, 'add', '--all'], { cwd: fromRoot('') })
  await run('git', [...git, 'commit', '--quiet', '--no-gpg-sign', '--message', 'The working copy'])
  return `file://${repository}`
}
