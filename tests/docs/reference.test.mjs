// The look-up pages name all that the package has.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { ROOT, proseOf, read, sectionOf, spansOf } from './pages.mjs'

const API = 'docs/API.md'

/** The members of the interfaces whose names match. @param {string} file @param {string} name a pattern */
function membersOf(file, name) {
  const bodies = read(`www/sdk/${file}`).matchAll(new RegExp(`^export interface ${name}\\b[^{]*\\{\\n(.*?)^\\}`, 'gms'))
  return [...bodies].flatMap(([, body]) => [...body.matchAll(/^ {2}(?:readonly )?(\w+)[?:(<]/gm)].map(([, one]) => one))
}

/** Each name must begin a span of code in the text. @param {string} text @param {string[]} names */
function assertNames(text, names) {
  assert.notEqual(names.length, 0)
  const named = spansOf(text).map((span) => span.split('(')[0])
  assert.deepEqual(
    names.filter((name) => !named.includes(name)),
    [],
  )
}

test('the API page has each entry and export of the package, with the errors in their own section', async () => {
  const entries = Object.keys(JSON.parse(read('www/sdk/package.json')).exports).map((path) => join('tabmq', path))
  assertNames(
    sectionOf(API, 'Entries'),
    entries.filter((entry) => entry !== 'tabmq/package.json'),
  )
  const names = Object.keys(await import(pathToFileURL(join(ROOT, 'dist/sdk/node.js')).href))
  assertNames(proseOf(API), names)
  assertNames(
    sectionOf(API, 'Errors'),
    names.filter((name) => /^KafkaJS|Error$/.test(name)),
  )
})

test('the API page has each option and member of a cluster, and each kind of client', () => {
  assertNames(sectionOf(API, 'A cluster'), membersOf('index.d.ts', 'ClusterOptions'))
  assertNames(sectionOf(API, 'A cluster'), membersOf('index.d.ts', 'Cluster'))
  assertNames(sectionOf(API, 'Clients'), membersOf('index.d.ts', 'Kafka'))
})

test('the API page has each event', () => {
  assertNames(sectionOf(API, 'Events of a cluster'), membersOf('events.d.ts', 'ClusterEventFacts'))
  assertNames(sectionOf(API, 'Events of clients'), membersOf('events.d.ts', '\\w+Events'))
})

for (const command of [[], ['attach'], ['pipe']]) {
  const title = ['tabmq', ...command].join(' ')
  test(`the page of the command line has exactly the flags of ${title}`, () => {
    const help = execFileSync(process.execPath, [join(ROOT, 'dist/sdk/cli.js'), ...command, '--help'], {
      encoding: 'utf8',
      timeout: 60_000,
    })
    const flags = (/** @type {string} */ text, /** @type {RegExp} */ start) =>
      [...text.matchAll(start)].map(([, flag]) => flag).sort()
    const documented = flags(sectionOf('docs/CLI.md', title), /^\| `(--[\w-]+)/gm)
    assert.ok(documented.includes('--help'))
    assert.deepEqual(documented, flags(help, /^ {4}(--[\w-]+)/gm))
  })
}

test('the page of storage has the version of the databases', async () => {
  const { DATABASE_VERSION } = await import('../../www/sdk/base/versions.js')
  assert.ok(sectionOf('docs/STORAGE.md', 'Formats').includes(`| **${DATABASE_VERSION}** |`))
})
