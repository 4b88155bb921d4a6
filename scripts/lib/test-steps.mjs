// The steps of the tests, and the tiers that stand for several. tests/schedule.txt says which files each step tests-…
// runs.
import { execFileSync } from 'node:child_process'
import { appendFileSync, existsSync, readFileSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { PACKAGES, chromium } from './browsers.mjs'
import { Failure, IS_WINDOWS, ROOT, WASM, find, outputOf, say } from './env.mjs'
import { npmPackages } from './npm.mjs'
import { run, runQuietly } from './processes.mjs'
import { rustLinters } from './rust.mjs'
import { systemPackages } from './system.mjs'
import { kcat, ruff, shellcheck, testRunner, trunk, wasmPack } from './tools.mjs'

/** The wasm that `npm test` runs. With `release`, it also lints and tests the native Rust. */
export const PROFILE = process.env.TABMQ_TEST_PROFILE || 'quick'

/** @param {string} what */
const skip = (what) => appendFileSync(process.env.TABMQ_SKIPS ?? '', `${what}\n`)

/** @param {string[]} args */
const node = (...args) => run(['node', ...args])

/**
 * @param {string} args separated by spaces
 * @param {NodeJS.ProcessEnv} [env]
 */
const cargo = (args, env) => run(['cargo', '--quiet', ...args.split(' ')], { env })

/**
 * The files below a folder, by their paths from it.
 * @param {string} folder
 */
const filesIn = (folder) =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).filter((name) =>
    statSync(join(ROOT, folder, name)).isFile(),
  )

/** The wrapper only saves time. */
const NATIVE =
  IS_WINDOWS || process.env.RUSTC_WRAPPER ? {} : { RUSTC_WRAPPER: join(ROOT, 'scripts/unix/rustc-for-tests.sh') }

/**
 * Runs the ignored native tests of each filter, except those that need a real Kafka.
 * @param {string} program
 * @param {string[]} filters
 */
async function ignoredTests(program, ...filters) {
  const test = ['test', '--quiet', '--test', program, '--', '--ignored', '--skip', 'kafkas_own_brokers']
  // Cargo passes if a filter matches nothing, as it would after a module is renamed.
  for (const filter of filters)
    if (!execFileSync('cargo', [...test, '--list', filter], { cwd: ROOT }).includes(': test'))
      throw new Failure(`no ignored test matches ${filter}`)
  await run(['cargo', ...test, ...filters])
}

/**
 * @param {string} browser
 * @param {string} profile
 */
const wasmTests = (browser, profile) =>
  cargo(`test --target ${WASM} --profile ${profile} --test web`, { TABMQ_BROWSER: browser })

/** @param {string} tier */
const oneByOne = (tier) =>
  run(['node', 'scripts/run-tests.mjs', tier], {
    env: { TABMQ_JOBS: '1', TABMQ_TIME_LIMIT_S: process.env.TABMQ_STEP_LIMIT_S },
  })

