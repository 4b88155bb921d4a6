// The environment of a user who has only what the README asks for.
import { mkdir, symlink, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { findBrowsers } from '../../../scripts/lib/browsers.mjs'
import { findAll } from '../../../scripts/lib/env.mjs'

/** npm runs its scripts with sh, and Rust's linker is cc. */
const NEEDED = ['node', 'npm', 'npx', 'sh', 'cargo', 'rustc', 'rustdoc', 'rustup', 'cc', 'ld', 'as']

/**
 * Git has its defaults of Windows. On Linux, the PATH has no bash, make, sed, awk, tar or other such program.
 * @param {string} folder for the links to the programs
 */
export async function bareEnvironment(folder) {
  const git = { GIT_CONFIG_PARAMETERS: "'core.autocrlf=true' 'core.symlinks=false'" }
  const env = { ...process.env, ...git, NODE_TEST_CONTEXT: undefined }
  if (process.platform !== 'linux') return env
  const PATH = join(folder, 'programs')
  await mkdir(PATH)
  for (const name of [...NEEDED, findBrowsers().CHROMIUM, 'chromedriver']) {
    const [path] = findAll([name])
    if (path) await symlink(path, join(PATH, basename(path)))
  }
  // Git's own scripts need sed, which Git for Windows brings along.
  await writeFile(join(PATH, 'git'), `#!/bin/sh\nPATH="$TABMQ_GIT_PATH" exec git "$@"\n`, { mode: 0o755 })
  return { ...env, PATH, TABMQ_GIT_PATH: process.env.PATH }
}
