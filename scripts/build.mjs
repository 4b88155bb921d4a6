// `npm run build`: builds the static site. With arguments: node scripts/build.mjs [release|quick [SITE [PART...]]]
// The default is release, dist and all parts:
//
//   page       the page, and the engine's browser bundles in sdk/. It replaces the site, once every part has succeeded
//   queues     the queue server, and the bundles for Node
//   lab        the Lab's wasm
//   registry   the schema registry
//   pack       the licences, and the package for npm: tabmq.tgz
//   docs       the docs site, docs/. Until it is built, the page's link leads to a notice
//
// Until `queues`, `lab` or `registry` is built, a stand-in takes the place of its script, and waits while the site has
// PART/status.txt.
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs'
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { buildDocs } from './lib/docs.mjs'
import { Failure, ROOT, TARGET, say } from './lib/env.mjs'
import { locked, move, remove } from './lib/files.mjs'
import { buildSdk, pack } from './lib/package.mjs'
import { main, run } from './lib/processes.mjs'
import { rust } from './lib/rust.mjs'
import { buildWasm } from './lib/wasm.mjs'

const PARTS = ['page', 'queues', 'lab', 'registry', 'pack', 'docs']

const [profile = 'release', folder = 'dist', ...named] = process.argv.slice(2)
const parts = named.length > 0 ? named : PARTS
const site = resolve(ROOT, folder)
/** The same for every site, because its path is in comments of the bundles. */
const stage = join(TARGET, 'site', profile)
const out = parts.includes('page') ? stage : site

function checkArguments() {
  if (!['release', 'quick'].includes(profile) || !parts.every((part) => PARTS.includes(part)))
    throw new Failure(`usage: node scripts/build.mjs [release|quick [SITE [${PARTS.join('] [')}]]]`)
  // All other parts delete files of the site, so a mistyped folder must not be taken for one.
  if (parts.every((part) => part === 'lab')) return
  const has = (/** @type {string} */ name) => existsSync(join(site, name))
  if (has('sdk/tabmq_bg.wasm') && has('profile.txt'))
    if (/^(release|quick)\n$/.test(readFileSync(join(site, 'profile.txt'), 'utf8'))) return
  if (!parts.includes('page')) throw new Failure(`the page is not built in ${site}`)
  const isOurs = ['dist', 'dist-dev', process.env.TRUNK_STAGING_DIR].some(
    (path) => path && resolve(ROOT, path) === site,
  )
  const isEmpty = !has('.') || (statSync(site).isDirectory() && readdirSync(site).length === 0)
  if (!isOurs && !isEmpty) throw new Failure(`${site} has other files than a built site: name an empty folder`)
}

async function page() {
  await remove(stage)
  await buildSdk('engine', profile, stage)
  await run(['node', 'scripts/bundle-page.mjs', stage])
  for (const part of ['queues', 'lab', 'registry']) {
    await mkdir(join(stage, part))
    await writeFile(join(stage, part, 'status.txt'), 'building\n')
  }
  await mkdir(join(stage, 'docs'))
  const standIns = {
    'docs/index.html': 'docs-site/pending.html',
    'lab/lab.js': 'scripts/pending-lab.js',
    'sdk/amqp.js': 'scripts/pending-sdk.js',
    'sdk/registry.js': 'scripts/pending-sdk.js',
  }
  for (const [path, source] of Object.entries(standIns)) await copyFile(join(ROOT, source), join(stage, path))
  // Limits of size hold only for `release`.
  await writeFile(join(stage, 'profile.txt'), `${profile}\n`)
}

/**
 * Builds in the stage even for a site that exists, so that the files are those of a whole build.
 * @param {'queues' | 'registry'} part
 */
async function sdkPart(part) {
  if (out === stage) return buildSdk(part, profile, stage)
  await remove(stage)
  await mkdir(join(stage, 'sdk'), { recursive: true })
  // A part's bundles read the glue of the parts before it.
  for (const glue of part === 'queues' ? ['sdk/tabmq.js'] : ['sdk/tabmq.js', 'sdk/queues.js']) {
    if (!existsSync(join(site, glue))) throw new Failure("the schema registry needs the queue server's build")
    await copyFile(join(site, glue), join(stage, glue))
  }
  await buildSdk(part, profile, stage)
  // The site may be served, so the wasm must be there before the script that loads it.
  for (const isDue of [/\.wasm$/, /./])
    for (const name of readdirSync(join(stage, 'sdk')))
      if (isDue.test(name)) await move(join(stage, 'sdk', name), join(site, 'sdk', name))
}

/** @type {Record<string, () => Promise<void>>} */
const BUILDS = {
  page,
  async queues() {
    await sdkPart('queues')
    await remove(join(out, 'queues'))
  },
  async lab() {
    await buildWasm('lab', profile, join(out, 'lab'))
    await remove(join(out, 'lab/status.txt'))
  },
  async registry() {
    await sdkPart('registry')
    await remove(join(out, 'registry'))
  },
  pack: () => pack(out),
  docs: () => buildDocs(out),
}

async function build() {
  for (const part of PARTS) if (parts.includes(part)) await BUILDS[part]()
  if (out !== stage) return
  await remove(site)
  await mkdir(dirname(site), { recursive: true })
  await move(stage, site)
}

await main(async () => {
  checkArguments()
  await rust()
  await locked(site, () => locked(stage, build))
  if (parts.includes('page') && parts.includes('pack'))
    say(`built ${site} with the profile ${profile} in ${Math.round(process.uptime())} s`)
})
