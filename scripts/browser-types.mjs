// Checks that the code for browsers uses no function that is newer than ES2023: `node scripts/browser-types.mjs`.
// A tsconfig of its own can't do that, because this code imports types from Node's files, and tsc checks those too.
import { spawnSync } from 'node:child_process'
import { ROOT } from './lib/env.mjs'

const LIBS = 'ES2023,ESNext.Disposable,DOM,DOM.Iterable,DOM.AsyncIterable'
const IN_NODE_FILE = /^(www\/sdk\/node\/|(scripts|docs-site)\/[^(]*\.mjs\()/

const tsc = ['node_modules/typescript/bin/tsc', '--project', '.', '--lib', LIBS, '--pretty', 'false']
const { status, stdout, stderr } = spawnSync(process.execPath, tsc, { cwd: ROOT, encoding: 'utf8' })
if (status !== 0 && !stdout) throw new Error(`tsc has failed: ${stderr}`)

// The further lines of an error are indented.
const errors = stdout.split(/^(?=\S)/m).filter((error) => error && !IN_NODE_FILE.test(error))
if (errors.length > 0) {
  console.error(`${errors.join('')}Code for browsers may use only the functions of ES2023.`)
  process.exitCode = 1
}