/** @type {Record<string, () => Promise<unknown>>} */
export const STEPS = {
  async fmt() {
    await Promise.all([rustLinters(), npmPackages()])
    await cargo('fmt --all -- --check')
    const examples = readdirSync(join(ROOT, 'examples')).filter((name) => name.startsWith('rust-'))
    for (const folder of ['scripts/bindgen', ...examples.map((name) => `examples/${name}`)]) {
      const sources = filesIn(folder).filter((name) => name.endsWith('.rs') && !name.startsWith('target'))
      await run(['rustfmt', '--check', '--edition=2024', ...sources], { cwd: join(ROOT, folder) })
    }
    await node('node_modules/prettier/bin/prettier.cjs', '--check', '--log-level=warn', '.')
  },
  async clippy() {
    await rustLinters()
    await cargo('clippy --quiet --all-targets -- -D warnings')
  },
  /** The registry, src/hosts/web and tests/web are for wasm32 only. */
  async 'clippy-wasm'() {
    await rustLinters()
    await cargo(`clippy --quiet --target ${WASM} --lib --test web --examples -- -D warnings`)
    // Its libraries have many macros, which the build has compiled with this profile.
    await cargo(`clippy --quiet --target ${WASM} --profile ${PROFILE} -p tabmq-registry -- -D warnings`)
  },
  /** Lints of the JavaScript and the scripts. */
  async js() {
    await npmPackages()
    await node('node_modules/eslint/bin/eslint.js', '.')
    await node('node_modules/knip/bin/knip.js', '--no-progress', '--no-config-hints')

    // It comes last, because the user may have to install it.
    await shellcheck()
    // kafka-tools.sh is older than this check.
    const scripts = filesIn('scripts/unix').filter((name) => name !== 'kafka-tools.sh')
    await run(['shellcheck', '-x', '../../.ci/run', ...scripts], { cwd: join(ROOT, 'scripts/unix') })
  },
  async types() {
    await npmPackages()
    // The types of the wasm glue come from any build.
    if (!['sdk/schemas.d.ts', 'lab/lab.d.ts'].every((name) => existsSync(join(ROOT, 'dist', name))))
      await STEPS['build-quick']()
    const projects = ['.', 'tests', 'benches']
    // These check the package's types with the strict settings of an app.
    for (const name of readdirSync(join(ROOT, 'tests/package/types')))
      if (name.startsWith('tsconfig')) projects.push(`tests/package/types/${name}`)
    for (const project of projects) await node('node_modules/typescript/bin/tsc', '--project', project)
    await node('scripts/browser-types.mjs')
  },
  async python() {
    const linter = await ruff().catch((error) => say(error.message))
    if (linter) await run([linter, 'check', '--quiet', '--no-cache', '--config', 'ruff.toml', '.'])
    else skip('the lints of Python (ruff is missing)')
  },
  go: async () => (find('go') ? run(['scripts/unix/go-vet.sh']) : skip('the lints of Go (go is missing)')),

  native: () => cargo('test --quiet --no-fail-fast', NATIVE),
  /** The steps `native` and `clippy` in the time of the first: Clippy is a compiler that also lints. */
  async 'native-clippy'() {
    await rustLinters()
    const clippy = { RUSTC_WORKSPACE_WRAPPER: 'clippy-driver', CARGO_BUILD_WARNINGS: 'deny' }
    await cargo('test --quiet --no-fail-fast', { ...NATIVE, ...clippy })
  },
  unit: () => cargo('test --quiet --lib', NATIVE),
  /** Builds the native Lab, with which the browsers' runs of the Lab are compared. The step `native` does that too. */
  'native-lab': () => cargo('test --quiet --test lab --no-run'),
  /** Tests the simulator: it must find each known bug. */
  async bugs() {
    await ignoredTests('native', 'known_bugs')
    await ignoredTests('simulation', '')
  },
  'later-seeds': () => ignoredTests('native', 'no_later_seed'),
  /** Seeds that no other step runs. They follow from the commit, so a failure can be repeated. */
  async seeds() {
    const first = parseInt(outputOf(['git', 'rev-parse', '--short=7', 'HEAD']), 16)
    await cargo(`run --profile sim --bin sim -- --first ${first} --seeds 2000`)
    await cargo(`run --profile sim --bin sim -- --first ${first} --seeds 500 --queues`)
  },
  async clients() {
    if (find('javac') && find('mvn')) {
      // Downloads the jars once, before the tests need them side by side.
      await runQuietly(['scripts/unix/kafka-tools.sh', '--version'])
      await ignoredTests('native', 'other_clients::kafka_clients', 'other_clients::kafka_tools')
    } else skip("Kafka's Java client and tools (they need a JDK and Maven)")
    if (find('python3')) await ignoredTests('native', 'other_clients::kafka_python')
    else skip('kafka-python (it needs Python)')
  },

  build: () => node('scripts/build.mjs'),
  'build-quick': () => node('scripts/build.mjs', 'quick'),
  /** Trunk must give the site that the step `build` has put into dist/. */
  async trunk() {
    await run([await trunk(), 'build', '--release', '--dist', 'dist-test/trunk'])
    const sites = ['dist', 'dist-test/trunk']
    // Trunk leaves its lock file in the site.
    for (const name of new Set(sites.flatMap(filesIn).filter((name) => name !== '.trunk-lock'))) {
      const [ours, trunks] = sites.map((site) => readFileSync(join(ROOT, site, name)))
      if (name !== 'tabmq.tgz' && !ours.equals(trunks)) throw new Failure(`Trunk's ${name} differs`)
    }
  },
  doc: () => node('scripts/doc.mjs'),

  /** Gets what the tests in a browser need. */
  async browser() {
    await chromium()
    await systemPackages(PACKAGES.headlessShell).catch((error) => say(error.message))
    await testRunner()
  },
  wasm: () => wasmTests('chromium', PROFILE),
  'wasm-quick': () => wasmTests('chromium', 'quick'),
  'wasm-firefox': () => wasmTests('firefox', PROFILE),
  tests: () => node('scripts/run-tests.mjs', 'quick'),
  'tests-ci': () => node('scripts/run-tests.mjs', 'ci'),
  'tests-more': () => node('scripts/run-tests.mjs', 'more'),
  'tests-tools': () => node('scripts/run-tests.mjs', 'tools'),
  async 'tests-release'() {
    await wasmPack()
    await kcat()
    await oneByOne('release')
  },
  compare: () => oneByOne('compare'),
  /** The package in Bun and in Deno, which npx fetches. */
  async runtimes() {
    for (const runtime of ['bun', 'deno run --allow-all'])
      await run(['npx', '--yes', ...runtime.split(' '), 'tests/package/node/any-runtime.mjs'])
  },
  /** Only shows that each benchmark runs. */
  benches: () => node('benches/run.mjs', '--smoke'),
}

