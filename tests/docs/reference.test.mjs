// The look-up pages name all that the package has.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { ROOT, read, sectionOf, spansOf } from '../support/project/markdown.mjs'

const API = 'docs/reference/api.md'

/**
 * A page of the reference that the docs site generates from the types.
 * @param {string} name
 */
const generated = (name) => read(`dist/docs/reference/api/tabmq/${name}.html`)

/**
 * The exports of a bundle.
 * @param {string} file
 */
const exportsOf = async (file) => Object.keys(await import(pathToFileURL(join(ROOT, 'dist/sdk', file)).href))

/**
 * The members of the interfaces whose names match.
 * @param {string} file
 * @param {string} name a pattern
 */
function membersOf(file, name) {
  const bodies = read(`dist/sdk/${file}`).matchAll(
    new RegExp(`^export interface ${name}\\b[^{]*\\{\\n(.*?)^\\}`, 'gms'),
  )
  return [...bodies].flatMap(([, body]) => [...body.matchAll(/^ {2}(?:readonly )?(\w+)[?:(<]/gm)].map(([, one]) => one))
}

/**
 * Each name must begin a span of code in the text.
 * @param {string} text
 * @param {string[]} names
 */
function assertNames(text, names) {
  assert.notEqual(names.length, 0)
  const named = spansOf(text).map((span) => span.split('(')[0])
  assert.deepEqual(
    names.filter((name) => !named.includes(name)),
    [],
  )
}

test('the API page has each entry and each error of the package', async () => {
  const entries = Object.keys(JSON.parse(read('www/sdk/package.json')).exports).map((path) => join('tabmq', path))
  assertNames(
    sectionOf(API, 'Entries'),
    entries.filter((entry) => entry !== 'tabmq/package.json'),
  )
  const names = await exportsOf('node.js')
  assertNames(
    sectionOf(API, 'Errors'),
    names.filter((name) => /^KafkaJS|Error$/.test(name)),
  )
})

test('the generated reference has each export', async () => {
  const bundles = {
    '.': 'node.js',
    amqp: 'amqp.node.js',
    jobs: 'jobs.node.js',
    registry: 'registry.node.js',
    'amqp/plugin': 'amqp-plugin.js',
    'kafkajs/plugin': 'kafkajs-plugin.js',
    devtools: 'devtools.js',
  }
  // Only the package's own bundles call these.
  const internal = ['openQueuePorts', 'openQueuePortsInThread', 'serveAttached', '_openCodec']
  for (const [entry, file] of Object.entries(bundles)) {
    const html = generated(`${entry}/index`)
    assert.deepEqual(
      (await exportsOf(file)).filter((name) => !internal.includes(name) && !html.includes(`/${name}.html"`)),
      [],
    )
  }
})

test('the generated reference has each option, member and event of a cluster, and each kind of client', () => {
  const files = {
    ClusterOptions: 'index.d.ts',
    Cluster: 'index.d.ts',
    Kafka: 'index.d.ts',
    ClusterEventFacts: 'events.d.ts',
  }
  for (const [name, file] of Object.entries(files)) {
    const html = generated(`interfaces/${name}`)
    const members = membersOf(file, name)
    assert.notEqual(members.length, 0)
    assert.deepEqual(
      members.filter((member) => !html.includes(` id="${member.toLowerCase()}"`)),
      [],
    )
  }
})

test('the API page has each event of the clients', () => {
  assertNames(sectionOf(API, 'Events of clients'), membersOf('events.d.ts', '\\w+Events'))
})

test('Rust, JavaScript and the page of formats have the same versions', () => {
  const FORMATS = 'docs/dev/formats.md'
  const constant = (name) => new RegExp(`const ${name}(?:: \\w+)? = (\\d+)`)
  /** The newest version in a row of the page's tables. */
  const row = (name) => [FORMATS, new RegExp(`^\\| ${name} \\| (?:[^|]*; )?(\\d+)[^|;]* \\|`, 'm')]
  for (const places of [
    [
      ['src/hosts/web/indexed_db/migrations.rs', /const STEPS: \[Step; (\d+)]/],
      ['www/sdk/base/versions.js', constant('DATABASE_VERSION')],
      [FORMATS, /^\| \*\*(\d+)\*\* \|/m],
      [FORMATS, /\*\* \| database version (\d+)/],
    ],
    [
      ['www/sdk/node/folder/data-folder.js', constant('VERSION')],
      [FORMATS, /\*\*(\d+)\*\* \| database version/],
    ],
    [
      ['lab/src/lesson.rs', constant('VERSION')],
      ['www/js/formats/lesson-version.js', constant('NEWEST_VERSION')],
      row('a lesson'),
    ],
    [
      ['lab/src/script.rs', constant('VERSION')],
      ['www/js/lab/commands.js', constant('SCRIPT_VERSION')],
      row('a script of the Lab'),
    ],
  ]) {
    const versions = places.map(
      ([file, pattern]) => read(String(file)).match(pattern)?.[1] ?? assert.fail(`${file}: ${pattern}`),
    )
    assert.equal(new Set(versions).size, 1, `${places.map(([file]) => file).join(', ')} have ${versions.join(', ')}`)
  }
})