/**
 * @typedef {object} Runner
 * @property {(steps: string, needed?: boolean) => Promise<boolean>} run runs steps whose names are separated by spaces,
 *   unless what they need has failed. It resolves to true if all have passed
 * @property {Runner['run']} beside does the same in the background, after the steps that are there
 */

/**
 * The tests in Node and in browsers often wait, so the compiler works beside them.
 * @type {Record<string, (runner: Runner) => Promise<unknown>>}
 */
export const TIERS = {
  /** `npm test` */
  async quick({ run, beside }) {
    const browser = beside('browser')
    const isRelease = PROFILE === 'release'
    if (isRelease) beside('native-clippy')
    const isBuilt = await run(isRelease ? 'build' : 'build-quick')
    const canRunWasm = (await browser) && isBuilt
    // Behind the native tests, these would end last and leave a processor idle.
    if (isRelease) await run('wasm', canRunWasm)
    else beside('wasm', canRunWasm)
    await run('tests', isBuilt)
  },
  /** `npm run check` */
  check: ({ run }) => run('fmt clippy clippy-wasm js types unit'),
  /** What CI runs before `npm test`. */
  lint: ({ run }) => run('fmt js python go'),
  /** What CI runs after it. */
  async ci({ run, beside }) {
    beside('clippy-wasm')
    await run('types tests-ci')
  },
  /** `make test-more`: lint, ci, and all that CI leaves out. */
  async more({ run, beside }) {
    beside('fmt js python go native clients bugs later-seeds clippy clippy-wasm')
    await run('types trunk wasm-firefox runtimes native-lab tests-ci tests-more tests-tools', await run('build'))
  },
  /** `make release-check`, after `more`. The quick build comes first, so that the release stays in dist/. */
  async 'release-check'({ run, beside }) {
    beside('doc seeds')
    await run('wasm-quick tests', await run('build-quick'))
    await run('tests-release compare benches', await run('build'))
  },
}
